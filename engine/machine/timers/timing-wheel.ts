// Hierarchical timing wheel for the timers of the near future, stored in one flat array at 24 bytes
// each, plus their keys. Cancellation is lazy: a stale timer stays until it is popped or pruned,
// and the caller checks each popped timer against its record.
//
//   level 0    256 slots of     1 ms     A timer sits on the level of the highest digit in
//   level 1     64 slots of   256 ms     which its due time differs from `base`; so level 0 comes
//   level 2     64 slots of    16 s      before level 1, and so on, and the first slot in use
//   level 3     64 slots of    17 min    holds what is next. `base` is the first millisecond that
//   overflow    beyond this block        was not gathered yet.
//
//   WHEEL-2. A timer is in exactly one place: a slot, the run, the late heap, its queue's due
//       timers or the free list. The run holds the timers of the millisecond that was last gathered
//       (taken out of its slot), and the late heap those inserted with a due time before `base`.
//   WHEEL-3. pop(clockMs) never yields a timer due after clockMs.
//   WHEEL-5. Timers are popped in the order (dueMs, number), whatever the order of insertion.

import { assert } from '#base/assert'
import { type MeasuredTexts, plainText, TextColumn, type TextCodec } from '#base/compact/columns'
import { type DueExtra, type DueRow, type TimerKind, timerKinds } from '../machine.ts'
import type { MemoryAccount } from '../store/memory-accounts.ts'
import { isSameRow } from '../tasks/task-rules.ts'
import { TimerHeap } from './timer-heap.ts'

/** A JavaScript array cannot list many more timers than these 67 million. */
const timersMax = 2 ** 26
const timersAtStart = 1_024
const blockMs = 2 ** 26
const levelStart = [0, 256, 320, 384] as const
const overflowSlot = 448
const slotCount = 449
/** One bit per slot below the overflow: 8 words for level 0, 2 for each other level. */
const wordCount = 14

const none = -1

const extraAsText: TextCodec<DueExtra> = {
  stringify: ({ queue, fairnessKey, weight, turn }) =>
    JSON.stringify(turn ? [queue, fairnessKey, weight, turn] : [queue, fairnessKey, weight]),
  parse(text) {
    const [queue, fairnessKey, weight, turn] = JSON.parse(text)
    return turn ? { queue, fairnessKey, weight, turn } : { queue, fairnessKey, weight }
  },
}

/** One call of `popByQueue` sorts at most this many timers, which takes a few milliseconds. */
const sortedPerCallMax = 200_000

/** A linked list of due timers. */
interface DueList {
  readonly queue: string
  readonly lane: number
  first: number
  last: number
}

export class TimingWheel {
  /**
   * Each timer takes 24 consecutive bytes, because its fields are used together. The first 16 are
   * two doubles: the due time and the record's number.
   */
  #times = new Float64Array(timersAtStart * 3)
  /**
   * A view of the same buffer for each timer's last 8 bytes: the next entry of its list, and
   * the kind (three low bits) combined with the priority.
   */
  #links = new Int32Array(this.#times.buffer)
  readonly #key: TextColumn<string>
  readonly #extra = new TextColumn(extraAsText)
  /**
   * The account that each timer is charged to, or else its `namespace/queue` or ''. It is undefined
   * if the timer is free.
   */
  readonly #owner: (MemoryAccount | string | undefined)[] = []
  /** The due timers that `popByQueue` has sorted, as one list for each queue and lane. */
  readonly #dueByQueue = new Map<string, DueList>()
  #sortedCount = 0
  #free: number = none
  #used = 0
  #count = 0

  /** Arrays, not linked lists, so that the processor can prefetch (measured: 1.4 times as fast). */
  readonly #slots: number[][] = Array.from({ length: slotCount }, () => [])
  readonly #earliest = new Float64Array(slotCount).fill(Infinity)
  readonly #latest = new Float64Array(slotCount)
  readonly #inUse = new Int32Array(wordCount)
  #blockStart = 0
  #base = 0

  /**
   * The timers of the last gathered millisecond, sorted by number. Those before `#runHead` have
   * been popped.
   */
  #run: number[] = []
  #runHead = 0
  /** The timers that were inserted with a due time before `base`. */
  readonly #late = new TimerHeap((a, b) => this.#isBefore(a, b))

  /** A wheel whose size is bounded can keep all its keys on the heap, which is faster. */
  constructor({ isBounded = false } = {}) {
    this.#key = new TextColumn(plainText, isBounded ? Infinity : undefined)
  }

  get keys(): MeasuredTexts {
    return this.#key
  }

  get size(): number {
    return this.#count
  }

  /**
   * The number of timers that an earlier peek or pop found due and that have not been popped yet.
   */
  get dueCount(): number {
    return this.#run.length - this.#runHead + this.#late.all().length + this.#sortedCount
  }

  insert(row: DueRow, owner: MemoryAccount | string = ''): void {
    const { dueMs } = row
    assert(Number.isSafeInteger(dueMs) && dueMs >= 0, 'a due time is a timestamp', row)
    const timer = this.#allocate()
    this.#times[timer * 3] = dueMs
    this.#times[timer * 3 + 1] = row.number
    this.#links[timer * 6 + 5] = (row.priority << 3) | timerKinds.indexOf(row.kind)
    this.#key.set(timer, row.key)
    this.#owner[timer] = owner
    if (typeof owner === 'object') owner.count += 1
    if (row.extra !== undefined) this.#extra.set(timer, row.extra)
    this.#place(timer)
  }

  /** Returns when the next timer is due, or undefined if the wheel is empty. */
  nextDueMs(): number | undefined {
    const front = this.#front()
    if (front !== none) return this.#dueOf(front)
    const slot = this.#firstSlot()
    return slot === none ? undefined : this.#earliest[slot]
  }

  /** Returns the next timer if it is due by `untilMs`, without removing it. */
  peek(untilMs: number): DueRow | undefined {
    const timer = this.#gather(untilMs)
    return timer === none ? undefined : this.#buildRow(timer)
  }

  /** Removes and returns the next timer if it is due by `clockMs`. */
  pop(clockMs: number): DueRow | undefined {
    const timer = this.#takeNext(clockMs)
    if (timer === none) return undefined
    const row = this.#buildRow(timer)
    this.#release(timer)
    return row
  }

  /**
   * Pops up to `limit` due timers, and returns how many. Each priority of each queue gets an equal
   * part of them, in its own order, so a million timers of one do not hide the next timer of
   * another. The due timers that it leaves are no longer seen by `peek` and `pop`.
   */
  popByQueue(clockMs: number, limit: number, visit: (row: DueRow, queue: string) => void): number {
    let count = 0
    this.#sortByQueue(clockMs, Math.max(limit, sortedPerCallMax))
    if (this.#sortedCount === 0) return 0
    const part = Math.ceil(limit / this.#dueByQueue.size)
    // A list that is set again moves to the end of the map, where this loop meets it once more.
    for (const [name, list] of this.#dueByQueue) {
      if (count >= limit) break
      for (
        const until = Math.min(limit, count + part);
        count < until && list.first !== none;
        count += 1
      ) {
        const timer = list.first
        list.first = this.#nextOf(timer)
        visit(this.#buildRow(timer), list.queue)
        this.#release(timer)
      }
      this.#dueByQueue.delete(name)
      if (list.first !== none) this.#dueByQueue.set(name, list)
    }
    this.#sortedCount -= count
    return count
  }

  /** Drops every timer for which `isStale` returns true. This visits all timers. */
  prune(isStale: (row: DueRow) => boolean): void {
    this.#dropWhere((timer) => isStale(this.#buildRow(timer)))
  }

  /** Drops up to the given number of each account's timers, the latest first, and deducts them. */
  evict(counts: Map<MemoryAccount, number>): void {
    const byOwner = Map.groupBy(this.#listAllTimers(), (timer) => this.#owner[timer])
    const evicted = new Set<number>()
    for (const [account, count] of counts) {
      const timers = byOwner.get(account) ?? []
      const latest = timers.sort((a, b) => (this.#isBefore(a, b) ? 1 : -1)).slice(0, count)
      for (const timer of latest) evicted.add(timer)
      counts.set(account, count - latest.length)
    }
    if (evicted.size > 0) this.#dropWhere((timer) => evicted.has(timer))
  }

  #dropWhere(isDropped: (timer: number) => boolean): void {
    const all = this.#listAllTimers()
    for (let slot = 0; slot < slotCount; slot += 1) this.#detach(slot)
    this.#run = []
    this.#runHead = 0
    this.#late.clear()
    this.#dueByQueue.clear()
    this.#sortedCount = 0
    for (const timer of all) {
      if (isDropped(timer)) this.#release(timer)
      else this.#place(timer)
    }
  }

  /**
   * Yields the timers that are due in [fromMs, untilMs), unordered and without removing them. The
   * wheel may be changed during the iteration.
   */
  *between(fromMs: number, untilMs: number): Generator<DueRow, void> {
    for (let timer = 0; timer < this.#used && this.#count > 0; timer += 1) {
      const dueMs = this.#dueOf(timer)
      if (dueMs >= fromMs && dueMs < untilMs && this.#owner[timer] !== undefined)
        yield this.#buildRow(timer)
    }
  }

  /**
   * Returns a test of whether one of the present timers equals a row, and is still in the wheel. A
   * `Map` of millions would exhaust the heap, so this is a hash table with linear probing.
   */
  createLookup(): (row: DueRow, queue: string) => boolean {
    const table = new Int32Array(2 * this.#count + 1).fill(none)
    const hash = (number: number): number => (Math.imul(number, 0x9e3779b1) >>> 0) % table.length
    for (let timer = 0; timer < this.#used; timer += 1) {
      if (this.#owner[timer] === undefined) continue
      let at = hash(this.#numberOf(timer))
      while (table[at] !== none) at = (at + 1) % table.length
      table[at] = timer
    }
    return (row, queue) => {
      for (let at = hash(row.number); table[at] !== none; at = (at + 1) % table.length) {
        const timer = table[at] as number
        const owner = this.#owner[timer]
        if (typeof owner !== 'object' || this.#numberOf(timer) !== row.number) continue
        if (owner.queue === queue && isSameRow(this.#buildRow(timer), row)) return true
      }
      return false
    }
  }

  /** Moves all timers to another wheel. */
  moveTo(other: TimingWheel): void {
    for (const timer of this.#listAllTimers())
      other.insert(this.#buildRow(timer), this.#owner[timer])
    this.#dropWhere(() => true)
  }

  /** Returns all timers in no particular order, for invariant checks. */
  rows(): DueRow[] {
    return this.#listAllTimers().map((timer) => this.#buildRow(timer))
  }

  /**
   * Asserts that every timer is in its proper slot (WHEEL-2), and that the slots' time ranges and
   * bitmap match their timers.
   */
  checkInvariants(): void {
    const seen = new Set<number>(this.#listAllTimers())
    assert(seen.size === this.#count, 'WHEEL-2: a timer is in one place')
    for (let slot = 0; slot < slotCount; slot += 1) {
      let earliest = Infinity
      let latest = 0
      for (const timer of this.#slots[slot] as number[]) {
        const due = this.#dueOf(timer)
        assert(due >= this.#base, 'slots hold nothing behind the base')
        assert(this.#slotFor(due) === slot, 'WHEEL-2: a timer is in its slot', () => [slot, due])
        earliest = Math.min(earliest, due)
        latest = Math.max(latest, due)
      }
      assert(earliest === this.#earliest[slot], 'a slot knows its earliest timer')
      assert(latest === this.#latest[slot], 'a slot knows its latest timer')
      if (slot === overflowSlot) continue
      const marked = ((this.#inUse[slot >> 5] as number) & (1 << (slot & 31))) !== 0
      assert(marked === (earliest !== Infinity), 'the bitmap says which slots are in use')
    }
  }

  // ---- slots

  /** Computes the slot for a due time, which must not be before the base. */
  #slotFor(due: number): number {
    const offset = due - this.#blockStart
    if (offset >= blockMs) return overflowSlot
    const differs = offset ^ (this.#base - this.#blockStart)
    if (differs < 2 ** 8) return offset & 255
    if (differs < 2 ** 14) return levelStart[1] + ((offset >> 8) & 63)
    if (differs < 2 ** 20) return levelStart[2] + ((offset >> 14) & 63)
    return levelStart[3] + ((offset >> 20) & 63)
  }

  #place(timer: number): void {
    const due = this.#dueOf(timer)
    if (due < this.#base) {
      this.#late.push(timer)
      return
    }
    const slot = this.#slotFor(due)
    this.#slots[slot]?.push(timer)
    this.#markSlotUsed(slot, due)
  }

  /** Updates a slot's time range and bitmap for a new timer. */
  #markSlotUsed(slot: number, due: number): void {
    if (due < (this.#earliest[slot] as number)) this.#earliest[slot] = due
    if (due > (this.#latest[slot] as number)) this.#latest[slot] = due
    if (slot !== overflowSlot)
      this.#inUse[slot >> 5] = (this.#inUse[slot >> 5] as number) | (1 << (slot & 31))
  }

  /** Empties a slot and returns what was in it, in the order of insertion. */
  #detach(slot: number): number[] {
    const timers = this.#slots[slot] as number[]
    if (timers.length > 0) this.#slots[slot] = []
    this.#earliest[slot] = Infinity
    this.#latest[slot] = 0
    if (slot !== overflowSlot)
      this.#inUse[slot >> 5] = (this.#inUse[slot >> 5] as number) & ~(1 << (slot & 31))
    return timers
  }

  /**
   * Finds the slot of the next timer. Slots before the base are empty, so it is the first one in
   * use.
   */
  #firstSlot(): number {
    for (let word = 0; word < wordCount; word += 1) {
      const bits = this.#inUse[word] as number
      if (bits !== 0) return word * 32 + 31 - Math.clz32(bits & -bits)
    }
    return this.#slots[overflowSlot]?.length === 0 ? none : overflowSlot
  }

  /** Moves the base forward. Nothing in a slot may be due before `to`. */
  #moveBase(to: number): void {
    const from = this.#base - this.#blockStart
    this.#base = to
    if (to - this.#blockStart >= blockMs) {
      this.#blockStart = Math.floor(to / blockMs) * blockMs
      this.#cascade(overflowSlot)
      return
    }
    const offset = to - this.#blockStart
    const differs = offset ^ from
    if (differs >= 2 ** 20) this.#cascade(levelStart[3] + ((offset >> 20) & 63))
    else if (differs >= 2 ** 14) this.#cascade(levelStart[2] + ((offset >> 14) & 63))
    else if (differs >= 2 ** 8) this.#cascade(levelStart[1] + ((offset >> 8) & 63))
  }

  /** Cascades a slot's timers to finer slots. A burst within one millisecond moves as a whole. */
  #cascade(slot: number): void {
    const due = this.#earliest[slot] as number
    const isBurst = due === this.#latest[slot]
    const timers = this.#detach(slot)
    const finer = isBurst ? this.#slotFor(due) : none
    if (isBurst && this.#slots[finer]?.length === 0) {
      this.#slots[finer] = timers
      this.#markSlotUsed(finer, due)
    } else for (const timer of timers) this.#place(timer)
  }

  // ---- finding the next timer

  #sortByQueue(clockMs: number, limit: number): void {
    let list: DueList | undefined
    for (let count = 0; count < limit; count += 1) {
      const timer = this.#takeNext(clockMs)
      if (timer === none) return
      const owner = this.#owner[timer] ?? ''
      const queue = typeof owner === 'object' ? owner.queue : owner
      const lane = (this.#links[timer * 6 + 5] as number) >> 3
      if (list?.queue !== queue || list.lane !== lane) list = this.#findOrCreateList(queue, lane)
      this.#sortedCount += 1
      this.#setNext(timer, none)
      if (list.first === none) list.first = timer
      else this.#setNext(list.last, timer)
      list.last = timer
    }
  }

  #findOrCreateList(queue: string, lane: number): DueList {
    const name = `${lane} ${queue}`
    const list = this.#dueByQueue.get(name) ?? { queue, lane, first: none, last: none }
    if (list.first === none) this.#dueByQueue.set(name, list)
    return list
  }

  #takeNext(clockMs: number): number {
    const timer = this.#gather(clockMs)
    if (timer === this.#run[this.#runHead]) this.#runHead += 1
    else if (timer !== none) this.#late.pop()
    return timer
  }

  /**
   * Returns the first timer that is due by `untilMs`, moving it from its slot to the run if
   * necessary.
   */
  #gather(untilMs: number): number {
    const front = this.#front()
    if (front !== none) return this.#dueOf(front) <= untilMs ? front : none
    const slot = this.#firstSlot()
    const due = slot === none ? Infinity : (this.#earliest[slot] as number)
    if (due > untilMs) {
      // Keep the base close to the clock, so that timers which are due soon land on a fine level.
      if (this.#base <= untilMs) this.#moveBase(untilMs + 1)
      return none
    }
    this.#moveBase(due)
    this.#fillRun((due - this.#blockStart) & 255)
    this.#moveBase(due + 1)
    return this.#front()
  }

  /** Makes the timers of one millisecond the run. They are sorted once, however they are popped. */
  #fillRun(slot: number): void {
    const timers = this.#detach(slot)
    this.#run = timers
    this.#runHead = 0
    // Timers are mostly inserted in the order of their numbers, so sort only if necessary.
    let last = -1
    for (const timer of timers) {
      const number = this.#numberOf(timer)
      if (number < last) {
        timers.sort((a, b) => this.#numberOf(a) - this.#numberOf(b))
        return
      }
      last = number
    }
  }

  #front(): number {
    const run = this.#runHead < this.#run.length ? (this.#run[this.#runHead] as number) : none
    const late = this.#late.first()
    if (late === undefined) return run
    return run === none || this.#isBefore(late, run) ? late : run
  }

  #isBefore(a: number, b: number): boolean {
    const difference = this.#dueOf(a) - this.#dueOf(b)
    if (difference !== 0) return difference < 0
    return this.#numberOf(a) < this.#numberOf(b)
  }

  // ---- storage

  #dueOf(timer: number): number {
    return this.#times[timer * 3] as number
  }

  #numberOf(timer: number): number {
    return this.#times[timer * 3 + 1] as number
  }

  #nextOf(timer: number): number {
    return this.#links[timer * 6 + 4] as number
  }

  #setNext(timer: number, next: number): void {
    this.#links[timer * 6 + 4] = next
  }

  #buildRow(timer: number): DueRow {
    const meta = this.#links[timer * 6 + 5] as number
    const dueMs = this.#dueOf(timer)
    const number = this.#numberOf(timer)
    const kind = timerKinds[meta & 7] as TimerKind
    const key = this.#key.get(timer) as string
    const extra = this.#extra.get(timer)
    if (extra === undefined) return { dueMs, number, kind, priority: meta >> 3, key }
    return { dueMs, number, kind, priority: meta >> 3, key, extra }
  }

  #allocate(): number {
    this.#count += 1
    const free = this.#free
    if (free !== none) {
      this.#free = this.#nextOf(free)
      return free
    }
    if (this.#used * 3 === this.#times.length) this.#grow()
    this.#used += 1
    return this.#used - 1
  }

  #release(timer: number): void {
    this.#key.delete(timer)
    this.#extra.delete(timer)
    const owner = this.#owner[timer]
    if (typeof owner === 'object') owner.count -= 1
    this.#owner[timer] = undefined
    this.#setNext(timer, this.#free)
    this.#free = timer
    this.#count -= 1
  }

  #grow(): void {
    const capacity = this.#used * 2
    assert(capacity <= timersMax, 'a wheel holds a bounded number of timers: load a smaller window')
    const times = new Float64Array(capacity * 3)
    times.set(this.#times)
    this.#times = times
    this.#links = new Int32Array(times.buffer)
  }

  #listAllTimers(): number[] {
    const sorted: number[] = []
    for (const { first } of this.#dueByQueue.values()) {
      for (let timer = first; timer !== none; timer = this.#nextOf(timer)) sorted.push(timer)
    }
    return sorted.concat(this.#run.slice(this.#runHead), this.#late.all(), ...this.#slots)
  }
}
