// Implements JobService, which shows the declared jobs and how they are doing.

import type { JobMessage, StoredJob } from '#engine/catalog/job-record'
import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { taskToWire } from '#engine/shard/task-output'
import { joinKey, type ScheduleRecord } from '#machine'
import type { ClusterContext } from '../cluster/api-node.ts'
import type { QueueContext } from '../queues/queue-stats-reader.ts'
import type { CallContext } from '../request/context.ts'
import { type Handlers, type Methods, serve } from '../request/methods.ts'
import { checkPaging, messagesThatFit } from '../request/paging.ts'
import { notFound, paginate, refresh } from '../request/resource-calls.ts'
import { locate, onEveryShard, readShard } from '../request/shard-calls.ts'
import { checkNamespace } from '../request/validate.ts'
import { scheduleCacheOf } from '../schedules/schedule-cache.ts'
import { type TimesContext, tryCompileTimes } from '../schedules/schedule-calls.ts'
import { nextRunMs } from '../schedules/schedule-output.ts'
import { isServing } from '../workers/worker-versions.ts'
import { findJobQueues } from './job-queues.ts'
import { countRecentEnds, ratesToWire } from './job-rates.ts'
import { countJobTasks, findForeignQueues, type JobTotals } from './job-stats.ts'

type JobContext = ClusterContext & QueueContext & TimesContext

const recentFailuresMax = 10
/** Each shard looks for a job's failures among this many of its newest dead letters. */
const failureScanMax = 1_000

export function jobService(context: ClusterContext & QueueContext): Handlers {
  return serve('JobService', { ...context, cache: scheduleCacheOf(context) }, jobMethods)
}

const jobMethods: Methods<'JobService', JobContext> = {
  async GetJob(context, request, call) {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const { jobId, application } = request
    if (jobId === '') v.add('job_id', 'is required')
    v.check()
    await refresh(context, call)
    const named = listJobs(context, namespace, application).filter(
      ({ message }) => message.jobId === jobId,
    )
    const stored = named.find(({ message }) => !message.removed) ?? named[0]
    if (stored === undefined) throw notFound('job', joinKey(namespace, jobId))
    const [[job = null], recentFailures] = await Promise.all([
      describeJobs(context, [stored], call),
      readRecentFailures(context, stored.message, call),
    ])
    return { job, recentFailures }
  },

  async GetJobQueues(context, request, call) {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    if (request.jobId === '') v.add('job_id', 'is required')
    v.check()
    await refresh(context, call)
    return { queues: findJobQueues(context, { ...request, namespace }) }
  },

  async ListJobs(context, request, call) {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const paging = checkPaging(v, request)
    v.check()
    await refresh(context, call)
    const page = paginate(
      listJobs(context, namespace, request.application),
      paging,
      ({ message }) => formatPageToken(message),
    )
    const described = await describeJobs(context, page.items, call)
    const shown = described.filter((job) => !job.removed || hasUnfinishedTasks(job))
    const jobs = messagesThatFit('DeclaredJob', shown, withoutSchema)
    const cutAfter = jobs.length < shown.length ? jobs.at(-1) : undefined
    return { jobs, nextPageToken: cutAfter ? formatPageToken(cutAfter) : page.nextPageToken }
  },
}

/** A space sorts before every character of an id, so the pages are in the order of the ids. */
function formatPageToken(job: Pick<JobMessage, 'jobId' | 'application'>): string {
  return `${job.jobId} ${job.application}`
}

function listJobs({ view }: JobContext, namespace: string, application: string): StoredJob[] {
  const all = view.jobs(namespace)
  return application === '' ? all : all.filter(({ message }) => message.application === application)
}

function hasUnfinishedTasks({ stats }: Output<'DeclaredJob'>): boolean {
  return Number(stats?.waitingCount) + Number(stats?.runningCount) > 0
}

function withoutSchema(job: Output<'DeclaredJob'>): Output<'DeclaredJob'> {
  return { ...job, declaration: job.declaration && { ...job.declaration, inputSchema: '' } }
}

async function describeJobs(
  context: JobContext,
  jobs: readonly StoredJob[],
  call: CallContext,
): Promise<Output<'DeclaredJob'>[]> {
  if (jobs.length === 0) return []
  const messages = jobs.map(({ message }) => message)
  const [counted, recent, workers] = await Promise.all([
    countJobTasks(context, messages, call, { withNextRuns: true }),
    countRecentEnds(context, messages),
    context.workers(),
  ])
  const described = jobs.map(async ({ message, record }, at) => {
    const totals = counted[at] as JobTotals
    const { namespace, queue, jobId: handler } = message
    const schedule = await readSchedule(context, message, call)
    return {
      ...message,
      updateTime: toTimestamp(record.updatedMs),
      stats: {
        waitingCount: String(totals.waiting),
        runningCount: String(totals.running),
        failedCount: String(totals.failed),
        lowerBound: totals.lowerBound,
        ...ratesToWire(recent[at] ?? [], schedule),
      },
      workerCount: workers.filter((one) => isServing(one, { namespace, queue, handler })).length,
      nextRunTime: toTimestamp(chooseNextRunMs(context, schedule, totals.nextNominalMs)),
    }
  })
  return await Promise.all(described)
}

/**
 * Returns when a job runs next, or 0. The shards know only nominal times, so the job's declared
 * schedule, which has been read whole, speaks for its own time and adds its jitter.
 */
function chooseNextRunMs(
  context: JobContext,
  declared: ScheduleRecord | undefined,
  firstNominalMs: number,
): number {
  const declaredMs = declared
    ? nextRunMs(declared, tryCompileTimes(context, declared), context.clock.wallMs())
    : 0
  if (firstNominalMs === Infinity) return declaredMs
  if (declaredMs === 0) return firstNominalMs
  const isDeclaredFirst = firstNominalMs === declared?.nextNominalMs
  return isDeclaredFirst ? declaredMs : Math.min(declaredMs, firstNominalMs)
}

async function readSchedule(
  context: JobContext,
  { namespace, scheduleId }: JobMessage,
  call: CallContext,
): Promise<ScheduleRecord | undefined> {
  if (scheduleId === '') return undefined
  const { shard, key } = locate(context, namespace, scheduleId)
  return (await readShard(context, shard, { schedules: [key] }, call)).schedules[0]
}

async function readRecentFailures(
  context: JobContext,
  job: JobMessage,
  call: CallContext,
): Promise<Output<'Task'>[]> {
  const query = {
    namespace: job.namespace,
    queue: findForeignQueues(context, job).length > 0 ? job.queue : '',
    filter: { target: job.jobId, targetKinds: ['worker'] },
    from: undefined,
    limit: recentFailuresMax,
    scanMax: failureScanMax,
    stale: false,
  }
  const found = await onEveryShard(context, call, async (shard, deadlineMs) => {
    const { tasks, clockMs } = await context.router.call(shard, 'deadLetters', query, deadlineMs)
    return tasks.map((task) => ({ task, view: { shard, clockMs, full: false } }))
  })
  const newest = found.flat().sort((a, b) => b.task.endedAtMs - a.task.endedAtMs)
  return newest.slice(0, recentFailuresMax).map(({ task, view }) => taskToWire(task, view))
}
