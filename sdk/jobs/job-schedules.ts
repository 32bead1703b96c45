// Reads and writes the schedules that a program gives a job at run time. All jobs of a namespace
// share the ids of schedules, so a schedule belongs to the job that is its tasks' handler.

import { readDate } from '../../proto/index.ts'
import { invalidArgument, SchedulerError } from '../base/errors.ts'
import { withoutUnset } from '../base/wire-values.ts'
import type { ScheduleInput, ScheduleSettings, TaskInput } from '../generated/types.ts'
import type { Schedule } from '../resources/schedule-types.ts'
import { parseDurationOption } from './durations.ts'
import { replaceUndeclaredFields } from './input-form.ts'
import type { Declaration } from './job-options.ts'
import type { JobScheduleChanges, When } from './job-types.ts'
import { listJobQueues, type QueueOwner } from './own-queues.ts'
import { isStrict, type Strictness } from './strictness.ts'

export interface ScheduledJob {
  readonly name: string
  readonly queue: string
  readonly declaration: Declaration
  readonly strictness: Strictness
  readonly owner: QueueOwner
}

/**
 * Creating a schedule and starting its first run are two calls. This key in the schedule's metadata
 * lets the next caller start the run if the creator died between them. It is also the run's request
 * id, which each schedule remembers, so callers that race start only one run.
 */
const firstRun = 'schedd-first-run'

export async function applySchedule(
  job: ScheduledJob,
  schedule: ScheduleInput & { readonly scheduleId: string },
  immediately: boolean,
): Promise<void> {
  const { schedules } = job.owner.client
  // Other calls need no read, since the server refuses to replace another job's schedule.
  const mustRead = immediately || isStrict(job.declaration.strict)
  const before = mustRead ? await readAndCheckOwner(job, schedule.scheduleId) : undefined
  const isNew = immediately && (before === undefined || awaitsFirstRun(before))
  const metadata = isNew ? { [firstRun]: 'immediately' } : {}
  const stored = await schedules.apply({ ...schedule, metadata })
  if (awaitsFirstRun(stored) && stored.state === 'ACTIVE') {
    await schedules.trigger(schedule.scheduleId, { requestId: firstRun })
  }
}

const awaitsFirstRun = ({ metadata, runCount }: Schedule): boolean =>
  firstRun in metadata && runCount === 0

export async function deleteSchedule(
  job: ScheduledJob,
  id: string,
  cancelTasks: boolean,
): Promise<string[]> {
  await readAndCheckOwner(job, id)
  const { client } = job.owner
  const schedule = { namespace: client.calls.namespace, scheduleId: id }
  const caller = { jobId: job.name, jobQueue: job.queue }
  const request = { ...schedule, ...caller, allowMissing: true, cancelTasks }
  return [...(await client.call('DeleteSchedule', request)).runningTaskIds]
}

/** Changes only what is given. `task` is the task that the job would create for the new input. */
export async function updateSchedule(
  job: ScheduledJob,
  id: string,
  { timeZone, startTime }: JobScheduleChanges<unknown>,
  task: TaskInput | undefined,
): Promise<void> {
  const before = await readOwnSchedule(job, id)
  const hasComputedKey = typeof job.declaration.concurrencyKey === 'function'
  const template = withoutUnset<TaskInput>({
    payload: task?.payload,
    contentType: task?.contentType,
    concurrencyKey: hasComputedKey ? task?.concurrencyKey : undefined,
    metadata: task && replaceUndeclaredFields(before.task.metadata, task),
  })
  const changes = withoutUnset<ScheduleSettings>({ timeZone, startTime, task: task && template })
  await job.owner.client.schedules.update(id, changes, { updatePendingTasks: task !== undefined })
}

/** Reads a schedule, and throws unless it runs this job. */
export async function readOwnSchedule(job: ScheduledJob, id: string): Promise<Schedule> {
  const { client } = job.owner
  const schedule = await client.schedules.get(id)
  const { worker, queue } = schedule.task
  if (worker?.handler !== job.name) throw invalidArgument('id', describeOwner(schedule))
  if ((queue || 'default') === job.queue) return schedule
  // Either a deploy has moved the job, or another application has a job of the same name.
  const request = { namespace: client.calls.namespace, jobId: job.name, queue: queue || 'default' }
  const { queues } = await client.call('GetJobQueues', request)
  if (queues.length === 0 || queues.includes(job.queue)) return schedule
  throw invalidArgument('id', `the schedule ${id} belongs to another application's job ${job.name}`)
}

export async function* listSchedules(job: ScheduledJob): AsyncGenerator<Schedule, void, undefined> {
  const { client } = job.owner
  const queues = await listJobQueues(job.owner, job.name)
  for await (const one of client.schedules.all({ target: job.name, queues })) {
    // The filter also matches a webhook's host or a broker connection with the job's name.
    if (one.task.worker !== undefined && !('schedd/declared' in one.labels)) yield one
  }
}

/**
 * Refuses a `when` that leaves out an option which the caller may expect it to inherit. It
 * passes if the stored schedule has its default already, since a program may repeat the call at
 * each start.
 */
export async function checkUninherited(job: ScheduledJob, id: string, when: When): Promise<void> {
  const { declaration } = job
  const description =
    "is set in the job's definition, which covers only its declared schedule: pass it to " +
    'schedule() too'
  const { overlap = 'skip', catchup } = declaration
  const mode = (typeof catchup === 'string' ? catchup : catchup?.mode) ?? 'once'
  const lacksOverlap = overlap !== 'skip' && when.overlap === undefined
  const lacksCatchup = mode !== 'once' && when.catchup === undefined
  const { timeZone = '' } = declaration
  const lacksZone = timeZone !== '' && timeZone !== 'UTC' && !when.timeZone && dependsOnZone(when)
  const stored = lacksOverlap || lacksCatchup || lacksZone ? await findSchedule(job, id) : undefined
  const own = stored?.task.worker?.handler === job.name ? stored : undefined
  if (lacksOverlap && own?.overlap !== 'SKIP') throw invalidArgument('overlap', description)
  if (lacksCatchup && own?.catchup.mode !== 'ONCE') throw invalidArgument('catchup', description)
  if (lacksZone && (own === undefined || !followsUtc(own))) {
    // Inheriting the zone would move the runs of every schedule that a program writes again.
    throw invalidArgument('timeZone', `${description}, as '${timeZone}' or 'UTC'`)
  }
}

const dayMs = 86_400_000
/** Every zone's offset is a multiple of 15 minutes, so these times are the same in all of them. */
const zonelessCron = /^\*(\/(1|3|5|15))? \* \* \* \*$/

/** Only such an expression, or an interval that is not whole days, means the same in every zone. */
function dependsOnZone({ cron, every, calendars = [], endTime }: When): boolean {
  const endsOnDate = typeof endTime === 'string' && readDate(endTime) !== undefined
  if (calendars.length > 0 || endsOnDate) return true
  if (every === undefined) return ![cron ?? ''].flat().every((one) => zonelessCron.test(one))
  return parseDurationOption(every, 'every') % dayMs === 0
}

/** A schedule whose times are the same in every zone has not chosen one, although it shows UTC. */
function followsUtc({ timeZone, cron, intervals, rrules, calendars, endTime }: Schedule): boolean {
  const hasLocalTimes =
    !cron.every((one) => zonelessCron.test(one)) ||
    intervals.some(({ everyMs }) => everyMs % dayMs === 0)
  const hasDates = rrules.length > 0 || calendars.length > 0 || endTime !== undefined
  return (timeZone || 'UTC') === 'UTC' && (hasLocalTimes || hasDates)
}

function findSchedule(job: ScheduledJob, id: string): Promise<Schedule | undefined> {
  return job.owner.client.schedules.get(id).catch((error: unknown) => {
    if (error instanceof SchedulerError && error.code === 'SCHEDULE_NOT_FOUND') return undefined
    throw error
  })
}

async function readAndCheckOwner(job: ScheduledJob, id: string): Promise<Schedule | undefined> {
  const schedule = await findSchedule(job, id)
  if (schedule !== undefined && schedule.task.worker?.handler !== job.name) {
    const violation = { field: 'id', description: describeOwner(schedule) }
    job.strictness.warnOrRefuse('FOREIGN_SCHEDULE', violation, job.declaration.strict)
  }
  return schedule
}

function describeOwner({ scheduleId, task }: Schedule): string {
  const owner = task.worker?.handler ? `the job ${task.worker.handler}` : 'no job'
  return `the schedule ${scheduleId} belongs to ${owner}; schedules() lists this job's own`
}
