// Keeps jobs away from each other's schedules. All jobs of a namespace share the ids of schedules,
// so a shop that names them after its customers could replace Ada's charge with her newsletter.
//   JOB-8. A job neither replaces nor deletes the schedule of another job that is still declared,
//       or one that sends webhooks or messages.
//
// A job writes its schedule with `allow_missing`, and so may not know that the id is taken. An
// update without it means a schedule that exists, which is how an operator, a configuration file or
// a deploy moves one to another job. Such an update is not checked.
//
// The declarations are in the catalog, which the state machine cannot read. So the API checks the
// schedule that it has read, and its command names that schedule's number and version. If anything
// has come in between, the shard refuses the command, and the API checks again.

import { SchedulerError } from '#engine/kernel/errors'
import { namespaceOf, type ScheduleRecord, type TaskDefinition } from '#machine'
import type { CallContext, ServiceContext } from '../request/context.ts'
import { refresh } from '../request/resource-calls.ts'
import { findJobs } from '../tasks/input/job-policy.ts'

/** The job on whose behalf a call is made. Its queue tells it from its namesakes. */
interface CallingJob {
  readonly handler: string
  readonly queue: string
}

/** Throws if the new template would give the schedule of a declared job to another (JOB-8). */
export async function assertMayReplace(
  context: ServiceContext,
  schedule: ScheduleRecord,
  { queue, extra }: TaskDefinition,
  call: CallContext,
): Promise<void> {
  // Only jobs are kept apart. An operator may still turn the schedule into a webhook or a message.
  if (extra?.handler === undefined) return
  if (schedule.template.extra?.handler === undefined) {
    // A program without jobs may turn its own webhook into a task for a plain worker.
    await refresh(context, call)
    const task = { queue, target: { worker: { handler: extra.handler } } }
    if (findJobs(context.view, namespaceOf(schedule.key), task).length === 0) return
  }
  await assertNoOtherOwner(context, schedule, { handler: extra.handler, queue }, call)
}

/** Throws if the schedule has no worker, or belongs to another declared job (JOB-8). */
export async function assertNoOtherOwner(
  context: ServiceContext,
  schedule: ScheduleRecord,
  caller: CallingJob,
  call: CallContext,
): Promise<void> {
  const { key, template } = schedule
  const handler = template.extra?.handler
  if (handler === undefined) {
    const message =
      `schedule ${key} sends webhooks or messages, and belongs to no job; give the job's schedule ` +
      'another id, or change this one with `schedctl schedule update` or `schedctl schedule delete`'
    throw new SchedulerError('SCHEDULE_EXISTS', message, { metadata: { schedule: key } })
  }
  if (!handler || (handler === caller.handler && template.queue === caller.queue)) return
  await refresh(context, call)
  const listApplications = (job: CallingJob): string[] => {
    const task = { queue: job.queue, target: { worker: { handler: job.handler } } }
    return findJobs(context.view, namespaceOf(key), task).map(({ application }) => application)
  }
  const owners = listApplications({ handler, queue: template.queue })
  if (owners.length === 0) return
  if (handler === caller.handler) {
    // A deploy may have moved the job to another queue. It is a different job only if that queue
    // belongs to another application which declares the name too.
    const callers = listApplications(caller)
    if (callers.length === 0 || callers.some((name) => owners.includes(name))) return
  }
  const message =
    `schedule ${key} belongs to the job ${handler} of the application ${owners[0]}; jobs share ` +
    'the ids of schedules, so put the name of the job into the id, or move it with `schedctl schedule update`'
  throw new SchedulerError('SCHEDULE_EXISTS', message, {
    metadata: { schedule: key, job: handler },
  })
}
