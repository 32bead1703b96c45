// Computes each job's failure rate and mean duration from the activity history. Stored tasks would
// give a false rate, because completed tasks are usually removed much sooner than failed ones.

import type { JobMessage } from '#engine/catalog/job-record'
import { toDuration } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { tiers } from '#engine/shard/history/shard-history'
import {
  addCounts,
  columns,
  type Counts,
  emptyCounts,
  parseJobRowName,
} from '#engine/shard/history/step-counts'
import { lifeOf, type ScheduleRecord } from '#machine'
import type { ClusterContext } from '../cluster/api-node.ts'
import { readNamespaceHistory } from '../history/history-service.ts'
import type { ServiceContext } from '../request/context.ts'
import { findForeignQueues } from './job-stats.ts'

const hourlyTier = 2
const { stepMs: hourMs, keptMs } = tiers[hourlyTier]
/**
 * A job's figures cover the shortest of these periods in which `endsMin` of its tasks have ended. A
 * busy job therefore shows a new fault soon, and a rare job still has a rate.
 */
const periodsMs = [2 * hourMs, 24 * hourMs, keptMs] as const
const endsMin = 100

/** Counts the recent ends of some jobs of one namespace, in the order of the jobs. */
export async function countRecentEnds(
  context: ClusterContext & ServiceContext,
  jobs: readonly JobMessage[],
): Promise<Counts[]> {
  const sums = jobs.map((job) => ({ job, counts: emptyCounts() }))
  const nowMs = context.clock.wallMs()
  const endMs = (Math.floor(nowMs / hourMs) + 1) * hourMs
  let untilMs = endMs
  for (const periodMs of periodsMs) {
    const lacking = sums.filter(({ counts }) => countEnds(counts) < endsMin)
    const namespace = lacking[0]?.job.namespace
    if (namespace === undefined) break
    const fromMs = endMs - periodMs
    const query = { namespace, tier: hourlyTier, fromMs, untilMs, stepMs: untilMs - fromMs }
    const { jobs: rows = [] } = await readNamespaceHistory(context, query, nowMs)
    const byHandler = Map.groupBy(rows, ([name]) => parseJobRowName(name).handler)
    for (const { job, counts } of lacking) {
      const foreign = findForeignQueues(context, job)
      const named = byHandler.get(job.jobId) ?? []
      const own = named.filter(([name]) => !foreign.includes(parseJobRowName(name).queue))
      for (const [, more] of own) addCounts(counts, more)
    }
    untilMs = fromMs
  }
  return sums.map(({ counts }) => counts)
}

function countEnds(counts: Counts): number {
  return (counts[columns.completed] ?? 0) + (counts[columns.failed] ?? 0)
}

export function ratesToWire(
  recent: Counts,
  schedule: ScheduleRecord | undefined,
): Pick<Output<'JobStats'>, 'recentCount' | 'failureRate' | 'meanDuration'> {
  const read = (column: keyof typeof columns): number => recent[columns[column]] ?? 0
  // A monthly job has usually left the history, but its schedule counts all of its runs.
  const { completed, failed } =
    countEnds(recent) === 0 && schedule !== undefined
      ? lifeOf(schedule).counts
      : { completed: read('completed'), failed: read('failed') }
  const timed = read('started')
  return {
    recentCount: completed + failed,
    failureRate: failed === 0 ? 0 : failed / (completed + failed),
    meanDuration: timed === 0 ? null : toDuration(Math.round(read('durationSumMs') / timed)),
  }
}
