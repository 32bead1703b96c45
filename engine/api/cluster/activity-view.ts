// The activity of the cluster or of a namespace in the last hour: sums each shard's counts
// (shard/activity.ts) from the replica with the longest history. All replicas count the entries
// that they apply, so a chart does not change after a failover. A follower applies them late in a
// peak, so every step that the leader has seen whole is taken from the leader.

import { defined } from '#base/assert'
import type { ActivityAnswer } from '#engine/cluster/node-calls'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import {
  activityCounts,
  activityLimits,
  addCounts,
  emptyCounts,
  stepOf,
} from '#engine/shard/activity'
import { quantileMs } from '#engine/shard/dispatch-delay'
import type { Duration__Output } from '#proto'
import type { ApiNode } from './api-node.ts'
import { collectReports } from './cluster-view.ts'

export async function activityOf(
  node: ApiNode,
  sinceMs: number,
): Promise<Output<'GetActivityResponse'>> {
  const { now, replicas } = await chooseReplicas(node, sinceMs, 'countsSinceMs')
  // No replica has counts from before this step, as in a young cluster.
  const from = Math.min(now, ...replicas.map(({ firstStep }) => firstStep))
  const { answers } = await readSteps(replicas, (id, groups) =>
    node.cluster.tryCall(id, 'activity', { groups, from }),
  )
  return summed(answers, { from, now })
}

export async function namespaceActivityOf(
  node: ApiNode,
  namespace: string,
  sinceMs: number,
): Promise<Output<'GetNamespaceActivityResponse'>> {
  const { now, replicas } = await chooseReplicas(node, sinceMs, 'namespaceCountsSinceMs')
  // Shards drop old steps at different times, and a sum over some would look like a lull.
  const latest = Math.max(...replicas.map(({ firstStep }) => firstStep))
  const from = replicas.length === 0 ? now : Math.min(now, latest)
  const { answers, answeredCount } = await readSteps(replicas, (id, groups) =>
    node.cluster.tryCall(id, 'namespaceActivity', { groups, from, namespace }),
  )
  const missingShardCount = node.topology.shards - answeredCount
  return { ...summed(answers, { from, now }), missingShardCount }
}

interface Replica {
  readonly id: number
  readonly group: number
  readonly firstStep: number
  /** The shard's leader, if that is another replica, which began to count later. */
  readonly leader?: Replica | undefined
}

/** Chooses a replica per shard. Among those that cover the range, the leader is preferred. */
async function chooseReplicas(
  node: ApiNode,
  sinceMs: number,
  start: 'countsSinceMs' | 'namespaceCountsSinceMs',
): Promise<{ readonly now: number; readonly replicas: readonly Replica[] }> {
  const now = stepOf(node.clock.wallMs())
  const earliest = Math.max(stepOf(sinceMs), now - activityLimits.stepsMax + 1)
  const best = new Map<number, Replica>()
  const leaders = new Map<number, Replica>()
  for (const [id, { groups }] of await collectReports(node)) {
    for (const { group, leads, tasks } of groups) {
      const startMs = tasks?.[start]
      if (startMs === undefined) continue
      const firstStep = Math.max(earliest, stepOf(startMs))
      const known = best.get(group)?.firstStep ?? Number.POSITIVE_INFINITY
      const isBetter = firstStep < known || (firstStep === known && leads)
      if (leads) leaders.set(group, { id, group, firstStep })
      if (isBetter) best.set(group, { id, group, firstStep })
    }
  }
  const replicas = [...best.values()].map((replica) => {
    const leader = leaders.get(replica.group)
    return leader?.id === replica.id ? replica : { ...replica, leader }
  })
  return { now, replicas }
}

/** Reads each step of each shard from one replica, and counts the shards that were read whole. */
async function readSteps(
  replicas: readonly Replica[],
  ask: (id: number, groups: number[]) => Promise<ActivityAnswer | undefined>,
): Promise<{ readonly answers: readonly ActivityAnswer[]; readonly answeredCount: number }> {
  const parts = replicas.flatMap(({ id, group, leader }) => {
    const until = leader === undefined ? Infinity : leader.firstStep + 1
    const older = { id, group, from: 0, until }
    return leader ? [older, { id: leader.id, group, from: until, until: Infinity }] : [older]
  })
  const calls = Map.groupBy(parts, ({ id, from, until }) => `${id} ${from} ${until}`)
  const answered = new Set(replicas.map(({ group }) => group))
  const reads = [...calls.values()].map(async (alike) => {
    const { id, from, until } = defined(alike[0], 'a call asks for a shard')
    const groups = alike.map(({ group }) => group)
    const answer = await ask(id, groups)
    if (answer === undefined) for (const group of groups) answered.delete(group)
    return { steps: answer?.steps.filter(([step]) => step >= from && step < until) ?? [] }
  })
  const answers = await Promise.all(reads)
  return { answers, answeredCount: answered.size }
}

function summed(
  answers: readonly ActivityAnswer[],
  { from, now }: { readonly from: number; readonly now: number },
): Output<'GetActivityResponse'> {
  const sums = new Map<number, Uint32Array>()
  for (const [step, counts] of answers.flatMap((answer) => answer.steps)) {
    const sum = sums.get(step) ?? emptyCounts()
    sums.set(step, sum)
    addCounts(sum, counts)
  }
  const range = Array.from({ length: Math.max(0, now - from + 1) }, (_, i) => from + i)
  const steps = range.map((step) => stepToWire(step, sums.get(step) ?? emptyCounts()))
  return { steps, step: toDuration(activityLimits.stepMs) }
}

function stepToWire(step: number, counts: Uint32Array): Output<'ActivityStep'> {
  const countOf = (what: (typeof activityCounts)[number]): string =>
    String(counts[activityCounts.indexOf(what)] ?? 0)
  const delays = [...counts.subarray(activityCounts.length)]
  const latency = (share: number): Duration__Output | null => {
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
