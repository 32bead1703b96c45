// Sorts a leader's ready tasks for grant-planner.ts. It returns those that may start, parks the
// others on wait lists, and releases them when there is room. Each of these moves costs a read, so
// it also bounds how many of them one pass makes, and for how long (TURN-8).

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { isWaitList } from '#engine/dispatch/lanes/wait-list'
import { contentBytes, type TaskRecord } from '#machine'
import type { DispatchOptions } from './dispatch-options.ts'
import type { HandshakeWaits } from './admissions/handshake-waits.ts'
import type { BreakerQueues } from './admissions/breaker-queues.ts'
import type { InheritedBacklog } from './inherited-backlog.ts'
import type { Overflow } from './memory/overflow.ts'
import { pauseCondition, StartConditions } from './pass/start-conditions.ts'
import { TimeSlice } from './pass/time-slice.ts'
import type { WorkPlan } from './pass/work-plan.ts'
import type { SlotLanes } from './slots/slot-lanes.ts'
import { ArchiveWait } from './pass/archive-wait.ts'
import { WaitTimeouts } from './wait-timeouts.ts'

/** The maximum number of tasks that one pass moves into or out of a wait list, given the time. */
const parkedPerPassMax = 5_000
/**
 * Once `largeBacklogFrom` tasks are due on a node, its leaders together move only this many at a
 * time, until the backlog is nearly gone. A job of another queue needs about ten passes to start,
 * and jobs are moved both in a pass and whenever a worker calls. If each of those moves used its
 * whole time slice, that job would wait twice as long beside a flood of jobs.
 */
const parkedInBacklogMax = { jobs: 256, others: 4_096 } as const
const largeBacklogFrom = 16_384
/** A pass also stops taking ready tasks once their payloads add up to this. */
const bytesPerPassMax = 16 << 20
/**
 * The size of a pass's first batch of ready tasks, which doubles with each further batch. Behind a
 * full host, a pass ends after a few tasks and puts the rest of its batch back. If that batch were
 * as large as the free slots, each pass would read hundreds of tasks in vain.
 */
const firstBatchSize = 16

/** The parts that the sorter shares with its planner. */
interface PlannerParts {
  readonly advancer: { noteParked(task: TaskRecord): void }
  readonly backlog: InheritedBacklog
  readonly handshakes: HandshakeWaits | undefined
  readonly localLanes: SlotLanes
}

export class ReadySorter {
  #hasLargeBacklog = false
  readonly #options: DispatchOptions
  readonly #advancer: PlannerParts['advancer']
  readonly #backlog: InheritedBacklog
  readonly #handshakes: HandshakeWaits | undefined
  readonly #localLanes: SlotLanes
  readonly #breakerQueues: readonly BreakerQueues[]
  readonly #conditions: StartConditions
  readonly #archiveWait: ArchiveWait
  readonly #overflow: Overflow
  readonly #waitTimeouts: WaitTimeouts

  constructor(options: DispatchOptions, parts: PlannerParts) {
    const { clock, wakeAt, pauses, limits, hosts, keys, archive } = options
    const due = (): DueTasks => options.replica.due
    this.#options = options
    this.#advancer = parts.advancer
    this.#backlog = parts.backlog
    this.#handshakes = parts.handshakes
    this.#localLanes = parts.localLanes
    this.#breakerQueues = [hosts, keys]
    this.#waitTimeouts = new WaitTimeouts({ due, clock, wakeAt, pauses }, hosts)
    const appliedIndex = (): number => due().machine.appliedIndex
    const wakeIn = (ms: number): void => wakeAt(clock.wallMs() + ms)
    this.#archiveWait = new ArchiveWait({ archive, appliedIndex, wakeIn })
    this.#overflow = options.overflow
    this.#conditions = new StartConditions([
      pauseCondition(pauses),
      this.#archiveWait,
      this.#overflow,
      ...this.#breakerQueues.map((queues) => queues.condition(due)),
      ...(this.#handshakes ? [this.#handshakes] : []),
      limits.inPlaceCondition,
    ])
  }

  /** Whether tasks are on wait lists that can open although the clock does not advance. */
  get mayRelease(): boolean {
    return (
      this.#breakerQueues.some((one) => one.hasWaitLists) ||
      this.#archiveWait.isInUse ||
      (this.#handshakes?.waitingCount ?? 0) > 0
    )
  }

  findPause({ key, definition: { queue, extra } }: TaskRecord): string | undefined {
    return this.#options.pauses.pausedScopeOf(key, queue, extra?.concurrencyKey)
  }

  park(task: TaskRecord, waitList: string, asOfMs: number): void {
    const { limits, hosts, replica } = this.#options
    // A task whose permit has lapsed comes from the head of its line, and returns there. If memory
    // is short, it would otherwise go behind all the tasks that wait for a line.
    const joinsLine =
      isWaitList(waitList, 'limit') && replica.due.lanes.releasedFrom(task.key) !== waitList
    const overflow = joinsLine ? this.#overflow.divert(task) : undefined
    const needsHandshake = isWaitList(waitList, 'handshake')
    const lacksConnection = (): boolean =>
      needsHandshake || hosts.describeOpenBreaker(waitList) === ''
    limits.park(task, overflow ?? waitList, lacksConnection)
    this.#advancer.noteParked(task)
    this.#waitTimeouts.note(task, waitList, asOfMs)
  }

  /**
   * Takes up to `slots` ready tasks that may start. Tasks that may not are moved to a wait list.
   */
  takeStartable(laneSet: SlotLanes, slots: number, asOfMs: number): TaskRecord[] {
    const { due } = this.#options.replica
    const slice = this.beginSlice()
    const taken: TaskRecord[] = []
    const parked: TaskRecord[] = []
    const admit = (task: TaskRecord): boolean => {
      this.#backlog.noteRead(task)
      const waitList = this.#conditions.admit(task, asOfMs)
      if (waitList === undefined) {
        taken.push(task)
        slice.noteStartable()
      } else {
        parked.push(task)
        slice.noteMoved()
        this.park(task, waitList, asOfMs)
      }
      return waitList === undefined
    }
    const isOverBudget = (): boolean => this.#options.hosts.isOverBudget
    // Urgent tasks that ask in place fill all slots, even if their keys then refuse every one. The
    // pass would never look blocked, and lower priorities of other queues would wait until all had
    // asked. So after an answer that refused nearly all, those go first for one pass (TURN-7).
    laneSet.takeAfterRefusals(slots, asOfMs, admit)
    let batchSize = firstBatchSize
    let isExhausted = false
    let bytes = 0
    const mayGoOn = (): boolean =>
      this.#fitsPass('others', parked.length, bytes) && !slice.isOver && !isOverBudget()
    while (taken.length < slots && mayGoOn()) {
      // A node that steals work gets one answer to its call, so its tasks are not paced.
      const room = laneSet === this.#localLanes ? this.#options.limits.askPacer.takeRoom() : slots
      const count = Math.min(batchSize, slots - taken.length, room)
      if (count === 0) break
      const some = laneSet.take(count, slots - taken.length, asOfMs)
      isExhausted = some.length === 0
      if (isExhausted) break
      batchSize *= 2
      const behind: string[] = []
      for (const task of putReleasedFirst(some, due)) {
        bytes += contentBytes(task)
        // Once the budget for full hosts is used up, the rest of the batch stays ready. A task that
        // a wait list has released goes on, since it would lose the room that is reserved for it.
        if (isOverBudget() && !due.lanes.wasReleased(task.key)) behind.push(task.key)
        else admit(task)
      }
      for (const key of behind.toReversed()) due.putBackReady(key, asOfMs)
    }
    // If blocked tasks have cut this pass short, other queues may use the slots that it has left
    // (TURN-7). A pass also ends at a record on disk, which only the ratio of blocked tasks shows.
    if (isMostlyBlocked(parked.length, taken.length) || !mayGoOn()) laneSet.noteBlocked(parked)
    laneSet.takeBelowBacklogs(slots - taken.length, asOfMs, admit)
    // More tasks may be ready than one pass examines, or other shards may not use their slots.
    const hasMore = laneSet.end() || !isExhausted
    if (hasMore && taken.length < slots)
      this.#options.wakeAt(this.#options.clock.wallMs() + this.#options.hosts.restMs)
    return taken
  }

  /** Moves tasks for workers to their wait lists, even while this node's executor is full. */
  routeWorkerTasks(asOfMs: number, slice: TimeSlice): void {
    const { due } = this.#options.replica
    const { work, clock } = this.#options
    let bytes = 0
    for (let count = 0; this.#fitsPass('jobs', count, bytes) && !slice.isOver; count += 1) {
      const [task] = due.takeWork(1, asOfMs)
      if (task === undefined) return
      slice.noteMoved()
      bytes += contentBytes(task)
      this.#backlog.noteRead(task)
      const waitList =
        this.findPause(task) ??
        this.#archiveWait.waitListFor(task, asOfMs) ??
        this.#overflow.divert(task)
      this.#advancer.noteParked(task)
      if (waitList === undefined) work.park(task)
      else this.park(task, waitList, asOfMs)
    }
    this.#options.wakeAt(clock.wallMs() + 1)
  }

  planWaitTimeouts(asOfMs: number): WorkPlan | undefined {
    return this.#waitTimeouts.plan(asOfMs, this.beginSlice())
  }

  /** Makes the tasks ready again whose reason for waiting has ended. */
  releaseParked(asOfMs: number): void {
    const { due } = this.#options.replica
    const { pauses, clock } = this.#options
    this.#archiveWait.expire(asOfMs)
    if (this.#conditions.release(due, parkedPerPassMax, this.beginSlice()))
      this.#options.wakeAt(clock.wallMs() + 1)
    if (pauses.nextEndMs !== Number.POSITIVE_INFINITY && due.lanes.waitLists('pause').length > 0) {
      this.#options.wakeAt(pauses.nextEndMs)
    }
    this.#handshakes?.release(parkedPerPassMax)
    const tryInMs = Math.min(
      ...this.#breakerQueues.map((one) => one.release(due, parkedPerPassMax)),
    )
    if (tryInMs !== Number.POSITIVE_INFINITY)
      this.#options.wakeAt(clock.wallMs() + Math.ceil(tryInMs))
  }

  beginSlice(): TimeSlice {
    return new TimeSlice(this.#options.clock, this.#localLanes.shardCount)
  }

  #fitsPass(kind: 'jobs' | 'others', parkedCount: number, bytes: number): boolean {
    const { due } = this.#options.replica
    const { shardCount } = this.#localLanes
    const dueCount = due.readyCount + due.uncollectedCount()
    if (dueCount > Math.min(parkedPerPassMax, largeBacklogFrom / shardCount))
      this.#hasLargeBacklog = true
    else if (dueCount <= parkedInBacklogMax.jobs / shardCount) this.#hasLargeBacklog = false
    const countMax = this.#hasLargeBacklog
      ? parkedInBacklogMax[kind] / shardCount
      : parkedPerPassMax
    return parkedCount < (this.#backlog.readsMax ?? countMax) && bytes < bytesPerPassMax
  }
}

/**
 * Orders a batch so that, within each priority, the tasks that a breaker has released go first.
 * Their room at the host is reserved only while they are in a lane. Newer tasks of the same batch
 * would take it, and send them back to wait.
 */
function putReleasedFirst(batch: readonly TaskRecord[], due: DueTasks): readonly TaskRecord[] {
  const hasWaited = ({ key }: TaskRecord): boolean => isBreakerList(due.lanes.releasedFrom(key))
  if (!batch.some(hasWaited)) return batch
  return [...Map.groupBy(batch, (task) => task.definition.priority).values()].flatMap((tasks) => [
    ...tasks.filter(hasWaited),
    ...tasks.filter((task) => !hasWaited(task)),
  ])
}

function isBreakerList(waitList: string): boolean {
  return isWaitList(waitList, 'host') || isWaitList(waitList, 'throttle')
}

/** Returns whether a pass has met so many blocked tasks that it is probably sorting a backlog. */
export function isMostlyBlocked(blockedCount: number, startedCount: number): boolean {
  return blockedCount >= firstBatchSize * Math.max(1, startedCount)
}
