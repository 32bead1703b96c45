// ExplainSchedule: what a schedule means, when it runs next, and why it did or did not run at a
// given time.

import { Violations } from '#engine/kernel/violations'
import { durationMs, timestampMs } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { zoneOf } from '#engine/schedule/index'
import type { ScheduleTimes } from '#engine/scheduler/schedules/schedule-times'
import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
import { visibleState } from '#engine/shard/task-output'
import {
  idOf,
  isBlocked,
  joinKey,
  lifeOf,
  occurrenceKey,
  type ScheduleLife,
  type ScheduleRecord,
  type SkipReason,
  type TaskRecord,
} from '#machine'
import { apiLimits } from '#proto'
import type { CallContext } from '../request/context.ts'
import { readShard } from '../request/shard-calls.ts'
import { checkNamespace, required } from '../request/validate.ts'
import { type Warning, warningText } from '../request/warnings.ts'
import { spanWords } from '../service/time-words.ts'
import { type Explanation, finding, iso } from '../tasks/task-explain.ts'
import { matchingTimes } from './matching-times.ts'
import { occurrenceAt } from './occurrences.ts'
import { policyWarnings } from './policy-warnings.ts'
import {
  readRun,
  readSchedule,
  type ReadSchedule,
  type ScheduleContext,
  type ScheduleMethods,
} from './schedule-calls.ts'
import { missingCalendars, timesOfSpec } from './schedule-input.ts'
import { awaitedMs, runsLeft } from './schedule-output.ts'
import { summaryOf } from './schedule-summary.ts'
import { scheduleWarnings } from './schedule-warnings.ts'

const horizonMs = 366 * 86_400_000
const horizonMaxMs = 10 * horizonMs
/**
 * The maximum number of upcoming skipped times to report. It also limits notes on clock changes.
 */
const specialMax = 10
const nextCount = 10
/** The maximum number of blocking runs to explain. Further ones most likely have the same cause. */
const runsNamedMax = 5

const reasons: Readonly<Record<SkipReason, string>> = {
  NONE: 'it ran',
  OVERLAP: 'a run before it was not over, and the overlap policy does not wait',
  PAUSED: 'the schedule was paused',
  CATCHUP_WINDOW: 'it was missed, longer ago than the catch-up window',
  CATCHUP_LIMIT: 'it was missed, and newer missed occurrences used up max_catchup_runs',
  CATCHUP_POLICY: 'it was missed, and the catch-up policy runs only the newest one, or none',
  BUFFER_FULL: 'the buffer of waiting runs that the overlap policy allows was full',
  CALENDAR: 'a calendar leaves out its day',
  DST_GAP: 'its wall time did not exist that day: the clock went forward',
  QUOTA: 'a quota of the namespace was used up',
  SCHEDULE_ENDED: 'the schedule had ended',
}

export const explainMethods: ScheduleMethods = {
  async ExplainSchedule(context, request, call) {
    const v = new Violations()
    const isNamed = request.scheduleId !== ''
    if (isNamed === (request.schedule !== null)) {
      v.add('schedule_id', 'give the id of a saved schedule, or a schedule; one of the two')
    }
    const aheadMs = durationMs(request.horizon) ?? horizonMs
    if (!(aheadMs > 0 && aheadMs <= horizonMaxMs)) v.add('horizon', 'must be 1s to 10 years')
    v.check()
    const question = {
      nowMs: context.clock.wallMs(),
      atMs: timestampMs(request.atTime),
      aheadMs,
      call,
    }
    if (isNamed) return await saved(context, await readSchedule(context, request, call), question)
    const { spec, scheduleId, maxRuns, namespace: own } = required(v, 'schedule', request.schedule)
    const namespace = checkNamespace(v, 'schedule.namespace', own || request.namespace)
    const given = required(v, 'schedule.spec', spec)
    v.check()
    const key = joinKey(namespace, scheduleId || 'unsaved')
    const times = timesOfSpec(context, key, given, 'schedule.spec')
    const { nowMs, atMs } = question
    const explanations =
      atMs === undefined
        ? [...doubts(key, times), ...special(times, nowMs, aheadMs)]
        : [inSpec(times, atMs, nowMs)]
    return {
      summary: summaryOf(key, given, true),
      explanations,
      nextTimes: listNextTimes(times, atMs ?? nowMs, Number(maxRuns) || Infinity),
    }
  },
}

async function saved(
  context: ScheduleContext,
  read: ReadSchedule,
  question: { nowMs: number; atMs: number | undefined; aheadMs: number; call: CallContext },
): Promise<Output<'ExplainScheduleResponse'>> {
  const { nowMs, atMs, aheadMs, call } = question
  const { schedule } = read
  const { message, localDays = false } = decodeSchedule(schedule.spec)
  const summary = message.spec === null ? '' : summaryOf(schedule.key, message.spec, localDays)
  let times: ScheduleTimes
  try {
    times = context.cache.timesOf(schedule)
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    const text = `it can not be evaluated, and its occurrences wait until it can: ${why}`
    return { summary, explanations: [finding('UNEVALUABLE', text, 0)], nextTimes: [] }
  }
  const missing = missingCalendars(context, read.namespace, message).map(({ id }) =>
    finding('CALENDAR_MISSING', `calendar ${id} no longer exists: it has no days`, 0),
  )
  if (atMs !== undefined) {
    const recorded = await recordedAt(context, read, atMs, call)
    const first = recorded ?? inSpec(times, atMs, nowMs)
    const more = first.code === 'LISTED' ? unsettled(schedule, atMs, nowMs) : []
    return {
      summary,
      explanations: [first, ...more, ...missing],
      nextTimes: listNextTimes(times, atMs),
    }
  }
  const life = lifeOf(schedule)
  const explanations = [
    ...standing(schedule, times, nowMs),
    ...(await blockingRuns(context, read, call)),
    ...missing,
    ...doubts(schedule.key, times),
    ...policyWarnings({ policy: life.policy, template: schedule.template, times }, nowMs).map(
      asFinding,
    ),
    ...policies(life, context.router.allows('owedRuns')),
    ...special(times, nowMs, aheadMs),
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
  return matchingTimes(times, { fromMs, untilMs: Infinity, count: nextCount, runsMax }).times
}

function doubts(key: string, { stored }: ScheduleTimes): Explanation[] {
  return scheduleWarnings(key, stored).map(asFinding)
}

const asFinding = (one: Warning): Explanation => finding(one.code, warningText(one), 0)

async function recordedAt(
  context: ScheduleContext,
  read: ReadSchedule,
  atMs: number,
  call: CallContext,
): Promise<Explanation | undefined> {
  const waiting = lifeOf(read.schedule).buffer.find(({ nominalMs }) => nominalMs === atMs)
  if (waiting !== undefined) {
    const why = waiting.isOwed === true ? 'to be caught up with' : 'by the overlap policy'
    return finding('WAITING', `it waits for a run to end, ${why}`, atMs)
  }
  const task = await readRun(context, read, atMs, call)
  if (task !== undefined) return ranOrNot(task)
  const listed = await occurrenceAt(context, read, atMs, call)
  return listed && ranOrNot(listed)
}

/**
 * Explains the runs that block later occurrences while they wait for a retry, a worker or their
 * child tasks.
 */
async function blockingRuns(
  context: ScheduleContext,
  read: ReadSchedule,
  call: CallContext,
): Promise<Explanation[]> {
  const { policy, runningCount, runs } = lifeOf(read.schedule)
  if (policy.overlap === 'ALLOW_ALL' || runningCount < policy.concurrentRunsMax) return []
  const fate = {
    SKIP: 'later occurrences are skipped',
    BUFFER_ONE: 'later occurrences wait, and only the newest is kept',
    BUFFER_ALL: 'later occurrences wait',
    CANCEL_OTHER: 'the next occurrence cancels it',
    TERMINATE_OTHER: 'the next occurrence ends it',
  }[policy.overlap]
  const keys = runs.slice(0, runsNamedMax).map((nominalMs) => occurrenceKey(read.key, nominalMs))
  const { tasks, clockMs } = await readShard(context, read.shard, { tasks: keys }, call)
  return tasks.flatMap((task) => {
    const handler = task?.definition.extra?.handler
    if (task !== undefined && handler && visibleState(task, clockMs) === 'READY') {
      const id = idOf(task.key)
      const message =
        `run ${id} is due, but no worker with the handler ${handler} has taken it; until it is ` +
        `over ${fate}: "schedctl task explain ${id}" says why it waits`
      return [finding('RUN_NOT_TAKEN', message, task.nextAttemptAtMs)]
    }
    if (task !== undefined && isBlocked(task)) {
      const id = idOf(task.key)
      const message =
        `run ${id} waits for the children that it has started; until they are over ${fate}: ` +
        `"schedctl task explain ${id}" names them`
      return [finding('RUN_AWAITS_TASKS', message, 0)]
    }
    if (task?.state !== 'RETRYING') return []
    const { attemptCount, nextAttemptAtMs } = task
    const id = idOf(task.key)
    const message =
      `run ${id} failed and waits for attempt ${attemptCount + 1} until ${iso(nextAttemptAtMs)}; ` +
      `until it is over ${fate}: "schedctl task run ${id}" tries it now, "schedctl task cancel ` +
      `${id}" gives it up; the overlap policy ALLOW_ALL lets runs overlap`
    return [finding('RUN_RETRYING', message, nextAttemptAtMs)]
  })
}

function ranOrNot(task: TaskRecord): Explanation {
  const { origin, state, createdAtMs, endedAtMs, endReason } = task
  const run = origin?.run
  if (state === 'SKIPPED' && run !== undefined) {
    return finding(run.skipReason, `it did not run: ${reasons[run.skipReason]}`, endedAtMs)
  }
  const id = idOf(task.key)
  const source = run?.source ?? 'SCHEDULE'
  const missed =
    run !== undefined && run.missedCount > 0
      ? `, and stands for ${run.missedCount} missed since ${iso(run.firstMissedMs)}`
      : ''
  const end = endedAtMs > 0 ? ` (${endReason})` : ''
  const message = `it ran as task ${id}, made by ${source}${missed}; the task is ${state}${end}`
  return finding('RAN', message, createdAtMs)
}

/** Explains whether the schedule runs at `atMs`, using only its definition. */
function inSpec({ evaluator, stored }: ScheduleTimes, atMs: number, nowMs: number): Explanation {
  const { spec } = stored.message
  const startMs = timestampMs(spec?.startTime) ?? 0
  const endMs = timestampMs(spec?.endTime) ?? Infinity
  if (atMs < startMs) return finding('BEFORE_START', 'the schedule starts later', startMs)
  if (atMs > endMs) return finding('AFTER_END', 'the schedule ends before that time', endMs)
  if (evaluator.next(atMs - 1) === atMs) {
    const note = evaluator.noteOf(atMs)
    const more = note === '' ? '' : ` (${note})`
    const message = atMs > nowMs ? `it will run then${more}` : `it is one of its times${more}`
    return finding(atMs > nowMs ? 'WILL_RUN' : 'LISTED', message, atMs)
  }
  const left = evaluator.skippedBetween(atMs, atMs + 1, 1)[0]
  if (left !== undefined) {
    return finding(left.reason, `it does not run: ${reasons[left.reason]}`, atMs)
  }
  const nextMs = evaluator.next(atMs)
  const next = nextMs === undefined ? 'there is none after it' : `the next one is ${iso(nextMs)}`
  return finding('NOT_LISTED', `it is not one of its times, or is excluded; ${next}`, nextMs ?? 0)
}

/** Explains why there is no record of a past time that matches the schedule. */
function unsettled(schedule: ScheduleRecord, atMs: number, nowMs: number): Explanation[] {
  const { key, createdAtMs, nextNominalMs, paused, template } = schedule
  const life = lifeOf(schedule)
  if (atMs < createdAtMs) {
    return [finding('BEFORE_CREATION', 'the schedule was made later', createdAtMs)]
  }
  if (life.isExhausted) return [finding('SCHEDULE_ENDED', reasons.SCHEDULE_ENDED, life.endedAtMs)]
  if (paused)
    return [finding('PAUSED', `it does not run: ${reasons.PAUSED}`, life.pause?.atMs ?? 0)]
  if (nextNominalMs !== 0 && atMs >= nextNominalMs && atMs <= nowMs) {
    const message = `the leader of the shard of ${key} is about to decide about it`
    return [finding('DUE', message, nextNominalMs)]
  }
  const kept = spanWords(template.retentionMs)
  const message =
    `it has no record: it was decided longer ago than records are kept (${kept}), or by ` +
    'another definition of the schedule'
  return [finding('NO_RECORD', message, 0)]
}

/** Explains the schedule's current state. */
function standing(schedule: ScheduleRecord, times: ScheduleTimes, nowMs: number): Explanation[] {
  const life = lifeOf(schedule)
  const { evaluator } = times
  const nextNominalMs = awaitedMs(schedule, times)
  const findings: Explanation[] = []
  if (life.isExhausted) {
    const left = life.runningCount + life.buffer.length
    const waits = left === 0 ? '' : `; ${left} runs are not over`
    findings.push(
      finding(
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
    findings.push(finding('PAUSED', `it is paused${who}${why}${how}`, life.pause.atMs))
  } else if (life.awaitsEnd && nextNominalMs === 0) {
    findings.push(
      finding('AWAITS_END', 'its next time is counted from the end of the run under way', 0),
    )
  } else if (nextNominalMs === 0) {
    const until = iso(evaluator.search(life.settledMs).searchedMs)
    const message = `there is no next time until ${until}: exclusions hide it; still searching`
    findings.push(finding('SEARCHING', message, life.lookAtMs))
  } else if (nextNominalMs < nowMs - life.policy.graceMs) {
    findings.push(finding('OVERDUE', 'its next occurrence is overdue', nextNominalMs))
  } else findings.push(finding('NEXT', `it runs next at ${iso(nextNominalMs)}`, nextNominalMs))
  if (life.backlog !== undefined) {
    const { untilMs } = life.backlog
    findings.push(
      finding('CATCHING_UP', `it catches up with what was missed until ${iso(untilMs)}`, 0),
    )
  }
  if (life.buffer.length > 0) {
    findings.push(finding('WAITING', `${life.buffer.length} occurrences wait for runs to end`, 0))
  }
  if (life.runningCount > 0) {
    const runs = life.runningCount === 1 ? '1 run is' : `${life.runningCount} runs are`
    findings.push(finding('RUNNING', `${runs} not over`, 0))
  }
  if (life.failuresInRow > 1) {
    findings.push(finding('FAILING', `the last ${life.failuresInRow} runs failed`, 0))
  }
  return findings
}

function policies({ policy }: ScheduleLife, allowsOwedRuns: boolean): Explanation[] {
  const { overlap, concurrentRunsMax, catchup, catchupRunsMax, catchupWindowMs } = policy
  const overlaps = {
    SKIP: 'the next is skipped',
    BUFFER_ONE: 'the newest one that falls due waits',
    BUFFER_ALL: `up to ${policy.bufferMax} more wait`,
    CANCEL_OTHER: 'the oldest run is asked to end, and the next follows it',
    TERMINATE_OTHER: 'the oldest run is ended at once',
    ALLOW_ALL: 'the next starts beside the others',
  }
  const inTurn = allowsOwedRuns
    ? 'in order, each waiting for its turn'
    : 'as far as the overlap policy lets them, until the upgrade is finalized'
  const how = overlap === 'ALLOW_ALL' ? 'at once' : inTurn
  const catchups = {
    SKIP: 'none is made up',
    ONCE: 'only the newest is made up',
    ALL: `the newest ${catchupRunsMax} are made up, ${how}`,
  }
  const runs = concurrentRunsMax === 1 ? 'a run is' : `${concurrentRunsMax} runs are`
  const findings = [finding('OVERLAP_POLICY', `while ${runs} still going, ${overlaps[overlap]}`, 0)]
  if (catchupWindowMs < Number.MAX_SAFE_INTEGER) {
    const isDefault = catchupWindowMs === apiLimits.catchupWindowMsDefault
    const longer = isDefault ? ' (or until the next is due, if that is longer)' : ''
    const window = `${spanWords(catchupWindowMs)}${longer}`
    const message = `if runs were missed in the last ${window}, ${catchups[catchup]}`
    findings.push(finding('CATCHUP_POLICY', message, 0))
  }
  return findings
}

/** Explains upcoming times that a clock change moves or drops, or that a calendar excludes. */
function special(times: ScheduleTimes, fromMs: number, aheadMs: number): Explanation[] {
  const { evaluator, stored } = times
  const untilMs = fromMs + aheadMs
  const zone = zoneOf(stored.message.spec?.timeZone || 'UTC')
  const findings = evaluator
    .skippedBetween(fromMs, untilMs, specialMax)
    .map(({ timeMs, reason }) => {
      return finding(reason, `it does not run at ${iso(timeMs)}: ${reasons[reason]}`, timeMs)
    })
  let second = Math.floor(fromMs / 1000)
  while (second < untilMs / 1000 && findings.length < 2 * specialMax) {
    const { until } = zone.at(second)
    if (until === Infinity) break
    // A time in a daylight saving gap is moved to shortly after the clock change, so look there.
    let timeMs = evaluator.next(until * 1000 - 1)
    for (let looks = 0; timeMs !== undefined && looks < specialMax; looks += 1) {
      if (timeMs >= until * 1000 + 3 * 3_600_000 || timeMs >= untilMs) break
      const note = evaluator.noteOf(timeMs)
      if (note.includes('gap')) findings.push(finding('DST', `at ${iso(timeMs)}: ${note}`, timeMs))
      timeMs = evaluator.next(timeMs)
    }
    second = until
  }
  return findings.sort((a, b) => Number(a.time?.seconds ?? 0) - Number(b.time?.seconds ?? 0))
}
