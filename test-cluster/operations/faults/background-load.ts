// Keeps a light load of webhook tasks running while a test disturbs its cluster, and checks at the
// end that every task was delivered. The load has no end, so it outlasts the faults at any speed.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { checkDeliveries, type DeliveryReport } from '#test-cluster/rig/checkers/delivery-check'
import { checkTasksEnded } from '#test-cluster/rig/checkers/records-check'
import { eventually, type Fixture, within } from '#test-cluster/rig/cluster-fixture'
import { Load, type LoadOptions } from '#test-cluster/rig/load'

/** Options of `eventually` that allow for a busy machine, and add little to its load. */
export const patiently = { timeoutMs: 90_000, everyMs: 250 }

/**
 * With longer ticks, a busy machine neither causes elections nor makes disks look slow. Use this
 * `timing` in tests that check where the leaders are.
 */
export const steadyLeaders = { tickMs: 125 }

export interface BackgroundLoad {
  /** Waits until the cluster has acknowledged `count` more tasks. */
  awaitMore(count?: number): Promise<void>
  /** Stops the load, and asserts that no call failed and that no task was lost or early. */
  finish(): Promise<DeliveryReport>
}

export function startLoad(
  t: TestContext,
  { client, receiver }: Fixture,
  options: Partial<Pick<LoadOptions, 'perSecond' | 'task'>> = {},
): BackgroundLoad {
  const load = new Load({
    client,
    prefix: 'load',
    count: Number.POSITIVE_INFINITY,
    perSecond: 5,
    deadlineMs: patiently.timeoutMs,
    task: (taskId) => ({ webhook: receiver.url, payload: taskId }),
    dueInMs: (position) => (position * 7_919) % 1_000,
    ...options,
  })
  t.after(() => load.stop())
  const running = load.run()
  return {
    awaitMore(count = 10) {
      const reached = load.awaitAcknowledged(load.acknowledged.size + count)
      return within(patiently.timeoutMs, `the creation of ${count} more tasks`, reached)
    },
    async finish() {
      load.stop()
      await running
      assert.deepEqual(load.errors.map(String), [])
      const { acknowledged } = load
      await eventually('all tasks end', () => checkTasksEnded(client, acknowledged), patiently)
      const arrivals = [...receiver.arrivals].filter(({ taskId }) => taskId.startsWith('load-'))
      const report = checkDeliveries(acknowledged, arrivals)
      assert.deepEqual([...report.missing, ...report.faults, ...report.strangers], [])
      return report
    },
  }
}
