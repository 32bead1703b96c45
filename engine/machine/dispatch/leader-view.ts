// The operations by which a shard's leader finds due work. They move due timers from the timing
// wheel into the ready lanes (one queue per priority), and hand out tasks from there. The leader
// can move a task that it has taken to a wait list, which holds it back until it is released.
//
// Timers and queued keys are only hints. They are checked against the records when they are taken,
// and again when the grant is applied. Nothing here changes replicated state, so the queues may
// differ between replicas.
//
// `asOfMs` is the time that a majority of clocks has reached. It is earlier than the shard clock if
// that has run ahead, and whatever is due only by the shard clock is then put aside (PRESENT-2).

import { assert } from '#base/assert'
import { isKnownStale } from '../timers/clock.ts'
import type { DueRow } from '../machine.ts'
import { enqueueInOrder, holdForTurn, isBlockedByOrder } from './ordering-waits.ts'
import { enqueue, enqueueTask, computeParkedPosition, requeue } from './queue-assignment.ts'
import type { TaskRecord } from '../records/records.ts'
import type { ScheduleRecord } from '../records/schedule-records.ts'
import type { State } from '../state.ts'
import {
  buildDueExtra,
  isReady,
  isWaiting,
  laneOf,
  scheduleDueMs,
  timerOfSchedule,
  timerOfTask,
  workLane,
} from '../tasks/task-rules.ts'
import type { TimingWheel } from '../timers/timing-wheel.ts'
import type { ReadyLanes } from './ready.ts'
import { agedShareOneIn } from './turns.ts'
import { buildApartGroupName, orderWaitList } from './wait-list.ts'
import { qualifyQueue } from '../qualified-name.ts'
import { computeEarliestStartMs } from '../tasks/wrong-times.ts'

/** Timers due within this time are checked first, so that stale ones do not wake the leader. */
const checkAheadMs = 1_000
/** When the first record of a lane is on disk, this many are loaded. */
const recordsPerLoad = 128

export function nextDueMs(state: State, withRemovals: boolean): number | undefined {
  const first = findNextTimerMs(state, state.timers.fire)
  // A timer that the clock has passed needs no further entry, only `collectDue`.
  const fire = first > state.clockMs ? first : Infinity
  const expiry = findNextTimerMs(state, state.timers.expiry)
  const removal = withRemovals ? nextRemovalMs(state) : Infinity
  // A task blocked by its ordering key is still due, so the clock must reach its time.
  const aside = state.order.lastDueMs > state.clockMs ? state.order.lastDueMs : Infinity
  const dueMs = Math.min(fire, expiry, removal, aside, state.sessions.earliestExpiryMs())
  return dueMs === Infinity ? undefined : dueMs
}

export function nextRemovalMs(state: State): number {
  return Math.min(findNextTimerMs(state, state.timers.removal), state.timers.unreadRemovals.fromMs)
}

function findNextTimerMs(state: State, wheel: TimingWheel): number {
  for (;;) {
    const row = wheel.peek(state.clockMs + checkAheadMs)
    if (row === undefined) return wheel.nextDueMs() ?? Infinity
    if (!isKnownStale(state, row)) return row.dueMs
    wheel.pop(row.dueMs)
  }
}

export function collectDue(state: State, limit: number, asOfMs = state.clockMs): number {
  return state.timers.fire.popByQueue(Math.max(asOfMs, state.clockMs), limit, (row, queue) => {
    if (isKnownStale(state, row)) return
    if (row.kind === 'SCHEDULE') return state.dueSchedules.add(row.key, 0)
    enqueueInOrder(state, withExtra(state, row), queue, asOfMs)
    state.ready.onCollect?.(row.key, row.dueMs)
  })
}

/**
 * Queues up to `limit` of the tasks and schedules that were put aside and whose time has come.
 * Returns when to call this again, or undefined if nothing is left.
 */
export function collectPutAside(state: State, limit: number, asOfMs: number): number | undefined {
  const wheel = state.timers.aheadOfPresent
  if (wheel.size === 0) return undefined
  const count = wheel.popByQueue(asOfMs, limit, (row, queue) => {
    if (row.kind === 'SCHEDULE') state.dueSchedules.add(row.key, 0)
    else enqueue(state.ready, row, queue)
  })
  return count === limit ? asOfMs : wheel.nextDueMs()
}

function mayStart({ clockMs }: State, task: TaskRecord, presentMs: number): boolean {
  if (isReady(task, presentMs)) return true
  return isReady(task, clockMs) && computeEarliestStartMs(task, { clockMs, presentMs }) <= presentMs
}

/** Fills in `extra` from the record, if that is in memory. Rows written by older builds lack it. */
function withExtra(state: State, row: DueRow): DueRow {
  if (row.extra !== undefined) return row
  const task = state.tasks.readMemory(row.key)
  return task === undefined ? row : { ...row, extra: buildDueExtra(task) }
}

export function takeReady(
  state: State,
  limit: number,
  asOfMs = state.clockMs,
  onlyLane?: number,
): TaskRecord[] {
  const taken: TaskRecord[] = []
  while (taken.length < limit) {
    // The lanes are listed anew each time, because taking may move a task to its proper lane.
    const lane = onlyLane ?? lanesInUse(state)[0]
    if (lane === undefined || requestIfOnDisk(state, 'task', lane)) break
    takeFromLane(state, { lane, limit, asOfMs }, taken)
    if (onlyLane !== undefined) break
  }
  return taken
}

export function lanesInUse(state: State, waitList?: string): number[] {
  const lanes = state.ready.lanes(waitList)
  while ((lanes[0] ?? 0) >= workLane) lanes.shift()
  return lanes
}

export function peekLane(state: State, lane: number, waitList?: string): TaskRecord | undefined {
  // The caller cannot wait for this record, but the following ones will be there in time.
  requestIfOnDisk(state, 'task', lane, waitList)
  const key = state.ready.peek(lane, waitList)
  return key === undefined ? undefined : state.tasks.read(key)
}

/** Returns whether a lane's first record is still on disk, and starts to load its front if so. */
function requestIfOnDisk(
  state: State,
  type: 'task' | 'schedule',
  lane: number,
  waitList?: string,
): boolean {
  const { loader } = state
  if (loader?.isCold !== true) return false
  const lanes = type === 'task' ? state.ready : state.dueSchedules
  const key = lanes.peek(lane, waitList)
  if (key === undefined || !loader.wouldBlock(type, key)) return false
  loader.request(type, key, lanes.listNext.bind(lanes, lane, recordsPerLoad, waitList))
  return true
}

function takeFromLane(
  state: State,
  { lane, limit, asOfMs }: { lane: number; limit: number; asOfMs: number },
  taken: TaskRecord[],
): void {
  while (taken.length < limit && !requestIfOnDisk(state, 'task', lane)) {
    const key = state.ready.take(lane)
    if (key === undefined) return
    const task = state.tasks.read(key)
    if (task === undefined || !mayStart(state, task, asOfMs)) {
      dropHint(state, key, task, asOfMs)
    } else if (isMisplaced(task, lane)) {
      // A stale timer with the task's old priority or target put it into the wrong lane.
      state.ready.forget(key)
      enqueueTask(state.ready, task)
    } else if (isBlockedByOrder(state, task, asOfMs)) {
      holdForTurn(state, task)
    } else {
      taken.push(task)
    }
  }
}

function isMisplaced({ definition }: TaskRecord, lane: number): boolean {
  const own = laneOf(definition)
  return own < workLane ? own < lane : lane < workLane
}

export function takeWork(state: State, limit: number, asOfMs = state.clockMs): TaskRecord[] {
  const taken: TaskRecord[] = []
  while (taken.length < limit) {
    const lane = chooseWorkLane(state.ready)
    if (lane === undefined || requestIfOnDisk(state, 'task', lane)) break
    state.ready.workTurnCount += 1
    takeFromLane(state, { lane, limit: taken.length + 1, asOfMs }, taken)
  }
  return taken
}

/**
 * The most urgent jobs are read first, but the other lanes share one read in five. Otherwise a
 * million urgent jobs would hide the ordinary jobs of all other queues from their idle workers.
 */
function chooseWorkLane(ready: ReadyLanes): number | undefined {
  if (ready.size === 0) return undefined
  const lanes = ready.lanes('', workLane)
  const round = ready.workTurnCount / agedShareOneIn
  if (lanes.length < 2 || !Number.isInteger(round)) return lanes[0]
  return lanes[1 + (round % (lanes.length - 1))]
}

export function countUnreadJobs({ ready }: State): number {
  return ready.lanes('', workLane).reduce((sum, lane) => sum + ready.laneSize(lane), 0)
}

export function putBackReady(state: State, key: string, asOfMs = state.clockMs): void {
  const task = state.tasks.read(key)
  if (task !== undefined && isReady(task, Math.max(asOfMs, state.clockMs))) {
    requeue(state.ready, task)
  } else {
    state.ready.clearTaken(key)
    if (task !== undefined) restoreTaskTimer(state, task)
  }
}

export function moveReadyToFront({ ready, tasks }: State, key: string): boolean {
  return ready.moveToFront(key, (first) => {
    const dueMs = tasks.readMemory(key)?.nextAttemptAtMs
    return dueMs !== undefined && dueMs === tasks.readMemory(first)?.nextAttemptAtMs
  })
}

export function holdReady(
  state: State,
  key: string,
  waitList: string,
  place?: 'byAge' | 'apart',
): void {
  const task = state.tasks.read(key)
  if (task === undefined) return state.ready.forget(key)
  const position = computeParkedPosition(task)
  if (place === 'apart') {
    const share = { ...position.share, among: buildApartGroupName(position.share.among) }
    return state.ready.park(key, waitList, { ...position, share })
  }
  const first = place === 'byAge' ? peekLane(state, position.lane, waitList) : undefined
  const isFirst =
    first !== undefined &&
    (task.nextAttemptAtMs - first.nextAttemptAtMs || task.number - first.number) < 0
  state.ready.park(key, waitList, isFirst ? { ...position, isFirst } : position)
}

export function takeTask(state: State, key: string, asOfMs: number): TaskRecord | undefined {
  if (!state.ready.takeKey(key)) return undefined
  const task = state.tasks.read(key)
  if (task === undefined || !mayStart(state, task, asOfMs)) dropHint(state, key, task, asOfMs)
  else if (isBlockedByOrder(state, task, asOfMs)) holdForTurn(state, task)
  else return task
  return undefined
}

/** Drops a queued key whose task is gone, is no longer waiting, or is due at a later time. */
function dropHint(
  state: State,
  key: string,
  task: TaskRecord | undefined,
  presentMs: number,
): void {
  const { clockMs, ready, timers } = state
  ready.forget(key)
  if (task === undefined) return
  if (!isReady(task, clockMs)) return restoreTaskTimer(state, task)
  // The shard clock has passed this timer, so its own wheel would hand it out again at once.
  const row = { ...timerOfTask(task), dueMs: computeEarliestStartMs(task, { clockMs, presentMs }) }
  timers.aheadOfPresent.insert(row, qualifyQueue(key, task.definition.queue))
}

export function releaseHeld(
  state: State,
  waitList: string,
  limit: number,
  onlyLane?: number,
): number {
  let released = 0
  for (const lane of onlyLane === undefined ? lanesInUse(state, waitList) : [onlyLane]) {
    released += state.ready.release({ waitList, lane }, limit - released)
  }
  return released
}

/**
 * Puts a waiting task's timer back into the wheel. The leader may collect a timer ahead of the
 * clock, and the entry that should have advanced the clock may then be dropped. A duplicate timer
 * is harmless, because timers are checked against their records.
 */
function restoreTaskTimer(state: State, task: TaskRecord): void {
  if (isWaiting(task)) state.timers.set(timerOfTask(task), task.definition.queue)
}

export function takeDueSchedules(
  state: State,
  limit: number,
  asOfMs = state.clockMs,
): ScheduleRecord[] {
  const taken: ScheduleRecord[] = []
  while (taken.length < limit && !requestIfOnDisk(state, 'schedule', 0)) {
    const key = state.dueSchedules.take(0)
    if (key === undefined) return taken
    const schedule = state.schedules.read(key)
    if (schedule !== undefined && isDue(schedule, asOfMs)) taken.push(schedule)
    else {
      state.dueSchedules.forget(key)
      if (schedule !== undefined) restoreScheduleTimer(state, schedule)
    }
  }
  return taken
}

export function putBackSchedule(state: State, key: string): void {
  const schedule = state.schedules.read(key)
  if (schedule !== undefined && isDue(schedule, state.clockMs)) state.dueSchedules.putBack(key, 0)
  else {
    state.dueSchedules.clearTaken(key)
    if (schedule !== undefined) restoreScheduleTimer(state, schedule)
  }
}

function restoreScheduleTimer(state: State, schedule: ScheduleRecord): void {
  const row = timerOfSchedule(schedule)
  if (row === undefined) return
  if (row.dueMs <= state.clockMs) state.timers.aheadOfPresent.insert(row)
  else state.timers.set(row)
}

function isDue(schedule: ScheduleRecord, asOfMs: number): boolean {
  const dueMs = scheduleDueMs(schedule)
  return dueMs > 0 && dueMs <= asOfMs
}

export function audit(state: State, isFull: boolean): void {
  state.ready.audit()
  if (!isFull) return
  state.ready.checkInvariants()
  const [lost] = listLostTasks(state)
  assert(lost === undefined, 'DISPATCH-1: a due task is queued', () => lost?.key)
  for (const key of state.ready.listParked(orderWaitList)) {
    const task = state.tasks.readMemory(key)
    const isBlocked = task === undefined || isBlockedByOrder(state, task, state.order.lastDueMs)
    assert(
      isBlocked,
      'DISPATCH-3: a task waits for its ordering key only behind another',
      () => key,
    )
  }
}

export function rebuild(state: State): void {
  for (const key of state.ready.reset()) putBackReady(state, key)
  for (const task of listLostTasks(state)) restoreTaskTimer(state, task)
}

/** Lists the due tasks that are in no wheel or lane. It sees only the records in memory. */
function listLostTasks({ tasks, timers, ready, clockMs }: State): TaskRecord[] {
  const untilMs = Math.min(clockMs, timers.loadedUntilMs - 1)
  const unqueued = tasks.inMemory().filter((task) => isReady(task, untilMs) && !ready.has(task.key))
  if (unqueued.length === 0) return []
  const rows = [...timers.fire.rows(), ...timers.aheadOfPresent.rows()]
  const timed = new Set(rows.map(({ key }) => key))
  return unqueued.filter((task) => !timed.has(task.key) && !timers.mayBeOnDisk(timerOfTask(task)))
}
