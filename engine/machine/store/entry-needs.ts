// Predicts which records log entries will read, so that the replica can load them before it applies
// the entries. A wrong prediction costs time, but changes no outcome (READ-4). Chains of unbounded
// length, such as the children of a cancelled task, are not followed.

import type { Command, CommandBatch, CreateTask, ScheduleStep } from '../command.ts'
import { ancestorsOf } from '../groups/ancestors.ts'
import type { DueRow, RecordReader } from '../machine.ts'
import {
  extractScheduleKey,
  occurrenceKey,
  parseOccurrenceKey,
} from '../schedules/occurrence-name.ts'
import { meetsEarlyRuns } from '../schedules/early-runs.ts'
import { outcomeListKeys, visitRemembering } from '../schedules/remembered-outcomes.ts'
import type { State } from '../state.ts'
import { buildRequestKey } from '../tasks/idempotency.ts'
import { buildJobDedupeKey } from '../tasks/job-keys.ts'
import { isKnownStale } from '../timers/clock.ts'
import type { TimingWheel } from '../timers/timing-wheel.ts'

/** Reads from `records` what applying the batches is likely to read. */
export function visitNeeds(
  state: State,
  batches: readonly CommandBatch[],
  records: RecordReader,
): void {
  const { expiriesPerEntryMax } = state.bounds
  let [clockMs, removalCount] = [0, 0]
  for (const { commands } of batches) {
    for (const command of commands) {
      visitCommand(state, command, records)
      if (command.type !== 'AdvanceClock') continue
      clockMs = Math.max(clockMs, state.clockMs, command.clockMs)
      removalCount = Math.min(removalCount + (command.removalsMax ?? Infinity), expiriesPerEntryMax)
    }
  }
  if (clockMs === 0) return
  const expiries = listDueTimers(state, state.timers.expiry, clockMs, expiriesPerEntryMax)
  const removals = listDueTimers(state, state.timers.removal, clockMs, removalCount)
  for (const { kind, key } of [...expiries, ...removals]) {
    if (kind === 'RESERVATION') records.readReservation(key)
    else if (kind === 'RETENTION') visitRemoval(records, key)
    else visitTask(records, key)
  }
}

/** Lists a wheel's first timers. Putting them back does not change their order (WHEEL-5). */
function listDueTimers(state: State, wheel: TimingWheel, clockMs: number, limit: number): DueRow[] {
  const timers: DueRow[] = []
  while (timers.length < limit) {
    const timer = wheel.pop(clockMs)
    if (timer === undefined) break
    if (!isKnownStale(state, timer)) timers.push(timer)
  }
  for (const timer of timers) wheel.insert(timer)
  return timers
}

function visitCommand(state: State, command: Command, records: RecordReader): void {
  switch (command.type) {
    case 'CreateTask':
      return visitCreation(state, command, records)
    case 'CollectEvent':
      visitRequest(records, command.key, command.requestHash)
      visitHolder(records, command.reservation.key)
      return visitTask(records, command.key)
    case 'CreateGroup':
    case 'AddChildren':
      for (const { key, after } of command.children) {
        for (const one of [key, ...after]) records.readTask(one)
      }
      return visitTask(records, command.key)
    case 'SaveStep':
      visitTask(records, command.child?.key)
      return visitTask(records, command.key)
    case 'DeleteTask':
      visitRequest(records, command.key, command.requestHash)
      return visitRemoval(records, command.key)
    case 'BlameStep':
    case 'SignalTask':
    case 'CorrectTaskTimes':
    case 'UpdateTask':
    case 'CancelTask':
    case 'RunTask':
    case 'RescheduleTask':
    case 'RetryTask':
    case 'SettleTask':
    case 'UncancelTask':
    case 'FinishUncancel':
      return visitTask(records, command.key)
    case 'UndeleteTask':
      visitRequest(records, command.task.key, command.requestHash)
      return visitTask(records, command.task.key)
    case 'GrantLeases':
      return command.keys.forEach((key) => void records.readTask(key))
    case 'ExpireTasks':
    case 'EndWaits':
      return command.keys.forEach((key) => visitTask(records, key))
    case 'TouchLeases':
      return command.items.forEach(({ task }) => visitTask(records, state.leases.get(task)?.key))
    case 'CompleteAttempts':
      for (const { task, key } of command.results) {
        visitTask(records, state.leases.get(task)?.key ?? key)
      }
      return
    case 'CloseSession':
      for (const { key } of state.leases.listBySession(command.sessionId)) visitTask(records, key)
      return
    case 'StepSchedule':
    case 'DefineSchedule':
      return visitSchedule(records, command.key, command.step)
    case 'TriggerSchedule':
      for (const run of command.runs) records.readTask(occurrenceKey(command.key, run.nominalMs))
      visitOutcomes(records, command.key)
      return visitSchedule(records, command.key)
    case 'RemoveSchedule':
      visitOutcomes(records, command.key)
      visitRequest(records, command.key, command.requestHash)
      return visitSchedule(records, command.key)
    case 'CorrectScheduleTimes':
    case 'PauseSchedule':
    case 'ResumeSchedule':
      return visitSchedule(records, command.key)
    case 'RewindClock':
      for (const { key } of state.leases.unordered()) records.readTask(key)
      return
    case 'AdvanceClock':
    case 'OpenSession':
    case 'RenewSession':
    case 'RaiseLevel':
    case 'StoreBuckets':
      return
  }
}

function visitCreation(state: State, command: CreateTask, records: RecordReader): void {
  const { key, requestHash, reservation, definition } = command
  visitTask(records, key)
  visitTask(records, command.source?.key)
  const mayBeRemembered =
    command.replaces === true ||
    command.source !== undefined ||
    state.creationsUntilMs > state.clockMs
  if (mayBeRemembered) visitRequest(records, key, requestHash)
  if (reservation === undefined) return
  visitRequest(records, reservation.key, requestHash)
  visitHolder(records, reservation.key)
  const handler = definition.extra?.handler
  if (handler) visitHolder(records, buildJobDedupeKey(reservation.key, handler))
}

function visitRequest(records: RecordReader, key: string, hash: number): void {
  if (hash !== 0) visitHolder(records, buildRequestKey(key, hash))
}

function visitHolder(records: RecordReader, reservationKey: string): void {
  const reservation = records.readReservation(reservationKey)
  if (reservation !== undefined) records.readTask(reservation.task)
}

/** Visits a task, and the records that its end or its removal would change. */
function visitTask(records: RecordReader, key: string | undefined): void {
  if (key === undefined) return
  const task = records.readTask(key)
  const scheduleKey = extractScheduleKey(key)
  if (scheduleKey !== undefined) records.readSchedule(scheduleKey)
  if (task?.extra === undefined) return
  const { reservation, family, lineage } = task.extra
  if (lineage !== undefined) for (const other of lineage.keys) records.readTask(other)
  if (reservation !== undefined) records.readReservation(reservation.key)
  if (family === undefined) return
  ancestorsOf({ read: (one) => records.readTask(one) }, task)
  const { link, lastChild } = family
  for (const relative of [lastChild, link?.previous, link?.next, ...(link?.followers ?? [])]) {
    if (relative) records.readTask(relative)
  }
}

function visitRemoval(records: RecordReader, key: string): void {
  visitTask(records, key)
  const scheduleKey = parseOccurrenceKey(key)
  if (scheduleKey !== undefined) visitRemembering(records, scheduleKey)
}

function visitOutcomes(records: RecordReader, scheduleKey: string): void {
  for (const key of outcomeListKeys(scheduleKey)) records.readOutcomeList(key)
}

function visitSchedule(records: RecordReader, key: string, step?: ScheduleStep): void {
  const schedule = records.readSchedule(key)
  if (schedule && step && meetsEarlyRuns(schedule, step)) visitOutcomes(records, key)
  const unfinished = schedule?.life?.runs ?? []
  for (const nominalMs of unfinished) records.readTask(occurrenceKey(key, nominalMs))
  for (const item of step?.items ?? []) {
    records.readTask(occurrenceKey(key, item.type === 'run' ? item.nominalMs : item.lastMs))
  }
}
