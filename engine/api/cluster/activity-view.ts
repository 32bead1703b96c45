// The cluster's activity in the last hour: sums each shard's counts (shard/activity.ts) from the
// replica with the longest history. All replicas count the entries that they apply, so a chart does
// not change after a failover.

import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import {
  activityCounts,
  activityLimits,
  addCounts,
  emptyCounts,
  stepOf,
} from '#engine/shard/activity'
import { quantileMs } from '#engine/shard/dispatch-delay'
import type { ApiNode } from './api-node.ts'
import { collectReports, type NodeReports } from './cluster-view.ts'

export async function activityOf(node: ApiNode, sinceMs: number): Promise<object> {
  const now = stepOf(node.clock.wallMs())
  const earliest = Math.max(stepOf(sinceMs), now - activityLimits.stepsMax + 1)
  const known = bestReplicas(await collectReports(node), earliest * activityLimits.stepMs)
  const from = Math.min(now, stepOf(known.sinceMs))
  const answers = await Promise.all(
    [...known.byNode].map(([id, groups]) => node.cluster.tryCall(id, 'activity', { groups, from })),
  )
  const sums = new Map<number, Uint32Array>()
  for (const [step, counts] of answers.flatMap((answer) => answer?.steps ?? [])) {
    const sum = sums.get(step) ?? emptyCounts()
    sums.set(step, sum)
    addCounts(sum, counts)
  }
  const range = Array.from({ length: Math.max(0, now - from + 1) }, (_, i) => from + i)
  const steps = range.map((step) => stepToWire(step, sums.get(step) ?? emptyCounts()))
  return { steps, step: toDuration(activityLimits.stepMs) }
}

interface Known {
  /** No replica has counts from before this time, as in a young cluster. */
  readonly sinceMs: number
  readonly byNode: ReadonlyMap<number, readonly number[]>
}

/** Chooses a replica per shard. Among those that cover the range, the leader is preferred. */
function bestReplicas(reports: NodeReports, fromMs: number): Known {
  const best = new Map<number, { id: number; sinceMs: number; leads: boolean }>()
  for (const [id, { groups }] of reports) {
    for (const { group, leads, tasks } of groups) {
      if (tasks === undefined) continue
      const sinceMs = Math.max(fromMs, tasks.countsSinceMs ?? Number.POSITIVE_INFINITY)
      const known = best.get(group)
      const isBetter =
        known === undefined || sinceMs < known.sinceMs || (sinceMs === known.sinceMs && leads)
      if (isBetter) best.set(group, { id, sinceMs, leads })
    }
  }
  const byNode = new Map<number, number[]>()
  for (const [group, { id }] of best) byNode.set(id, [...(byNode.get(id) ?? []), group])
  return { sinceMs: Math.min(...[...best.values()].map(({ sinceMs }) => sinceMs)), byNode }
}

function stepToWire(step: number, counts: Uint32Array): object {
  const countOf = (what: (typeof activityCounts)[number]): string =>
    String(counts[activityCounts.indexOf(what)] ?? 0)
  const delays = [...counts.subarray(activityCounts.length)]
  const latency = (share: number): object | null => {
    const ms = quantileMs(delays, share)
    return ms === undefined ? null : toDuration(ms)
  }
  return {
    startTime: toTimestamp(step * activityLimits.stepMs),
    createdCount: countOf('created'),
    startedCount: countOf('started'),
    completedCount: countOf('completed'),
    failedCount: countOf('failed'),
    latencyP50: latency(0.5),
    latencyP99: latency(0.99),
  }
}
