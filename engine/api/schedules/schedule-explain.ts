// ExplainSchedule: what a schedule means, and when it runs next. time-explain.ts says why it did or
// did not run at a given time.

import { Violations } from '#engine/kernel/violations'
import { durationMs, timestampMs } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { zoneOf } from '#engine/schedule/index'
import { followsStartDeadline } from '#engine/leader/schedules/catchup-window'
import type { ScheduleTimes } from '#engine/leader/schedules/schedule-times'
import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
import { visibleState } from '#engine/shard/task-output'
import {
  idOf,
  isBlocked,
  joinKey,
  findJitterEndMs,
  lifeOf,
  occurrenceKey,
  type ScheduleLife,
  type ScheduleRecord,
} from '#machine'
import { apiLimits } from '#proto'
import type { CallContext } from '../request/context.ts'
import { readShard } from '../request/shard-calls.ts'
import { checkNamespace, required } from '../request/validate.ts'
import { type Warning, formatWarning } from '../request/warnings.ts'
import { describeDuration } from '../service/time-words.ts'
import { describeSkip } from '../tasks/reads/skip-words.ts'
import { type Explanation, buildExplanation, iso } from '../tasks/reads/task-explain.ts'
import { warnOfCalendars, warnOfStrandedTime } from './calendar-warnings.ts'
import { explainLastOutcomes } from './last-outcomes.ts'
import { listMatchingTimes } from './matching-times.ts'
import { parsePeriod, type Period } from './period-input.ts'
import { policyWarnings } from './policy-warnings.ts'
import {
  readSchedule,
  type ReadSchedule,
  type ScheduleContext,
  type ScheduleMethods,
  wouldWaitForRepairs,
} from './schedule-calls.ts'
import { compileUnsavedSpec } from './schedule-input.ts'
import { findNextRunnableMs, runsLeft } from './schedule-output.ts'
import { summarizeSpec } from './schedule-summary.ts'
import { scheduleWarnings } from './schedule-warnings.ts'
import {
  explainFromSpec,
  explainPeriod,
  explainPeriodFromSpec,
  explainTime,
  readSubject,
} from './time-explain.ts'

const horizonMs = 366 * 86_400_000
const horizonMaxMs = 10 * horizonMs
/**
 * The maximum number of upcoming skipped times to report. It also limits notes on clock changes.
 */
const specialMax = 10
const nextCount = 10
/** The maximum number of blocking runs to explain. Further ones most likely have the same cause. */
const runsNamedMax = 5

export const explainMethods: ScheduleMethods = {
  async ExplainSchedule(context, request, call) {
    const v = new Violations()
    const isNamed = request.scheduleId !== ''
    if (isNamed === (request.schedule !== null)) {
      v.add('schedule_id', 'give the id of a saved schedule, or a schedule; one of the two')
    }
    const aheadMs = durationMs(request.horizon) ?? horizonMs
    if (!(aheadMs > 0 && aheadMs <= horizonMaxMs)) v.add('horizon', 'must be 1s to 10 years')
    if (request.period !== '' && request.atTime !== null) {
      v.add('period', 'cannot be combined with at_time; give one of the two')
    }
    if (request.period === '' && request.periodTimeZone !== '') {
      v.add('period_time_zone', 'applies only to a day or a month; give one, or drop the zone')
    }
    v.check()
    const nowMs = context.clock.wallMs()
    const atMs = timestampMs(request.atTime)
    if (isNamed) {
      const read = await readSchedule(context, request, call)
      const zone = decodeSchedule(read.schedule.spec).message.spec?.timeZone ?? ''
      const period = parsePeriod(v, request, zone)
      const answer = await explainSavedSchedule(
        context,
        read,
        { nowMs, atMs, period, aheadMs },
        call,
      )
      return { ...answer, periodTimeZone: period?.timeZone ?? '' }
    }
    const { spec, scheduleId, maxRuns, namespace: own } = required(v, 'schedule', request.schedule)
    const namespace = checkNamespace(v, 'schedule.namespace', own || request.namespace)
    const given = required(v, 'schedule.spec', spec)
    v.check()
    const key = joinKey(namespace, scheduleId || 'unsaved')
    const times = compileUnsavedSpec(context, key, given, 'schedule.spec')
    const period = parsePeriod(v, request, given.timeZone)
    const explanations = explainUnsavedSpec(key, times, { nowMs, atMs, period, aheadMs })
    return {
      summary: summarizeSpec(key, given, true),
      explanations: [...explanations, ...explainCalendars(context, namespace, times)],
      nextTimes: listNextTimes(times, atMs ?? period?.fromMs ?? nowMs, Number(maxRuns) || Infinity),
      periodTimeZone: period?.timeZone ?? '',
    }
  },
}

interface Question {
  readonly nowMs: number
  /** At most one of `atMs` and `period` is set. With neither, the question is about the present. */
  readonly atMs: number | undefined
  readonly period: Period | undefined
  readonly aheadMs: number
}

function explainUnsavedSpec(key: string, times: ScheduleTimes, question: Question): Explanation[] {
  const { nowMs, atMs, period, aheadMs } = question
  if (period !== undefined) return explainPeriodFromSpec(times, period, nowMs)
  if (atMs !== undefined) return [explainFromSpec(times, atMs, nowMs)]
  return [
    ...explainWarnings(key, times),
    ...warnOfStrandedTime(times, nowMs).map(asFinding),
    ...explainIrregularTimes(times, nowMs, aheadMs),
  ]
}

async function explainSavedSchedule(
  context: ScheduleContext,
  read: ReadSchedule,
  question: Question,
  call: CallContext,
): Promise<Omit<Output<'ExplainScheduleResponse'>, 'periodTimeZone'>> {
  const { nowMs, atMs, period, aheadMs } = question
  const { schedule } = read
  const { message, localDays = false } = decodeSchedule(schedule.spec)
  const summary = message.spec === null ? '' : summarizeSpec(schedule.key, message.spec, localDays)
  let times: ScheduleTimes | undefined
  let caveats: Explanation[]
  try {
    times = context.cache.timesOf(schedule)
    caveats = explainCalendars(context, read.namespace, times)
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    const text = `it can not be evaluated, and its occurrences wait until it can: ${why}`
    caveats = [buildExplanation('UNEVALUABLE', text, 0)]
  }
  const range = atMs === undefined ? period : { fromMs: atMs, untilMs: atMs + 1 }
  if (range !== undefined) {
    const subject = await readSubject(context, { ...read, times }, range, call)
    const found = period ? explainPeriod(subject, period) : explainTime(subject, range.fromMs)
    const nextTimes = times ? listNextTimes(times, range.fromMs) : []
    return { summary, explanations: [...found, ...caveats], nextTimes }
  }
  if (times === undefined) return { summary, explanations: caveats, nextTimes: [] }
  const life = lifeOf(schedule)
  const explanations = [
    ...explainState(schedule, times, nowMs),
    ...(await explainBlockingRuns(context, read, call)),
    ...caveats,
    ...explainWarnings(schedule.key, times),
    ...policyWarnings({ policy: life.policy, template: schedule.template, times }, nowMs).map(
      asFinding,
    ),
    ...explainPolicies(life),
    ...explainIrregularTimes(times, nowMs, aheadMs),
    ...explainLastOutcomes(schedule),
  ]
  const isStopped = life.isExhausted || life.pause?.untilMs === 0
  // After a change of time zone, a local time that has already run may be in the future again.
  // Start the preview after `settledMs`, up to which all occurrences have been handled.
  const openMs = life.settledMs > nowMs ? life.settledMs + 1 : 0
  const fromMs = Math.max(life.pause?.untilMs ?? nowMs, openMs)
  const nextTimes = isStopped ? [] : listNextTimes(times, fromMs, runsLeft(life))
  return { summary, explanations, nextTimes }
}

function listNextTimes(
  times: ScheduleTimes,
  fromMs: number,
  runsMax = Infinity,
): Output<'MatchingTime'>[] {
  return listMatchingTimes(times, { fromMs, untilMs: Infinity, count: nextCount, runsMax }).times
}

function explainWarnings(key: string, { stored }: ScheduleTimes): Explanation[] {
  return scheduleWarnings(key, stored).map(asFinding)
}

function explainCalendars(
  context: ScheduleContext,
  namespace: string,
  times: ScheduleTimes,
): Explanation[] {
  const warnings = warnOfCalendars(context, namespace, times)
  return warnings.map(({ code, message }) => buildExplanation(code, message, 0))
}

const asFinding = (one: Warning): Explanation => buildExplanation(one.code, formatWarning(one), 0)

/**
 * Explains the runs that block later occurrences while they wait for their start, a retry or
 * their child tasks.
 */
async function explainBlockingRuns(
  context: ScheduleContext,
  read: ReadSchedule,
  call: CallContext,
): Promise<Explanation[]> {
  const { policy, runningCount, runs, buffer } = lifeOf(read.schedule)
  if (policy.overlap === 'ALLOW_ALL' || runningCount < policy.concurrentRunsMax) return []
  const fate = {
    SKIP: (await wouldWaitForRepairs(context, read, call))
      ? 'the newest occurrence waits, because of a redrive or backfill'
      : 'later occurrences are skipped',
    BUFFER_ONE: 'later occurrences wait, and only the newest is kept',
    BUFFER_ALL: 'later occurrences wait',
    CANCEL_OTHER: 'the next occurrence cancels it',
    TERMINATE_OTHER: 'the next occurrence ends it',
  }[policy.overlap]
  const keys = runs.slice(0, runsNamedMax).map((nominalMs) => occurrenceKey(read.key, nominalMs))
  const { tasks, clockMs } = await readShard(context, read.shard, { tasks: keys }, call)
  return tasks.flatMap((task) => {
    const handler = task?.definition.extra?.handler
    // Every webhook is due for a moment, so it is named only if it holds other runs up.
    const matters = Boolean(handler) || buffer.length > 0
    if (task !== undefined && matters && visibleState(task, clockMs) === 'READY') {
      const id = idOf(task.key)
      const what = handler
        ? `no worker with the handler ${handler} has taken it`
        : 'has not started'
      const message =
        `run ${id} is due, but ${what}; until it is over ${fate}: ` +
        `"schedctl task explain ${id}" says why it waits`
      return [buildExplanation('RUN_NOT_TAKEN', message, task.nextAttemptAtMs)]
    }
    if (task !== undefined && isBlocked(task)) {
      const id = idOf(task.key)
      const message =
        `run ${id} waits for the children that it has started; until they are over ${fate}: ` +
        `"schedctl task explain ${id}" names them`
      return [buildExplanation('RUN_AWAITS_TASKS', message, 0)]
    }
    if (task?.state !== 'RETRYING') return []
    const { attemptCount, nextAttemptAtMs } = task
    const id = idOf(task.key)
    const message =
      `run ${id} failed and waits for attempt ${attemptCount + 1} until ${iso(nextAttemptAtMs)}; ` +
      `until it is over ${fate}: "schedctl task run ${id}" tries it now, "schedctl task cancel ` +
      `${id}" gives it up; the overlap policy ALLOW_ALL lets runs overlap`
    return [buildExplanation('RUN_RETRYING', message, nextAttemptAtMs)]
  })
}

/** Explains the schedule's current state. */
function explainState(
  schedule: ScheduleRecord,
  times: ScheduleTimes,
  nowMs: number,
): Explanation[] {
  const life = lifeOf(schedule)
  const { evaluator } = times
  const nextNominalMs = findNextRunnableMs(schedule, times)
  const jitterEndMs = findJitterEndMs(life, nowMs)
  const findings: Explanation[] = []
  if (life.isExhausted) {
    const left = life.runningCount + life.buffer.length
    const waits = left === 0 ? '' : `; ${left} runs are not over`
    findings.push(
      buildExplanation(
        'COMPLETED',
        `it has ended: no further time, or no runs left${waits}`,
        life.endedAtMs,
      ),
    )
  } else if (life.pause !== undefined) {
    const { reason, by, untilMs } = life.pause
    const who = by === 'auto' ? ' by itself' : ''
    const why = reason === '' ? '' : `: ${reason}`
    const how = untilMs === 0 ? '; it has to be resumed' : `; it resumes at ${iso(untilMs)}`
    findings.push(buildExplanation('PAUSED', `it is paused${who}${why}${how}`, life.pause.atMs))
  } else if (jitterEndMs < (nextNominalMs || Infinity)) {
    findings.push(buildExplanation('NEXT', `it runs next at ${iso(jitterEndMs)}`, jitterEndMs))
  } else if (life.awaitsEnd && nextNominalMs === 0) {
    findings.push(
      buildExplanation(
        'AWAITS_END',
        'its next time is counted from the end of the run under way',
        0,
      ),
    )
  } else if (nextNominalMs === 0) {
    const until = iso(evaluator.search(life.settledMs).searchedMs)
    const message = `there is no next time until ${until}: exclusions hide it; still searching`
    findings.push(buildExplanation('SEARCHING', message, life.lookAtMs))
  } else if (nextNominalMs < nowMs - life.policy.graceMs) {
    findings.push(buildExplanation('OVERDUE', 'its next occurrence is overdue', nextNominalMs))
  } else
    findings.push(buildExplanation('NEXT', `it runs next at ${iso(nextNominalMs)}`, nextNominalMs))
  if (life.backlog !== undefined) {
    const { untilMs } = life.backlog
    findings.push(
      buildExplanation(
        'CATCHING_UP',
        `it catches up with what was missed until ${iso(untilMs)}`,
        0,
      ),
    )
  }
  if (life.buffer.length > 0) {
    const { length } = life.buffer
    const waiting = length === 1 ? '1 occurrence waits' : `${length} occurrences wait`
    findings.push(buildExplanation('WAITING', `${waiting} for runs to end`, 0))
  }
  if (life.runningCount > 0) {
    const runs = life.runningCount === 1 ? '1 run is' : `${life.runningCount} runs are`
    findings.push(buildExplanation('RUNNING', `${runs} not over`, 0))
  }
  if (life.failuresInRow > 1) {
    findings.push(buildExplanation('FAILING', `the last ${life.failuresInRow} runs failed`, 0))
  }
  return findings
}

function explainPolicies({ policy }: ScheduleLife): Explanation[] {
  const { overlap, concurrentRunsMax, catchup, catchupRunsMax, catchupWindowMs } = policy
  const overlaps = {
    SKIP: 'the next is skipped',
    BUFFER_ONE: 'the newest one that falls due waits',
    BUFFER_ALL: `up to ${policy.bufferMax} more wait`,
    CANCEL_OTHER: 'the oldest run is asked to end, and the next follows it',
    TERMINATE_OTHER: 'the oldest run is ended at once',
    ALLOW_ALL: 'the next starts beside the others',
  }
  const how = overlap === 'ALLOW_ALL' ? 'at once' : 'in order, each waiting for its turn'
  const catchups = {
    SKIP: 'none is made up',
    ONCE: 'only the newest is made up',
    ALL: `the newest ${catchupRunsMax} are made up, ${how}`,
  }
  const runs = concurrentRunsMax === 1 ? 'a run is' : `${concurrentRunsMax} runs are`
  const findings = [
    buildExplanation('OVERLAP_POLICY', `while ${runs} still going, ${overlaps[overlap]}`, 0),
  ]
  if (catchupWindowMs < Number.MAX_SAFE_INTEGER) {
    const isDefault = catchupWindowMs === apiLimits.catchupWindowMsDefault
    const longer = isDefault ? ' (or until the next is due, if that is longer)' : ''
    const shorter = followsStartDeadline(policy) ? ' (or within their start deadline, if any)' : ''
    const window = `${describeDuration(catchupWindowMs)}${longer}${shorter}`
    const message = `if runs were missed in the last ${window}, ${catchups[catchup]}`
    findings.push(buildExplanation('CATCHUP_POLICY', message, 0))
  }
  return findings
}

/** Explains upcoming times that a clock change moves or drops, or that a calendar excludes. */
function explainIrregularTimes(
  times: ScheduleTimes,
  fromMs: number,
  aheadMs: number,
): Explanation[] {
  const { evaluator, stored } = times
  const untilMs = fromMs + aheadMs
  const zone = zoneOf(stored.message.spec?.timeZone || 'UTC')
  const findings = evaluator
    .skippedBetween(fromMs, untilMs, specialMax)
    .map(({ timeMs, reason }) => {
      return buildExplanation(
        reason,
        `it does not run at ${iso(timeMs)}: ${describeSkip(reason)}`,
        timeMs,
      )
    })
  let second = Math.floor(fromMs / 1000)
  while (second < untilMs / 1000 && findings.length < 2 * specialMax) {
    const { until } = zone.at(second)
    if (until === Infinity) break
    // A time in a daylight saving gap is moved to shortly after the clock change, so look there.
    let timeMs = evaluator.next(until * 1000 - 1)
    for (let looks = 0; timeMs !== undefined && looks < specialMax; looks += 1) {
      if (timeMs >= until * 1000 + 3 * 3_600_000 || timeMs >= untilMs) break
      const note = evaluator.explainMove(timeMs)
      if (note.includes('gap'))
        findings.push(buildExplanation('DST', `at ${iso(timeMs)}: ${note}`, timeMs))
      timeMs = evaluator.next(timeMs)
    }
    second = until
  }
  return findings.sort((a, b) => Number(a.time?.seconds ?? 0) - Number(b.time?.seconds ?? 0))
}
