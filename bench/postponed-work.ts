// During a peak, nodes postpone background work such as flushing. This file waits until they have
// caught up, while a probe keeps measuring the latency of calls. It uses only metrics and CPU time,
// so that the same rule applies to every version of schedd.

import { Lab, pause } from './lab.ts'
import { hasAppliedCommits, type NodeMetrics, sumMetric } from './node-metrics.ts'
import type { Probe } from './probe.ts'
import type { Subject } from './subject.ts'

/** Reading the metrics delays calls a little, so it is done no more often than this. */
const pollMs = 2_500
/** The probe's own calls keep up to a few hundred records unflushed on each node. */
const unflushedMax = 500
const idleCheckMs = 500
/** The share of a core that an idle node may use. */
const idleShareMax = 0.12

/** Waits until the nodes are idle, which takes at least five seconds. `probe` must be running. */
export async function awaitPostponedWork(
  subject: Subject,
  probe: Probe,
  timeoutMs: number,
): Promise<void> {
  if (!(subject instanceof Lab)) {
    await pause(2 * pollMs)
    return await subject.quiet(timeoutMs)
  }
  const untilMs = performance.now() + timeoutMs
  let before: NodeMetrics[] | undefined
  while (performance.now() < untilMs) {
    await pause(pollMs)
    const now = await subject.metrics()
    // Compactions and scans show in no metric, only in the CPU time. The calls would hide them
    // there, so they are suspended for a moment once the metrics show nothing more to do.
    if (before && hasCaughtUp(now, before) && (await probe.suspend(() => isIdle(subject)))) return
    before = now
  }
  throw new Error(`the nodes were still busy ${timeoutMs} ms after the last delivery`)
}

function hasCaughtUp(now: readonly NodeMetrics[], before: readonly NodeMetrics[]): boolean {
  return (
    sumMetric(now, 'leases') + sumMetric(now, 'tasks_ready') === 0 &&
    now.every((node) => (node.get('records_unflushed') ?? 0) <= unflushedMax) &&
    hasAppliedCommits(now, before)
  )
}

async function isIdle(lab: Lab): Promise<boolean> {
  // The profiler keeps waking every thread, so the CPU time cannot show that a node is idle.
  if (lab.isSampled) return true
  const before = lab.cpuMs()
  await pause(idleCheckMs)
  return lab.cpuMs().every((ms, node) => ms - (before[node] ?? 0) <= idleShareMax * idleCheckMs)
}
