// A fair queue of task keys (deficit round robin), so that one large backlog cannot starve others.
// It has two levels. A group holds the tasks of one user queue, and groups take turns. Within a
// group, a flow holds the tasks with one fairness key in FIFO order, and each flow is served
// `weight` times in a row. Tasks without a fairness key share one flow, at no extra cost.
//
// Removal is lazy. The owner's `where` map says which keys are still waiting, and all other entries
// are dead. A dead entry is dropped when it reaches the front, or when dead entries outnumber live
// ones.
//   READY-5. While two fairness keys of a queue have waiting tasks, they are served in proportion
//       to their weights.

import { assert } from '#base/assert'
import { Deque } from './deque.ts'

/** Identifies a flow and its share of a queue's capacity. */
export interface Share {
  /** The name of the flow's group, `namespace/queue`. Groups take equal turns. */
  readonly among: string
  readonly key: string
  /** The number of consecutive turns that the flow gets, at least 1. */
  readonly weight: number
}

export const noShare: Share = { among: '', key: '', weight: 1 }

/** Up to this many dead entries or empty members are not worth a compaction. */
export const deadEntriesMin = 16

interface Member {
  /** The number of waiting keys. */
  live: number
  /** The number of turns left before the next member is served. */
  credit: number
  weight: number
}

class RoundRobin<M extends Member> {
  readonly #ring = new Deque<M>()
  #live = 0

  /** Returns the member to serve next, or undefined if none has waiting keys. */
  first(): M | undefined {
    for (;;) {
      const member = this.#ring.first()
      if (member === undefined || member.live > 0) return member
      this.#ring.shift()
    }
  }

  /**
   * Adds a new member. A member that has left is never added again, because its flow or group is
   * recreated when it is needed.
   */
  enter(member: M, isFirst: boolean): void {
    this.#live += 1
    if (this.#ring.length > 2 * this.#live + deadEntriesMin)
      this.#ring.keepOnly(({ live }) => live > 0)
    member.credit = member.weight
    if (isFirst) this.#ring.unshift(member)
    else this.#ring.push(member)
  }

  /** Lists up to `limit` members in the order of their turns. */
  listNext(limit: number): M[] {
    const members: M[] = []
    for (const member of this.#ring) if (member.live > 0 && members.push(member) >= limit) break
    return members
  }

  leave(): void {
    this.#live -= 1
  }

  /** Charges the first member for one turn. */
  spend(member: M): void {
    assert(this.#ring.first() === member, 'only the first member is served')
    member.credit -= 1
    if (member.credit > 0) return
    member.credit = member.weight
    if (this.#ring.length === 1) return
    this.#ring.shift()
    this.#ring.push(member)
  }
}

/** The waiting task keys of one fairness key. */
export interface Flow extends Member {
  readonly keys: Deque<string>
  readonly group: Group
  readonly name: string
}

interface Group extends Member {
  readonly flows: Map<string, Flow>
  readonly turns: RoundRobin<Flow>
  readonly queue: FairQueue
  readonly name: string
}

/** The flow in which each key waits now. */
export type FlowsByKey = ReadonlyMap<string, Flow>

/**
 * Returns the operator's override of a fairness key's weight, or 0 to use the task's own weight.
 */
export type WeightOf = (among: string, key: string) => number

export class FairQueue {
  /**
   * The name of the wait list whose held-back tasks this queue contains, or '' if it contains ready
   * tasks.
   */
  readonly waitList: string
  readonly #where: FlowsByKey
  readonly #weightOf: WeightOf
  readonly #groups = new Map<string, Group>()
  readonly #turns = new RoundRobin<Group>()
  #live = 0

  constructor(waitList: string, where: FlowsByKey, weightOf: WeightOf) {
    this.waitList = waitList
    this.#where = where
    this.#weightOf = weightOf
  }

  /** The number of waiting keys. */
  get size(): number {
    return this.#live
  }

  /** Returns the number of waiting keys in one group. */
  sizeOf(among: string): number {
    return this.#groups.get(among)?.live ?? 0
  }

  /** Adds a key to its flow. The caller must record the returned flow in `where`. */
  add(key: string, share: Share, isFirst = false): Flow {
    const flow = this.#findOrCreateFlow(share)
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

  /** Returns the key that `take` would remove next. */
  first(): string | undefined {
    return this.#firstFlow()?.keys.first()
  }

  /** Returns the first key of a flow that has waiting keys. */
  firstOf(flow: Flow): string | undefined {
    this.#dropDeadFront(flow)
    return flow.keys.first()
  }

  /** Moves a waiting key to the front of its flow. Its old entry dies when it is taken. */
  moveToFront(key: string, flow: Flow): void {
    flow.keys.unshift(key)
    if (hasManyDead(flow)) this.#compact(flow)
  }

  /** Guesses the next `count` keys that will be taken. It ignores the weights. */
  listNext(count: number): string[] {
    const groups = this.#turns.listNext(count)
    return groups.flatMap((group) => {
      const flows = group.turns.listNext(count / groups.length)
      const perFlow = Math.ceil(count / groups.length / flows.length)
      return flows.flatMap((flow) => {
        const keys: string[] = []
        for (const key of flow.keys) {
          if (this.#where.get(key) === flow && keys.push(key) >= perFlow) break
        }
        return keys
      })
    })
  }

  /** Takes the first key. The caller must delete it from `where`, then call `recordRemoval`. */
  take(): string | undefined {
    const flow = this.#firstFlow()
    if (flow === undefined) return undefined
    const key = flow.keys.shift()
    flow.group.turns.spend(flow)
    this.#turns.spend(flow.group)
    return key
  }

  /** Accounts for a key, taken or not, that the caller has deleted from `where`. */
  recordRemoval(flow: Flow): void {
    const { group } = flow
    assert(flow.live > 0, 'only a waiting key leaves', () => flow.name)
    flow.live -= 1
    group.live -= 1
    this.#live -= 1
    if (flow.live === 0) {
      group.turns.leave()
      group.flows.delete(flow.name)
    } else if (hasManyDead(flow)) {
      // On a Raft follower keys leave in the order in which they arrived, so dropping the dead
      // entries at the front is usually enough.
      this.#dropDeadFront(flow)
      if (hasManyDead(flow)) this.#compact(flow)
    }
    if (group.live === 0) {
      this.#turns.leave()
      this.#groups.delete(group.name)
    }
  }

  #firstFlow(): Flow | undefined {
    const flow = this.#turns.first()?.turns.first()
    if (flow !== undefined) this.#dropDeadFront(flow)
    return flow
  }

  #dropDeadFront(flow: Flow): void {
    for (;;) {
      const key = flow.keys.first()
      assert(key !== undefined, 'READY-2: a waiting key has an entry', () => flow.name)
      if (this.#where.get(key) === flow) return
      flow.keys.shift()
    }
  }

  #findOrCreateFlow(share: Share): Flow {
    let group = this.#groups.get(share.among)
    if (group === undefined) {
      const turns = new RoundRobin<Flow>()
      group = {
        flows: new Map(),
        turns,
        queue: this,
        name: share.among,
        live: 0,
        credit: 0,
        weight: 1,
      }
      this.#groups.set(share.among, group)
    }
    let flow = group.flows.get(share.key)
    if (flow === undefined) {
      flow = { keys: new Deque(), group, name: share.key, live: 0, credit: 0, weight: share.weight }
      group.flows.set(share.key, flow)
    }
    if (share !== noShare) {
      flow.weight = this.#weightOf(share.among, share.key) || share.weight
    }
    return flow
  }

  /** Removes a flow's dead and duplicate entries. */
  #compact(flow: Flow): void {
    const seen = new Set<string>()
    flow.keys.keepOnly((key) => {
      if (this.#where.get(key) !== flow || seen.has(key)) return false
      seen.add(key)
      return true
    })
  }
}

function hasManyDead({ keys, live }: Flow): boolean {
  return keys.length > 2 * live + deadEntriesMin
}
