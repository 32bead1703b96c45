// Queues the keys of due tasks for the shard's leader. A lane is the fair queue of one priority. It
// is divided into groups (user queues) and flows (fairness keys). A key is "ready" while it waits
// in a ready lane, "taken" while the leader is deciding on it or proposing its lease, and "held"
// while it is on a wait list. A wait list has lanes of its own, and contains the tasks that one
// pause, limit or missing worker holds back.
//
// Keys are only hints, so the caller checks each taken key against its record. A Raft follower
// never takes keys. They leave its lanes when their grant is applied.
//   READY-1. A key is in at most one of the sets ready, taken and held.
//   READY-2. Every ready or held key has an entry in a lane.
//   READY-3. A flow has at most twice as many entries as waiting keys, plus a constant.
//   READY-4. A held key is on one wait list, and returns when it is released or its record changes.

import { assert } from '#base/assert'
import {
  deadEntriesMin,
  FairQueue,
  type Flow,
  type FlowsByKey,
  noShare,
  type Share,
} from './fair-queue.ts'
import {
  buildApartGroupName,
  isWaitList,
  parseReleasedGroupName,
  buildReleasedGroupName,
} from './wait-list.ts'

export interface QueuePosition {
  readonly lane: number
  readonly share: Share
  /** The ready lane to which a held key returns. It defaults to `lane`. */
  readonly home?: number
  /** Whether the key goes to the front of its flow. */
  readonly isFirst?: boolean
}

/** The flow of the keys that `promote` has moved. It takes turns with the flow of `noShare`. */
const promotedShare: Share = { among: '', key: 'promoted', weight: 1 }

export class ReadyLanes {
  readonly #laneCount: number
  readonly #ready = new Map<string, Flow>()
  readonly #lanes: Lanes
  /** The taken keys, each with the wait list that it had been released from, or ''. */
  readonly #taken = new Map<string, string>()
  /** Keys on wait lists. */
  readonly #held = new Map<string, Flow>()
  readonly #waitLists = new Map<string, Lanes>()
  /** The `home` lane of each held key for which that differs from its lane on the wait list. */
  readonly #homes = new Map<string, number>()
  /** Returns the operator's override of a fairness key's weight, or 0 if there is none. */
  weightOf: (among: string, key: string) => number = () => 0
  /** Called for each key that leaves a wait list. */
  onUnhold: (key: string) => void = () => {}
  /** Called for each key that is dequeued by `leave` or `forget`. */
  onLeave: ((key: string) => void) | undefined
  /** Called for each task's timer that is taken from the timing wheel. */
  onCollect: ((key: string, dueMs: number) => void) | undefined

  constructor(laneCount: number) {
    this.#laneCount = laneCount
    this.#lanes = this.#newLanes('', this.#ready)
  }

  /** The number of ready keys. */
  get size(): number {
    return this.#ready.size
  }

  /** The number of keys on all wait lists. */
  get heldSize(): number {
    return this.#held.size
  }

  /** Counts the ready keys without a fairness key, apart from those of the last lane. */
  countUnkeyedBelow(lastLane: number): number {
    return this.#lanes.sizeOf(noShare.among) - this.#lanes.queue(lastLane).sizeOf(noShare.among)
  }

  has(key: string): boolean {
    return this.#ready.has(key) || this.#taken.has(key) || this.#held.has(key)
  }

  /** Adds a key to a ready lane, unless it is already ready, taken or held. */
  add(key: string, lane: number, share: Share = noShare): void {
    if (!this.has(key)) this.#ready.set(key, this.#lanes.queue(lane).add(key, share))
  }

  /** The non-empty lanes, most urgent first, of a wait list or of the ready keys. */
  lanes(waitList = ''): number[] {
    return this.#lanesOf(waitList)?.lanes() ?? []
  }

  laneSize(lane: number, waitList = ''): number {
    return this.#lanesOf(waitList)?.queue(lane).size ?? 0
  }

  /** Returns the key that would be taken next from a lane, or undefined if the lane is empty. */
  peek(lane: number, waitList = ''): string | undefined {
    return this.#lanesOf(waitList)?.queue(lane).first()
  }

  /** Guesses the next `count` keys that will leave a lane. */
  listNext(lane: number, count: number, waitList = ''): string[] {
    return this.#lanesOf(waitList)?.queue(lane).listNext(count) ?? []
  }

  /** Takes the first key of a lane, or returns undefined if the lane is empty. */
  take(lane: number): string | undefined {
    const key = this.#lanes.queue(lane).take()
    if (key === undefined) return undefined
    this.#taken.set(key, originOf(leave(this.#ready, key)))
    return key
  }

  /** Clears a key's taken mark, and returns whether it had one. */
  clearTaken(key: string): boolean {
    return this.#taken.delete(key)
  }

  /** Puts a taken key back at the front of its lane. */
  putBack(key: string, lane: number, share: Share = noShare): void {
    this.#taken.delete(key)
    if (!this.#ready.has(key)) this.#ready.set(key, this.#lanes.queue(lane).add(key, share, true))
  }

  /** Lets a ready key without a fairness key pass the others of its lane. */
  promote(key: string, lane: number): void {
    if (this.#ready.get(key)?.group.name !== '') return
    leave(this.#ready, key)
    this.add(key, lane, promotedShare)
  }

  /** Moves a ready key to the front of its flow if it may pass the first key there. */
  moveToFront(key: string, mayPass: (first: string) => boolean): boolean {
    const flow = this.#ready.get(key)
    if (flow === undefined || !mayPass(flow.group.queue.firstOf(flow) ?? key)) return false
    flow.group.queue.moveToFront(key, flow)
    return true
  }

  /** Whether a taken key had been released from a wait list. */
  wasReleased(key: string): boolean {
    return (this.#taken.get(key) ?? '') !== ''
  }

  /** Moves a taken key to the wait list `name`. */
  hold(key: string, name: string, { lane, share, home = lane, isFirst }: QueuePosition): void {
    const origin = this.#taken.get(key)
    assert(origin !== undefined, 'READY-1: only a taken key is held', () => key)
    this.#taken.delete(key)
    let waitList = this.#waitLists.get(name)
    if (waitList === undefined) {
      waitList = this.#newLanes(name, this.#held)
      this.#waitLists.set(name, waitList)
    }
    const atWork = isWaitList(name, 'work')
    // Keep the origin, so that the key still counts as released when a worker pulls it.
    const heldAs =
      atWork && origin !== '' ? { ...share, among: buildReleasedGroupName(origin) } : share
    // A key that returns to the same wait list has waited longest, so it goes first.
    this.#held.set(key, waitList.queue(lane).add(key, heldAs, isFirst || origin === name))
    if (home !== lane) this.#homes.set(key, home)
  }

  /** Puts a key that is not queued yet directly on a wait list. */
  park(key: string, name: string, position: QueuePosition): void {
    if (this.has(key)) return
    this.#taken.set(key, '')
    this.hold(key, name, position)
  }

  /** The wait list that holds a key, if any. */
  waitListOf(key: string): string | undefined {
    return this.#held.get(key)?.group.queue.waitList
  }

  /** The non-empty wait lists. */
  waitLists(): string[] {
    return [...this.#waitLists.keys()]
  }

  /**
   * Counts the keys on a wait list, optionally only those of the group `among` (`namespace/queue`).
   */
  heldCount(waitList: string, among?: string): number {
    const held = this.#waitLists.get(waitList)
    if (held === undefined || among === undefined) return held?.size ?? 0
    return held.sizeOf(among) + held.sizeOf(buildApartGroupName(among))
  }

  /** Counts the keys that were released from a wait list and are still in the ready lanes. */
  releasedCount(waitList: string): number {
    return this.#lanes.sizeOf(buildReleasedGroupName(waitList))
  }

  /** Moves up to `limit` keys from one lane of a wait list to the ready lanes; returns how many. */
  release({ waitList, lane }: { waitList: string; lane: number }, limit: number): number {
    for (let released = 0; released < limit; released += 1) {
      const queue = this.#waitLists.get(waitList)?.queue(lane)
      const key = queue?.take()
      if (key === undefined) return released
      this.releaseKey(key, lane)
    }
    return limit
  }

  /** Moves a key from the given lane of its wait list to the ready lanes, if it is held. */
  releaseKey(key: string, lane: number): void {
    const flow = this.#held.get(key)
    if (flow === undefined) return
    const home = this.#homes.get(key) ?? lane
    const among = buildReleasedGroupName(flow.group.queue.waitList)
    this.unhold(key)
    this.add(key, home, { among, key: flow.name, weight: flow.weight })
  }

  /** Takes a held or ready key; returns whether it was either. */
  takeKey(key: string): boolean {
    const origin = originOf(this.#held.get(key))
    if (!this.unhold(key) && leave(this.#ready, key) === undefined) return false
    this.#taken.set(key, origin)
    return true
  }

  /** Removes a key from its wait list; returns whether it was on one. */
  unhold(key: string): boolean {
    const flow = leave(this.#held, key)
    if (flow === undefined) return false
    this.#homes.delete(key)
    const { waitList } = flow.group.queue
    if (this.heldCount(waitList) === 0) this.#waitLists.delete(waitList)
    this.onUnhold(key)
    return true
  }

  /** Dequeues a key that will be added again, perhaps to another lane. A taken key stays taken. */
  leave(key: string): void {
    leave(this.#ready, key)
    this.unhold(key)
    this.onLeave?.(key)
  }

  /** Removes a key entirely. */
  forget(key: string): void {
    this.#taken.delete(key)
    this.leave(key)
  }

  checkInvariants(): void {
    checkFlows(this.#ready)
    checkFlows(this.#held)
    assert(this.#lanes.size === this.#ready.size, 'the lanes count their keys')
    for (const key of this.#ready.keys()) {
      assert(!this.#taken.has(key), 'READY-1: a ready key is not taken', () => key)
      assert(!this.#held.has(key), 'READY-1: a ready key is not held', () => key)
    }
    let held = 0
    for (const [name, waitList] of this.#waitLists) {
      assert(waitList.size > 0, 'READY-4: an empty wait list is removed', () => name)
      held += waitList.size
    }
    for (const key of this.#held.keys()) {
      assert(!this.#taken.has(key), 'READY-1: held and nothing else', () => key)
    }
    assert(held === this.#held.size, 'READY-4: a held key is on one wait list')
    for (const key of this.#homes.keys()) {
      assert(this.#held.has(key), 'only a held key has a home lane', () => key)
    }
  }

  #lanesOf(name: string): Lanes | undefined {
    return name === '' ? this.#lanes : this.#waitLists.get(name)
  }

  #newLanes(name: string, where: FlowsByKey): Lanes {
    const weightOf = (among: string, key: string): number => this.weightOf(among, key)
    return new Lanes(this.#laneCount, () => new FairQueue(name, where, weightOf))
  }
}

/** One fair queue per lane, created on first use. */
class Lanes {
  readonly #queues: (FairQueue | undefined)[]
  readonly #newQueue: () => FairQueue

  constructor(laneCount: number, newQueue: () => FairQueue) {
    this.#queues = Array.from({ length: laneCount }, () => undefined)
    this.#newQueue = newQueue
  }

  get size(): number {
    return this.#queues.reduce((sum, queue) => sum + (queue?.size ?? 0), 0)
  }

  sizeOf(among: string): number {
    return this.#queues.reduce((sum, queue) => sum + (queue?.sizeOf(among) ?? 0), 0)
  }

  lanes(): number[] {
    const lanes: number[] = []
    for (let lane = this.#queues.length - 1; lane >= 0; lane -= 1) {
      if ((this.#queues[lane]?.size ?? 0) > 0) lanes.push(lane)
    }
    return lanes
  }

  queue(lane: number): FairQueue {
    assert(lane >= 0 && lane < this.#queues.length, 'there is such a lane', () => lane)
    return (this.#queues[lane] ??= this.#newQueue())
  }
}

/** Returns the wait list from which this flow's keys were released, or '' if there is none. */
function originOf(flow: Flow | undefined): string {
  return parseReleasedGroupName(flow?.group.name ?? '')
}

function checkFlows(where: FlowsByKey): void {
  const live = new Map<Flow, number>()
  for (const flow of where.values()) live.set(flow, (live.get(flow) ?? 0) + 1)
  for (const [flow, count] of live) {
    assert(flow.live === count, 'a flow counts its keys', () => flow.name)
    assert(
      flow.keys.length <= 2 * count + deadEntriesMin,
      'READY-3: dead entries go',
      () => flow.name,
    )
    let found = 0
    for (const key of new Set(flow.keys)) if (where.get(key) === flow) found += 1
    assert(found === count, 'READY-2: a waiting key has an entry', () => flow.name)
  }
}

/** Removes a key from its flow and returns that flow, if the key was waiting in one. */
function leave(where: Map<string, Flow>, key: string): Flow | undefined {
  const flow = where.get(key)
  if (flow === undefined) return undefined
  where.delete(key)
  flow.group.queue.recordRemoval(flow)
  return flow
}
