// Writes and reads the outcomes that a schedule remembers of its removed runs (OUTCOME-1). They are
// stored apart from the schedule's record, which is rewritten at every fire, and in two lists:
//
//   a run is removed ──▶ recent list (some dozens) ──when full──▶ older list (up to 400)
//
// A removal therefore reads and writes a few hundred bytes, and a reader merges the two lists.
//   OUTCOME-3. The command that removes a run's record writes its outcome, so the time is never
//       without both.
//   OUTCOME-4. A schedule's lists are removed with it, and the runs that it leaves behind never
//       enter the lists of a later schedule with the same id.
//   OUTCOME-7. Neither a trigger nor a backfill runs a time whose success the schedule remembers.
//   OUTCOME-9. A schedule that comes back after its deletion counts all earlier times as forgotten,
//       so no backfill takes them for missed.

import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { RecordReader } from '../machine.ts'
import {
  mergeOutcomes,
  type OccurrenceOutcome,
  type OutcomeList,
  type RememberedOutcomes,
} from '../records/outcome-records.ts'
import type { TaskRecord } from '../records/records.ts'
import type { ScheduleRecord } from '../records/schedule-records.ts'
import { mix } from '../state-hash.ts'
import { taskStates } from '../records/states.ts'
import type { State } from '../state.ts'
import { describeOutcome } from './describe-outcome.ts'

type Content = Pick<OutcomeList, 'outcomes' | 'forgottenUntilMs'>

const empty: Content = { outcomes: [], forgottenUntilMs: 0 }

/**
 * Returns the keys of the recent list and of the older one. Like a run's key, they lead to the
 * schedule's shard. The recent list exists whenever the older one does.
 */
export function outcomeListKeys(scheduleKey: string): [recent: string, older: string] {
  return [scheduleKey, `${scheduleKey}@older`]
}

/** Returns undefined while the shard's feature level keeps no outcomes. */
export function readRememberedOutcomes(
  state: State,
  schedule: ScheduleRecord,
): RememberedOutcomes | undefined {
  const since = state.outcomesSince
  if (since === undefined) return undefined
  const [recentKey, olderKey] = outcomeListKeys(schedule.key)
  const recent = state.outcomeLists.peek(recentKey)
  const older = recent && state.outcomeLists.peek(olderKey)
  return {
    ...mergeOutcomes(older ?? empty, recent?.outcomes ?? []),
    keptFromMs: schedule.number < since.number ? since.atMs : 0,
    createdAtMs: schedule.createdAtMs,
  }
}

/** Returns the times that are known to have succeeded, whether or not they still have records. */
export function readSucceededTimes(state: State, schedule: ScheduleRecord): ReadonlySet<number> {
  const remembered = readRememberedOutcomes(state, schedule)
  if (remembered === undefined) return new Set()
  const successes = remembered.outcomes.filter(
    (one) => one.state === 'COMPLETED' || one.hasLateSuccess,
  )
  // The last success has no outcome if its record was removed before the upgrade.
  const last = schedule.life?.lastSuccess
  return new Set([...successes, ...(last ? [last] : [])].map(({ nominalMs }) => nominalMs))
}

/** Remembers the outcome of a task whose record is being removed, if it is a run (OUTCOME-3). */
export function rememberRemovedRun(state: State, task: TaskRecord): void {
  const run = task.origin?.run
  if (run !== undefined) remember(state, task, run.scheduleNumber)
}

/**
 * Remembers the success of a run's copy at once. The original's record may be gone already, and the
 * copy's record does not answer for the occurrence, because it has another id.
 */
export function rememberCompletedCopy(state: State, copy: TaskRecord): void {
  const scheduleNumber = copy.origin?.scheduleNumber
  if (scheduleNumber !== undefined) remember(state, copy, scheduleNumber)
}

function remember(state: State, task: TaskRecord, scheduleNumber: number): void {
  if (task.origin === undefined || !isRuleActive(state, 'schedulesRememberOccurrences')) return
  const { scheduleKey } = task.origin
  const [recentKey, olderKey] = outcomeListKeys(scheduleKey)
  const recent = state.outcomeLists.peek(recentKey)
  // A list names its schedule, which saves reading that record for every removal (OUTCOME-4).
  const owner = recent?.scheduleNumber ?? state.schedules.peek(scheduleKey)?.number
  if (owner !== scheduleNumber) return
  const outcome = describeOutcome(task)
  let content = mergeOutcomes(recent ?? empty, [outcome])
  if (recent !== undefined && isAboutToFill(recent)) {
    const older = state.outcomeLists.peek(olderKey)
    const merged = mergeOutcomes(older ?? empty, content.outcomes)
    putList(state, older, { key: olderKey, scheduleNumber, ...merged })
    content = empty
  }
  putList(state, recent, { key: recentKey, scheduleNumber, ...content })
  mixOutcome(state, outcome)
}

/**
 * Returns whether the next outcome moves the recent list into the older one. The size differs among
 * schedules, or a million daily ones that were created together would all do that on the same day.
 */
function isAboutToFill({ outcomes, scheduleNumber }: OutcomeList): boolean {
  const { recentOutcomesMin: min } = limits
  return outcomes.length + 1 >= min + (scheduleNumber % min)
}

/** Reads from `records` what remembering another outcome of the schedule is likely to read. */
export function visitRemembering(records: RecordReader, scheduleKey: string): void {
  const [recentKey, olderKey] = outcomeListKeys(scheduleKey)
  const recent = records.readOutcomeList(recentKey)
  if (recent !== undefined && isAboutToFill(recent)) records.readOutcomeList(olderKey)
}

/** Gives a new schedule empty lists, which say that its past is unknown (OUTCOME-9). */
export function markPastAsForgotten(state: State, schedule: ScheduleRecord): void {
  if (!isRuleActive(state, 'schedulesRememberOccurrences')) return
  const { key, number: scheduleNumber, createdAtMs } = schedule
  const [recentKey, olderKey] = outcomeListKeys(key)
  const forgottenUntilMs = createdAtMs + 1
  putList(state, undefined, { key: olderKey, scheduleNumber, outcomes: [], forgottenUntilMs })
  putList(state, undefined, { key: recentKey, scheduleNumber, ...empty })
}

/** Removes the lists of a schedule that is being deleted (OUTCOME-4). */
export function forgetOutcomes(state: State, schedule: ScheduleRecord): void {
  if (!isRuleActive(state, 'schedulesRememberOccurrences')) return
  for (const key of outcomeListKeys(schedule.key)) {
    const list = state.outcomeLists.peek(key)
    if (list === undefined) return
    state.outcomeLists.remove(list)
  }
}

/**
 * Drops the outcomes that a fast clock has produced for times which have yet to come (REWIND-3).
 * They would count as the newest, and push out the outcomes of all real runs.
 */
export function forgetFutureOutcomes(state: State, schedule: ScheduleRecord, nowMs: number): void {
  for (const key of outcomeListKeys(schedule.key)) {
    const list = state.outcomeLists.peek(key)
    if (list === undefined) return
    const outcomes = list.outcomes.filter((one) => (one.range?.firstMs ?? one.nominalMs) <= nowMs)
    const forgottenUntilMs = Math.min(list.forgottenUntilMs, nowMs + 1)
    putList(state, list, { ...list, outcomes, forgottenUntilMs })
  }
}

function putList(state: State, stored: OutcomeList | undefined, list: OutcomeList): void {
  if (stored === undefined) state.outcomeLists.insert(list)
  else {
    state.outcomeLists.beforeChange(stored)
    state.outcomeLists.afterChange(Object.assign(stored, list))
  }
  mix(state.stateHash, list.scheduleNumber)
  mix(state.stateHash, list.outcomes.length)
  mix(state.stateHash, list.forgottenUntilMs)
}

function mixOutcome({ stateHash }: State, outcome: OccurrenceOutcome): void {
  mix(stateHash, outcome.nominalMs)
  mix(stateHash, taskStates[outcome.state].stateHash)
  mix(stateHash, outcome.attemptCount)
}
