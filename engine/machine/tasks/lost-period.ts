// Protects AT_MOST_ONCE tasks after a restore from a backup. The lost period is the time between
// the restored point and the end of the old cluster, and nobody knows what the old cluster did in
// it. A task is "in doubt" if it may have run then, which is mostly decided from its due time.
//   RESTORED-1. An AT_MOST_ONCE task that the old cluster may have started is not started again. It
//       fails with an unknown outcome, and only a redrive runs it. An edit fails it in the same
//       way, because a new due time would hide that it may have run.
//   RESTORED-2. The same applies to a restored task whose wait for other tasks may have ended in
//       the old cluster, and to the children that are started by a handler which may have run
//       there.
//   RESTORED-3. An AT_MOST_ONCE run whose jitter was drawn before the restored point, and ends
//       after the lost period, is not in doubt, even if a pause has made its task anew.
//   RESTORED-4. A job that has slept through the whole lost period took no step in it, so the
//       children that it calls or starts afterwards are not in doubt.

import { ancestorsOf } from '../groups/ancestors.ts'
import { awaitsSlot, type Stage, stageOf } from '../records/family-records.ts'
import { isRuleActive } from '../level.ts'
import type { TaskDefinition, TaskRecord } from '../records/records.ts'
import { type BufferedRun, isOwn, type ScheduleRecord } from '../records/schedule-records.ts'
import {
  addExtra,
  addFamily,
  amendFamily,
  amendSteps,
  changeTask,
  markEnded,
  nowMs,
  type State,
} from '../state.ts'
import { listWaitingSteps } from '../steps/step-list.ts'
import { dueAtMs, isWaiting } from './task-rules.ts'

const endNote = 'it may have run in the cluster that this one was restored from'

/**
 * Fixes the end of the lost period when the clock first advances after a restore. The old cluster
 * was stopped before this one started, so it cannot have run anything later.
 */
export function closeLostPeriod(state: State): void {
  const { lostPeriod, clockMs } = state
  if (lostPeriod?.untilMs === 0) state.lostPeriod = { ...lostPeriod, untilMs: clockMs }
}

/**
 * Fails an AT_MOST_ONCE task that may already have run, and returns whether it did (RESTORED-1).
 */
export function failIfInDoubt(state: State, task: TaskRecord): boolean {
  if (state.lostPeriod === undefined || !isInDoubt(state, task)) return false
  changeTask(state, task, 'FAILED', (t) => {
    markEnded(state, t, 'OUTCOME_UNKNOWN')
    addExtra(t, { endNote })
    if (t.extra?.family !== undefined) addFamily(t, { isInDoubt: false })
  })
  return true
}

/**
 * Marks a task that may have run in the old cluster. That is normally inferred from the task's
 * times, so call this before changing them (RESTORED-2). If a cancel has erased them, pass the task
 * as it `was` before.
 */
export function markIfMayHaveRunBeforeRestore(
  state: State,
  task: TaskRecord,
  was: TaskRecord = task,
): void {
  if (state.lostPeriod === undefined) return
  if (task.extra?.family === undefined && !isRuleActive(state, 'doubtsOutlastMoves')) return
  const isOnce = task.definition.guarantee === 'AT_MOST_ONCE'
  if (isOnce ? isInDoubt(state, was) : mayHaveRun(state, was)) {
    amendFamily(state, task, { isInDoubt: true })
  }
}

/**
 * Notes that a suspended job, which is about to wake, cannot have woken in the old cluster
 * (RESTORED-4). Its due time alone would put it in doubt, since that lies before its first step.
 */
export function noteIfSleptThroughLostPeriod(state: State, task: TaskRecord): void {
  const [untilMs, steps] = [state.lostPeriod?.untilMs, task.extra?.steps]
  if (!untilMs || steps === undefined || steps.hasUnseenEnd || task.nextAttemptAtMs <= untilMs) {
    return
  }
  const waits = listWaitingSteps(task)
  const areLater = waits.every(({ kind, endedAtMs }) => kind === 'SLEEP' && endedAtMs > untilMs)
  if (waits.length > 0 && areLater && mayHaveRun(state, task)) {
    amendSteps(state, task, { steps: { ...steps, sleptThroughMs: untilMs } })
  }
}

/**
 * Computes the due time of a task that is not in doubt after an edit or a redrive. A time within
 * the lost period would put an AT_MOST_ONCE task in doubt, so it is moved to just after the period.
 * That moment is in the past too, so the task is not delayed.
 */
export function computeDueMsAfterEdit({ lostPeriod }: State, definition: TaskDefinition): number {
  const dueMs = dueAtMs(definition)
  if (lostPeriod === undefined || definition.guarantee !== 'AT_MOST_ONCE') return dueMs
  return Math.max(dueMs, lostPeriod.untilMs + 1)
}

/** Returns whether the task failed only because its outcome was lost with the old cluster. */
export function hasFailedInDoubt(state: State, task: TaskRecord): boolean {
  if (task.endReason !== 'OUTCOME_UNKNOWN') return false
  if (task.extra?.endNote === endNote) return true
  return (
    isRestored(state, task.number) &&
    isBeforeLostPeriodEnd(state, task.attempts.at(-1)?.startedAtMs ?? 0)
  )
}

/**
 * Returns whether the old cluster may have started this AT_MOST_ONCE run of a schedule. The run's
 * task must then keep its original due time, from which it is later found to be in doubt.
 */
export function isRunInDoubt(
  state: State,
  schedule: ScheduleRecord,
  { guarantee }: TaskDefinition,
  { fireAtMs }: BufferedRun,
): boolean {
  if (guarantee !== 'AT_MOST_ONCE') return false
  return isRestored(state, schedule.number) && isBeforeLostPeriodEnd(state, fireAtMs)
}

/**
 * Returns the due time for a new run. If its nominal time lies in the lost period, the old cluster
 * may have drawn a shorter jitter. The jitter of an AT_MOST_ONCE run therefore ends within that
 * period, which tells it from the runs whose jitter was restored (RESTORED-3).
 */
export function capJitterIfInDoubt(
  state: State,
  schedule: ScheduleRecord,
  { nominalMs, fireAtMs, source }: Pick<BufferedRun, 'nominalMs' | 'fireAtMs' | 'source'>,
): number {
  const { lostPeriod } = state
  if (lostPeriod?.capsJitter !== true || !isOwn(source)) return fireAtMs
  if (schedule.template.guarantee !== 'AT_MOST_ONCE') return fireAtMs
  const isLost = isRestored(state, schedule.number) && isBeforeLostPeriodEnd(state, nominalMs)
  return isLost ? Math.min(fireAtMs, Math.max(nominalMs, lostPeriod.untilMs)) : fireAtMs
}

function hasJitterBeyondLostPeriod(state: State, { definition, origin }: TaskRecord): boolean {
  if (state.lostPeriod?.capsJitter !== true || definition.guarantee !== 'AT_MOST_ONCE') return false
  return (
    isOwn(origin?.run?.source ?? 'MANUAL') && !isBeforeLostPeriodEnd(state, definition.fireAtMs)
  )
}

/**
 * Returns whether the old cluster may already have started the children that are being added to
 * `parent` (RESTORED-2).
 */
export function mayHaveStartedChildrenBeforeRestore(
  state: State,
  parent: TaskRecord,
  stage: Stage,
): boolean {
  if (state.lostPeriod === undefined) return false
  const line = [parent, ...ancestorsOf(state.tasks, parent)]
  const stageAt = (at: number): Stage | undefined =>
    at === 0 ? stage : line[at - 1]?.extra?.family?.link?.stage
  return line.some((task, at) => stageAt(at) !== 'before' && mayHaveRun(state, task))
}

export function mayHaveRunBeforeRestore(state: State, task: TaskRecord): boolean {
  return state.lostPeriod !== undefined && mayHaveRun(state, task)
}

function mayHaveRun(state: State, task: TaskRecord): boolean {
  const { number, definition, origin, extra } = task
  if (extra?.family?.isInDoubt === true) return true
  const sleptThroughMs = extra?.steps?.sleptThroughMs
  if (sleptThroughMs !== undefined && sleptThroughMs === state.lostPeriod?.untilMs) return false
  if (isRestored(state, number)) {
    // A redrive has overwritten the original due time, so assume that the task may have run.
    return (extra?.redriveCount ?? 0) > 0 || isBeforeLostPeriodEnd(state, dueAtMs(definition))
  }
  if (origin?.run === undefined || !isRestored(state, origin.run.scheduleNumber)) return false
  // A redrive has overwritten the time at which the jitter ended.
  if (!extra?.redriveCount && hasJitterBeyondLostPeriod(state, task)) return false
  return isBeforeLostPeriodEnd(state, origin.nominalMs)
}

function isInDoubt(state: State, task: TaskRecord): boolean {
  if (state.lostPeriod === undefined) return false
  const { definition, origin, extra } = task
  if (definition.guarantee !== 'AT_MOST_ONCE' || !isWaiting(task)) return false
  const stage = stageOf(task)
  if (stage === 'started') return false
  if (extra?.family?.isInDoubt === true) return true
  if (awaitsSlot(task))
    return isRestored(state, task.number) && isBeforeLostPeriodEnd(state, dueAtMs(definition))
  if (stage === 'before') {
    const earliestMs = Math.max(extra?.family?.before?.sinceMs ?? 0, dueAtMs(definition))
    return isRestored(state, task.number) && isBeforeLostPeriodEnd(state, earliestMs)
  }
  if (isRestored(state, task.number)) return isBeforeLostPeriodEnd(state, task.nextAttemptAtMs)
  // The task was created after the restore. It can still be in doubt if it belongs to a restored
  // schedule, which creates the runs of the lost period a second time.
  if (origin?.run === undefined || !isRestored(state, origin.run.scheduleNumber)) return false
  if ((task.extra?.redriveCount ?? 0) > 0 || hasJitterBeyondLostPeriod(state, task)) return false
  if (origin.run.source !== 'BACKFILL') return isBeforeLostPeriodEnd(state, origin.nominalMs)
  // If an edit moved the run into the lost period, it is not in doubt. `computeDueMsAfterEdit` has
  // then made it due later than its definition says.
  return (
    isBeforeLostPeriodEnd(state, definition.fireAtMs) && task.nextAttemptAtMs <= dueAtMs(definition)
  )
}

export function isRestored({ lostPeriod }: State, number: number): boolean {
  return number < (lostPeriod?.belowNumber ?? 0)
}

/**
 * Returns whether a time is at or before the end of the lost period. Until that end is fixed, the
 * period extends to the present.
 */
function isBeforeLostPeriodEnd(state: State, ms: number): boolean {
  return ms <= (state.lostPeriod?.untilMs || nowMs(state))
}
