// One line of keys in which nobody's number keeps others waiting: queues take turns, and within a
// queue its fairness keys, each as often in a row as its weight says (deficit round robin). The
// keys of one flow come first in, first out.
// Owns: whose turn it is.  Does not: know which keys wait; who owns the line says so by `where`.
// What is not there any more is a dead entry that goes when it reaches the front, or when the dead
// are more than the living.
//   READY-5. While two keys of a queue have tasks waiting, they have turns by their weights.
// Tasks that name no key share one flow, whatever their queue is: they cost nothing more.

import { assert } from '#base/assert'
import { Deque } from './deque.ts'

/** Who shares the capacity of what with whom. */
export interface Share {
  /** These take turns one by one: `namespace/queue`. */
  readonly among: string
  readonly key: string
  /** Turns in a row, at least 1. */
  readonly weight: number
}

export const noShare: Share = { among: '', key: '', weight: 1 }

/** Dead entries, or members without keys, that are not worth a walk over all of them. */
export const deadKept = 16

interface Member {
  /** Keys that wait. */
  live: number
  /** Turns that it has left. */
  credit: number
  weight: number
}

class Turns<M extends Member> {
  readonly #ring = new Deque<M>()
  #live = 0

  /** Whose turn it is; undefined: nobody waits. */
  first(): M | undefined {
    for (;;) {
      const member = this.#ring.first()
      if (member === undefined || member.live > 0) return member
      this.#ring.shift()
    }
  }

  /** It waits now. Who had left is another member when it comes again. */
  enter(member: M, isFirst: boolean): void {
    this.#live += 1
    if (this.#ring.length > 2 * this.#live + deadKept) this.#ring.keepOnly(({ live }) => live > 0)
    member.credit = member.weight
    if (isFirst) this.#ring.unshift(member)
    else this.#ring.push(member)
  }

  leave(): void {
    this.#live -= 1
  }

  /** The first one had a turn. */
  spend(member: M): void {
    assert(this.#ring.first() === member, 'only who is first has a turn')
    member.credit -= 1
    if (member.credit > 0) return
    member.credit = member.weight
    if (this.#ring.length === 1) return
    this.#ring.shift()
    this.#ring.push(member)
  }
}

/** Keys that wait under one fairness key, in one line. */
export class Flow implements Member {
  readonly keys = new Deque<string>()
  readonly group: Group
  readonly name: string
  live = 0
  credit = 0
  weight: number

  constructor(group: Group, { key, weight }: Share) {
    this.group = group
    this.name = key
    this.weight = weight
  }
}

class Group implements Member {
  readonly flows = new Map<string, Flow>()
  readonly turns = new Turns<Flow>()
  readonly line: Line
  readonly name: string
  readonly weight = 1
  live = 0
  credit = 0

  constructor(line: Line, name: string) {
    this.line = line
    this.name = name
  }
}

/** Says where a key waits now. */
export type Whereabouts = ReadonlyMap<string, Flow>

/** An operator's word on a key's weight; 0: none, the tasks' own counts. */
export type WeightOf = (among: string, key: string) => number

export class Line {
  /** Where it stands. */
  readonly place: string
  readonly #where: Whereabouts
  readonly #weightOf: WeightOf
  readonly #groups = new Map<string, Group>()
  readonly #turns = new Turns<Group>()
  #live = 0

  constructor(place: string, where: Whereabouts, weightOf: WeightOf) {
    this.place = place
    this.#where = where
    this.#weightOf = weightOf
  }

  /** Keys that wait. */
  get size(): number {
    return this.#live
  }

  /** Of those that share `among`. */
  sizeOf(among: string): number {
    return this.#groups.get(among)?.live ?? 0
  }

  /** The caller notes the flow as the whereabouts of the key. */
  add(key: string, share: Share, isFirst = false): Flow {
    const flow = this.#flowOf(share)
    const { group } = flow
    if (isFirst) flow.keys.unshift(key)
    else flow.keys.push(key)
    flow.live += 1
    group.live += 1
    this.#live += 1
    if (flow.live === 1) group.turns.enter(flow, isFirst)
    if (group.live === 1) this.#turns.enter(group, isFirst)
    return flow
  }

  /** The key that is taken next. */
  first(): string | undefined {
    return this.#firstFlow()?.keys.first()
  }

  /** Takes the first key; the caller forgets its whereabouts and says that it has `left`. */
  take(): string | undefined {
    const flow = this.#firstFlow()
    if (flow === undefined) return undefined
    const key = flow.keys.shift()
    flow.group.turns.spend(flow)
    this.#turns.spend(flow.group)
    return key
  }

  /** A key does not wait here any more, taken or not; its whereabouts are forgotten already. */
  left(flow: Flow): void {
    const { group } = flow
    assert(flow.live > 0, 'only who waited leaves', () => flow.name)
    flow.live -= 1
    group.live -= 1
    this.#live -= 1
    if (flow.live === 0) {
      group.turns.leave()
      group.flows.delete(flow.name)
    } else if (flow.keys.length > 2 * flow.live + deadKept) {
      this.#compact(flow)
    }
    if (group.live === 0) {
      this.#turns.leave()
      this.#groups.delete(group.name)
    }
  }

  #firstFlow(): Flow | undefined {
    const flow = this.#turns.first()?.turns.first()
    if (flow === undefined) return undefined
    for (;;) {
      const key = flow.keys.first()
      assert(key !== undefined, 'READY-2: a waiting key has an entry', () => flow.name)
      if (this.#where.get(key) === flow) return flow
      flow.keys.shift()
    }
  }

  #flowOf(share: Share): Flow {
    let group = this.#groups.get(share.among)
    if (group === undefined) {
      group = new Group(this, share.among)
      this.#groups.set(share.among, group)
    }
    let flow = group.flows.get(share.key)
    if (flow === undefined) {
      flow = new Flow(group, share)
      group.flows.set(share.key, flow)
    }
    if (share !== noShare) {
      flow.weight = this.#weightOf(share.among, share.key) || share.weight
    }
    return flow
  }

  /** Keeps the first entry of each key that waits here. */
  #compact(flow: Flow): void {
    const kept = new Set<string>()
    flow.keys.keepOnly((key) => {
      if (this.#where.get(key) !== flow || kept.has(key)) return false
      kept.add(key)
      return true
    })
  }
}
