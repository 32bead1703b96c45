// Reads and writes the schedules that a program gives a job at run time. All jobs of a namespace
// share the ids of schedules, so a schedule belongs to the job that is its tasks' handler.

import { SchedulerError } from '../base/errors.ts'
import type { ScheduleInput } from '../generated/types.ts'
import type { Schedule } from '../resources/schedule-types.ts'
import type { Declaration } from './job-options.ts'
import type { When } from './job-types.ts'
import { listJobQueues, type QueueOwner } from './own-queues.ts'
import { isStrict, type Strictness } from './strictness.ts'

export interface ScheduledJob {
  readonly name: string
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
  // Other calls need no read, since the server warns when a schedule changes its job.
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
): Promise<void> {
  await readAndCheckOwner(job, id)
  await job.owner.client.schedules.delete(id, { allowMissing: true, cancelTasks })
}

export async function* listSchedules(job: ScheduledJob): AsyncGenerator<Schedule, void, undefined> {
  const { client } = job.owner
  const queues = await listJobQueues(job.owner, job.name)
  for await (const one of client.schedules.all({ target: job.name, queues })) {
    // The filter also matches a webhook's host or a broker connection with the job's name.
    if (one.task.worker !== undefined && !('schedd/declared' in one.labels)) yield one
  }
}

/** Reports the options of the declared schedule that a caller may expect `when` to inherit. */
export function checkUninherited({ declaration, strictness }: ScheduledJob, when: When): void {
  const description =
    "is set in the job's definition, which covers only its declared schedule: pass it to " +
    'schedule() too'
  if ((declaration.overlap ?? 'skip') !== 'skip' && when.overlap === undefined) {
    const violation = { field: 'overlap', description }
    strictness.warnOrRefuse('OVERLAP_NOT_INHERITED', violation, declaration.strict)
  }
  if (declaration.timeZone && !when.timeZone && when.every === undefined) {
    strictness.warn('ZONE_NOT_INHERITED', { field: 'timeZone', description })
  }
}

async function readAndCheckOwner(job: ScheduledJob, id: string): Promise<Schedule | undefined> {
  const schedule = await job.owner.client.schedules.get(id).catch((error: unknown) => {
    if (error instanceof SchedulerError && error.code === 'SCHEDULE_NOT_FOUND') return undefined
    throw error
  })
  const handler = schedule?.task.worker?.handler
  if (schedule !== undefined && handler !== job.name) {
    const owner = handler ? `the job ${handler}` : 'no job'
    const description = `the schedule ${id} belongs to ${owner}; schedules() lists this job's own`
    const violation = { field: 'id', description }
    job.strictness.warnOrRefuse('FOREIGN_SCHEDULE', violation, job.declaration.strict)
  }
  return schedule
}
