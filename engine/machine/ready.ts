// What is due and waits to be handed out by the leader: lanes by urgency, each a line with turns.
// Owns: hints.  Does not: know what is true; who takes a key judges it by the record.
// A follower never takes: keys leave the set when their grant applies.
//   READY-1. A key is ready, or taken, or held, or none of it; never two of them.
//   READY-2. Every ready or held key has an entry in a lane.
//   READY-3. A flow has at most twice as many entries as keys that wait, and a constant.
//   READY-4. A held key is at one place, and comes back when that is released or its record
//       changes.

import { assert } from '#base/assert'
import { deadKept, type Flow, Line, noShare, type Share, type Whereabouts } from './fair-queue.ts'

/** Some of what is due, and how much there is of it. */
export interface DueSample {
  /** Ready or handed out. */
  readonly free: readonly string[]
  readonly freeCount: number
  /** Held back by a pause. */
  readonly held: readonly string[]
  readonly heldCount: number
}

/**
 * Places that begin so hold nothing back: what is there waits for a worker that asks for it. No
 * namespace has such a character, and places of pauses begin with one.
 */
export const workerWaitList = 'work|/'

/** What comes back from a place takes turns with the rest as if it were a queue of its own. */
const backFrom = 'back|'

/** Where a key stands in line. */
export interface QueuePosition {
  readonly lane: number
  readonly share: Share
  /** Held there, it comes back to this lane; absent: to the same one. */
  readonly home?: number
}

export class ReadyLanes {
  readonly #laneCount: number
  readonly #ready = new Map<string, Flow>()
  readonly #lanes: Place
  /** Handed out, neither settled nor put back; and from which place it came back, '' from none. */
  readonly #taken = new Map<string, string>()
  /** Kept out of the lanes, each at a place, until that is released. */
  readonly #held = new Map<string, Flow>()
  readonly #places = new Map<string, Place>()
  /** Lanes that held keys come back to, of those for which it is another one. */
  readonly #homes = new Map<string, number>()
  /** Of the held keys, those at places of work. */
  #atWork = 0
  /** An operator's word on the weight of a key in its queue; 0: none. */
  weightOf: (among: string, key: string) => number = () => 0

  constructor(laneCount: number) {
    this.#laneCount = laneCount
    this.#lanes = this.#newPlace('', this.#ready)
  }

  /** Keys that wait. */
  get size(): number {
    return this.#ready.size
  }

  /**
   * At most `limit` keys in all, those that wait longest first; each kind has half of them if there
   * are so many.
   */
  sample(limit: number): DueSample {
    const half = Math.ceil(limit / 2)
    const freeCount = this.#ready.size + this.#taken.size + this.#atWork
    const heldCount = this.#held.size - this.#atWork
    const heldMax = Math.max(limit - freeCount, Math.min(half, heldCount))
    const held = firstOf([this.#keysAt(false)], heldMax)
    const free = firstOf(
      [this.#ready.keys(), this.#taken.keys(), this.#keysAt(true)],
      limit - held.length,
    )
    return { free, freeCount, held, heldCount }
  }

  has(key: string): boolean {
    return this.#ready.has(key) || this.#taken.has(key) || this.#held.has(key)
  }

  /** Does nothing for a key that waits already or was taken and will be settled. */
  add(key: string, lane: number, share: Share = noShare): void {
    if (!this.has(key)) this.#ready.set(key, this.#lanes.line(lane).add(key, share))
  }

  /** Lanes in which keys wait, the most urgent first; `place`: those that are held there. */
  lanes(place = ''): number[] {
    return this.#placeOf(place)?.lanes() ?? []
  }

  /** The key that is taken next from a lane; undefined: the lane is empty. */
  peek(lane: number, place = ''): string | undefined {
    return this.#placeOf(place)?.line(lane).first()
  }

  /** Takes the first key of a lane; undefined: the lane is empty. */
  take(lane: number): string | undefined {
    const key = this.#lanes.line(lane).take()
    if (key === undefined) return undefined
    this.#taken.set(key, originOf(leave(this.#ready, key)))
    return key
  }

  /** It is decided what becomes of a key; true if it was out. */
  settle(key: string): boolean {
    return this.#taken.delete(key)
  }

  /** Back to the front of its lane. */
  putBack(key: string, lane: number, share: Share = noShare): void {
    this.#taken.delete(key)
    if (!this.#ready.has(key)) this.#ready.set(key, this.#lanes.line(lane).add(key, share, true))
  }

  /** Of a key that was taken: it was held at a place, and released. */
  cameBack(key: string): boolean {
    return (this.#taken.get(key) ?? '') !== ''
  }

  /** A key that was taken waits at `place` until that is released. */
  hold(key: string, name: string, { lane, share, home = lane }: QueuePosition): void {
    const origin = this.#taken.get(key)
    assert(origin !== undefined, 'READY-1: what is held was taken', () => key)
    this.#taken.delete(key)
    let place = this.#places.get(name)
    if (place === undefined) {
      place = this.#newPlace(name, this.#held)
      this.#places.set(name, place)
    }
    const atWork = name.startsWith(workerWaitList)
    if (atWork) this.#atWork += 1
    // A worker that asks for it later gets it as what it is: released already.
    const kept = atWork && origin !== '' ? { ...share, among: backFrom + origin } : share
    // What was there before has waited longer than the others.
    this.#held.set(key, place.line(lane).add(key, kept, origin === name))
    if (home !== lane) this.#homes.set(key, home)
  }

  /** A key that does not wait yet waits at a place from now on. */
  park(key: string, name: string, spot: QueuePosition): void {
    if (this.has(key)) return
    this.#taken.set(key, '')
    this.hold(key, name, spot)
  }

  /** Where a key is held; undefined: it is not. */
  placeOf(key: string): string | undefined {
    return this.#held.get(key)?.group.line.place
  }

  /** Places at which keys are held. */
  waitLists(): string[] {
    return [...this.#places.keys()]
  }

  /** `among`: of those that share it only, as `namespace/queue`. */
  heldCount(place: string, among?: string): number {
    const held = this.#places.get(place)
    return (among === undefined ? held?.size : held?.sizeOf(among)) ?? 0
  }

  /** Keys of a place that were released and still wait in the lanes. */
  releasedCount(place: string): number {
    return this.#lanes.sizeOf(backFrom + place)
  }

  /** Puts up to `limit` keys of a lane of a place back among the ready ones; returns how many. */
  release({ place, lane }: { place: string; lane: number }, limit: number): number {
    for (let released = 0; released < limit; released += 1) {
      const line = this.#places.get(place)?.line(lane)
      const key = line?.take()
      if (key === undefined) return released
      const { name, weight } = this.#held.get(key) as Flow
      const home = this.#homes.get(key) ?? lane
      this.unhold(key)
      this.add(key, home, { among: backFrom + place, key: name, weight })
    }
    return limit
  }

  /** Takes the first key of a lane of a place; undefined: none is held there. */
  takeHeld(place: string, lane: number): string | undefined {
    const key = this.#places.get(place)?.line(lane).take()
    if (key === undefined) return undefined
    const origin = originOf(this.#held.get(key))
    this.unhold(key)
    this.#taken.set(key, origin)
    return key
  }

  /** Whether the key was held; it is not any more. */
  unhold(key: string): boolean {
    const flow = leave(this.#held, key)
    if (flow === undefined) return false
    this.#homes.delete(key)
    const { place } = flow.group.line
    if (place.startsWith(workerWaitList)) this.#atWork -= 1
    if (this.heldCount(place) === 0) this.#places.delete(place)
    return true
  }

  /** The key comes again, in another lane. If it is out, it stays so. */
  leave(key: string): void {
    leave(this.#ready, key)
    this.unhold(key)
  }

  /** The key is not to be handed out any more. */
  forget(key: string): void {
    this.#taken.delete(key)
    this.leave(key)
  }

  checkInvariants(): void {
    checkFlows(this.#ready)
    checkFlows(this.#held)
    assert(this.#lanes.size === this.#ready.size, 'the lanes count their keys')
    for (const key of this.#ready.keys()) {
      assert(
        !this.#taken.has(key) && !this.#held.has(key),
        'READY-1: ready and nothing else',
        () => key,
      )
    }
    let held = 0
    let atWork = 0
    for (const [name, place] of this.#places) {
      assert(place.size > 0, 'READY-4: a place is there while keys are', () => name)
      held += place.size
      if (name.startsWith(workerWaitList)) atWork += place.size
    }
    for (const key of this.#held.keys()) {
      assert(!this.#taken.has(key), 'READY-1: held and nothing else', () => key)
    }
    assert(held === this.#held.size, 'READY-4: a held key is at one place')
    for (const key of this.#homes.keys()) {
      assert(this.#held.has(key), 'only what is held comes back', () => key)
    }
    assert(atWork === this.#atWork, 'keys at places of work are counted')
  }

  #placeOf(name: string): Place | undefined {
    return name === '' ? this.#lanes : this.#places.get(name)
  }

  #newPlace(name: string, where: Whereabouts): Place {
    const weightOf = (among: string, key: string): number => this.weightOf(among, key)
    return new Place(this.#laneCount, () => new Line(name, where, weightOf))
  }

  *#keysAt(work: boolean): Iterable<string> {
    for (const [key, flow] of this.#held) {
      if (flow.group.line.place.startsWith(workerWaitList) === work) yield key
    }
  }
}

/** One line for each lane, made when a first key comes. */
class Place {
  readonly #lines: (Line | undefined)[]
  readonly #newLine: () => Line

  constructor(laneCount: number, newLine: () => Line) {
    this.#lines = Array.from({ length: laneCount }, () => undefined)
    this.#newLine = newLine
  }

  get size(): number {
    return this.#lines.reduce((sum, line) => sum + (line?.size ?? 0), 0)
  }

  sizeOf(among: string): number {
    return this.#lines.reduce((sum, line) => sum + (line?.sizeOf(among) ?? 0), 0)
  }

  lanes(): number[] {
    const lanes: number[] = []
    for (let lane = this.#lines.length - 1; lane >= 0; lane -= 1) {
      if ((this.#lines[lane]?.size ?? 0) > 0) lanes.push(lane)
    }
    return lanes
  }

  line(lane: number): Line {
    assert(lane >= 0 && lane < this.#lines.length, 'there is such a lane', () => lane)
    return (this.#lines[lane] ??= this.#newLine())
  }
}

/** The place that a key of this flow was released from; '' : none. */
function originOf(flow: Flow | undefined): string {
  const among = flow?.group.name ?? ''
  return among.startsWith(backFrom) ? among.slice(backFrom.length) : ''
}

function checkFlows(where: Whereabouts): void {
  const live = new Map<Flow, number>()
  for (const flow of where.values()) live.set(flow, (live.get(flow) ?? 0) + 1)
  for (const [flow, count] of live) {
    assert(flow.live === count, 'a flow counts its keys', () => flow.name)
    assert(flow.keys.length <= 2 * count + deadKept, 'READY-3: dead entries go', () => flow.name)
    let found = 0
    for (const key of new Set(flow.keys)) if (where.get(key) === flow) found += 1
    assert(found === count, 'READY-2: a waiting key has an entry', () => flow.name)
  }
}

/** Undefined: it did not wait there. */
function leave(where: Map<string, Flow>, key: string): Flow | undefined {
  const flow = where.get(key)
  if (flow === undefined) return undefined
  where.delete(key)
  flow.group.line.left(flow)
  return flow
}

function firstOf(sets: readonly Iterable<string>[], limit: number): string[] {
  const keys: string[] = []
  for (const set of sets) {
    for (const key of set) {
      if (keys.length >= limit) return keys
      keys.push(key)
    }
  }
  return keys
}
