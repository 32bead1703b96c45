// The lost period of a restored shard: what the old cluster did in it is unknown.
//   RESTORED-1. An AT_MOST_ONCE task that the old cluster may have started is not started. It fails
//       with an unknown outcome, and only a redrive runs it. An edit ends it likewise, since
//       another time would hide the doubt.
//   RESTORED-2. That includes a restored task whose wait may have ended in the old cluster, and the
//       children that a handler starts if it may have run there.

import { ancestorsOf } from './ancestors.ts'
import { awaitsSlot, type Stage, stageOf } from './family-records.ts'
import { follows } from './level.ts'
import type { TaskDefinition, TaskRecord } from './records.ts'
import type { BufferedRun, ScheduleRecord } from './schedule-records.ts'
import {
  addExtra,
  addFamily,
  amendTask,
  changeTask,
  markEnded,
  nowMs,
  type State,
} from './state.ts'
import { dueAtMs, isWaiting } from './tasks.ts'

const endNote = 'it may have run in the cluster that this one was restored from'

/** The old cluster was stopped before this one started, so the clock's first move is a bound. */
export function closeLostPeriod(state: State): void {
  const { lostPeriod, clockMs } = state
  if (lostPeriod?.untilMs === 0) state.lostPeriod = { ...lostPeriod, untilMs: clockMs }
}

/** Returns whether it ended the task (RESTORED-1). */
export function failIfInDoubt(state: State, task: TaskRecord): boolean {
  if (state.lostPeriod === undefined || !isInDoubt(state, task)) return false
  changeTask(state, task, 'FAILED', (t) => {
    markEnded(state, t, 'OUTCOME_UNKNOWN')
    addExtra(t, { endNote })
    if (t.extra?.family !== undefined) addFamily(t, { isInDoubt: false })
  })
  return true
}

/** A task's times tell the doubt, so it is noted before they move (RESTORED-2). */
export function keepDoubt(state: State, task: TaskRecord): void {
  if (state.lostPeriod === undefined) return
  if (task.extra?.family === undefined && !follows(state, 'doubtsOutlastMoves')) return
  const isOnce = task.definition.guarantee === 'AT_MOST_ONCE'
  if (isOnce ? isInDoubt(state, task) : mayHaveRun(state, task)) {
    amendTask(state, task, { isInDoubt: true })
  }
}

/**
 * When a task that is not in doubt is due after an edit or a redrive. A time in the lost period
 * would raise a doubt, and the moment after that period has passed as well.
 */
export function editedDueMs({ lostPeriod }: State, definition: TaskDefinition): number {
  const dueMs = dueAtMs(definition)
  if (lostPeriod === undefined || definition.guarantee !== 'AT_MOST_ONCE') return dueMs
  return Math.max(dueMs, lostPeriod.untilMs + 1)
}

/** Whether it failed only because its outcome was lost with the old cluster. */
export function hasFailedInDoubt(state: State, task: TaskRecord): boolean {
  if (task.endReason !== 'OUTCOME_UNKNOWN') return false
  if (task.extra?.endNote === endNote) return true
  return isRestored(state, task.number) && isLost(state, task.attempts.at(-1)?.startedAtMs ?? 0)
}

/** Such a run must keep its time when it starts: the doubt is told by that. */
export function isRunInDoubt(
  state: State,
  schedule: ScheduleRecord,
  { guarantee }: TaskDefinition,
  { fireAtMs }: BufferedRun,
): boolean {
  if (guarantee !== 'AT_MOST_ONCE') return false
  return isRestored(state, schedule.number) && isLost(state, fireAtMs)
}

/** Whether the old cluster may have had the children that are now added here (RESTORED-2). */
export function mayStartAgain(state: State, parent: TaskRecord, stage: Stage): boolean {
  if (state.lostPeriod === undefined) return false
  const line = [parent, ...ancestorsOf(state.tasks, parent)]
  const stageAt = (at: number): Stage | undefined =>
    at === 0 ? stage : line[at - 1]?.extra?.family?.link?.stage
  return line.some((task, at) => stageAt(at) === 'started' && mayHaveRun(state, task))
}

function mayHaveRun(state: State, { number, definition, origin, extra }: TaskRecord): boolean {
  if (extra?.family?.isInDoubt === true) return true
  if (isRestored(state, number)) {
    // A redrive has moved its time.
    return (extra?.redriveCount ?? 0) > 0 || isLost(state, dueAtMs(definition))
  }
  if (origin?.run === undefined || !isRestored(state, origin.run.scheduleNumber)) return false
  return isLost(state, origin.nominalMs)
}

function isInDoubt(state: State, task: TaskRecord): boolean {
  if (state.lostPeriod === undefined) return false
  const { definition, origin, extra } = task
  if (definition.guarantee !== 'AT_MOST_ONCE' || !isWaiting(task)) return false
  const stage = stageOf(task)
  if (stage === 'started') return false
  if (extra?.family?.isInDoubt === true) return true
  if (awaitsSlot(task)) return isRestored(state, task.number) && isLost(state, dueAtMs(definition))
  if (stage === 'before') {
    const earliestMs = Math.max(extra?.family?.before?.sinceMs ?? 0, dueAtMs(definition))
    return isRestored(state, task.number) && isLost(state, earliestMs)
  }
  if (isRestored(state, task.number)) return isLost(state, task.nextAttemptAtMs)
  // A restored schedule makes the runs of the lost period once more.
  if (origin?.run === undefined || !isRestored(state, origin.run.scheduleNumber)) return false
  if ((task.extra?.redriveCount ?? 0) > 0) return false
  if (origin.run.source !== 'BACKFILL') return isLost(state, origin.nominalMs)
  // An edit into the lost period leaves it due later than its definition says.
  return isLost(state, definition.fireAtMs) && task.nextAttemptAtMs <= dueAtMs(definition)
}

export function isRestored({ lostPeriod }: State, number: number): boolean {
  return number < (lostPeriod?.belowNumber ?? 0)
}

/** While the period is open, it reaches until now. */
function isLost(state: State, ms: number): boolean {
  return ms <= (state.lostPeriod?.untilMs || nowMs(state))
}
