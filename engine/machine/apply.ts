// Applies a log entry to a shard: sets the entry's index and work budget, then dispatches its
// commands in order. This is the only way in which the log changes a shard.
//   APPLY-1. Each entry is applied exactly once, completely and in log order.

import { assert, unreachable } from '#base/assert'
import { completeAttempts, touchLeases } from './attempts/attempts.ts'
import { advanceClock, isKnownStale } from './timers/clock.ts'
import { collectEvent } from './tasks/digest-commands.ts'
import type { Command, CommandBatch, Outcome } from './command.ts'
import { mix } from './state-hash.ts'
import { processEndedTasks } from './tasks/task-ends.ts'
import { endWaits, expireTasks, grantLeases } from './attempts/grants.ts'
import { addChildren, createGroup } from './groups/group-commands.ts'
import { storeBuckets } from './records/stored-buckets.ts'
import { raiseLevel } from './level.ts'
import type { EntryPosition } from './machine.ts'
import {
  defineSchedule,
  pauseSchedule,
  removeScheduleRecord,
  resumeSchedule,
  stepSchedule,
  triggerSchedule,
} from './schedules/schedule-commands.ts'
import { closeSession, openSession, renewSession } from './attempts/sessions.ts'
import type { State } from './state.ts'
import { cancelTask, deleteTask } from './tasks/cancel-task.ts'
import { createTask } from './tasks/create-task.ts'
import { rescheduleTask, runTask, updateTask } from './tasks/edit-task.ts'
import { settleTask } from './tasks/lineage.ts'
import { retryTask } from './tasks/redrive-task.ts'
import { finishUncancel, uncancelTask } from './undo/uncancel.ts'
import { undeleteTask } from './undo/undelete.ts'
import { blameStep, saveStep } from './steps/save-step.ts'
import { signalTask } from './steps/signals.ts'
import { correctScheduleTimes } from './rewind/correct-schedule-times.ts'
import { correctTaskTimes } from './rewind/correct-task-times.ts'
import { rewindClock } from './rewind/rewind-clock.ts'

export function applyEntry(state: State, entry: EntryPosition, batch: CommandBatch): Outcome[] {
  const expected = state.appliedIndex + 1
  assert(entry.index === expected, 'APPLY-1: entries are applied once, in order', () => {
    return { expected, index: entry.index }
  })
  const needed = loadNeeded(state, batch)
  assert(needed === undefined, 'the due index is loaded ahead of the clock', () => needed)
  state.appliedIndex = entry.index
  state.appliedTerm = entry.term
  state.atMs = batch.atMs
  // Discard any output of the previous entry that the caller did not take. Otherwise these lists
  // would grow forever in a machine whose caller never reads them.
  if (state.events.length > 0) state.events = []
  if (state.measurements.length > 0) state.measurements = []
  if (state.revoked.length > 0) state.revoked = []
  state.expiriesLeft = state.bounds.expiriesPerEntryMax
  state.leasesLostLeft = state.bounds.leasesLostPerEntryMax
  state.successes.reset(batch.commands)
  mix(state.stateHash, entry.index)
  const outcomes = batch.commands.map((command) => {
    state.observer?.beforeCommand(command)
    const outcome = applyCommand(state, command)
    processEndedTasks(state)
    return outcome
  })
  // An idle shard must not keep its last entry in memory.
  state.successes.reset([])
  state.timers.prune((row) => isKnownStale(state, row))
  return outcomes
}

/**
 * Returns the time up to which timers must be loaded from the on-disk due index before the batch is
 * applied, or undefined if enough are loaded. Advancing the clock acts on every timer that it
 * passes, so all of those timers must be in memory.
 */
export function loadNeeded(state: State, batch: CommandBatch): number | undefined {
  let reached: number | undefined
  for (const command of batch.commands) {
    if (command.type === 'AdvanceClock') {
      reached = Math.max(reached ?? state.clockMs, command.clockMs)
    } else if (command.type === 'GrantLeases' && needsOrderLoaded(state, command.keys)) {
      reached ??= state.clockMs
    }
  }
  if (reached === undefined || reached < state.timers.loadedUntilMs) return undefined
  return reached + 1
}

/**
 * Returns whether one of the tasks has an ordering key while due timers are still on disk, as
 * happens after a restart. The order is known only once all due timers are loaded (ORDER-8).
 */
function needsOrderLoaded(state: State, keys: readonly string[]): boolean {
  if (state.clockMs < state.timers.loadedUntilMs) return false
  return keys.some((key) => state.tasks.read(key)?.definition.extra?.orderingKey !== undefined)
}

function applyCommand(state: State, command: Command): Outcome {
  switch (command.type) {
    case 'AdvanceClock':
      return advanceClock(state, command)
    case 'RewindClock':
      return rewindClock(state)
    case 'CorrectTaskTimes':
      return correctTaskTimes(state, command)
    case 'CorrectScheduleTimes':
      return correctScheduleTimes(state, command)
    case 'CreateTask':
      return createTask(state, command)
    case 'CollectEvent':
      return collectEvent(state, command)
    case 'CreateGroup':
      return createGroup(state, command)
    case 'AddChildren':
      return addChildren(state, command)
    case 'UpdateTask':
      return updateTask(state, command)
    case 'CancelTask':
      return cancelTask(state, command)
    case 'RunTask':
      return runTask(state, command)
    case 'RescheduleTask':
      return rescheduleTask(state, command)
    case 'RetryTask':
      return retryTask(state, command)
    case 'DeleteTask':
      return deleteTask(state, command)
    case 'SettleTask':
      return settleTask(state, command)
    case 'UncancelTask':
      return uncancelTask(state, command)
    case 'FinishUncancel':
      return finishUncancel(state, command)
    case 'UndeleteTask':
      return undeleteTask(state, command)
    case 'OpenSession':
      return openSession(state, command)
    case 'RenewSession':
      return renewSession(state, command)
    case 'CloseSession':
      return closeSession(state, command)
    case 'GrantLeases':
      return grantLeases(state, command)
    case 'TouchLeases':
      return touchLeases(state, command)
    case 'SaveStep':
      return saveStep(state, command)
    case 'SignalTask':
      return signalTask(state, command)
    case 'BlameStep':
      return blameStep(state, command)
    case 'ExpireTasks':
      return expireTasks(state, command)
    case 'EndWaits':
      return endWaits(state, command)
    case 'StoreBuckets':
      return storeBuckets(state, command)
    case 'RaiseLevel':
      return raiseLevel(state, command)
    case 'CompleteAttempts':
      return completeAttempts(state, command)
    case 'StepSchedule':
      return stepSchedule(state, command)
    case 'DefineSchedule':
      return defineSchedule(state, command)
    case 'PauseSchedule':
      return pauseSchedule(state, command)
    case 'ResumeSchedule':
      return resumeSchedule(state, command)
    case 'TriggerSchedule':
      return triggerSchedule(state, command)
    case 'RemoveSchedule':
      return removeScheduleRecord(state, command)
    default:
      return unreachable(command)
  }
}
