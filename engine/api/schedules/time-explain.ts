// Explains why a schedule did or did not run at a time, on a day or in a month. What the shard
// knows of the past comes first. The present definition answers only where it applies.
//   EXPLAIN-1. No answer denies an occurrence that may have been forgotten. The schedule's times
//       may have changed since, so the answer for such a time is NO_RECORD.

import { timestampMs } from '#engine/kernel/wire-time'
import type { ScheduleTimes } from '#engine/leader/schedules/schedule-times'
import { lifeOf, type ScheduleRecord } from '#machine'
import type { CallContext } from '../request/context.ts'
import { describeSkip } from '../tasks/reads/skip-words.ts'
import { buildExplanation, type Explanation, iso } from '../tasks/reads/task-explain.ts'
import { explainRemovedRun } from './last-outcomes.ts'
import { formatOffsetTime, listMatchingTimes } from './matching-times.ts'
import { type OccurrencePage, readOccurrences } from './occurrence-list.ts'
import { explainOccurrence } from './occurrence-words.ts'
import type { Period } from './period-input.ts'
import type { ReadSchedule, ScheduleContext } from './schedule-calls.ts'

/** The maximum number of past times, and of coming ones, that an answer about a period explains. */
const explainedMax = 31

/** A saved schedule, with what its shard knows about the time in question. */
interface Subject {
  readonly schedule: ScheduleRecord
  /** The present definition, which is undefined if this node cannot evaluate it. */
  readonly times: ScheduleTimes | undefined
  readonly page: OccurrencePage
  readonly nowMs: number
}

export async function readSubject(
  context: ScheduleContext,
  read: ReadSchedule & Pick<Subject, 'times'>,
  { fromMs, untilMs }: Pick<Period, 'fromMs' | 'untilMs'>,
  call: CallContext,
): Promise<Subject> {
  const pageSize = Math.min(explainedMax, untilMs - fromMs)
  const page = await readOccurrences(context, { name: read, fromMs, untilMs, pageSize }, call)
  return { schedule: read.schedule, times: read.times, page, nowMs: context.clock.wallMs() }
}

export function explainTime(subject: Subject, atMs: number): Explanation[] {
  const { schedule, times } = subject
  const known = explainKnownTime(subject, atMs)
  if (known !== undefined) return [known]
  if (times === undefined) return isForgotten(subject, atMs) ? [explainNoRecord(subject, atMs)] : []
  // The definition cannot list a time that counts from the end of a run, but the schedule has it.
  const isPlanned = atMs === schedule.nextNominalMs && times.evaluator.followsRuns
  const fromSpec = isPlanned
    ? explainListed(atMs, subject.nowMs)
    : explainFromSpec(times, atMs, subject.nowMs)
  if (fromSpec.code === 'WILL_RUN') return [explainStop(schedule, atMs) ?? fromSpec]
  if (fromSpec.code === 'LISTED') return [fromSpec, ...explainMissingRun(subject, atMs)]
  const mayHaveDiffered = atMs >= schedule.createdAtMs && !hasSameTimesSince(subject, atMs)
  return [mayHaveDiffered && isForgotten(subject, atMs) ? explainNoRecord(subject, atMs) : fromSpec]
}

function explainKnownTime({ schedule, page }: Subject, atMs: number): Explanation | undefined {
  const found = page.occurrences.find(({ nominalMs }) => nominalMs === atMs)
  // A trigger that was cancelled early leaves its time to the schedule (OUTCOME-5).
  const isWithdrawn = found?.outcome?.state === 'CANCELLED' && found.outcome.isPassedOver === true
  if (isWithdrawn && atMs > lifeOf(schedule).settledMs) return undefined
  // Without outcomes, a range of skips may still cover a time that was backfilled later. The
  // schedule's last success or failure knows better then.
  const isSkip = found?.task?.state === 'SKIPPED'
  const removed = found === undefined || isSkip ? explainRemovedRun(schedule, atMs) : undefined
  return removed ?? (found && explainOccurrence(schedule, found, page.remembered))
}

/** Explains why one of the present times, which is not in the future, has no occurrence. */
function explainMissingRun(subject: Subject, atMs: number): Explanation[] {
  const { schedule } = subject
  const { key, createdAtMs, nextNominalMs } = schedule
  if (atMs < createdAtMs) {
    // A backfill can run such a time, and its outcome is the first to be dropped.
    const mayHaveRun = atMs < (subject.page.remembered?.forgottenUntilMs ?? 0)
    return [explainCreation(schedule), ...(mayHaveRun ? [explainNoRecord(subject, atMs)] : [])]
  }
  if (atMs > lifeOf(schedule).settledMs) {
    const stop = explainStop(schedule, atMs)
    if (stop !== undefined) return [stop]
    const message = `the leader of the shard of ${key} is about to decide about it`
    const isDue = nextNominalMs !== 0 && atMs >= nextNominalMs
    if (isDue) return [buildExplanation('DUE', message, nextNominalMs)]
  }
  if (isForgotten(subject, atMs)) return [explainNoRecord(subject, atMs)]
  const message = 'it had no occurrence then: its times or calendars may have been different'
  return [buildExplanation('NO_OCCURRENCE', message, 0)]
}

/** Explains what keeps the schedule from running at a time that has not been decided yet. */
function explainStop(schedule: ScheduleRecord, atMs: number): Explanation | undefined {
  const { isExhausted, endedAtMs, pause } = lifeOf(schedule)
  if (isExhausted) {
    return buildExplanation('SCHEDULE_ENDED', describeSkip('SCHEDULE_ENDED'), endedAtMs)
  }
  if (pause === undefined || atMs < pause.atMs || atMs >= (pause.untilMs || Infinity)) {
    return undefined
  }
  const why = pause.reason === '' ? '' : ` (${pause.reason})`
  const message = `it does not run unless it is resumed: the schedule is paused${why}`
  return buildExplanation('PAUSED', message, pause.atMs)
}

function explainCreation({ createdAtMs }: ScheduleRecord, isInPeriod = false): Explanation {
  const when = isInPeriod ? `only at ${iso(createdAtMs)}` : 'later'
  return buildExplanation('BEFORE_CREATION', `the schedule was made ${when}`, createdAtMs)
}

/** Returns whether an occurrence at this time may have left neither a record nor an outcome. */
const isForgotten = ({ page }: Subject, atMs: number): boolean => atMs < page.incompleteBeforeMs

/** Returns whether the present definition gives the times that the schedule had from `atMs` on. */
function hasSameTimesSince({ schedule, times }: Subject, atMs: number): boolean {
  const { policy, settledMs } = lifeOf(schedule)
  if (times === undefined || atMs < schedule.updatedAtMs) return false
  // Times that depend on calendars, or on the ends of runs, change without an update.
  const usesCalendars = (times.stored.message.spec?.calendars.length ?? 0) > 0
  return atMs > settledMs || !(usesCalendars || policy.followsRuns)
}

function explainNoRecord({ page }: Subject, atMs: number, what = 'this time'): Explanation {
  const { remembered } = page
  const range = remembered?.outcomes.find(
    (one) => one.range !== undefined && one.range.firstMs <= atMs && atMs <= one.nominalMs,
  )
  let why =
    'records have been removed, and outcomes are kept only after "schedctl cluster finalize"'
  if (remembered !== undefined && atMs < remembered.forgottenUntilMs) {
    why = `the schedule has dropped its outcomes from before ${iso(remembered.forgottenUntilMs)}`
  } else if (range?.range !== undefined) {
    const span = `from ${iso(range.range.firstMs)} to ${iso(range.nominalMs)}`
    const reason = describeSkip(range.skipReason ?? 'NONE', range.pauseReason)
    why = `${range.range.count} times ${span} were skipped, but it cannot tell which: ${reason}`
  } else if (remembered !== undefined && atMs < remembered.keptFromMs) {
    why = `the schedule keeps outcomes only since the upgrade at ${iso(remembered.keptFromMs)}`
  } else if (remembered !== undefined) {
    why = `it cannot list the times that it skipped until ${iso(page.incompleteBeforeMs)}`
  }
  return buildExplanation('NO_RECORD', `nothing is known of ${what}: ${why}`, 0)
}

/** Explains whether the schedule runs at `atMs`, using only its definition. */
export function explainFromSpec(
  { evaluator, stored }: ScheduleTimes,
  atMs: number,
  nowMs: number,
): Explanation {
  const { spec } = stored.message
  const startMs = timestampMs(spec?.startTime) ?? 0
  const { endMs } = evaluator
  if (atMs < startMs) return buildExplanation('BEFORE_START', 'the schedule starts later', startMs)
  if (atMs > endMs)
    return buildExplanation('AFTER_END', 'the schedule ends before that time', endMs)
  if (evaluator.next(atMs - 1) === atMs)
    return explainListed(atMs, nowMs, evaluator.explainMove(atMs))
  const left = evaluator.skippedBetween(atMs, atMs + 1, 1)[0]
  if (left !== undefined) {
    return buildExplanation(left.reason, `it does not run: ${describeSkip(left.reason)}`, atMs)
  }
  return explainNotListed('it is not one of its times, or is excluded', evaluator.next(atMs))
}

function explainListed(atMs: number, nowMs: number, note = ''): Explanation {
  const more = note === '' ? '' : ` (${note})`
  const message = atMs > nowMs ? `it will run then${more}` : `it is one of its times${more}`
  return buildExplanation(atMs > nowMs ? 'WILL_RUN' : 'LISTED', message, atMs)
}

function explainNotListed(fact: string, nextMs: number | undefined): Explanation {
  const next = nextMs === undefined ? 'there is none after it' : `the next one is ${iso(nextMs)}`
  return buildExplanation('NOT_LISTED', `${fact}; ${next}`, nextMs ?? 0)
}

// ----------------------------------------------------------------------------------------- periods

/** Explains each time in the period, oldest first, and says which part of the period is unknown. */
export function explainPeriod(subject: Subject, period: Period): Explanation[] {
  const { schedule, times, page } = subject
  const { lastSuccess, lastFailure, settledMs } = lifeOf(schedule)
  const { untilMs, words } = period
  const fromMs = page.nextMs ?? period.fromMs
  const known = new Set(
    [...page.occurrences, lastSuccess, lastFailure]
      .flatMap((one) => one?.nominalMs ?? [])
      .filter((timeMs) => timeMs >= fromMs && timeMs < untilMs),
  )
  const openFromMs = Math.max(fromMs, settledMs + 1, schedule.createdAtMs)
  const open = times && listTimes(times, { fromMs: openFromMs, untilMs })
  const { nextNominalMs } = schedule
  const isPlanned =
    times?.evaluator.followsRuns && nextNominalMs >= fromMs && nextNominalMs < untilMs
  const explained = [
    ...new Set([...known, ...(open?.times ?? []), ...(isPlanned ? [nextNominalMs] : [])]),
  ]
    .sort((a, b) => a - b)
    .flatMap((timeMs) => explainTime(subject, timeMs).slice(-1).map(dateWith(timeMs, period)))
  const earlier = `it had earlier occurrences ${words}, which "schedctl schedule occurrences" lists`
  const findings = [
    ...(page.nextMs === undefined
      ? explainUnknownStart(subject, period, known)
      : [buildExplanation('MORE', earlier, 0)]),
    ...explained,
    ...(open?.isCut ? [explainLaterTimes(period)] : []),
  ]
  if (findings.length > 0 || times === undefined) return findings
  return [explainEmptyPeriod(times, period, subject.nowMs)]
}

export function explainPeriodFromSpec(
  times: ScheduleTimes,
  period: Period,
  nowMs: number,
): Explanation[] {
  const listed = listTimes(times, period)
  if (listed.times.length === 0) return [explainEmptyPeriod(times, period, nowMs)]
  return [
    ...listed.times.map((ms) => dateWith(ms, period)(explainFromSpec(times, ms, nowMs))),
    ...(listed.isCut ? [explainLaterTimes(period)] : []),
  ]
}

/** Explains the part of the period that precedes the schedule's creation, or its history. */
function explainUnknownStart(
  subject: Subject,
  period: Period,
  known: ReadonlySet<number>,
): Explanation[] {
  const { schedule, times, page } = subject
  const { createdAtMs } = schedule
  /** Returns whether one of the present times in the range has no known occurrence. */
  const lacksTime = (fromMs: number, untilMs: number): boolean => {
    let timeMs = times?.evaluator.next(fromMs - 1)
    while (timeMs !== undefined && known.has(timeMs)) timeMs = times?.evaluator.next(timeMs)
    return timeMs !== undefined && timeMs < untilMs
  }
  const isTooEarly =
    period.untilMs <= createdAtMs ? known.size === 0 : lacksTime(period.fromMs, createdAtMs)
  const wasDropped = period.fromMs < (page.remembered?.forgottenUntilMs ?? 0)
  const fromMs = wasDropped ? period.fromMs : Math.max(period.fromMs, createdAtMs)
  const untilMs = Math.min(period.untilMs, page.incompleteBeforeMs)
  const decidedUntilMs = Math.min(untilMs, lifeOf(schedule).settledMs + 1)
  const isUnknown =
    fromMs < untilMs && (!hasSameTimesSince(subject, fromMs) || lacksTime(fromMs, decidedUntilMs))
  const what = `${known.size > 0 ? 'other ' : ''}occurrences ${period.words}`
  return [
    ...(isTooEarly ? [explainCreation(schedule, period.untilMs > createdAtMs)] : []),
    ...(isUnknown ? [explainNoRecord(subject, findUnknownMs(subject, fromMs), what)] : []),
  ]
}

/** A period may begin in known time, and reach into a range whose times cannot be listed. */
function findUnknownMs({ page: { remembered, incompleteBeforeMs } }: Subject, fromMs: number) {
  const isOld = !remembered || fromMs < Math.max(remembered.forgottenUntilMs, remembered.keptFromMs)
  return isOld ? fromMs : incompleteBeforeMs
}

function explainEmptyPeriod(
  { evaluator }: ScheduleTimes,
  { words, timeZone, untilMs }: Period,
  nowMs: number,
): Explanation {
  const fact = `it ${untilMs <= nowMs ? 'had' : 'has'} no occurrence ${words}, ${timeZone}`
  if (!evaluator.followsRuns) return explainNotListed(fact, evaluator.next(untilMs - 1))
  const soFar = untilMs <= nowMs ? '' : ', so far: its times count from the ends of its runs'
  return buildExplanation('NOT_LISTED', fact + soFar, 0)
}

function explainLaterTimes({ words }: Period): Explanation {
  const message = `it has later times ${words}, which "schedctl schedule times" lists`
  return buildExplanation('MORE', message, 0)
}

/** Lists the first times that the definition gives in a range, including those that it skips. */
function listTimes(
  source: ScheduleTimes,
  { fromMs, untilMs }: Pick<Period, 'fromMs' | 'untilMs'>,
): { readonly times: number[]; readonly isCut: boolean } {
  if (fromMs >= untilMs) return { times: [], isCut: false }
  const { times } = listMatchingTimes(source, { fromMs, untilMs, count: explainedMax + 1 })
  return {
    times: times.slice(0, explainedMax).map(({ nominalTime }) => timestampMs(nominalTime) ?? 0),
    isCut: times.length > explainedMax,
  }
}

/** Returns a function that puts the occurrence's local time in front of its explanation. */
function dateWith(timeMs: number, { timeZone }: Period): (one: Explanation) => Explanation {
  return (one) => ({ ...one, message: `${formatOffsetTime(timeMs, timeZone)}: ${one.message}` })
}
