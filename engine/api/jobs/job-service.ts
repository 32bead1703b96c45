// Implements JobService, which shows the declared jobs and how they are doing.

import type { JobMessage, StoredJob } from '#engine/catalog/job-record'
import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { addRecentTask } from '#engine/shard/query/job-counts'
import { taskToWire } from '#engine/shard/task-output'
import { joinKey } from '#machine'
import type { QueueContext } from '../queues/queue-stats-reader.ts'
import type { CallContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { checkPaging, messagesThatFit } from '../request/paging.ts'
import { notFound, paginate, refresh } from '../request/resource-calls.ts'
import { deadlineOf, locate, onEveryShard } from '../request/shard-calls.ts'
import { checkNamespace } from '../request/validate.ts'
import { type TimesContext, tryCompileTimes } from '../schedules/schedule-calls.ts'
import { nextRunMs } from '../schedules/schedule-output.ts'
import { isServing } from '../workers/worker-versions.ts'
import { countJobTasks, findForeignQueues, type JobTotals, statsToWire } from './job-stats.ts'

type JobContext = QueueContext & TimesContext

const recentFailuresMax = 10
/** Each shard looks for a job's failures among this many of its newest dead letters. */
const failureScanMax = 1_000
/** The number of a schedule's newest runs that are summarized if they are the only recent tasks. */
const recentRunsMax = 10

export const jobMethods: Methods<'JobService', JobContext> = {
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
  const [counted, workers] = await Promise.all([
    countJobTasks(context, messages, call),
    context.workers(),
  ])
  const described = jobs.map(async ({ message, record }, at) => {
    const totals = counted[at] as JobTotals
    const { namespace, queue, jobId: handler } = message
    const nextMs = await readSchedule(context, message, totals, call)
    return {
      ...message,
      updateTime: toTimestamp(record.updatedMs),
      stats: statsToWire(totals),
      workerCount: workers.filter((one) => isServing(one, { namespace, queue, handler })).length,
      nextRunTime: toTimestamp(nextMs),
    }
  })
  return await Promise.all(described)
}

/**
 * Returns the next time of the job's schedule, or 0. A nightly job is rarely among the newest tasks
 * of a busy queue, so if `totals` has no recent tasks, this adds the schedule's last runs to it.
 */
async function readSchedule(
  context: JobContext,
  { namespace, scheduleId }: JobMessage,
  totals: JobTotals,
  call: CallContext,
): Promise<number> {
  if (scheduleId === '') return 0
  const query = {
    kind: 'occurrence',
    namespace,
    filter: { scheduleId },
    afterId: String(context.clock.wallMs() + 1),
    limit: totals.recent === 0 ? recentRunsMax : 1,
    scanMax: recentRunsMax,
    stale: false,
  } as const
  const { shard } = locate(context, namespace, scheduleId)
  const page = await context.router.call(shard, 'list', query, deadlineOf(context, call))
  if (totals.recent === 0) for (const run of page.tasks) addRecentTask(totals, run)
  const [schedule] = page.schedules
  return schedule === undefined ? 0 : nextRunMs(schedule, tryCompileTimes(context, schedule))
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
