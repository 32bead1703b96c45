// A shard's due tasks. They are *collected* from the machine's timing wheel into the ready lanes.
// The leader *takes* them from there, and either proposes their leases or *parks* them on a wait
// list, which later *releases* them to the ready lanes again. A follower only collects.
//
// Timers and queued keys are only hints. They are checked against the records when they are taken,
// and again when the grant is applied. Nothing here changes replicated state, so the queues may
// differ between replicas.
//
// `asOfMs` is the time that a majority of clocks has reached. It is earlier than the shard clock if
// that has run ahead, and whatever is due only by the shard clock is then put aside (PRESENT-2).

import { assert } from '#base/assert'
import type { MeasuredTexts } from '#base/compact/columns'
import {
  buildDueExtra,
  computeEarliestStartMs,
  type DueRow,
  findTaskAhead,
  isBlockedByOrder,
  isKnownStale,
  isReady,
  isWaiting,
  laneOf,
  type OwnedMachine,
  qualifyQueue,
  type QueueListener,
  type StateView,
  type TaskRecord,
  timerOfTask,
  type TimingWheel,
  workLane,
} from '#machine'
import { DueSchedules } from './due-schedules.ts'
import { LeaseCounts } from './lease-counts.ts'
import {
  buildShare,
  computeParkedPosition,
  enqueue,
  enqueueTask,
  requeue,
} from './queue-assignment.ts'
import { ReadyLanes } from './ready.ts'
import { agedShareOneIn } from './turns.ts'
import { handshakeWaitList, orderWaitList } from './wait-list.ts'

/**
 * A cancelled task leaves its timer behind, which would make the leader write an entry only to
 * advance the clock. So the timers that are due within this time are checked before it sleeps.
 */
const checkAheadMs = 1_000

export class DueTasks implements QueueListener {
  readonly machine: OwnedMachine
  readonly lanes: ReadyLanes
  readonly leases: LeaseCounts = new LeaseCounts(() => this.#state)
  readonly schedules: DueSchedules
  /** Is told of each task that `collectDue` finds. */
  onCollect: ((key: string, dueMs: number) => void) | undefined
  readonly #state: StateView
  /** The latest due time of any task that was parked behind its ordering key. */
  #orderedDueMs = 0
  /** Counts the turns that the lanes of jobs have had, which decides whose turn is next. */
  #workTurnCount = 1

  constructor(machine: OwnedMachine) {
    this.machine = machine
    this.lanes = new ReadyLanes(machine.paging.timers.accounts)
    this.#state = machine.attach(this, this.leases)
    this.schedules = new DueSchedules(this.#state)
  }

  // ---- counting

  get readyCount(): number {
    return this.lanes.size
  }

  /** The number of tasks that wait only for this node's capacity: a slot or a TLS handshake. */
  get runnableCount(): number {
    return this.readyCount + this.lanes.parkedCount(handshakeWaitList)
  }

  /** Counts the timers that are due but have not been collected yet, including stale ones. */
  uncollectedCount(): number {
    return this.#state.timers.fire.dueCount
  }

  /** Counts the ready tasks that `takeWork` has yet to take. */
  countUnreadJobs(): number {
    return this.lanes.list('', workLane).reduce((sum, lane) => sum + this.lanes.laneSize(lane), 0)
  }

  /** Counts the tasks that are ready or parked. */
  countDue(): number {
    return this.lanes.ids.size
  }

  /** Counts the tasks that are due or soon due. One with an ordering key counts twice. */
  countListed(): number {
    const { order, timers } = this.#state
    return [this.lanes.ids, order, ...timers.fireWheels].reduce((sum, { size }) => sum + size, 0)
  }

  /** Returns the columns that hold the keys of those tasks. */
  listKeyColumns(): MeasuredTexts[] {
    return [this.lanes.ids, ...this.#state.timers.fireWheels].map(({ keys }) => keys)
  }

  // ---- collecting

  /** Returns when the leader next has to advance the clock, or undefined if no timer is loaded. */
  nextDueMs(withRemovals = true): number | undefined {
    const { timers, clockMs, sessions } = this.#state
    const first = this.#findNextTimerMs(timers.fire)
    // A timer that the clock has passed needs no further entry, only `collectDue`.
    const fire = first > clockMs ? first : Infinity
    const expiry = this.#findNextTimerMs(timers.expiry)
    const removal = withRemovals ? this.nextRemovalMs() : Infinity
    // A task blocked by its ordering key is still due, so the clock must reach its time.
    const ordered = this.#orderedDueMs > clockMs ? this.#orderedDueMs : Infinity
    const dueMs = Math.min(fire, expiry, removal, ordered, sessions.earliestExpiryMs())
    return dueMs === Infinity ? undefined : dueMs
  }

  /** Returns when the next task's retention ends, or Infinity if no such timer is loaded. */
  nextRemovalMs(): number {
    const { removal, unreadRemovals } = this.#state.timers
    return Math.min(this.#findNextTimerMs(removal), unreadRemovals.fromMs)
  }

  #findNextTimerMs(wheel: TimingWheel): number {
    for (;;) {
      const row = wheel.peek(this.#state.clockMs + checkAheadMs)
      if (row === undefined) return wheel.nextDueMs() ?? Infinity
      if (!isKnownStale(this.#state, row)) return row.dueMs
      wheel.pop(row.dueMs)
    }
  }

  /** Moves up to `limit` due timers from the wheel into the ready lanes; returns how many. */
  collectDue(limit: number, asOfMs: number = this.#state.clockMs): number {
    const state = this.#state
    return state.timers.fire.popByQueue(Math.max(asOfMs, state.clockMs), limit, (row, queue) => {
      if (isKnownStale(state, row)) return
      if (row.kind === 'SCHEDULE') return this.schedules.lanes.add(row.key, 0)
      // A stored timer may lack the `extra` that its record has.
      const task = row.extra === undefined ? state.tasks.readMemory(row.key) : undefined
      const extra = task && buildDueExtra(task)
      this.#enqueueInOrder(extra ? { ...row, extra } : row, queue, asOfMs)
      this.onCollect?.(row.key, row.dueMs)
    })
  }

  /** Sends a due timer to the ready lanes, or parks it if its ordering key blocks it. */
  #enqueueInOrder(row: DueRow, queue: string, asOfMs: number): void {
    const { order, leases } = this.#state
    const turn = row.extra?.turn
    if (turn === undefined) return enqueue(this.lanes, row, queue)
    // The timer is stale: the task has a different timer now, or none.
    if (!order.has(row)) return
    const isFree = leases.countAt(turn.orderingKey) === 0
    if (isFree && !order.isBehind(turn, row.number, asOfMs)) return enqueue(this.lanes, row, queue)
    const share = buildShare(queue, row.extra)
    this.lanes.addParked(row.key, orderWaitList, { lane: row.priority, share })
    this.#orderedDueMs = Math.max(this.#orderedDueMs, row.dueMs)
  }

  /**
   * Queues up to `limit` of the tasks and schedules that were put aside and whose time has come.
   * Returns when to call this again, or undefined if nothing is left.
   */
  collectPutAside(limit: number, asOfMs: number): number | undefined {
    const wheel = this.#state.timers.aheadOfPresent
    if (wheel.size === 0) return undefined
    const count = wheel.popByQueue(asOfMs, limit, (row, queue) => {
      if (row.kind === 'SCHEDULE') this.schedules.lanes.add(row.key, 0)
      else enqueue(this.lanes, row, queue)
    })
    return count === limit ? asOfMs : wheel.nextDueMs()
  }

  // ---- taking

  /** Lists the priorities on a wait list, highest first. '' stands for what `takeReady` takes. */
  lanesInUse(waitList = ''): number[] {
    const lanes = this.lanes.list(waitList)
    while ((lanes[0] ?? 0) >= workLane) lanes.shift()
    return lanes
  }

  /** Returns the first of those priorities, or the first that is below `bound`. */
  findTopLane(waitList = '', bound: number = workLane): number | undefined {
    return this.lanes.findLaneBelow(bound, waitList)
  }

  /** Returns the task that would leave the lane next. */
  peekLane(lane: number, waitList: string): TaskRecord | undefined {
    // The caller cannot wait for this record, but the following ones will be there in time.
    this.#requestIfOnDisk(lane, waitList)
    const key = this.lanes.peek(lane, waitList)
    return key === undefined ? undefined : this.#state.tasks.read(key)
  }

  /**
   * Takes webhooks and messages, the most urgent first. Each must be leased, parked or put back.
   */
  takeReady(limit: number, asOfMs: number = this.#state.clockMs, onlyLane?: number): TaskRecord[] {
    const taken: TaskRecord[] = []
    while (taken.length < limit) {
      // The lane is chosen anew each time, because taking may move a task to its proper lane.
      const lane = onlyLane ?? this.findTopLane()
      if (lane === undefined || this.#requestIfOnDisk(lane)) break
      this.#takeFromLane(lane, limit, asOfMs, taken)
      if (onlyLane !== undefined) break
    }
    return taken
  }

  /** Takes jobs, which have lanes of their own because they need no slot of the node. */
  takeWork(limit: number, asOfMs: number = this.#state.clockMs): TaskRecord[] {
    const taken: TaskRecord[] = []
    while (taken.length < limit) {
      const lane = this.#chooseWorkLane()
      if (lane === undefined || this.#requestIfOnDisk(lane)) break
      this.#workTurnCount += 1
      this.#takeFromLane(lane, taken.length + 1, asOfMs, taken)
    }
    return taken
  }

  /**
   * The most urgent jobs are read first, but the other lanes share one read in five. Otherwise a
   * million urgent jobs would hide the ordinary jobs of all other queues from their idle workers.
   */
  #chooseWorkLane(): number | undefined {
    if (this.lanes.size === 0) return undefined
    const lanes = this.lanes.list('', workLane)
    const round = this.#workTurnCount / agedShareOneIn
    if (lanes.length < 2 || !Number.isInteger(round)) return lanes[0]
    return lanes[1 + (round % (lanes.length - 1))]
  }

  /**
   * Takes a parked or ready task. Returns undefined if it is neither, or may not start after all.
   */
  takeTask(key: string, asOfMs: number): TaskRecord | undefined {
    return this.lanes.takeKey(key) ? this.#checkTaken(key, asOfMs) : undefined
  }

  #requestIfOnDisk(lane: number, waitList?: string): boolean {
    return this.lanes.requestIfOnDisk(this.#state.loader, 'task', lane, waitList)
  }

  #takeFromLane(lane: number, limit: number, asOfMs: number, taken: TaskRecord[]): void {
    while (taken.length < limit && !this.#requestIfOnDisk(lane)) {
      const key = this.lanes.take(lane)
      if (key === undefined) return
      const task = this.#checkTaken(key, asOfMs, lane)
      if (task !== undefined) taken.push(task)
    }
  }

  /** Returns a taken key's task, or sends the key where it belongs if its hint was wrong. */
  #checkTaken(key: string, asOfMs: number, lane?: number): TaskRecord | undefined {
    const task = this.#state.tasks.read(key)
    if (task === undefined || !mayStart(task, this.#state.clockMs, asOfMs)) {
      this.lanes.forget(key)
      if (task !== undefined) this.#restoreTimer(task, asOfMs)
    } else if (lane !== undefined && isMisplaced(task, lane)) {
      // A stale timer with the task's old priority or target put it into the wrong lane.
      this.lanes.forget(key)
      enqueueTask(this.lanes, task)
    } else if (isBlockedByOrder(this.#state, task, asOfMs)) {
      this.lanes.park(key, orderWaitList, computeParkedPosition(task))
      this.#orderedDueMs = Math.max(this.#orderedDueMs, task.nextAttemptAtMs)
    } else return task
    return undefined
  }

  /** Returns a taken task to the front of its lane or, if it is not due, to the timing wheel. */
  putBackReady(key: string, asOfMs: number = this.#state.clockMs): void {
    const { tasks, clockMs } = this.#state
    const task = tasks.read(key)
    if (task && isReady(task, Math.max(asOfMs, clockMs))) return requeue(this.lanes, task)
    this.lanes.clearTaken(key)
    if (task !== undefined) this.#restoreTimer(task, asOfMs)
  }

  /**
   * Puts a waiting task's timer back into a wheel. The leader may collect a timer ahead of the
   * clock, and the entry that should have advanced the clock may then be dropped. A duplicate timer
   * is harmless, because timers are checked against their records.
   */
  #restoreTimer(task: TaskRecord, presentMs: number): void {
    if (!isWaiting(task)) return
    const { clockMs, timers } = this.#state
    const { queue } = task.definition
    if (!isReady(task, clockMs)) return timers.set(timerOfTask(task), queue)
    // The shard clock has passed this timer, so its own wheel would hand it out again at once.
    const dueMs = computeEarliestStartMs(task, { clockMs, presentMs })
    timers.aheadOfPresent.insert({ ...timerOfTask(task), dueMs }, qualifyQueue(task.key, queue))
  }

  /**
   * Lets a ready task overtake the others with its fairness key, so that it can use a connection
   * that has just been opened (REUSE-7). It does so only if they have its due time, because those
   * have no order among them.
   */
  moveReadyToFront(key: string): boolean {
    const { tasks } = this.#state
    return this.lanes.moveToFront(key, (first) => {
      const dueMs = tasks.readMemory(key)?.nextAttemptAtMs
      return dueMs !== undefined && dueMs === tasks.readMemory(first)?.nextAttemptAtMs
    })
  }

  // ---- parking

  /**
   * Moves a taken task to a wait list, where it goes last by default. With `byAge`, it goes first
   * if it is older than the task that is first now. That is for a task which returns with its
   * permit and finds its host full: later tasks have joined the host's list while it was away.
   */
  park(key: string, waitList: string, place?: 'byAge'): void {
    const task = this.#state.tasks.read(key)
    if (task === undefined) return this.lanes.forget(key)
    const position = computeParkedPosition(task)
    const first = place === 'byAge' ? this.peekLane(position.lane, waitList) : undefined
    const isFirst =
      first !== undefined &&
      (task.nextAttemptAtMs - first.nextAttemptAtMs || task.number - first.number) < 0
    this.lanes.park(key, waitList, isFirst ? { ...position, isFirst } : position)
  }

  /** Moves up to `limit` tasks from a wait list back to the ready lanes; returns how many. */
  release(waitList: string, limit: number, onlyLane?: number): number {
    let released = 0
    for (const lane of onlyLane === undefined ? this.lanesInUse(waitList) : [onlyLane]) {
      released += this.lanes.release({ waitList, lane }, limit - released)
    }
    return released
  }

  /** Returns the key of the task with the same ordering key that blocks this one. */
  findOrderBlocker(task: TaskRecord): string | undefined {
    return findTaskAhead(this.#state, task)
  }

  // ---- following the machine, which calls these while it applies an entry

  taskChanged(task: TaskRecord, timer: DueRow, wasTimer: DueRow, wasQueue: string): void {
    const { lanes } = this
    const { queue } = task.definition
    if (timer.kind !== 'FIRE') lanes.forget(task.key)
    // The new timer will enqueue the task again, perhaps in a more urgent lane.
    else if (timer !== wasTimer) lanes.leave(task.key)
    // The change may have removed the reason for which the task was parked.
    else if (lanes.unpark(task.key)) enqueueTask(lanes, task)
    else if (wasQueue !== queue) {
      // The task was charged to its former queue, whose timers may be left on disk (BACKLOG-4).
      lanes.leave(task.key)
      this.#state.timers.set(timer, queue)
    }
  }

  /** On a Raft follower, a stale timer may have enqueued the task after it ended. */
  taskRemoved(key: string): void {
    this.lanes.forget(key)
  }

  /** The leader took the task for that command, so it returns to its lane if it is still due. */
  taskConsidered(key: string): void {
    const task = this.lanes.clearTaken(key) ? this.#state.tasks.read(key) : undefined
    if (task !== undefined && isReady(task, this.#state.clockMs)) requeue(this.lanes, task)
  }

  orderChanged(orderingKey: string | undefined): void {
    const { leases, order, clockMs } = this.#state
    if (orderingKey === undefined || leases.countAt(orderingKey) > 0) return
    for (const key of order.listUnblocked(orderingKey, clockMs)) {
      if (this.lanes.waitListOf(key) === orderWaitList) return this.lanes.releaseKey(key)
    }
  }

  scheduleMoved(key: string): void {
    this.schedules.lanes.forget(key)
  }

  scheduleConsidered(key: string): void {
    if (this.schedules.lanes.clearTaken(key)) this.schedules.putBack(key)
  }

  clockRewound(): void {
    this.#orderedDueMs = this.#state.clockMs
  }

  // ---- auditing

  /** Checks the queues and the machine of any replica, at any time. Tests call this. */
  checkInvariants(): void {
    const { lanes, schedules, machine } = this
    lanes.checkInvariants()
    schedules.lanes.checkInvariants()
    machine.checkInvariants(({ kind, key }) => (kind === 'FIRE' ? lanes : schedules.lanes).has(key))
  }

  audit(isFull: boolean, askingCount = 0): void {
    this.lanes.audit(askingCount)
    if (!isFull) return
    this.lanes.checkInvariants()
    const [lost] = this.#listLostTasks()
    assert(lost === undefined, 'DISPATCH-1: a due task is queued', () => lost?.key)
    for (const key of this.lanes.listParked(orderWaitList)) {
      const task = this.#state.tasks.readMemory(key)
      const isBlocked = !task || isBlockedByOrder(this.#state, task, this.#orderedDueMs)
      assert(isBlocked, 'DISPATCH-3: an ordered task waits only behind another', () => key)
    }
  }

  rebuild(): void {
    for (const key of this.lanes.reset()) this.putBackReady(key)
    for (const task of this.#listLostTasks()) enqueueTask(this.lanes, task)
  }

  /** Lists the due tasks that are in no wheel or lane. It sees only the records in memory. */
  #listLostTasks(): TaskRecord[] {
    const { tasks, timers, clockMs } = this.#state
    const untilMs = Math.min(clockMs, timers.loadedUntilMs - 1)
    const lost = tasks.inMemory().filter((one) => isReady(one, untilMs) && !this.lanes.has(one.key))
    if (lost.length === 0) return []
    const rows = [...timers.fire.rows(), ...timers.aheadOfPresent.rows()]
    const timed = new Set(rows.map(({ key }) => key))
    return lost.filter((task) => !timed.has(task.key) && !timers.mayBeOnDisk(timerOfTask(task)))
  }
}

function mayStart(task: TaskRecord, clockMs: number, presentMs: number): boolean {
  if (isReady(task, presentMs)) return true
  return isReady(task, clockMs) && computeEarliestStartMs(task, { clockMs, presentMs }) <= presentMs
}

function isMisplaced({ definition }: TaskRecord, lane: number): boolean {
  const own = laneOf(definition)
  return own < workLane ? own < lane : lane < workLane
}
