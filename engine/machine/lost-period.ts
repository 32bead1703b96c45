// The lost period of a restored shard: what the old cluster did in it is unknown.
//   RESTORED-1. An AT_MOST_ONCE task that the old cluster may have started is not started. It fails
//       with an unknown outcome, and only a redrive runs it.

import type { LostPeriod, TaskRecord } from './records.ts'
import { addExtra, changeTask, markEnded, type State } from './state.ts'
import { isWaiting } from './tasks.ts'

const endNote = 'it may have run in the cluster that this one was restored from'

/** The old cluster was stopped before this one started, so the clock's first move is a bound. */
export function closeLostPeriod(state: State): void {
  const { lostPeriod, clockMs } = state
  if (lostPeriod?.untilMs === 0) state.lostPeriod = { ...lostPeriod, untilMs: clockMs }
}

/** Returns whether it ended the task (RESTORED-1). */
export function failIfInDoubt(state: State, task: TaskRecord): boolean {
  if (state.lostPeriod === undefined || !isInDoubt(task, state.lostPeriod)) return false
  changeTask(state, task, 'FAILED', (t) => {
    markEnded(state, t, 'OUTCOME_UNKNOWN')
    addExtra(t, { endNote })
  })
  return true
}

function isInDoubt(task: TaskRecord, { belowNumber, untilMs }: LostPeriod): boolean {
  const { definition, origin } = task
  if (definition.guarantee !== 'AT_MOST_ONCE' || !isWaiting(task)) return false
  const isLost = (ms: number): boolean => untilMs === 0 || ms <= untilMs
  if (task.number < belowNumber) return isLost(task.nextAttemptAtMs)
  // A restored schedule makes the runs of the lost period once more.
  if (origin?.run === undefined || origin.run.scheduleNumber >= belowNumber) return false
  if ((task.extra?.redriveCount ?? 0) > 0) return false
  return isLost(origin.run.source === 'BACKFILL' ? definition.fireAtMs : origin.nominalMs)
}
