// Keeps a replica's due tasks within a memory budget. While they fit, nothing here does anything.
//
// The due index lists all tasks by time, so it cannot say which task of a given queue or customer
// is next. When the budget is exceeded, flushes therefore move a "frontier" through it, up to the
// clock, and "sort" the tasks that it passes into the backlog index, which lists them by line
// (placement.ts). A follower then forgets those tasks. A leader keeps the front of each line, and
// reads on as they start (feeder.ts).
//
//                               frontier        clock
//   due index   ────────────────────┼─────────────┼───────────────────────▶
//               in the backlog index    queued      in the wheel, or later
//
//   BACKLOG-6. A due task is in memory, in the backlog index, or in an unread span that the
//       frontier is about to pass. It leaves memory only after its row in that index is durable.

import type { Clock } from '#base/clock'
import { dueTaskBytes, type Machine } from '#machine'
import type { BudgetPool, MemoryUser } from './budget-pool.ts'
import { Feeder, type WaitSource } from './feeder.ts'
import type { FrontReader } from './front.ts'
import { IndexUpdate } from './index-update.ts'
import { OrderReader } from './order-lists.ts'

/** The bounds of the number of timers past which a flush of an idle shard moves the frontier. */
const sortedPerFlush = { min: 128, max: 2_048 } as const
const checkEveryMs = 1_000
/** A longer front would not keep the workers any busier. */
const frontLengthMax = 1_024

/** One replica's share of its node's budget. It can borrow more (budget-pool.ts). */
export interface BacklogBudget {
  /** The heap for one replica's due tasks. Its timing wheel may take on as many again. */
  readonly bytesMax: number
  /** The number of tasks that a leader keeps in the fronts of its lines. */
  readonly frontTasksMax: number
  /** The number of those that one line may have. */
  readonly frontLengthMax: number
}

export const unlimitedBudget: BacklogBudget = {
  bytesMax: Infinity,
  frontTasksMax: 10_000,
  frontLengthMax,
}

/** Divides a fifth of the heap among a node's replicas. */
export function computeBacklogBudget(heapBytes: number, replicaCount: number): BacklogBudget {
  const bytesMax = heapBytes / 5 / Math.max(1, replicaCount)
  return { bytesMax, frontTasksMax: bytesMax / dueTaskBytes.heavy / 2, frontLengthMax }
}

export interface BacklogOptions extends FrontReader {
  readonly machine: Machine
  readonly clock: Clock
  readonly budget: () => BacklogBudget
  readonly pool: BudgetPool
  /** Returns the size of the timers that have been read, but are not in the wheel yet. */
  readonly loadingBytes: () => number
  readonly isLeader: () => boolean
  /** Called when tasks have been queued. */
  readonly onQueued: () => void
  readonly onFatal: (error: unknown) => void
}

export class Backlog implements MemoryUser {
  readonly #options: BacklogOptions
  #feeder: Feeder | undefined
  /** True while the leader reads from the index, or is about to. */
  isFeeding = false
  /** Resolves when the rows of an outdated index are gone. Sorting waits for that. */
  clearing: Promise<void> | undefined
  /** How often a line was opened, refilled or checked. Tests detect polling by this count. */
  lineVisitCount = 0
  #isWoken = false
  #isClosed = false
  /** The frontier is on its way to this time. */
  #sortUntilMs = 0
  #checkAtMs = 0

  constructor(options: BacklogOptions) {
    this.#options = options
    options.pool.users.add(this)
    this.#publishIndex()
  }

  /** Whether the next flush will move the frontier. */
  get isSorting(): boolean {
    const { isOutdated, stamp } = this.#options.index
    return !this.#isClosed && !isOutdated && stamp.frontier.dueMs < this.#sortUntilMs
  }

  /** The number of tasks in the backlog index. */
  get taskCount(): number {
    const { sections, behindHeadsCount } = this.#options.index
    return [...sections.values()].reduce((sum, { count }) => sum + count, behindHeadsCount)
  }

  queuedBytes(): number {
    const frontBytes = (this.#feeder?.frontCount ?? 0) * dueTaskBytes.heavy
    return this.#options.machine.paging.estimateQueuedBytes() - frontBytes
  }

  loadedBytes(): number {
    const { machine, loadingBytes } = this.#options
    return Math.max(0, this.queuedBytes()) + machine.paging.estimateWheelBytes() + loadingBytes()
  }

  frontTasks(): number {
    return Math.max(this.#feeder?.frontCount ?? 0, this.#feeder?.reservedCount ?? 0)
  }

  /** Returns how many more bytes the replica may hold, which is negative if it holds too many. */
  measureRoom(kind: 'queuedBytes' | 'loadedBytes'): number {
    const { pool, budget } = this.#options
    return pool.computeLimit(this, kind, budget().bytesMax) - this[kind]()
  }

  close(): void {
    this.#options.pool.users.delete(this)
    this.#isClosed = true
    this.follow()
  }

  /** Starts or stops feeding as the leadership requires. Call it after entries were applied. */
  follow(): void {
    const { index, machine, budget, pool, isLeader } = this.#options
    if (!index.exists) return
    if ((isLeader() && !this.#isClosed) !== (this.#feeder !== undefined)) {
      const onVisited = (count: number): void => void (this.lineVisitCount += count)
      const computeFrontLimit = (): number =>
        pool.computeLimit(this, 'frontTasks', budget().frontTasksMax)
      const options = {
        ...this.#options,
        ...budget(),
        wake: this.#wake,
        onVisited,
        computeFrontLimit,
      }
      this.#feeder?.stop()
      this.#feeder = this.#feeder === undefined ? new Feeder(options) : undefined
      machine.paging.setGate(this.#feeder)
      this.#wake()
    }
    if ((this.#feeder?.nextDeadlineMs ?? Infinity) <= machine.clockMs) this.#wake()
  }

  /** Decides, at every tick, whether to sort. In a peak, only a lack of memory is a reason. */
  tick(waits: WaitSource, isPeak: () => boolean): void {
    const { machine, clock, budget } = this.#options
    this.#clearIfOutdated()
    const { paging, clockMs, loadedUntilMs } = machine
    this.follow()
    const feeder = this.#feeder
    const isCheckDue = feeder !== undefined && clock.monotonicMs() >= this.#checkAtMs
    if (isCheckDue) {
      this.#checkAtMs = clock.monotonicMs() + checkEveryMs
      // The shard's clock stands still while nothing starts.
      feeder.check(waits, Math.max(clockMs, clock.wallMs()))
      this.#wake()
    }
    // The first load after a start relies on a frontier that stands still.
    if (loadedUntilMs <= clockMs) return
    // The frontier reaches unread tasks only after all older ones. A borrower therefore sorts its
    // backlog as soon as any are ahead, or they would have to wait for that when they are due.
    const isBorrowing = this.queuedBytes() > budget().bytesMax
    const isFull =
      isBorrowing && (paging.unreadTasks.length > 0 || this.measureRoom('queuedBytes') < 0)
    const hasUnread = (paging.unreadTasks[0]?.from.dueMs ?? Infinity) <= clockMs
    const hasParked = isCheckDue && feeder.hasParked && !isPeak()
    if (isFull || hasUnread || hasParked) this.#sortUntilMs = clockMs + 1
  }

  /** Resolves when the next flushes will sort all due tasks, whether or not they fit. */
  async demandSorting(): Promise<void> {
    this.#sortUntilMs = this.#options.machine.clockMs + 1
    this.#clearIfOutdated()
    await this.clearing
  }

  /** Prepares the index's part of a flush, if it has one. No other flush may be under way. */
  prepareUpdate(): Promise<IndexUpdate> | undefined {
    if (this.#isClosed) return undefined
    return this.#options.index.exists || this.isSorting ? this.#prepare() : undefined
  }

  /** Call this when the flush has been written, while its records are still in memory. */
  commit(update: IndexUpdate): void {
    const { machine } = this.#options
    update.commit()
    this.#publishIndex()
    // Only a queued task can be evicted, so none may remain in the wheel.
    if (update.added.size > 0) machine.collectDue(Infinity)
    for (const timer of update.ordered) {
      machine.paging.leaveOrderToDisk(timer, update.added.has(timer.number))
    }
    this.follow()
    if (this.#feeder === undefined) {
      for (const { timer } of update.added.values()) {
        if (!machine.paging.isStale(timer)) machine.paging.evict(timer.key)
      }
      return
    }
    this.#feeder.noteFlushed(update)
    this.#options.onQueued()
    this.#wake()
  }

  #publishIndex(): void {
    const { machine, index } = this.#options
    const { paging } = machine
    const reader = new OrderReader(index, (row) => paging.isStale(row))
    paging.setFrontier(index.stamp.frontier, index.counts)
    paging.setStoredOrder(index.stamp.orderedCount > 0 ? (key) => reader.findFirst(key) : undefined)
  }

  #clearIfOutdated(): void {
    const { index } = this.#options
    if (index.isOutdated) this.clearing ??= index.clear(() => this.#isClosed).catch(this.#fail)
  }

  async #prepare(): Promise<IndexUpdate> {
    const { index, machine } = this.#options
    const update = new IndexUpdate(index)
    if (!this.isSorting) return update
    // A crash may have interrupted the erasure of an earlier replica. Usually this finds nothing.
    if (!index.exists) await index.clear(() => this.#isClosed)
    // All replicas of a node may sort at once, so each piece gets a quarter of its budget.
    const fitting = Math.floor(this.#options.budget().bytesMax / dueTaskBytes.heavy / 4)
    const pieceSize = Math.min(Math.max(fitting, sortedPerFlush.min), sortedPerFlush.max)
    // Sorting must be faster than the producers, however many tasks they add to each flush.
    await update.advance(this.#sortUntilMs, pieceSize + 2 * machine.dirtyCount)
    return update
  }

  /** Feeds in a later turn, because the machine may be in the middle of an entry. */
  readonly #wake = (): void => {
    this.#isWoken = true
    if (this.isFeeding || this.#isClosed) return
    this.isFeeding = true
    this.#options.clock.soon(() => {
      this.#feed().catch(this.#fail)
    })
  }

  readonly #fail = (error: unknown): void => {
    if (!this.#isClosed) this.#options.onFatal(error)
  }

  async #feed(): Promise<void> {
    this.#isWoken = false
    const hasWorked = (await this.#feeder?.step()) === true
    this.isFeeding = false
    if (hasWorked) this.#options.onQueued()
    if (hasWorked || this.#isWoken) this.#wake()
  }
}
