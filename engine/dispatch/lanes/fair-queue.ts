// The tasks of one lane, in the order in which they leave it. Queues take turns (turns.ts), within
// a queue its flows do (origin.ts), and within a flow the fairness keys. The tasks of one key leave
// in the order of arrival. Each busy host of a queue has a flow, so without the first level a queue
// with a hundred of them would start a hundred tasks for each task of another queue.
//
// A task is only an id here, which is linked to its neighbours in columns that all lanes share.
//   READY-5. While two fairness keys of a queue have waiting tasks, they are served in proportion
//       to their weights.

import { assert, defined } from '#base/assert'
import { noId, NumberColumn, setElement } from '#base/compact/columns'
import { keyOfOrigin, type Origin, queueOfOrigin } from './origin.ts'
import { Rotation, type TurnTaker } from './turns.ts'

/** Says with whom a task takes turns. */
export interface Share {
  readonly origin: Origin
  readonly key: string
  /** The number of consecutive turns that the key gets, at least 1. */
  readonly weight: number
  /** Whether the task has an ordering key, and must therefore stay in memory. */
  readonly isOrdered?: boolean
}

export const noShare: Share = { origin: { type: 'queue', queue: '' }, key: '', weight: 1 }
/** Stands for all fairness keys that found no memory (BACKLOG-6). No user's key looks like it. */
const overflowKey = '\noverflow'

/** The tasks of one fairness key. */
export interface KeyTasks extends TurnTaker {
  readonly name: string
  readonly flow: Flow
  weight: number
  firstId: number
  lastId: number
}

/** The tasks of one origin. */
interface Flow extends TurnTaker {
  readonly name: string
  readonly origin: Origin
  readonly lane: FairQueue
  readonly queue: QueueTasks
  readonly keys: Map<string, KeyTasks>
  readonly turns: Rotation<KeyTasks>
  count: number
}

/** The tasks of one `namespace/queue`. */
interface QueueTasks extends TurnTaker {
  readonly name: string
  readonly turns: Rotation<Flow>
}

/** What all lanes of a shard share. */
export class LaneStorage {
  readonly previous: NumberColumn = new NumberColumn()
  readonly next: NumberColumn = new NumberColumn()
  /** Says where each id waits. */
  readonly places: (KeyTasks | undefined)[] = []
  /** The number of `KeyTasks` in all lanes. */
  keyCount = 0
  /** The flows that have several keys. */
  readonly keyedFlows: Set<Flow> = new Set()
  /** Returns the operator's override of a fairness key's weight, or 0 if there is none. */
  weightOf: (queue: string, key: string) => number = () => 0
}

export class FairQueue {
  /** The wait list to which the lane belongs, or '' if its tasks are ready. */
  readonly waitList: string
  size = 0
  readonly #storage: LaneStorage
  readonly #flows = new Map<string, Flow>()
  readonly #queues = new Map<string, QueueTasks>()
  readonly #turns = new Rotation<QueueTasks>()
  /**
   * This queue goes next, in a slot that a blocked backlog has left unused (TURN-7). Nobody else
   * could have had that slot, so the queue keeps its own turn. It is cleared when a task is taken.
   */
  #extraTurn: QueueTasks | undefined

  constructor(waitList: string, storage: LaneStorage) {
    this.waitList = waitList
    this.#storage = storage
  }

  sizeOf(origin: Origin): number {
    return this.#flows.get(keyOfOrigin(origin))?.count ?? 0
  }

  add(id: number, { origin, key, weight }: Share, isFirst = false): void {
    const flow = this.#flows.get(keyOfOrigin(origin)) ?? this.#addFlow(origin, isFirst)
    const place = flow.keys.get(key) ?? this.#addKey(flow, key, isFirst)
    if (key !== '')
      place.weight =
        (origin.type === 'queue' && this.#storage.weightOf(origin.queue, key)) || weight
    const { firstId, lastId } = place
    this.#link(place, isFirst ? noId : lastId, id)
    this.#link(place, id, isFirst ? firstId : noId)
    setElement(this.#storage.places, id, place)
    flow.count += 1
    this.size += 1
  }

  /** Lets a wanted `namespace/queue` go next, and returns whether there is one. They take turns. */
  addExtraTurnAmong(isWanted: (queue: string) => boolean): boolean {
    for (const [name, queue] of this.#queues) {
      if (!isWanted(name)) continue
      this.#queues.delete(name)
      this.#queues.set(name, queue)
      this.#extraTurn = queue
      return true
    }
    return false
  }

  /** Returns the id whose turn it is, or `noId`. */
  first(): number {
    return this.#findFirstKey()?.firstId ?? noId
  }

  /** Returns the same, and counts it as a start. The caller must then remove it. */
  takeTurn(): number {
    const place = this.#findFirstKey()
    if (place === undefined) return noId
    const { flow } = place
    flow.turns.charge(place, place.weight)
    flow.queue.turns.charge(flow, 1)
    if (this.#extraTurn === undefined) this.#turns.charge(flow.queue, 1)
    this.#extraTurn = undefined
    return place.firstId
  }

  #findFirstKey(): KeyTasks | undefined {
    return (this.#extraTurn ?? this.#turns.first())?.turns.first()?.turns.first()
  }

  remove(id: number): void {
    const { places, previous, next } = this.#storage
    const place = defined(places[id], 'only a waiting task leaves')
    const { flow } = place
    places[id] = undefined
    this.#link(place, previous.get(id), next.get(id))
    flow.count -= 1
    this.size -= 1
    if (place.firstId !== noId) return
    this.#removeKey(place)
    if (flow.count === 0) this.#removeFlow(flow)
  }

  /** Moves an id ahead of the others with its fairness key, which keeps its turn. */
  moveToFront(id: number, place: KeyTasks): void {
    this.#link(place, this.#storage.previous.get(id), this.#storage.next.get(id))
    this.#link(place, id, place.firstId)
    this.#link(place, noId, id)
  }

  /** Lets the newest `count` keys of a flow share one turn, and all further keys too. */
  mergeKeys(flow: Flow, count: number): void {
    const newest = [...flow.keys.values()].slice(-count)
    const merged = this.#addKey(flow, overflowKey, false)
    for (const place of newest.filter((one) => one !== merged)) {
      for (const id of this.#listIds(place, Infinity)) this.#storage.places[id] = merged
      this.#link(merged, merged.lastId, place.firstId)
      this.#link(merged, place.lastId, noId)
      this.#removeKey(place)
    }
  }

  /** Guesses the next `count` ids that will be taken. It ignores the weights. */
  listNext(count: number): number[] {
    return shareAmong(this.#turns, count, (queue, ofQueue) =>
      shareAmong(queue.turns, ofQueue, (flow, ofFlow) =>
        shareAmong(flow.turns, ofFlow, (place, ofKey) => this.#listIds(place, ofKey)),
      ),
    )
  }

  listAll(): number[] {
    const places = [...this.#flows.values()].flatMap(({ keys }) => [...keys.values()])
    return places.flatMap((place) => this.#listIds(place, Infinity))
  }

  /** Returns whether some tasks of a fairness key may be among those of merged keys. */
  mayHaveMerged(key: string): boolean {
    return this.#flows.values().some(({ keys }) => keys.has(overflowKey) && !keys.has(key))
  }

  listOfKey(key: string): number[] {
    const places = [...this.#flows.values()].flatMap(({ keys }) => keys.get(key) ?? [])
    return places.flatMap((place) => this.#listIds(place, Infinity))
  }

  checkInvariants(): void {
    for (const { keys, count, name } of this.#flows.values()) {
      const linked = [...keys.values()].flatMap((place) =>
        this.#listIds(place, Infinity).filter((id) => this.#storage.places[id] === place),
      )
      assert(linked.length === count, 'READY-2: a waiting task is linked in its lane', () => name)
    }
  }

  #listIds({ firstId }: KeyTasks, limit: number): number[] {
    const { next } = this.#storage
    const ids: number[] = []
    for (let id = firstId; id !== noId && ids.length < limit; id = next.get(id)) ids.push(id)
    return ids
  }

  #link(place: KeyTasks, before: number, after: number): void {
    if (before === noId) place.firstId = after
    else this.#storage.next.set(before, after)
    if (after === noId) place.lastId = before
    else this.#storage.previous.set(after, before)
  }

  #addFlow(origin: Origin, isFirst: boolean): Flow {
    const queueName = queueOfOrigin(origin)
    const queue = this.#queues.get(queueName) ?? this.#addQueue(queueName, isFirst)
    const flow = {
      name: keyOfOrigin(origin),
      origin,
      lane: this,
      queue,
      keys: new Map<string, KeyTasks>(),
      turns: new Rotation<KeyTasks>(),
      count: 0,
      turnMs: 0,
      startCount: 0,
      heapIndex: -1,
    }
    this.#flows.set(flow.name, flow)
    queue.turns.add(flow, isFirst)
    return flow
  }

  #addQueue(name: string, isFirst: boolean): QueueTasks {
    const queue = { name, turns: new Rotation<Flow>(), turnMs: 0, startCount: 0, heapIndex: -1 }
    this.#queues.set(name, queue)
    this.#turns.add(queue, isFirst)
    return queue
  }

  #removeFlow(flow: Flow): void {
    const { queue } = flow
    this.#flows.delete(flow.name)
    queue.turns.remove(flow)
    if (queue.turns.first() !== undefined) return
    this.#queues.delete(queue.name)
    this.#turns.remove(queue)
    if (this.#extraTurn === queue) this.#extraTurn = undefined
  }

  #removeKey(place: KeyTasks): void {
    const { flow } = place
    this.#storage.keyCount -= 1
    flow.turns.remove(place)
    flow.keys.delete(place.name)
    if (flow.keys.size === 1) this.#storage.keyedFlows.delete(flow)
  }

  #addKey(flow: Flow, name: string, isFirst: boolean): KeyTasks {
    // Even if there is memory again, the key may have earlier tasks in the overflow.
    const overflow = flow.keys.get(overflowKey)
    if (overflow !== undefined) return overflow
    const place = {
      name,
      flow,
      weight: 1,
      firstId: noId,
      lastId: noId,
      turnMs: 0,
      startCount: 0,
      heapIndex: -1,
    }
    this.#storage.keyCount += 1
    flow.keys.set(name, place)
    if (flow.keys.size === 2) this.#storage.keyedFlows.add(flow)
    flow.turns.add(place, isFirst)
    return place
  }
}

/** Divides `count` evenly among a rotation's next members, and lists the ids of each. */
function shareAmong<T extends TurnTaker>(
  rotation: Rotation<T>,
  count: number,
  listIds: (member: T, count: number) => number[],
): number[] {
  const members = rotation.listNext(count)
  return members.flatMap((member) => listIds(member, count / members.length))
}
