// Assembles a namespace's history (task counts per time step) from the counts that each node keeps
// for its own replicas. A replica's counts can have gaps, for example while its node was down.
//   HISTORY-6. Each step of each shard is read from the one replica with the smallest gaps in that
//       step. Ties go to the replica that is furthest ahead in the log, since followers apply
//       entries late during peak load. If the chosen replica has any gap in the step, or does not
//       respond, the step is marked incomplete.

import type { NodeCalls } from '#engine/cluster/node-calls'
import type { Span } from '#engine/kernel/time-span'
import {
  type HistoryPart,
  type HistoryQuery,
  HistorySums,
} from '#engine/shard/history/history-sums'
import type { ShardCoverage, ShardSteps } from '#engine/shard/history/node-history'
import { tiers } from '#engine/shard/history/shard-history'

export interface HistorySources {
  readonly calls: Pick<NodeCalls, 'tryCall'>
  /** The ids of the nodes to query. */
  readonly nodes: readonly number[]
  readonly shardCount: number
  readonly nowMs: number
}

interface Replica extends ShardCoverage {
  readonly node: number
}

/**
 * A follower of a busy shard always lags slightly. A lag up to this long does not count as a gap,
 * since it affects only the step that is still in progress.
 */
const lagMaxMs = 2_000

export async function readHistory(
  sources: HistorySources,
  query: HistoryQuery,
): Promise<HistoryPart> {
  const { calls, shardCount, nowMs } = sources
  const byGroup = Map.groupBy(await fetchReplicaCoverage(sources, query.tier), ({ group }) => group)
  const steps = tierSteps(query, nowMs)
  const sums = new HistorySums(query)
  const asked = new Map<number, ShardSteps[]>()
  for (let raftGroup = 1; raftGroup <= shardCount; raftGroup += 1) {
    const replicas = rankAndAddLagGaps(byGroup.get(raftGroup) ?? [], nowMs)
    const chosen = steps.map((step) => ({ ...step, ...chooseReplica(replicas, step) }))
    for (const { fromMs, missingMs } of chosen) if (missingMs > 0) sums.markIncomplete(fromMs)
    for (const [node, own] of Map.groupBy(chosen, (step) => step.node)) {
      const stepsMs = own.map(({ fromMs }) => fromMs)
      if (node !== undefined)
        asked.set(node, [...(asked.get(node) ?? []), { group: raftGroup, stepsMs }])
    }
  }
  const reads = [...asked].map(async ([node, shards]) => {
    const part = await calls.tryCall(node, 'history', { query, shards })
    if (part !== undefined) return sums.addPart(part)
    for (const fromMs of shards.flatMap(({ stepsMs }) => stepsMs)) sums.markIncomplete(fromMs)
  })
  await Promise.all(reads)
  return sums.toPart()
}

/** Asks each node which periods its replicas cover. */
async function fetchReplicaCoverage(
  { calls, nodes }: HistorySources,
  tier: number,
): Promise<Replica[]> {
  const answers = nodes.map(async (node) => {
    const { shards = [] } = (await calls.tryCall(node, 'historyCoverage', { tier })) ?? {}
    return shards.map((shard) => ({ ...shard, node }))
  })
  return (await Promise.all(answers)).flat()
}

/**
 * Sorts the replicas, most advanced first, and adds an open-ended gap to those that lag. The time
 * since a replica's last entry is known to be idle only if the leader has no later entry.
 */
function rankAndAddLagGaps(replicas: readonly Replica[], nowMs: number): Replica[] {
  const leader = replicas
    .filter(({ isCurrent }) => isCurrent)
    .sort((a, b) => b.term - a.term)
    .at(0)
  const isCaughtUp = ({ term, index, atMs }: Replica): boolean =>
    leader !== undefined &&
    term >= leader.term &&
    (index >= leader.index || atMs >= nowMs - lagMaxMs)
  const furthestFirst = replicas.toSorted(
    (a, b) => Number(b === leader) - Number(a === leader) || b.term - a.term || b.index - a.index,
  )
  return furthestFirst.map((one) =>
    isCaughtUp(one)
      ? one
      : { ...one, gaps: [...one.gaps, { fromMs: one.atMs, untilMs: Infinity }] },
  )
}

/** Lists the tier's time steps in the queried range during which the namespace existed. */
function tierSteps({ tier, fromMs, untilMs, createdMs }: HistoryQuery, nowMs: number): Span[] {
  const { stepMs } = tiers[tier] ?? tiers[0]
  const all = Array.from({ length: (untilMs - fromMs) / stepMs }, (_, at) => fromMs + at * stepMs)
  return all
    .filter((startMs) => startMs + stepMs > createdMs && startMs <= nowMs)
    .map((startMs) => ({ fromMs: startMs, untilMs: startMs + stepMs }))
}

function chooseReplica(replicas: readonly Replica[], step: Span) {
  const overlapMs = ({ fromMs, untilMs }: Span): number =>
    Math.max(0, Math.min(untilMs, step.untilMs) - Math.max(fromMs, step.fromMs))
  let best: { node: number | undefined; missingMs: number } = {
    node: undefined,
    missingMs: Infinity,
  }
  for (const { node, gaps } of replicas) {
    const missingMs = gaps.reduce((sum, gap) => sum + overlapMs(gap), 0)
    if (missingMs < best.missingMs) best = { node, missingMs }
  }
  return best
}
