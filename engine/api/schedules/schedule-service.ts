// Lists the methods of ScheduleService that write a definition, and implements its deletion.

import { afterWrite } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { Command } from '#machine'
import { apiLimits } from '#proto'
import { deadlineOf, buildCommandGuards, isRefused } from '../request/shard-calls.ts'
import {
  requireAccepted,
  locateSchedule,
  type ScheduleMethods,
  tryReadSchedule,
  writeSchedule,
} from './schedule-calls.ts'
import { unnamedMemoryMs } from '../tasks/task-actions.ts'
import { cancelUnlistedRuns } from './unlisted-runs.ts'
import { createSchedule } from './schedule-creation.ts'
import { readInFlightAttempt, updateSchedule } from './schedule-update.ts'

/** How long a shard recognises a repeated deletion. */
const deletionMemoryMs = 3_600_000

export const scheduleWriteMethods: ScheduleMethods = {
  CreateSchedule: createSchedule,
  UpdateSchedule: updateSchedule,

  async DeleteSchedule(context, request, call) {
    const v = new Violations()
    const name = locateSchedule(context, v, request)
    const command: Command = {
      type: 'RemoveSchedule',
      key: name.key,
      ...buildCommandGuards(context, v, 'deleteSchedule', request),
      cancelsRuns: request.cancelTasks,
      memoryMs: request.requestId === '' ? unnamedMemoryMs : deletionMemoryMs,
      creationMemoryMs: apiLimits.creationMemoryMs,
    }
    v.check()
    const before = request.cancelTasks ? await tryReadSchedule(context, name, call) : undefined
    const written = await writeSchedule(context, name, command, call)
    const isMissing = isRefused(written.outcome, 'SCHEDULE_NOT_FOUND')
    if (isMissing && request.allowMissing) return { cancelledCount: 0, inFlightAttempt: null }
    let cancelledCount = requireAccepted(written).changedCount ?? 0
    if (before !== undefined) {
      const deadlineMs = deadlineOf(context, call)
      cancelledCount += await afterWrite(cancelUnlistedRuns(context, before.schedule, deadlineMs))
    }
    return { cancelledCount, inFlightAttempt: await readInFlightAttempt(context, written, call) }
  },
}
