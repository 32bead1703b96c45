// What the cluster did in the last hour: each shard's counts from the replica that knows the most.
// Owns: the choice, and the sums.  Does not: count (shard/activity.ts).
// All replicas of a shard count the same, from the entries that they apply. So a chart does not
// change behind its reader's back when a leader dies: another one has counted all along.

import type { NodeId } from '#base/brand'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import {
  activityCounts,
  activityLimits,
  addCounts,
  emptyCounts,
  placeOf,
} from '#engine/shard/activity'
import { quantileMs } from '#engine/shard/dispatch-delay'
import { type AllFacts, factsOf, type ViewNode } from './cluster-view.ts'

export async function activityOf(node: ViewNode, sinceMs: number): Promise<object> {
  const now = placeOf(node.clock.wallMs())
  const asked = Math.max(placeOf(sinceMs), now - activityLimits.stepsMax + 1)
  const known = bestReplicas(await factsOf(node), asked * activityLimits.stepMs)
  const from = Math.min(now, placeOf(known.sinceMs))
  const answers = await Promise.all(
    [...known.byNode].map(([id, groups]) => node.cluster.activity(id as NodeId, groups, from)),
  )
  const sums = new Map<number, Uint32Array>()
  for (const [place, counts] of answers.flatMap((answer) => answer?.steps ?? [])) {
    const sum = sums.get(place) ?? emptyCounts()
    sums.set(place, sum)
    addCounts(sum, counts)
  }
  const places = Array.from({ length: Math.max(0, now - from + 1) }, (_, i) => from + i)
  const steps = places.map((place) => stepOf(place, sums.get(place) ?? emptyCounts()))
  return { steps, step: toDuration(activityLimits.stepMs) }
}

interface Known {
  /** Before it nobody has counted: a young cluster has no hour behind it. */
  readonly sinceMs: number
  readonly byNode: ReadonlyMap<number, readonly number[]>
}

/** Which shards to ask each node for: a leader if it knows all that is asked for, as others may. */
function bestReplicas(facts: AllFacts, fromMs: number): Known {
  const best = new Map<number, { id: number; sinceMs: number; leads: boolean }>()
  for (const [id, { groups }] of facts) {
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

function stepOf(place: number, counts: Uint32Array): object {
  const countOf = (what: (typeof activityCounts)[number]): string =>
    String(counts[activityCounts.indexOf(what)] ?? 0)
  const lateness = [...counts.subarray(activityCounts.length)]
  const latency = (share: number): object | null => {
    const ms = quantileMs(lateness, share)
    return ms === undefined ? null : toDuration(ms)
  }
  return {
    startTime: toTimestamp(place * activityLimits.stepMs),
    createdCount: countOf('created'),
    startedCount: countOf('started'),
    completedCount: countOf('completed'),
    failedCount: countOf('failed'),
    latencyP50: latency(0.5),
    latencyP99: latency(0.99),
  }
}
