// A run becomes a task at its nominal time, but its jitter can delay it by up to a day. For users
// it has not happened until then: a customer who pauses a subscription must not be charged.
//   SCHEDULE-19. A run that waits for its jitter follows its schedule. An update gives it the new
//       template. A pause or a deletion takes its task back and puts the run into the buffer, where
//       it waits for the resume or is skipped.

import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { SkipReason, TaskDefinition, TaskRecord } from '../records/records.ts'
import {
  type BufferedRun,
  hasReachedRunsMax,
  isOwn,
  type JitteredRun,
  lifeOf,
  type ScheduleLife,
  type ScheduleRecord,
} from '../records/schedule-records.ts'
import { changeSchedule, changeTask, type State, withdrawTask } from '../state.ts'
import { hasSameContent } from '../tasks/spec-content.ts'
import { occurrenceKey } from './occurrence-name.ts'
import { buildRunDefinition } from './run-age.ts'
import { scheduleOf, updateScheduleLife } from './run-slots.ts'
import { presentClockMs } from '../timers/present.ts'

export function hasJitter({ source, nominalMs, fireAtMs }: BufferedRun): boolean {
  return isOwn(source) && fireAtMs > nominalMs
}

/** Returns the change that lists a starting run with jitter, unless that has passed. */
export function listIfJittered(
  state: State,
  life: ScheduleLife,
  run: BufferedRun,
): Partial<ScheduleLife> {
  const { nominalMs, fireAtMs, definition } = run
  if (fireAtMs <= presentClockMs(state)) return {}
  if (!isRuleActive(state, 'jitteredRunsFollowSchedule')) return {}
  const version = run.withdrawn?.version ?? 1
  const entry = { nominalMs, fireAtMs, version: definition === undefined ? version : 0 }
  const others = life.jittered?.filter((one) => one.fireAtMs > presentClockMs(state)) ?? []
  return { jittered: [...others, entry].slice(-limits.runsListedMax) }
}

/** Returns the change that takes a run off that list. */
export function unlistJittered(
  { jittered }: ScheduleLife,
  nominalMs?: number,
): Partial<ScheduleLife> {
  if (jittered === undefined) return {}
  return { jittered: jittered.filter((run) => run.nominalMs !== nominalMs) }
}

/** Keeps a cancel and its undo, which each raise the task's version, from counting as an edit. */
export function noteUncancelledRun(state: State, task: TaskRecord): void {
  const schedule = scheduleOf(state, task)
  if (schedule?.life?.jittered === undefined) return
  const jittered = schedule.life.jittered.map((run) =>
    run.nominalMs === task.origin?.nominalMs ? { ...run, version: run.version + 2 } : run,
  )
  updateScheduleLife(state, schedule, { jittered })
}

/** Returns whether the present pause would have taken this run back, had it not been cancelled. */
export function wasJitteredAtPause(schedule: ScheduleRecord, { origin }: TaskRecord): boolean {
  const { jittered, pause } = lifeOf(schedule)
  const run = jittered?.find(({ nominalMs }) => nominalMs === origin?.nominalMs)
  return run !== undefined && pause !== undefined && run.fireAtMs > pause.atMs
}

/** Lists the started runs whose jitter ends after `nowMs`, without the cancelled ones. */
export function listWaitingForJitter(
  { jittered, runs }: ScheduleLife,
  nowMs: number,
): JitteredRun[] {
  return jittered?.filter((run) => run.fireAtMs > nowMs && runs.includes(run.nominalMs)) ?? []
}

/** Reads the run's task, unless it is due or a client has given it a time of its own. */
function readIfWaiting(
  state: State,
  { key }: ScheduleRecord,
  run: JitteredRun,
): TaskRecord | undefined {
  if (run.fireAtMs <= presentClockMs(state)) return undefined
  const task = state.tasks.read(occurrenceKey(key, run.nominalMs))
  // A manual run may have taken the id of a run that was cancelled and removed.
  if (!isOwn(task?.origin?.run?.source ?? 'MANUAL')) return undefined
  const isUntried = task?.state === 'PENDING' && task.attemptCount === 0
  return isUntried && !task.extra?.family && task.nextAttemptAtMs === run.fireAtMs
    ? task
    : undefined
}

/**
 * Gives the schedule's new template to the waiting runs. If `areAllUpdated`, the caller has just
 * given it to every run, including the edited ones.
 */
export function updateJitteredRuns(
  state: State,
  schedule: ScheduleRecord,
  oldTemplate: TaskDefinition,
  areAllUpdated: boolean,
): void {
  const life = lifeOf(schedule)
  if (life.jittered === undefined) return
  // An edit of a run's labels or policy must not preserve a payload that is now replaced.
  const keepsEdit = (edited: TaskDefinition): boolean =>
    !areAllUpdated &&
    (!hasSameContent(edited, oldTemplate) || hasSameContent(edited, schedule.template))
  const jittered = life.jittered.map((run) => {
    const task = readIfWaiting(state, schedule, run)
    if (task === undefined || (task.version !== run.version && keepsEdit(task.definition)))
      return run
    if (!areAllUpdated) {
      changeTask(state, task, 'PENDING', (t) => {
        t.definition = buildRunDefinition(schedule, run.nominalMs, run.fireAtMs)
      })
    }
    return { ...run, version: task.version }
  })
  const buffer = life.buffer.map((run) => {
    const { definition, ...unedited } = run
    if (!hasJitter(run) || (definition !== undefined && keepsEdit(definition))) return run
    const { withdrawn } = run
    if (withdrawn === undefined) return unedited
    return { ...unedited, withdrawn: { ...withdrawn, version: withdrawn.version + 1 } }
  })
  updateScheduleLife(state, schedule, { jittered, buffer })
}

/** Forgets that one of the schedule's own runs has started. Call it inside `changeSchedule`. */
export function uncountRun(schedule: ScheduleRecord, nominalMs: number): void {
  const life = lifeOf(schedule)
  const { counts } = life
  schedule.firedCount -= 1
  schedule.life = {
    ...life,
    ...unlistJittered(life, nominalMs),
    runs: life.runs.filter((ms) => ms !== nominalMs),
    runningCount: life.runningCount - 1,
    counts: { ...counts, runs: counts.runs - 1, ownRuns: counts.ownRuns - 1 },
  }
}

/** Moves the waiting runs to the front of the buffer, as if they had never started. */
export function withdrawJitteredRuns(state: State, schedule: ScheduleRecord): void {
  for (const entry of lifeOf(schedule).jittered?.toReversed() ?? []) {
    const task = readIfWaiting(state, schedule, entry)
    if (task?.origin?.run === undefined) continue
    const { nominalMs, fireAtMs, version } = entry
    const { source, missedCount, firstMissedMs, listedTimes } = task.origin.run
    const run = { nominalMs, fireAtMs, source, missedCount, firstMissedMs }
    const edit = task.version !== version && { definition: task.definition }
    const { revision, earlySignals } = task.extra ?? {}
    const extra = { ...(revision && { revision }), ...(earlySignals && { earlySignals }) }
    const identity = isRuleActive(state, 'withdrawnRunsKeepIdentity') && {
      withdrawn: { version: task.version, requests: task.requests, ...extra },
    }
    withdrawTask(state, task)
    changeSchedule(state, schedule, (s) => {
      const life = lifeOf(s)
      uncountRun(s, nominalMs)
      s.life = {
        ...lifeOf(s),
        buffer: [
          { ...run, ...edit, ...identity, ...(listedTimes && { listedTimes }) },
          ...life.buffer,
        ],
      }
      // This was the last run that `runsMax` allows. If it is skipped, another must take its place.
      if (hasReachedRunsMax(life) && !hasReachedRunsMax(s.life)) {
        s.life = { ...s.life, isExhausted: false, lookAtMs: Math.max(presentClockMs(state), 1) }
      }
    })
  }
}

/**
 * Returns why a resume skips a buffered run of this paused schedule, or NONE. A run whose jitter
 * ended during the pause is treated like the other occurrences of the pause.
 */
export function chooseSkipReasonAtResume(
  schedule: ScheduleRecord,
  run: BufferedRun,
  { atMs, catchUp }: { readonly atMs: number; readonly catchUp: boolean },
): SkipReason {
  const { pause, policy } = lifeOf(schedule)
  const lateMs = atMs - run.fireAtMs
  if (!hasJitter(run) || lateMs <= 0 || run.fireAtMs < (pause?.atMs ?? atMs)) return 'NONE'
  if (!catchUp) return 'PAUSED'
  if (lateMs <= policy.graceMs) return 'NONE'
  const isNewest = schedule.nextNominalMs === 0 || schedule.nextNominalMs > atMs
  const hasWindow = !isNewest || policy.catchupWindowMs !== limits.catchupWindowMsDefault
  if (hasWindow && lateMs > policy.catchupWindowMs) return 'CATCHUP_WINDOW'
  const isWanted = policy.catchup === 'ALL' || (policy.catchup === 'ONCE' && isNewest)
  return isWanted ? 'NONE' : 'CATCHUP_POLICY'
}

/** Finds the earliest time after `nowMs` at which the jitter of a run ends, or Infinity. */
export function findJitterEndMs(life: ScheduleLife, nowMs: number): number {
  return [...listWaitingForJitter(life, nowMs), ...life.buffer.filter(hasJitter)].reduce(
    (firstMs, { fireAtMs }) => (fireAtMs > nowMs ? Math.min(firstMs, fireAtMs) : firstMs),
    Infinity,
  )
}
