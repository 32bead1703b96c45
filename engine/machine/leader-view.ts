// What the leader asks: what is due next, what is ready now. Hints, judged by the records when
// taken and again when applied; asking changes no fact, so replicas may be asked differently.
// Owns: the way from the fire wheel to the ready lanes.  Does not: grant.

import { isKnownStale } from './clock.ts'
import type { DueRow } from './machine.ts'
import { holdForTurn, isOutOfTurn, lineUpInTurn } from './order-view.ts'
import { heldPosition, lineUpAgain, lineUpTask } from './queue-assignment.ts'
import type { DueSample } from './ready.ts'
import type { TaskRecord } from './records.ts'
import type { ScheduleRecord } from './schedule-records.ts'
import type { State } from './state.ts'
import {
  dueExtraOf,
  isReady,
  isWaiting,
  laneOf,
  scheduleDueMs,
  timerOfSchedule,
  timerOfTask,
  workLane,
} from './tasks.ts'
import type { TimingWheel } from './timing-wheel.ts'

/** Timers due within this are judged before they wake the leader: stale ones would for nothing. */
const judgedAheadMs = 1_000

export function nextDueMs(state: State): number | undefined {
  const first = nextOf(state, state.timers.fire)
  // What the clock has passed is ready without another entry: it only has to be collected.
  const fire = first > state.clockMs ? first : Infinity
  const upkeep = nextOf(state, state.timers.upkeep)
  // What waits for its turn is due all the same: the clock comes so far.
  const aside = state.order.lastDueMs > state.clockMs ? state.order.lastDueMs : Infinity
  const dueMs = Math.min(fire, upkeep, aside, state.sessions.earliestExpiryMs())
  return dueMs === Infinity ? undefined : dueMs
}

function nextOf(state: State, wheel: TimingWheel): number {
  for (;;) {
    const row = wheel.peek(state.clockMs + judgedAheadMs)
    if (row === undefined) return wheel.nextDueMs() ?? Infinity
    if (!isKnownStale(state, row)) return row.dueMs
    wheel.pop(row.dueMs)
  }
}

export function collectDue(state: State, limit: number, asOfMs = state.clockMs): number {
  for (let collected = 0; collected < limit; collected += 1) {
    const row = state.timers.fire.pop(asOfMs)
    if (row === undefined) return collected
    if (isKnownStale(state, row)) continue
    if (row.kind === 'SCHEDULE') state.dueSchedules.add(row.key, 0)
    else lineUpInTurn(state, known(state, row), asOfMs)
  }
  return limit
}

/** An older build's row does not say how its task waits; a record in memory may. */
function known(state: State, row: DueRow): DueRow {
  if (row.extra !== undefined) return row
  const task = state.tasks.readMemory(row.key)
  return task === undefined ? row : { ...row, extra: dueExtraOf(task) }
}

export function takeReady(
  state: State,
  limit: number,
  asOfMs = state.clockMs,
  agingMsOf?: (task: TaskRecord) => number,
): TaskRecord[] {
  const taken: TaskRecord[] = []
  // When all of them are taken their order is of no consequence to anybody.
  const aging = state.ready.size > limit ? agingMsOf : undefined
  while (taken.length < limit) {
    const lanes = lanesInOrder(state, { asOfMs, agingMsOf: aging })
    if (lanes.length === 0) break
    // Again for those that were found in another lane than theirs.
    for (const lane of lanes) takeFromLane(state, { lane, limit, asOfMs }, taken)
  }
  return taken
}

interface Aging {
  readonly asOfMs: number
  readonly agingMsOf: ((task: TaskRecord) => number) | undefined
  /** Of those that are held there; absent: of the ready ones. */
  readonly place?: string
}

/**
 * The most urgent first. What waits grows more urgent: a lane counts as its first task does, which
 * waits longest there, so that no lane is passed for ever.
 */
function lanesInOrder(state: State, { asOfMs, agingMsOf, place }: Aging): number[] {
  const lanes = state.ready.lanes(place).filter((lane) => lane !== workLane)
  if (agingMsOf === undefined || lanes.length < 2) return lanes
  const urgencies = lanes.map((lane) => {
    const key = state.ready.peek(lane, place)
    const task = key === undefined ? undefined : state.tasks.read(key)
    if (task === undefined) return { lane, urgency: lane }
    const waitedMs = Math.max(0, asOfMs - task.nextAttemptAtMs)
    return { lane, urgency: lane + Math.floor(waitedMs / agingMsOf(task)) }
  })
  urgencies.sort((a, b) => b.urgency - a.urgency || a.lane - b.lane)
  return urgencies.map(({ lane }) => lane)
}

function takeFromLane(
  state: State,
  { lane, limit, asOfMs }: { lane: number; limit: number; asOfMs: number },
  taken: TaskRecord[],
): void {
  while (taken.length < limit) {
    const key = state.ready.take(lane)
    if (key === undefined) return
    const task = state.tasks.read(key)
    if (task === undefined || !isReady(task, asOfMs)) {
      // Its record has another timer now, or none that fires.
      state.ready.forget(key)
      if (task !== undefined) returnTimer(state, task)
    } else if (isMisplaced(task, lane)) {
      // An old timer of its key brought it to this lane.
      state.ready.forget(key)
      lineUpTask(state.ready, task)
    } else if (isOutOfTurn(state, task, asOfMs)) {
      holdForTurn(state, task)
    } else {
      taken.push(task)
    }
  }
}

function isMisplaced({ definition }: TaskRecord, lane: number): boolean {
  const own = laneOf(definition)
  return own < lane || (own === workLane && lane !== workLane)
}

/** As takeReady, of what waits for workers: in the order in which it came. */
export function takeWork(state: State, limit: number, asOfMs = state.clockMs): TaskRecord[] {
  const taken: TaskRecord[] = []
  takeFromLane(state, { lane: workLane, limit, asOfMs }, taken)
  return taken
}

/** Keys of tasks that may be due by the clock. */
export function dueSample(state: State, limit: number): DueSample {
  collectDue(state, limit)
  return state.ready.sample(limit)
}

export function putBackReady(state: State, key: string): void {
  const task = state.tasks.read(key)
  if (task !== undefined && isReady(task, state.clockMs)) {
    lineUpAgain(state.ready, task)
  } else {
    state.ready.settle(key)
    if (task !== undefined) returnTimer(state, task)
  }
}

export function holdReady(state: State, key: string, place: string): void {
  const task = state.tasks.read(key)
  if (task === undefined) state.ready.forget(key)
  else state.ready.hold(key, place, heldPosition(task))
}

/** As takeReady, from a place: the most urgent first. */
export function takeHeld(
  state: State,
  place: string,
  limit: number,
  asOfMs = state.clockMs,
): TaskRecord[] {
  const taken: TaskRecord[] = []
  for (const lane of state.ready.lanes(place)) {
    while (taken.length < limit) {
      const key = state.ready.takeHeld(place, lane)
      if (key === undefined) break
      const task = state.tasks.read(key)
      if (task !== undefined && isReady(task, asOfMs)) {
        if (isOutOfTurn(state, task, asOfMs)) holdForTurn(state, task)
        else taken.push(task)
        continue
      }
      // An old timer of its key brought it there.
      state.ready.forget(key)
      if (task !== undefined) returnTimer(state, task)
    }
  }
  return taken
}

/** Puts what is held at a place back into the lanes; returns how many, at most `limit`. */
export function releaseHeld(
  state: State,
  {
    place,
    limit,
    agingMsOf,
  }: Pick<Aging, 'agingMsOf'> & { readonly place: string; readonly limit: number },
): number {
  let released = 0
  for (const lane of lanesInOrder(state, { asOfMs: state.clockMs, agingMsOf, place })) {
    released += state.ready.release({ place, lane }, limit - released)
  }
  return released
}

/**
 * A timer that was collected ahead of the clock goes back into the wheel: the entry that was to
 * move the clock was dropped. One too many does no harm, timers are judged by their records.
 */
function returnTimer(state: State, task: TaskRecord): void {
  if (isWaiting(task)) state.timers.set(timerOfTask(task))
}

export function takeDueSchedules(
  state: State,
  limit: number,
  asOfMs = state.clockMs,
): ScheduleRecord[] {
  const taken: ScheduleRecord[] = []
  while (taken.length < limit) {
    const key = state.dueSchedules.take(0)
    if (key === undefined) return taken
    const schedule = state.schedules.read(key)
    if (schedule !== undefined && isDue(schedule, asOfMs)) taken.push(schedule)
    else {
      state.dueSchedules.forget(key)
      if (schedule !== undefined) returnScheduleTimer(state, schedule)
    }
  }
  return taken
}

export function putBackSchedule(state: State, key: string): void {
  const schedule = state.schedules.read(key)
  if (schedule !== undefined && isDue(schedule, state.clockMs)) state.dueSchedules.putBack(key, 0)
  else {
    state.dueSchedules.settle(key)
    if (schedule !== undefined) returnScheduleTimer(state, schedule)
  }
}

function returnScheduleTimer(state: State, schedule: ScheduleRecord): void {
  const row = timerOfSchedule(schedule)
  if (row !== undefined) state.timers.set(row)
}

function isDue(schedule: ScheduleRecord, asOfMs: number): boolean {
  const dueMs = scheduleDueMs(schedule)
  return dueMs > 0 && dueMs <= asOfMs
}
