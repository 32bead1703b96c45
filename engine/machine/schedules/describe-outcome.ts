// Reduces the record of an ended run to the outcome that its schedule remembers.

import { cutText } from '../attempts/attempt-output.ts'
import { lastFailure, lastFailureKind } from '../attempts/last-failure.ts'
import { isKnownDone } from '../attempts/late-success.ts'
import { limits } from '../limits.ts'
import type { OccurrenceOutcome, OutcomeError, SkippedRange } from '../records/outcome-records.ts'
import type { RunOrigin, TaskRecord } from '../records/records.ts'

/**
 * Returns whether an occurrence was skipped, expired or replaced before any of its work began. A
 * backfill may replace such a record.
 */
export function wasPassedOver(task: TaskRecord): boolean {
  const { state, endReason } = task
  if (state !== 'SKIPPED' && state !== 'EXPIRED' && endReason !== 'REPLACED') return false
  return didNoWork(task)
}

/**
 * Returns whether somebody triggered a future time, and cancelled that run before it did any work.
 * That takes back the trigger, and must not cost the occurrence once its time has come.
 */
function wasWithdrawnEarly(task: TaskRecord): boolean {
  const { state, endedAtMs, origin } = task
  if (state !== 'CANCELLED' || origin?.run?.source !== 'MANUAL') return false
  return endedAtMs < origin.nominalMs && didNoWork(task)
}

function didNoWork({ attemptCount, extra }: TaskRecord): boolean {
  // A rerun has made a copy of it, which does the work.
  if (extra?.lineage !== undefined) return false
  // An attempt that was snoozed or given back is not counted, but it may have done some work.
  return attemptCount === 0 && !extra?.snoozeCount && !extra?.family?.lastChild
}

/** Describes an ended run, a skipped range, or an ended copy of a run. */
export function describeOutcome(task: TaskRecord): OccurrenceOutcome {
  const { state, endReason, endedAtMs, attemptCount, origin, extra } = task
  const { nominalMs = 0, run } = origin ?? {}
  const source = run?.source ?? 'MANUAL'
  const ended = { nominalMs, state, endReason, endedAtMs, source, attemptCount }
  const skipped = state === 'SKIPPED' ? run : undefined
  const range = skipped && describeRange(skipped)
  const skip = skipped && {
    skipReason: skipped.skipReason,
    ...(skipped.pauseReason !== undefined && { pauseReason: skipped.pauseReason }),
  }
  // A range's copy stands only for its last time, and gets an outcome of its own.
  if (range !== undefined) return { ...ended, isPassedOver: true, ...skip, range }
  const missedCount = (run ?? origin?.missed)?.missedCount ?? 0
  const covered = {
    ...(missedCount > 0 && { missedCount }),
    ...(run?.listedTimes && { listedTimes: run.listedTimes }),
  }
  const isCopy = run === undefined && extra?.lineage !== undefined
  if (state === 'COMPLETED' ? isCopy : extra?.lineage?.settledBy !== undefined) {
    return { ...ended, state: 'COMPLETED', endReason: 'SUCCEEDED', isRerun: true, ...covered }
  }
  const error = describeError(task)
  return {
    ...ended,
    ...((wasPassedOver(task) || wasWithdrawnEarly(task)) && { isPassedOver: true }),
    ...(isKnownDone(task) && { hasLateSuccess: true }),
    ...skip,
    ...(error && { error }),
    ...covered,
  }
}

function describeRange({ missedCount, firstMissedMs, times }: RunOrigin): SkippedRange | undefined {
  return times && { firstMs: firstMissedMs, count: missedCount + 1, times }
}

function describeError(task: TaskRecord): OutcomeError | undefined {
  const [attempt, kind] = [lastFailure(task), lastFailureKind(task)]
  if (attempt === undefined || kind === undefined) return undefined
  const type = cutText(attempt.details?.errorType ?? '', limits.outcomeTextCharsMax)
  return { kind, status: attempt.status, type }
}
