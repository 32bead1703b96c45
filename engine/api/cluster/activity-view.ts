// Builds the last hour's activity chart for the cluster or a namespace. Every replica counts the
// entries that it applies in fixed time steps (shard/activity.ts). This file sums the shards'
// counts, each from the replica with the longest history, so a chart does not change after a
// failover.
//
// Under peak load followers apply entries late, which shifts their counts. Every step that the
// leader has counted completely is therefore taken from the leader.

import { defined } from '#base/assert'
import type { ActivityAnswer } from '#engine/cluster/node-calls'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import {
  activityCounts,
  activityLimits,
  addCounts,
  emptyCounts,
  toActivityStep,
} from '#engine/shard/activity'
import { quantileMs } from '#engine/shard/dispatch-delay'
import type { Duration__Output } from '#proto'
import type { ApiNode } from './api-node.ts'
import { collectReports } from './node-reports.ts'

export async function readClusterActivity(
  node: ApiNode,
  sinceMs: number,
): Promise<Output<'GetActivityResponse'>> {
  const { now, replicas } = await chooseReplicas(node, sinceMs, 'countsSinceMs')
  // Start at the first step for which any replica has counts. In a new cluster that is less than an
  // hour ago.
  const from = Math.min(now, ...replicas.map(({ firstStep }) => firstStep))
  const { answers } = await readSteps(replicas, (id, raftGroups) =>
    node.cluster.tryCall(id, 'activity', { groups: raftGroups, from }),
  )
  return sumActivity(answers, { from, now })
}

export async function readNamespaceActivity(
  node: ApiNode,
  namespace: string,
  sinceMs: number,
): Promise<Output<'GetNamespaceActivityResponse'>> {
  const { now, replicas } = await chooseReplicas(node, sinceMs, 'namespaceCountsSinceMs')
  // Start at the first step that every shard still has. Shards drop old steps at different times,
  // and a sum over only some shards would look like a dip in activity.
  const latest = Math.max(...replicas.map(({ firstStep }) => firstStep))
  const from = replicas.length === 0 ? now : Math.min(now, latest)
  const { answers, answeredCount } = await readSteps(replicas, (id, raftGroups) =>
    node.cluster.tryCall(id, 'namespaceActivity', { groups: raftGroups, from, namespace }),
  )
  const missingShardCount = node.topology.shards - answeredCount
  return { ...sumActivity(answers, { from, now }), missingShardCount }
}

interface Replica {
  readonly id: number
  readonly group: number
  readonly firstStep: number
  /** The shard's leader, if that is another replica, which began to count later. */
  readonly leader?: Replica | undefined
}

/**
 * Chooses for each shard the replica whose counts go back furthest. Among replicas that cover the
 * whole range, the leader is preferred.
 */
async function chooseReplicas(
  node: ApiNode,
  sinceMs: number,
  start: 'countsSinceMs' | 'namespaceCountsSinceMs',
): Promise<{ readonly now: number; readonly replicas: readonly Replica[] }> {
  const now = toActivityStep(node.clock.wallMs())
  const earliest = Math.max(toActivityStep(sinceMs), now - activityLimits.stepsMax + 1)
  const best = new Map<number, Replica>()
  const leaders = new Map<number, Replica>()
  for (const [id, { groups }] of await collectReports(node)) {
    for (const { group, leads, tasks } of groups) {
      const startMs = tasks?.[start]
      if (startMs === undefined) continue
      const firstStep = Math.max(earliest, toActivityStep(startMs))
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

/**
 * Reads each step of each shard from exactly one replica, and counts the shards for which every
 * read succeeded.
 */
async function readSteps(
  replicas: readonly Replica[],
  ask: (id: number, raftGroups: number[]) => Promise<ActivityAnswer | undefined>,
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
    const raftGroups = alike.map(({ group }) => group)
    const answer = await ask(id, raftGroups)
    if (answer === undefined) for (const raftGroup of raftGroups) answered.delete(raftGroup)
    return { steps: answer?.steps.filter(([step]) => step >= from && step < until) ?? [] }
  })
  const answers = await Promise.all(reads)
  return { answers, answeredCount: answered.size }
}

function sumActivity(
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
