// A schedule has `concurrentRunsMax` slots, and each unfinished run occupies one. This file decides
// whether a slot is free, and takes a run back into its schedule when it is redriven (restarted
// after it failed). A schedule's `life` is its policies and run-time state.
//   SCHEDULE-13. A redriven run occupies a slot like any other. If none is free it waits in the
//       schedule's buffer, from which no overlap policy drops it.
//   SCHEDULE-20. A redriven or backfilled run is a "repair" of one period, and must not cost
//       another its run. So under SKIP, the newest occurrence that lacks a slot only because of
//       repairs waits in the buffer. Its run is late, and so counts as a repair too.

import type { Outcome } from '../command.ts'
import { stageOf } from '../records/family-records.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import { computeDueMsAfterEdit, markIfMayHaveRunBeforeRestore } from '../tasks/lost-period.ts'
import type { TaskRecord } from '../records/records.ts'
import {
  type BufferedRun,
  lifeOf,
  type ScheduleLife,
  type ScheduleRecord,
} from '../records/schedule-records.ts'
import { addExtra, changeSchedule, changeTask, type State } from '../state.ts'
import { presentMs } from '../timers/present.ts'

export function updateScheduleLife(
  state: State,
  schedule: ScheduleRecord,
  change: Partial<ScheduleLife>,
): void {
  changeSchedule(state, schedule, (s) => {
    s.life = { ...lifeOf(s), ...change }
  })
}

export function hasFreeSlot({ runningCount, stopping, policy }: ScheduleLife): boolean {
  return runningCount + (stopping?.length ?? 0) < policy.concurrentRunsMax
}

/**
 * Returns whether repairs hold or await the schedule's slots, and the other runs alone would leave
 * one free (SCHEDULE-20). `readRun` returns the task of an unfinished run.
 */
export function areRepairsInTheWay(
  { runs, runningCount, buffer, policy, delayedRuns }: ScheduleLife,
  readRun: (nominalMs: number) => TaskRecord | undefined,
): boolean {
  let otherCount = 0
  for (const nominalMs of runs) {
    if (delayedRuns?.includes(nominalMs)) continue
    const task = readRun(nominalMs)
    if (!task?.extra?.redriveCount && task?.origin?.run?.source !== 'BACKFILL') otherCount += 1
    if (otherCount >= policy.concurrentRunsMax) return false
  }
  // Runs that are too many to be listed count as repairs, because waiting loses nothing.
  if (runningCount > otherCount) return true
  // The slot is held by a cancelled run that is still stopping.
  return buffer.some((run) => run.isRedriven || run.awaitsRepairs || run.source === 'BACKFILL')
}

/**
 * Returns the change that lists an occurrence which is about to wait for repairs. Short runs make
 * up for the delay by themselves. But if a second occurrence meets a delayed run, that run has
 * lasted a whole period and would overlap anyway. The list is then emptied, or SKIP would act like
 * BUFFER_ONE for ever.
 */
export function listDelayedRun(life: ScheduleLife, nominalMs: number): Partial<ScheduleLife> {
  const unfinished = life.delayedRuns?.filter((ms) => life.runs.includes(ms)) ?? []
  const isTooLong = unfinished.length > 0 && life.buffer.some((run) => run.awaitsRepairs)
  return { delayedRuns: isTooLong ? undefined : [...unfinished, nominalMs] }
}

/** Finds the schedule that created a run. A later schedule with the same id does not match. */
export function scheduleOf(state: State, { origin }: TaskRecord): ScheduleRecord | undefined {
  if (origin?.run === undefined) return undefined
  const schedule = state.schedules.read(origin.scheduleKey)
  return schedule?.number === origin.run.scheduleNumber ? schedule : undefined
}

export function removeFromBuffer(state: State, schedule: ScheduleRecord, nominalMs: number): void {
  const buffer = lifeOf(schedule).buffer.filter((run) => run.nominalMs !== nominalMs)
  updateScheduleLife(state, schedule, { buffer })
}

/** Refuses a redrive that would make the schedule's record grow beyond its bound. */
export function refuseIfTooManyWait(state: State, task: TaskRecord): Outcome | undefined {
  const life = scheduleOf(state, task)?.life
  if (life === undefined || !mustWait(life, task)) return undefined
  const { length } = life.buffer.filter((run) => run.isRedriven === true)
  if (length < limits.redrivesWaitingMax) return undefined
  return { ok: false, code: 'RESOURCE_BUSY', version: task.version }
}

/** Gives a redriven run a slot, or a place in the buffer. It is called inside `changeTask`. */
export function rejoinSchedule(state: State, task: TaskRecord): void {
  if (task.origin === undefined || !isRuleActive(state, 'redrivesTakeSlots')) return
  // The occurrence that was replacing this run no longer needs its slot. If the mark stayed, the
  // next failure would cancel the run instead of retrying it.
  if (task.extra?.isReplaced === true) addExtra(task, { isReplaced: undefined })
  if (task.extra?.slot !== undefined) addExtra(task, { slot: undefined })
  const schedule = scheduleOf(state, task)
  if (schedule === undefined) return
  const life = lifeOf(schedule)
  const { nominalMs } = task.origin
  if (!mustWait(life, task)) {
    addExtra(task, { slot: 'TAKEN' })
    occupySlot(state, schedule, task, nominalMs)
    return
  }
  // A restore from a backup uses this time to decide whether the run may already have started.
  const fireAtMs = Math.max(task.definition.fireAtMs, presentMs(state))
  task.definition = { ...task.definition, fireAtMs }
  addExtra(task, { slot: 'AWAITED' })
  // Like a manual run, it starts even if the schedule is paused or has used up its runs.
  const run: BufferedRun = {
    nominalMs,
    fireAtMs,
    source: 'MANUAL',
    missedCount: 0,
    firstMissedMs: 0,
    isRedriven: true,
  }
  updateScheduleLife(state, schedule, { buffer: [...life.buffer, run], endedAtMs: 0 })
}

/**
 * Returns whether a redriven run has to wait for a slot. A run that only goes back to waiting for
 * its children does not, since it has no attempt to hold back.
 */
export function mustWait(life: ScheduleLife, task: TaskRecord): boolean {
  return life.policy.overlap !== 'ALLOW_ALL' && !hasFreeSlot(life) && stageOf(task) === undefined
}

/** Ends the wait of a redriven run, whether or not a slot is free. */
export function startRedrivenRun(state: State, task: TaskRecord): void {
  const schedule = scheduleOf(state, task)
  if (schedule !== undefined && task.origin !== undefined) {
    removeFromBuffer(state, schedule, task.origin.nominalMs)
    occupySlot(state, schedule, task, task.origin.nominalMs)
  }
  markIfMayHaveRunBeforeRestore(state, task)
  changeTask(state, task, 'PENDING', (t) => {
    addExtra(t, { slot: 'TAKEN' })
    // The wait must not use up its start deadline or its maximum age.
    t.definition = { ...t.definition, fireAtMs: Math.max(t.definition.fireAtMs, presentMs(state)) }
    t.nextAttemptAtMs = computeDueMsAfterEdit(state, t.definition)
  })
}

function occupySlot(
  state: State,
  schedule: ScheduleRecord,
  task: TaskRecord,
  nominalMs: number,
): void {
  const { runs, runningCount, counts } = lifeOf(schedule)
  // A run that rejoins without a redrive has had its cancel undone, and is counted when it ends.
  const isUncancelled = (task.extra?.redriveCount ?? 0) === 0
  updateScheduleLife(state, schedule, {
    counts: isUncancelled ? { ...counts, cancelled: counts.cancelled - 1 } : counts,
    runs: [...runs, nominalMs].slice(-limits.runsListedMax),
    runningCount: runningCount + 1,
    endedAtMs: 0,
  })
}
