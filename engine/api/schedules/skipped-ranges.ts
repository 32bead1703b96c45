// A shard stores consecutive skipped times as one range, with the schedule's definition of that
// day. This file expands such a range into single occurrences. It also finds the ranges that have
// no record yet, such as the times of a pause that still lasts.

import { defined } from '#base/assert'
import { findNewestTimes } from '#engine/leader/schedules/newest-times'
import { compileScheduleTimes, type ScheduleTimes } from '#engine/leader/schedules/schedule-times'
import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
import {
  lifeOf,
  occurrenceKey,
  type OccurrenceOutcome,
  type RememberedOutcomes,
  type ScheduleRecord,
  type SkipReason,
  splitPause,
  type TaskRecord,
} from '#machine'
import { buildOccurrenceTask, type ScheduleContext, tryCompileTimes } from './schedule-calls.ts'

/** How far ahead to search for the next excluded time. It covers a leap year with a wide margin. */
const excludedSearchMs = 800 * 86_400_000
/** A remembered range with up to this many times is recounted before its times are trusted. */
const recountedMax = 400

/** One time of a schedule: its task, stored or not, or else the outcome that outlasts the task. */
export type Occurrence = { readonly nominalMs: number } & (
  | { readonly task: TaskRecord; readonly outcome?: undefined }
  | {
      readonly task?: undefined
      readonly outcome: OccurrenceOutcome
      /** The time's record, if it is still stored but the outcome prevails over it (SCHEDULE-9). */
      readonly outranked?: TaskRecord
    }
)

interface Sequence {
  next(afterMs: number): number | undefined
}

/** Consecutive times that were skipped for the same reason. Both ends are included. */
export interface Range {
  readonly firstMs: number
  readonly lastMs: number
  /** Returns the range's times, or undefined if this node cannot compute them. */
  readonly compileTimes: () => Sequence | undefined
  readonly buildOccurrence: (nominalMs: number) => Occurrence
  /** Stands for the whole range if its times cannot be computed. */
  readonly whole?: Occurrence
}

interface Expansion {
  readonly occurrences: readonly Occurrence[]
  /** The oldest of the times that were listed, if the limit has cut off older ones. */
  readonly truncatedAtMs?: number | undefined
  /** True if the range may have further times in the window, which cannot be listed. */
  readonly isPartial?: boolean
}

/** Lists up to `limit` of the range's newest times within the window. */
export function expandRange(
  range: Range,
  window: { readonly fromMs: number; readonly untilMs: number; readonly limit: number },
): Expansion {
  const fromMs = Math.max(range.firstMs, window.fromMs)
  const untilMs = Math.min(range.lastMs + 1, window.untilMs)
  if (fromMs >= untilMs) return { occurrences: [] }
  const sequence = range.compileTimes()
  if (sequence === undefined) {
    const { whole, lastMs } = range
    return { occurrences: whole && lastMs < untilMs ? [whole] : [], isPartial: true }
  }
  const count = window.limit
  const { times } = findNewestTimes(sequence, { fromMs, untilMs, count, isWanted: () => true })
  const truncatedAtMs = times.length < count ? undefined : times[0]
  return { occurrences: times.map(range.buildOccurrence), truncatedAtMs }
}

/** `owner` is the schedule or, if that was deleted, any of its tasks. */
export function readRecordedRange(
  context: ScheduleContext,
  owner: ScheduleRecord | TaskRecord,
  task: TaskRecord,
): Range {
  const { scheduleKey, nominalMs: lastMs, run } = defined(task.origin, 'a range has a schedule')
  const { firstMissedMs: firstMs, times, skipReason, pauseReason } = defined(run, 'it is a run')
  const skip = { skipReason, pauseReason, endedAtMs: task.endedAtMs }
  return {
    firstMs,
    lastMs,
    compileTimes: () => selectTimes(tryCompileSpec(context, scheduleKey, times), skipReason),
    buildOccurrence: (nominalMs) => ({ nominalMs, task: buildSkippedTask(owner, nominalMs, skip) }),
    whole: { nominalMs: lastMs, task },
  }
}

/** Returns undefined if the outcome is that of a single time. */
export function readRememberedRange(
  context: ScheduleContext,
  key: string,
  outcome: OccurrenceOutcome,
  remembered: RememberedOutcomes | undefined,
): Range | undefined {
  const { range, ...single } = outcome
  if (range === undefined) return undefined
  const { nominalMs: lastMs, skipReason = 'NONE' } = outcome
  return {
    // A backfill may have run a time within the range, and that outcome may have been dropped.
    firstMs: Math.max(range.firstMs, remembered?.forgottenUntilMs ?? 0),
    lastMs,
    compileTimes() {
      const sequence = selectTimes(tryCompileSpec(context, key, range.times), skipReason)
      return sequence && givesSameTimes(sequence, { ...range, lastMs }) ? sequence : undefined
    },
    buildOccurrence: (nominalMs) => ({ nominalMs, outcome: { ...single, nominalMs } }),
    whole: { nominalMs: lastMs, outcome },
  }
}

/**
 * A range keeps its schedule's definition, but not the calendars or the time zone rules of that
 * day. If those have changed in the months since, the definition would invent times or lose some.
 */
function givesSameTimes(
  sequence: Sequence,
  { firstMs, lastMs, count }: Readonly<Record<'firstMs' | 'lastMs' | 'count', number>>,
): boolean {
  if (sequence.next(firstMs - 1) !== firstMs) return false
  if (count > recountedMax) return sequence.next(lastMs - 1) === lastMs
  let timeMs: number | undefined = firstMs
  for (let left = count - 1; left > 0 && timeMs !== undefined; left -= 1) {
    timeMs = sequence.next(timeMs)
  }
  return timeMs === lastMs
}

/**
 * Lists the ranges of skipped times that the shard has not recorded yet: times in a pause, on days
 * that a calendar excludes, and in a daylight saving gap.
 */
export function findUnrecordedRanges(context: ScheduleContext, schedule: ScheduleRecord): Range[] {
  const { pause, pauses, settledMs, isExhausted } = lifeOf(schedule)
  const times = tryCompileTimes(context, schedule)
  if (times === undefined) return []
  const nowMs = context.clock.wallMs()
  const range = (fromMs: number, untilMs: number, why: Omit<Skip, 'endedAtMs'>): Range => ({
    firstMs: Math.max(fromMs, settledMs + 1),
    lastMs: Math.min(untilMs - 1, nowMs),
    compileTimes: () => selectTimes(times, why.skipReason),
    buildOccurrence: (nominalMs) => ({
      nominalMs,
      task: buildSkippedTask(schedule, nominalMs, { ...why, endedAtMs: nowMs }),
    }),
  })
  const open = pause ? splitPause(pause, nowMs + 1) : []
  // A schedule that has ended has no further occurrences for a pause to skip.
  const spans = isExhausted ? [] : [...pauses, ...open]
  const ranges = spans.map(({ fromMs, untilMs, reason }) =>
    range(fromMs, untilMs, { skipReason: 'PAUSED', pauseReason: reason }),
  )
  const excluded = times.evaluator.skips ? (['CALENDAR', 'DST_GAP'] as const) : []
  return [...ranges, ...excluded.map((skipReason) => range(0, nowMs + 1, { skipReason }))]
}

function tryCompileSpec(
  { sources }: ScheduleContext,
  key: string,
  spec: Uint8Array | undefined,
): ScheduleTimes | undefined {
  try {
    return spec && compileScheduleTimes(key, decodeSchedule(spec), sources)
  } catch {
    return undefined
  }
}

/**
 * Returns the sequence of times that can be skipped for this reason. These are the excluded times
 * for CALENDAR and DST_GAP, and the schedule's regular times otherwise.
 */
function selectTimes(times: ScheduleTimes | undefined, reason: SkipReason): Sequence | undefined {
  if (times === undefined) return undefined
  const { evaluator } = times
  if (reason !== 'CALENDAR' && reason !== 'DST_GAP') return evaluator
  return {
    next: (afterMs) => {
      const found = evaluator.skippedBetween(afterMs + 1, afterMs + excludedSearchMs, 1)
      return found.find((one) => one.reason === reason)?.timeMs
    },
  }
}

interface Skip {
  readonly skipReason: SkipReason
  readonly pauseReason?: string | undefined
  readonly endedAtMs: number
}

/** Builds a SKIPPED task record for one time of a range. */
function buildSkippedTask(
  owner: ScheduleRecord | TaskRecord,
  nominalMs: number,
  { endedAtMs, ...why }: Skip,
): TaskRecord {
  const source = { source: 'SCHEDULE', missedCount: 0, firstMissedMs: 0, ...why } as const
  const ended = { state: 'SKIPPED', endReason: 'SKIPPED', nextAttemptAtMs: 0, endedAtMs } as const
  if ('template' in owner) {
    const definition = { ...owner.template, fireAtMs: nominalMs, spec: lifeOf(owner).skippedSpec }
    return { ...buildOccurrenceTask(owner, nominalMs, definition, source), ...ended }
  }
  // The schedule was deleted: another of its tasks serves as the template.
  const scheduleKey = owner.origin?.scheduleKey ?? ''
  const run = { ...source, scheduleNumber: owner.origin?.run?.scheduleNumber ?? 0 }
  return {
    ...owner,
    ...ended,
    key: occurrenceKey(scheduleKey, nominalMs),
    attempts: [],
    attemptCount: 0,
    lease: undefined,
    definition: { ...owner.definition, fireAtMs: nominalMs },
    origin: { scheduleKey, nominalMs, run },
  }
}
