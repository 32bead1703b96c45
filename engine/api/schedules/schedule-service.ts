// Lists the methods of ScheduleService that write a definition, and implements its deletion.

import { afterWrite } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { type Command, idOf, type ScheduleRecord } from '#machine'
import { apiLimits } from '#proto'
import type { CallContext } from '../request/context.ts'
import type { RequestOf } from '../request/methods.ts'
import { deadlineOf, buildCommandGuards, isRefused } from '../request/shard-calls.ts'
import {
  requireAccepted,
  locateSchedule,
  type ScheduleContext,
  type ScheduleMethods,
  tryReadSchedule,
  writeSchedule,
} from './schedule-calls.ts'
import { unnamedMemoryMs } from '../tasks/task-actions.ts'
import { cancelFailedRuns, cancelUnlistedRuns, findUnlistedRuns } from './unlisted-runs.ts'
import { createSchedule } from './schedule-creation.ts'
import { assertNoOtherOwner } from './schedule-owner.ts'
import { readInFlightAttempt, updateSchedule } from './schedule-update.ts'

type Remove = Extract<Command, { type: 'RemoveSchedule' }>

/** The maximum number of attempts at a job's deletion that races with other writes. */
const deleteTriesMax = 30
/** How long a shard recognises a repeated deletion. */
const deletionMemoryMs = 3_600_000
/** The maximum length of the answer's `running_task_ids`. */
const runsNamedMax = 1_000

export const scheduleWriteMethods: ScheduleMethods = {
  CreateSchedule: createSchedule,
  UpdateSchedule: updateSchedule,
  DeleteSchedule: deleteSchedule,
}

async function deleteSchedule(
  context: ScheduleContext,
  { jobId, jobQueue, ...request }: RequestOf<'DeleteSchedule'>,
  call: CallContext,
): Promise<Output<'DeleteScheduleResponse'>> {
  const v = new Violations()
  const name = locateSchedule(context, v, request)
  const command: Remove = {
    type: 'RemoveSchedule',
    key: name.key,
    // The hash leaves out the job, so that a node of 0.12.0 recognises a retry.
    ...buildCommandGuards(context, v, 'deleteSchedule', request),
    cancelsRuns: request.cancelTasks,
    memoryMs: request.requestId === '' ? unnamedMemoryMs : deletionMemoryMs,
    creationMemoryMs: apiLimits.creationMemoryMs,
  }
  if (jobId === '' && jobQueue !== '') v.add('job_queue', 'is only for a call that has a job_id')
  v.check()
  // A deploy cancels the runs that no code can take any more, but leaves dead letters to a person.
  const endsDeadLetters = request.cancelTasks && call.isApplied !== true
  const runs = { key: name.key, handler: jobId }
  const cancelFailed = async (): Promise<number> =>
    endsDeadLetters ? await cancelFailedRuns(context, runs, deadlineOf(context, call)) : 0
  for (let tries = 1; ; tries += 1) {
    const before = (await tryReadSchedule(context, name, call))?.schedule
    if (jobId !== '' && before !== undefined)
      await assertNoOtherOwner(context, before, { handler: jobId, queue: jobQueue }, call)
    const sent = jobId === '' ? command : restrictTo(before, command)
    const written = await writeSchedule(context, name, sent, call)
    const lostRace = isRefused(written.outcome, 'VERSION_MISMATCH') && request.etag === ''
    if (lostRace && tries < deleteTriesMax) continue
    const isMissing = isRefused(written.outcome, 'SCHEDULE_NOT_FOUND')
    if (isMissing && request.allowMissing)
      return { cancelledCount: await cancelFailed(), inFlightAttempt: null, runningTaskIds: [] }
    const { changedCount = 0, runningTasks = [] } = requireAccepted(written)
    let cancelledCount = changedCount
    let unlisted: readonly string[] = []
    const deadlineMs = deadlineOf(context, call)
    if (before !== undefined && request.cancelTasks) {
      const cancelled = await afterWrite(cancelUnlistedRuns(context, before, deadlineMs))
      cancelledCount += cancelled.count
      unlisted = cancelled.inFlight
    } else if (before !== undefined) {
      unlisted = await afterWrite(findUnlistedRuns(context, before, runsNamedMax, deadlineMs))
    }
    // A record lists its newest runs, so the others come first: they are the likeliest to be running.
    const running = [...new Set([...unlisted, ...runningTasks])].slice(0, runsNamedMax)
    cancelledCount += await afterWrite(cancelFailed())
    const inFlightAttempt = await readInFlightAttempt(context, written, call)
    return { cancelledCount, inFlightAttempt, runningTaskIds: running.map(idOf) }
  }
}

/**
 * Makes the command delete only the schedule whose owner was checked (JOB-8). If there was none, it
 * deletes nothing. It is still sent, because it may repeat a deletion whose answer the shard knows.
 */
function restrictTo(checked: ScheduleRecord | undefined, command: Remove): Remove {
  if (checked === undefined) return { ...command, expectedVersion: Number.MAX_SAFE_INTEGER }
  const expectedVersion = command.expectedVersion || checked.version
  return { ...command, expectedVersion, expectedNumber: checked.number }
}
