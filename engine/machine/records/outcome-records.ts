// The stored outcomes of a schedule's occurrences, and what they say about a given time. An outcome
// is what remains of a run, or of a range of skipped occurrences, once its task record is removed.
// This file is pure. schedules/remembered-outcomes.ts decides when outcomes are written.
//   OUTCOME-1. A schedule remembers the outcomes of its newest `outcomesKeptMax` nominal times. It
//       never claims that nothing ran at a time whose outcome it may have lost.
//   OUTCOME-2. If a time has ended more than once, a success prevails over any other outcome, and
//       an attempt over a skip. Otherwise a backfill could charge a month twice.

import { limits } from '../limits.ts'
import type { EndReason, FailureKind, RunSource, SkipReason } from './records.ts'
import type { TaskState } from './states.ts'

export interface OccurrenceOutcome {
  /** The occurrence's time, or the last time of a range. */
  readonly nominalMs: number
  readonly state: TaskState
  readonly endReason: EndReason
  readonly endedAtMs: number
  readonly source: RunSource
  readonly attemptCount: number
  /**
   * True if none of its work began, and it was skipped, expired, replaced, or cancelled before its
   * nominal time.
   */
  readonly isPassedOver?: boolean | undefined
  /** True if a rerun's copy has completed in the run's place. */
  readonly isRerun?: boolean | undefined
  /** True if an attempt succeeded, but was reported too late to complete the run (LEASE-9). */
  readonly hasLateSuccess?: boolean | undefined
  readonly skipReason?: SkipReason | undefined
  readonly error?: OutcomeError | undefined
  readonly range?: SkippedRange | undefined
  readonly pauseReason?: string | undefined
  /** The number of earlier, missed occurrences that the run covered. */
  readonly missedCount?: number | undefined
  /** See `RunOrigin.listedTimes`. */
  readonly listedTimes?: readonly number[] | undefined
}

/** How the last attempt failed. The message is left out, because it may hold personal data. */
export interface OutcomeError {
  readonly kind: FailureKind
  /** The HTTP status, or 0 if there was none. */
  readonly status: number
  /** The type of the error as a worker names it, or '' if there is none. */
  readonly type: string
}

export interface SkippedRange {
  readonly firstMs: number
  readonly count: number
  /**
   * The spec from which the range's times can be listed, as in `RunOrigin.times`. The oldest ranges
   * lose it if a schedule's specs exceed `outcomeSpecBytesMax`.
   */
  readonly times?: Uint8Array | undefined
}

/** One of the two stored lists of a schedule's outcomes: the recent ones, or the older ones. */
export interface OutcomeList {
  readonly key: string
  /** Identifies the schedule, whose key an earlier schedule may have had too. */
  readonly scheduleNumber: number
  /** The outcomes by ascending time. */
  outcomes: readonly OccurrenceOutcome[]
  /** Outcomes of times before this one have been dropped. It is 0 if none has. */
  forgottenUntilMs: number
}

/** Everything that a schedule remembers. It is sent between nodes, so its names are fixed. */
export interface RememberedOutcomes {
  /** The outcomes by ascending time. A single outcome may lie within a range. */
  readonly outcomes: readonly OccurrenceOutcome[]
  /** Outcomes of times before this one have been dropped. It is 0 if none has. */
  readonly forgottenUntilMs: number
  /**
   * When the shard began to keep outcomes, or 0 if that was before the schedule's creation. A
   * record that was removed earlier has left nothing.
   */
  readonly keptFromMs: number
  readonly createdAtMs: number
}

/** Why a time has no outcome. NOTHING means that no occurrence with this time has ended. */
export type Absence =
  | { readonly type: 'NOTHING' }
  | {
      readonly type: 'UNKNOWN'
      readonly reason: 'FORGOTTEN' | 'BEFORE_UPGRADE' | 'BEFORE_CREATION'
    }

export type Recollection =
  | { readonly type: 'OUTCOME'; readonly outcome: OccurrenceOutcome }
  /** The time lies within these ranges. Only their specs tell whether it is one of their times. */
  | { readonly type: 'IN_RANGE'; readonly ranges: readonly OccurrenceOutcome[] }
  | Absence

/** Tells what a schedule remembers of a time that has no task record of its own (OUTCOME-1). */
export function recallTime(remembered: RememberedOutcomes, nominalMs: number): Recollection {
  const { outcomes, forgottenUntilMs } = remembered
  const outcome = outcomes.find((one) => one.nominalMs === nominalMs && one.range === undefined)
  if (outcome !== undefined) return { type: 'OUTCOME', outcome }
  // A range sorts by its last time, so it can outlast the outcome of a run that was backfilled into
  // it. The range must then not claim that this time is still skipped.
  if (nominalMs < forgottenUntilMs) return explainAbsence(remembered, nominalMs)
  const ranges = outcomes.filter(
    (one) =>
      one.range !== undefined && one.range.firstMs <= nominalMs && nominalMs <= one.nominalMs,
  )
  return ranges.length > 0 ? { type: 'IN_RANGE', ranges } : explainAbsence(remembered, nominalMs)
}

/** Tells why a time has neither a record nor an outcome. */
export function explainAbsence(remembered: RememberedOutcomes, nominalMs: number): Absence {
  if (nominalMs < remembered.forgottenUntilMs) return { type: 'UNKNOWN', reason: 'FORGOTTEN' }
  if (nominalMs < remembered.keptFromMs) return { type: 'UNKNOWN', reason: 'BEFORE_UPGRADE' }
  if (nominalMs < remembered.createdAtMs) return { type: 'UNKNOWN', reason: 'BEFORE_CREATION' }
  return { type: 'NOTHING' }
}

/** Returns whether any of the schedule's runs may have left neither a record nor an outcome. */
export function hasForgotten({ forgottenUntilMs, keptFromMs }: RememberedOutcomes): boolean {
  return forgottenUntilMs > 0 || keptFromMs > 0
}

type Outcomes = Pick<OutcomeList, 'outcomes' | 'forgottenUntilMs'>

/**
 * Adds outcomes that were written later, and drops the oldest times beyond the limit. The result
 * does not depend on how a sequence of outcomes is divided among calls.
 */
export function mergeOutcomes(earlier: Outcomes, added: readonly OccurrenceOutcome[]): Outcomes {
  const all = [...earlier.outcomes]
  for (const outcome of added) {
    // Outcomes usually arrive in the order of their times, so this search ends at once.
    const at = all.findLastIndex((one) => compareTimes(one, outcome) <= 0)
    const before = all[at]
    if (before === undefined || compareTimes(before, outcome) < 0) all.splice(at + 1, 0, outcome)
    else if (prevails(outcome, before)) all[at] = outcome
  }
  const dropped = all.splice(0, all.length - limits.outcomesKeptMax).at(-1)
  const untilMs = dropped === undefined ? 0 : dropped.nominalMs + 1
  return {
    outcomes: added.some(({ range }) => range !== undefined) ? limitSpecs(all) : all,
    forgottenUntilMs: Math.max(earlier.forgottenUntilMs, untilMs),
  }
}

/** A run that was backfilled at a range's last time is another outcome, and sorts after it. */
function compareTimes(a: OccurrenceOutcome, b: OccurrenceOutcome): number {
  return a.nominalMs - b.nominalMs || (b.range?.count ?? 1) - (a.range?.count ?? 1)
}

/** Applies OUTCOME-2. Records are not removed in the order of their ends, so the ends decide ties. */
function prevails(added: OccurrenceOutcome, before: OccurrenceOutcome): boolean {
  return (rank(added) - rank(before) || added.endedAtMs - before.endedAtMs) >= 0
}

/** Returns whether `outcome` prevails over `other`, whichever of them has ended later (OUTCOME-2). */
export function outranks(outcome: OccurrenceOutcome, other: OccurrenceOutcome): boolean {
  return rank(outcome) > rank(other)
}

function rank({ state, hasLateSuccess, isPassedOver }: OccurrenceOutcome): number {
  if (state === 'COMPLETED') return 3
  if (hasLateSuccess === true) return 2
  return isPassedOver === true ? 0 : 1
}

/** Removes the specs of the oldest ranges. Consecutive ranges store an equal spec only once. */
function limitSpecs(outcomes: readonly OccurrenceOutcome[]): OccurrenceOutcome[] {
  let bytes = 0
  let newer: Uint8Array | undefined
  const limit = (outcome: OccurrenceOutcome): OccurrenceOutcome => {
    if (outcome.range?.times === undefined) return outcome
    const { times, ...range } = outcome.range
    if (!isSameSpec(times, newer)) bytes += times.length
    newer = times
    return bytes <= limits.outcomeSpecBytesMax ? outcome : { ...outcome, range }
  }
  return outcomes.toReversed().map(limit).reverse()
}

export function isSameSpec(spec: Uint8Array, other: Uint8Array | undefined): boolean {
  if (spec === other) return true
  return spec.length === other?.length && spec.every((byte, at) => byte === other[at])
}
