// Adds up what the shards have counted of each job's tasks and schedules.

import type { JobMessage } from '#engine/catalog/job-record'
import type { JobCounts } from '#engine/shard/query/job-counts'
import type { CallContext, ServiceContext } from '../request/context.ts'
import { onEveryShard } from '../request/shard-calls.ts'

/** All shards together read about this many entries of each index for one call. */
const scanMax = 10_000
const scanPerShardMin = 250

export interface JobTotals extends Omit<JobCounts, 'handler' | 'queue'> {
  readonly lowerBound: boolean
  /** The earliest next time of the job's schedules, or Infinity if none was found or wanted. */
  readonly nextNominalMs: number
}

const summed = ['waiting', 'running', 'failed'] as const

/** Counts the tasks of some jobs of one namespace. The totals are in the order of the jobs. */
export async function countJobTasks(
  context: ServiceContext,
  jobs: readonly JobMessage[],
  call: CallContext,
  { withNextRuns = false }: { readonly withNextRuns?: boolean } = {},
): Promise<JobTotals[]> {
  const namespace = jobs[0]?.namespace
  if (namespace === undefined) return []
  const query = {
    namespace,
    queues: [...new Set(jobs.map(({ queue }) => queue))],
    scanMax: Math.max(scanPerShardMin, Math.ceil(scanMax / context.shardCount())),
    stale: false,
    ...(withNextRuns && { nextRunsOf: [...new Set(jobs.map(({ jobId }) => jobId))] }),
  }
  const answers = await onEveryShard(context, call, (shard, deadlineMs) =>
    context.router.call(shard, 'jobs', query, deadlineMs),
  )
  const cutQueues = new Set(answers.flatMap((answer) => answer.cutQueues))
  const byHandler = Map.groupBy(
    answers.flatMap((answer) => answer.jobs),
    ({ handler }) => handler,
  )
  const nextRuns = Map.groupBy(
    answers.flatMap((answer) => answer.nextRuns ?? []),
    ({ handler }) => handler,
  )
  return jobs.map((job) => {
    const totals = { waiting: 0, running: 0, failed: 0, lowerBound: cutQueues.has(job.queue) }
    const foreign = findForeignQueues(context, job)
    for (const part of byHandler.get(job.jobId) ?? []) {
      if (foreign.includes(part.queue)) continue
      for (const field of summed) totals[field] += part[field]
    }
    const own = nextRuns.get(job.jobId)?.filter(({ queue }) => !foreign.includes(queue)) ?? []
    return { ...totals, nextNominalMs: Math.min(...own.map(({ nominalMs }) => nominalMs)) }
  })
}

/** Returns the queues in which the job's name means the job of another application. */
export function findForeignQueues({ view }: ServiceContext, job: JobMessage): string[] {
  const queues = view.jobsNamed(job.namespace, job.jobId).map(({ queue }) => queue)
  return queues.filter((queue) => queue !== job.queue)
}
