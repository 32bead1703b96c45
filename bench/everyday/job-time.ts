// Divides the time of one job among the processes that take part in it. With one caller in a loop,
// or one slot, the parts mostly follow each other, and the idle rest is the wait for the disk and
// for threads to wake up. Otherwise the parts overlap, and the cores limit the rate.

import { availableParallelism } from 'node:os'
import type { Costs } from '../cost-meter.ts'
import type { Figure } from '../distribution.ts'
import { totalMs } from '../process-usage.ts'

/** Python's processes are not metered, so all CPU outside the servers counts as the clients'. */
export function divideJobTime(costs: Costs, jobCount: number): Figure[] {
  const { nodes, busyShare, untilUs, fromUs } = costs
  const elapsedMs = (untilUs - fromUs) / 1_000
  const busyMs = busyShare * elapsedMs * availableParallelism()
  const parts = {
    elapsed: elapsedMs,
    'main threads': nodes.mainMs,
    'other threads': totalMs(nodes) - nodes.mainMs,
    clients: Math.max(0, busyMs - totalMs(nodes)),
  }
  return Object.entries(parts).map(([name, ms]) => ({
    name,
    value: (ms * 1_000) / jobCount,
    unit: 'µs/job',
  }))
}
