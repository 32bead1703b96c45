// Writes the sentences that say what has become of one occurrence, from its task or from the
// outcome that its schedule remembers.

import type { Output } from '#engine/kernel/wire-types'
import { lastErrorToWire } from '#engine/shard/task-output'
import {
  idOf,
  isSnoozed,
  isSuspended,
  lifeOf,
  occurrenceKey,
  type OccurrenceOutcome,
  type RememberedOutcomes,
  type ScheduleRecord,
  type TaskRecord,
} from '#machine'
import { describeSkip } from '../tasks/reads/skip-words.ts'
import { buildExplanation, type Explanation, iso } from '../tasks/reads/task-explain.ts'
import { findRememberedRun } from './last-outcomes.ts'
import type { Occurrence } from './skipped-ranges.ts'

export function explainOccurrence(
  schedule: ScheduleRecord,
  occurrence: Occurrence,
  remembered: RememberedOutcomes | undefined,
): Explanation {
  if (occurrence.outcome !== undefined) {
    const { outcome, outranked } = occurrence
    if (outranked === undefined || !outcome.isRerun) return explainOutcome(schedule, outcome)
    const message = `a rerun of it completed; before that, ${explainTask(outranked).message}`
    return buildExplanation('RAN', message, outcome.endedAtMs)
  }
  const { nominalMs, task } = occurrence
  const waiting = lifeOf(schedule).buffer.find((run) => run.nominalMs === nominalMs)
  if (waiting?.awaitsRepairs === true) {
    const why = 'it waits for a redriven or backfilled run to end, or for a run that one delayed'
    return buildExplanation('WAITING', why, nominalMs)
  }
  if (waiting !== undefined) {
    const why = waiting.isOwed === true ? 'to be caught up with' : 'by the overlap policy'
    return buildExplanation('WAITING', `it waits for a run to end, ${why}`, nominalMs)
  }
  const success = remembered?.outcomes.find(
    (one) => one.nominalMs === nominalMs && one.state === 'COMPLETED',
  )
  const explanation = explainTask(task)
  if (success === undefined || task.state === 'COMPLETED') return explanation
  // The task has not ended, as after a redrive, and cannot undo the success of its time.
  const other = success.isRerun ? 'a rerun of it' : 'an earlier run for this time'
  const message = `${explanation.message}; ${other} completed at ${iso(success.endedAtMs)}`
  return { ...explanation, message }
}

export function explainTask(task: TaskRecord): Explanation {
  const { origin, state, createdAtMs, endedAtMs, endReason } = task
  const run = origin?.run
  if (state === 'SKIPPED' && run !== undefined) {
    // A single occurrence is named like a range only if a caller's task has its id (ID-1).
    const isIdTaken = run.skipReason === 'OVERLAP' && task.key.endsWith('~skipped-1')
    const why = isIdTaken
      ? 'a task that is older than the schedule has its id; delete that task, then backfill'
      : describeSkip(run.skipReason, run.pauseReason)
    return buildExplanation(run.skipReason, `it did not run: ${why}`, endedAtMs)
  }
  const id = idOf(task.key)
  const source = run?.source ?? 'SCHEDULE'
  const missed =
    run !== undefined && run.missedCount > 0
      ? `, and stands for ${run.missedCount} missed since ${iso(run.firstMissedMs)}`
      : ''
  const end = endedAtMs > 0 ? ` (${endReason})` : ''
  const error = state === 'COMPLETED' ? null : lastErrorToWire(task)
  const why = error === null ? '' : `; its last error was ${describeError(error)}`
  // A job that waits in a step is snoozed too, but a signal or a child may wake it earlier.
  const snooze =
    isSnoozed(task) && !isSuspended(task)
      ? `; it is snoozed until ${iso(task.nextAttemptAtMs)}`
      : ''
  const message = `it ran as task ${id}, made by ${source}${missed}; the task is ${state}${end}`
  return buildExplanation('RAN', message + snooze + why, createdAtMs)
}

function explainOutcome(schedule: ScheduleRecord, outcome: OccurrenceOutcome): Explanation {
  const { nominalMs, state, endReason, endedAtMs, attemptCount, skipReason, range } = outcome
  if (skipReason !== undefined) {
    const others = range
      ? `, like the ${range.count - 1} before it since ${iso(range.firstMs)}`
      : ''
    const why = describeSkip(skipReason, outcome.pauseReason)
    return buildExplanation(skipReason, `it did not run${others}: ${why}`, endedAtMs)
  }
  const id = idOf(occurrenceKey(schedule.key, nominalMs))
  const verb = attemptCount === 0 && state !== 'COMPLETED' ? 'became' : 'ran as'
  const end = outcome.isRerun ? 'completed in a rerun' : describeEnd(schedule, outcome)
  const attempts = attemptCount === 1 ? '1 attempt' : `${attemptCount || 'no'} attempts`
  const parts = [
    `it ${verb} task ${id}, which is no longer stored, and ${end}`,
    state === 'COMPLETED' ? `it had ${attempts}` : `it ended with ${endReason} after ${attempts}`,
    outcome.hasLateSuccess && 'an attempt did succeed, but that was reported too late to count',
    outcome.missedCount && `it stood for ${outcome.missedCount} missed before it`,
  ]
  return buildExplanation('RAN', parts.filter(Boolean).join('; '), endedAtMs)
}

function describeEnd(schedule: ScheduleRecord, outcome: OccurrenceOutcome): string {
  const { nominalMs, state, error } = outcome
  const end = state === 'CANCELLED' ? 'was cancelled' : state.toLowerCase()
  if (error === undefined || state === 'COMPLETED') return end
  // An outcome has no message, but the schedule keeps the one of its last failure. If that failure
  // had none, the schedule has stored the reason of its end instead.
  const kept = findRememberedRun(lifeOf(schedule), nominalMs)?.error ?? ''
  const message = kept === outcome.endReason ? '' : kept
  const { kind, status: httpStatus, type: errorType } = error
  return `${end}: ${describeError({ kind, httpStatus, errorType, message })}`
}

type RunError = Pick<Output<'AttemptError'>, 'httpStatus' | 'errorType' | 'message'> & {
  readonly kind?: string | undefined
}

/** Names an error as precisely as it is known, as in `CardDeclined: no funds` or `HTTP 402`. */
function describeError({ kind = '', httpStatus, errorType, message }: RunError): string {
  const kindWords = `an error of the kind ${kind.replace('FAILURE_KIND_', '')}`
  const name = httpStatus ? `HTTP ${httpStatus}` : errorType
  if (!message) return name || kindWords
  return name && !message.includes(String(httpStatus || name)) ? `${name}: ${message}` : message
}
