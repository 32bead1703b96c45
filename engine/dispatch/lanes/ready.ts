// Queues the keys of all due tasks, in about 90 bytes each. A lane is the fair queue of one
// priority. A key is "ready" while it waits in a ready lane, "taken" while the leader is deciding
// on it or proposing its lease, and "parked" while it is on a wait list. A wait list has lanes of
// its own, and contains the tasks that one pause, limit or missing worker holds back.
//
// Keys are only hints, so the caller checks each taken key against its record. A Raft follower
// never takes keys. They leave its lanes when their grant is applied.
//   READY-1. A key is in at most one of the sets ready, taken and parked.
//   READY-2. Every ready or parked key has an entry in a lane.
//   READY-3. A key that leaves the lanes leaves nothing behind.
//   READY-4. A parked key is on one wait list, and returns when it is released or its record
//       changes.

import { assert, defined } from '#base/assert'
import { noId, NumberColumn } from '#base/compact/columns'
import { KeyTable } from '#base/compact/key-table'
import { SlotMap } from '#base/slot-map'
import { type MemoryAccount, type RecordLoader, type RecordType, TaskAccounts } from '#machine'
import { FairQueue, type KeyTasks, LaneStorage, noShare, type Share } from './fair-queue.ts'
import { LaneMemory } from './lane-memory.ts'
import { type Origin, queueOfOrigin } from './origin.ts'
import { isWaitList, type WaitListType, waitListTypeOf } from './wait-list.ts'

export interface QueuePosition {
  readonly lane: number
  readonly share: Share
  /** The ready lane to which a parked key returns. It defaults to `lane`. */
  readonly readyLane?: number
  /** Whether the key goes ahead of the others with its fairness key. */
  readonly isFirst?: boolean
}

interface Taken {
  /** The wait list that the key had been released from, or ''. */
  readonly releasedFrom: string
  /**
   * A task keeps its account while it moves, although its record may name another lane. Older
   * versions stored jobs' timers without their priority, and a reload would find that account
   * empty for ever.
   */
  account: MemoryAccount
}

/** When the first record of a lane is on disk, this many are loaded. */
const recordsPerLoad = 128
/** The keys that `promote` has moved take turns like a queue of their own. */
const promotedShare: Share = { ...noShare, key: 'promoted' }

export class ReadyLanes {
  /** Each ready or parked key has an id. It gets a new one whenever it moves. */
  readonly ids: KeyTable = new KeyTable()
  readonly storage: LaneStorage = new LaneStorage()
  /** The number of ready keys. */
  size = 0
  readonly #lanes = new Lanes('', this.storage)
  readonly #taken = new SlotMap<string, Taken>()
  readonly #waitLists = new Map<string, Lanes>()
  readonly #namesByType: Partial<Record<WaitListType, Set<string>>> = {}
  /** The `readyLane` of each parked key. */
  readonly #readyLanes = new NumberColumn()
  /** Counts the ready keys that each wait list has released. */
  readonly #releasedCounts = new Map<string, number>()
  #parkedCount = 0
  /** A key that was parked without being taken first. The next audit reports it. */
  #strayKey: string | undefined
  /** Called with the id of each key that leaves a wait list. */
  onUnpark: (id: number) => void = () => {}
  readonly memory: LaneMemory

  constructor(accounts: TaskAccounts = new TaskAccounts()) {
    this.memory = new LaneMemory(accounts)
  }

  has(key: string): boolean {
    return this.ids.find(key) !== noId || this.#taken.has(key)
  }

  isTaken(key: string): boolean {
    return this.#taken.has(key)
  }

  /** Adds a key to a ready lane, unless it is already ready, taken or parked. */
  add(key: string, lane: number, share: Share = noShare, isFirst = false): void {
    if (this.has(key)) return this.reconcile(key, share)
    this.#addReady(key, this.memory.charge(lane, share), { lane, share, isFirst })
  }

  #addReady(key: string, account: MemoryAccount, { lane, share, isFirst }: QueuePosition): void {
    const id = this.ids.add(key)
    this.memory.attach(id, account)
    this.#lanes.queue(lane).add(id, share, isFirst)
    this.#countReady(share.origin, 1)
  }

  #countReady(origin: Origin, change: number): void {
    this.size += change
    if (origin.type === 'queue') return
    const count = this.releasedCount(origin.waitList) + change
    if (count === 0) this.#releasedCounts.delete(origin.waitList)
    else this.#releasedCounts.set(origin.waitList, count)
  }

  /** Must be called when a further timer is found for a key that is queued. */
  reconcile(key: string, share: Share): void {
    const { memory } = this
    const id = this.ids.find(key)
    if (id !== noId) return memory.attach(id, memory.reconcile(memory.detach(id), share))
    const taken = this.#taken.get(key)
    if (taken !== undefined) taken.account = memory.reconcile(taken.account, share)
  }

  /** The non-empty lanes, most urgent first, of a wait list or of the ready keys. */
  list(waitList = '', lowest = 0): number[] {
    return this.#lanesOf(waitList)?.lanes(lowest) ?? []
  }

  /** Returns the most urgent of those lanes that is below the lane `bound`. */
  findLaneBelow(bound: number, waitList = ''): number | undefined {
    return this.#lanesOf(waitList)?.findBelow(bound)
  }

  laneSize(lane: number, waitList = ''): number {
    return this.#lanesOf(waitList)?.queue(lane).size ?? 0
  }

  /** Returns the key that would be taken next from a lane, or undefined if the lane is empty. */
  peek(lane: number, waitList = ''): string | undefined {
    const id = this.#lanesOf(waitList)?.queue(lane).first() ?? noId
    return id === noId ? undefined : this.ids.keyOf(id)
  }

  /** Guesses the next `count` keys that will leave a lane. */
  listNext(lane: number, count: number, waitList = ''): string[] {
    const ids = this.#lanesOf(waitList)?.queue(lane).listNext(count) ?? []
    return ids.map((id) => this.ids.keyOf(id))
  }

  /** Returns whether a lane's first record is still on disk, and starts to load its front if so. */
  requestIfOnDisk(
    loader: RecordLoader | undefined,
    type: RecordType,
    lane: number,
    waitList = '',
  ): boolean {
    if (loader?.isCold !== true) return false
    const key = this.peek(lane, waitList)
    if (key === undefined || !loader.wouldBlock(type, key)) return false
    loader.request(type, key, this.listNext.bind(this, lane, recordsPerLoad, waitList))
    return true
  }

  /** Takes the first key of a lane, or returns undefined if the lane is empty. */
  take(lane: number): string | undefined {
    const id = this.#lanes.queue(lane).takeTurn()
    if (id === noId) return undefined
    const key = this.ids.keyOf(id)
    const account = this.memory.detach(id)
    this.#taken.set(key, { releasedFrom: findReleaser(this.#remove(id)), account })
    return key
  }

  /** Clears a key's taken mark, and returns whether it had one. */
  clearTaken(key: string): boolean {
    const taken = this.#unmarkTaken(key)
    if (taken !== undefined) this.memory.refund(taken.account)
    return taken !== undefined
  }

  #unmarkTaken(key: string): Taken | undefined {
    const taken = this.#taken.get(key)
    if (taken !== undefined) this.#taken.delete(key)
    return taken
  }

  /** Puts a taken key back at the front of its lane. */
  putBack(key: string, lane: number, share: Share = noShare): void {
    const taken = this.#unmarkTaken(key)
    if (taken === undefined) this.add(key, lane, share, true)
    else this.#addReady(key, taken.account, { lane, share, isFirst: true })
  }

  /** Lets a ready key without a fairness key pass the others of its lane. */
  promote(key: string, lane: number): void {
    const place = this.#placeOf(key)
    if (place?.name !== '' || place.flow.lane.waitList !== '' || findReleaser(place) !== '') return
    const id = this.ids.find(key)
    const account = this.memory.detach(id)
    this.#remove(id)
    this.#addReady(key, account, { lane, share: promotedShare })
  }

  /** Moves a ready key ahead of the others with its fairness key, if it may pass their first. */
  moveToFront(key: string, mayPass: (first: string) => boolean): boolean {
    const id = this.ids.find(key)
    const place = this.storage.places[id]
    if (place?.flow.lane.waitList !== '' || !mayPass(this.ids.keyOf(place.firstId))) return false
    place.flow.lane.moveToFront(id, place)
    return true
  }

  /** Returns the wait list from which a taken key had been released, or ''. */
  releasedFrom(key: string): string {
    return this.#taken.get(key)?.releasedFrom ?? ''
  }

  wasReleased(key: string): boolean {
    return this.releasedFrom(key) !== ''
  }

  /** Moves a taken key to the wait list `name`. */
  park(key: string, name: string, position: QueuePosition): void {
    const taken = this.#unmarkTaken(key)
    if (taken !== undefined) return this.#addToWaitList(key, taken, name, position)
    this.#strayKey = key
    this.leave(key)
    this.addParked(key, name, position)
  }

  /** Puts a key that is not queued yet directly on a wait list. */
  addParked(key: string, name: string, position: QueuePosition): void {
    const { lane, share, readyLane = lane } = position
    if (this.has(key)) return this.reconcile(key, share)
    const account = this.memory.charge(readyLane, share)
    this.#addToWaitList(key, { releasedFrom: '', account }, name, position)
  }

  #addToWaitList(key: string, taken: Taken, name: string, position: QueuePosition): void {
    const { releasedFrom: from, account } = taken
    const { lane, share, readyLane = lane, isFirst } = position
    this.#parkedCount += 1
    let waitList = this.#waitLists.get(name)
    if (waitList === undefined) {
      waitList = new Lanes(name, this.storage)
      this.#waitLists.set(name, waitList)
      this.#namesOf(waitListTypeOf(name)).add(name)
    }
    const atWork = isWaitList(name, 'work')
    // Keep the origin, so that the key still counts as released when a worker pulls it.
    const origin = from === '' ? share.origin : releasedBy(from)
    // Jobs take their turns in their lines.
    const parkedAs = atWork ? { ...noShare, origin } : share
    const id = this.ids.add(key)
    this.memory.attach(id, account)
    // A key that returns to the same wait list has waited longest, so it goes first.
    waitList.queue(lane).add(id, parkedAs, isFirst || from === name)
    this.#readyLanes.set(id, readyLane)
  }

  /** Returns whether `moveFairnessKey` would find all tasks that the key has on a wait list. */
  canMoveFairnessKey(name: string, waitList: string, lane: number): boolean {
    return this.#waitLists.get(waitList)?.queue(lane).mayHaveMerged(name) !== true
  }

  /** Moves the tasks of a fairness key in one lane to another wait list, in their order. */
  moveFairnessKey(name: string, from: string, to: string, lane: number): void {
    for (const id of this.#waitLists.get(from)?.queue(lane).listOfKey(name) ?? []) {
      const [key, readyLane] = [this.ids.keyOf(id), this.#readyLanes.get(id)]
      const account = this.memory.detach(id)
      const { weight, flow } = this.#remove(id)
      const share = { origin: flow.origin, key: name, weight }
      this.#addToWaitList(key, { releasedFrom: '', account }, to, { lane, share, readyLane })
    }
  }

  /** The wait list that holds a key, if any. */
  waitListOf(key: string): string | undefined {
    return this.#placeOf(key)?.flow.lane.waitList || undefined
  }

  /** The non-empty wait lists, optionally only those of one type. */
  waitLists(type?: WaitListType): string[] {
    return [...(type === undefined ? this.#waitLists.keys() : this.#namesOf(type))]
  }

  countWaitLists(type: WaitListType): number {
    return this.#namesOf(type).size
  }

  listParked(waitList: string): string[] {
    return (this.#waitLists.get(waitList)?.listAll() ?? []).map((id) => this.ids.keyOf(id))
  }

  #namesOf(type: WaitListType): Set<string> {
    return (this.#namesByType[type] ??= new Set())
  }

  /** Counts the keys on a wait list, optionally only those of one `namespace/queue`. */
  parkedCount(waitList: string, queue?: string): number {
    const parked = this.#waitLists.get(waitList)
    if (parked === undefined || queue === undefined) return parked?.size ?? 0
    return parked.sizeOf({ type: 'queue', queue })
  }

  /** Counts the keys that a wait list has released and that are ready. */
  releasedCount(waitList: string): number {
    return this.#releasedCounts.get(waitList) ?? 0
  }

  /** Lets a key of a wanted queue go next in a ready lane, and returns whether there is one. */
  prioritizeQueues(lane: number, isWanted: (queue: string) => boolean): boolean {
    return this.#lanes.queue(lane).addExtraTurnAmong(isWanted)
  }

  /** Moves up to `limit` keys from one lane of a wait list to the ready lanes; returns how many. */
  release({ waitList, lane }: { waitList: string; lane: number }, limit: number): number {
    for (let released = 0; released < limit; released += 1) {
      const id = this.#waitLists.get(waitList)?.queue(lane).takeTurn() ?? noId
      if (id === noId) return released
      this.#releaseId(id, this.ids.keyOf(id), waitList)
    }
    return limit
  }

  /** Moves a key from its wait list to the ready lanes, if it is parked. */
  releaseKey(key: string): void {
    const id = this.ids.find(key)
    const waitList = this.storage.places[id]?.flow.lane.waitList
    if (waitList) this.#releaseId(id, key, waitList)
  }

  #releaseId(id: number, key: string, waitList: string): void {
    const readyLane = this.#readyLanes.get(id)
    const account = this.memory.detach(id)
    const { name, weight, flow } = this.#remove(id)
    const origin = buildNextOrigin(waitList, flow.origin)
    this.#addReady(key, account, { lane: readyLane, share: { origin, key: name, weight } })
  }

  /** Takes a parked or ready key; returns whether it was either. */
  takeKey(key: string): boolean {
    const id = this.ids.find(key)
    if (id === noId) return false
    const account = this.memory.detach(id)
    const place = this.#remove(id)
    const releasedFrom = place.flow.lane.waitList === '' ? '' : findReleaser(place)
    this.#taken.set(key, { releasedFrom, account })
    return true
  }

  /** Removes a key from its wait list; returns whether it was on one. */
  unpark(key: string): boolean {
    const isParked = this.waitListOf(key) !== undefined
    if (isParked) this.leave(key)
    return isParked
  }

  /** Dequeues a key that will be added again, perhaps to another lane. A taken key stays taken. */
  leave(key: string): void {
    const id = this.ids.find(key)
    if (id === noId) return
    this.memory.refund(this.memory.detach(id))
    this.#remove(id)
  }

  /** Removes a key entirely. */
  forget(key: string): void {
    this.clearTaken(key)
    this.leave(key)
  }

  /** Moves all parked keys to the front of their ready lanes, and returns the taken keys. */
  reset(): string[] {
    for (const waitList of this.#waitLists.values()) {
      for (const id of waitList.listAll().reverse()) {
        const [key, readyLane] = [this.ids.keyOf(id), this.#readyLanes.get(id)]
        const account = this.memory.detach(id)
        const { name, weight, flow } = this.#remove(id)
        const origin = { type: 'queue', queue: queueOfOrigin(flow.origin) } as const
        const share = { origin, key: name, weight }
        this.#addReady(key, account, { lane: readyLane, share, isFirst: true })
      }
    }
    this.size = this.#lanes.size
    this.#parkedCount = 0
    this.#strayKey = undefined
    return [...this.#taken.keys()].reverse()
  }

  /** `askingCount` tasks may stay taken, because they wait for a coordinator's answer. */
  audit(askingCount: number): void {
    assert(
      this.#strayKey === undefined,
      'READY-1: only a taken key is parked',
      () => this.#strayKey,
    )
    assert(this.#taken.size === askingCount, 'DISPATCH-1: a taken task is leased or returned')
    assert(this.size + this.#parkedCount === this.ids.size, 'DISPATCH-1: a key is ready or parked')
  }

  checkInvariants(): void {
    this.#lanes.checkInvariants()
    assert(this.#lanes.size === this.size, 'the lanes count their keys')
    for (const key of this.#taken.keys()) {
      assert(this.ids.find(key) === noId, 'READY-1: a taken key is in no lane', () => key)
    }
    let count = this.size
    for (const [name, waitList] of this.#waitLists) {
      waitList.checkInvariants()
      assert(waitList.size > 0, 'READY-4: an empty wait list is removed', () => name)
      count += waitList.size
    }
    assert(count === this.ids.size, 'READY-3: only a ready or parked key has an id')
  }

  #lanesOf(name: string): Lanes | undefined {
    return name === '' ? this.#lanes : this.#waitLists.get(name)
  }

  #placeOf(key: string): KeyTasks | undefined {
    return this.storage.places[this.ids.find(key)]
  }

  /** Returns the place in which the id has waited. */
  #remove(id: number): KeyTasks {
    const place = defined(this.storage.places[id], 'READY-2: a key with an id is in a lane')
    const { lane } = place.flow
    lane.remove(id)
    this.ids.delete(id)
    if (lane.waitList === '') this.#countReady(place.flow.origin, -1)
    else {
      this.#parkedCount -= 1
      if (lane.size === 0 && this.parkedCount(lane.waitList) === 0) {
        this.#waitLists.delete(lane.waitList)
        this.#namesOf(waitListTypeOf(lane.waitList)).delete(lane.waitList)
      }
      this.onUnpark(id)
    }
    return place
  }
}

/** One fair queue per lane, created on first use. */
class Lanes {
  readonly #queues: (FairQueue | undefined)[] = []
  readonly #waitList: string
  readonly #storage: LaneStorage

  constructor(waitList: string, storage: LaneStorage) {
    this.#waitList = waitList
    this.#storage = storage
  }

  get size(): number {
    return this.#queues.reduce((sum, queue) => sum + (queue?.size ?? 0), 0)
  }

  sizeOf(origin: Origin): number {
    return this.#queues.reduce((sum, queue) => sum + (queue?.sizeOf(origin) ?? 0), 0)
  }

  lanes(lowest: number): number[] {
    const lanes: number[] = []
    for (let lane = this.#queues.length - 1; lane >= lowest; lane -= 1) {
      if ((this.#queues[lane]?.size ?? 0) > 0) lanes.push(lane)
    }
    return lanes
  }

  findBelow(bound: number): number | undefined {
    for (let lane = Math.min(bound, this.#queues.length) - 1; lane >= 0; lane -= 1) {
      if ((this.#queues[lane]?.size ?? 0) > 0) return lane
    }
    return undefined
  }

  listAll(): number[] {
    return this.#queues.flatMap((queue) => queue?.listAll() ?? [])
  }

  queue(lane: number): FairQueue {
    return (this.#queues[lane] ??= new FairQueue(this.#waitList, this.#storage))
  }

  checkInvariants(): void {
    for (const queue of this.#queues) queue?.checkInvariants()
  }
}

/** Returns the wait list from which these tasks were released, or '' if there is none. */
function findReleaser({ flow: { origin } }: KeyTasks): string {
  return 'waitList' in origin ? origin.waitList : ''
}

/** Returns the origin with which a task returns from a wait list to the ready lanes. */
function buildNextOrigin(waitList: string, parked: Origin): Origin {
  const type = waitListTypeOf(waitList)
  // A task that has only waited for its predecessor has no capacity reserved. In a flow of their
  // own, such tasks would also get every other turn of their queue.
  if (type === 'order') return parked
  // If queues shared a flow, a task could pass the unread, more urgent ones of its own (TURN-7).
  if (type === 'pause' || type === 'handshake' || type === 'archive')
    return { type: 'resumed', waitList, queue: queueOfOrigin(parked) }
  return releasedBy(waitList)
}

function releasedBy(waitList: string): Origin {
  return { type: 'released', waitList }
}
