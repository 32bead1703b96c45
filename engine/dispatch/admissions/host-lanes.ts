// Lets one shard's wait lists for hosts compete with those of the node's other shards, so that a
// host's free connections go to the most urgent tasks of any shard (TURN-5). Without this, a shard
// would always take back the admissions that its own attempts have just freed.

import { type LeadingShard, LaneTurns, type LaneSet } from '../slots/lane-turns.ts'

/** The turns at each host, or route of a host, for which tasks wait. A node's shards share them. */
export type HostTurns = Map<string, LaneTurns>

interface Place {
  readonly target: string
  readonly turns: LaneTurns
  readonly laneSet: LaneSet
}

export class HostLanes {
  readonly #shard: LeadingShard
  readonly #turns: HostTurns
  /** This shard's lane sets, keyed by wait list. */
  readonly #places = new Map<string, Place>()
  /**
   * The number of tasks that this pass has released for each target. Several queues may wait for
   * one host, and each would otherwise release a task for the same free connection.
   */
  readonly #released = new Map<string, number>()
  /**
   * Each target's last result of `countAhead`. Counting visits every shard's wait lists, and a
   * burst would repeat that for each of its tasks. Another queue, priority or pass counts anew.
   */
  readonly #ahead = new Map<string, { waitList: string; priority: number; count: number }>()

  constructor(shard: LeadingShard, turns: HostTurns) {
    this.#shard = shard
    this.#turns = turns
  }

  /** Starts a scheduler pass. */
  begin(): void {
    if (this.#ahead.size > 0) this.#ahead.clear()
    if (this.#released.size > 0) this.#released.clear()
  }

  /** Makes a wait list known to the other shards. `target` names its current bottleneck. */
  join(waitList: string, target: string): Place {
    const known = this.#places.get(waitList)
    if (known?.target === target) return known
    this.leave(waitList)
    const turns = this.#turns.get(target) ?? new LaneTurns()
    const place = { target, turns, laneSet: { shard: this.#shard, waitList, sinceMs: new Map() } }
    turns.laneSets.add(place.laneSet)
    this.#turns.set(target, turns)
    this.#places.set(waitList, place)
    return place
  }

  /** Counts the node's waiting tasks that go before a task which has not waited yet. */
  countAhead(waitList: string, target: string, priority: number, nowMs: number): number {
    const turns = this.#turns.get(target)
    if (turns === undefined) return 0
    const last = this.#ahead.get(target)
    if (last?.waitList === waitList && last.priority === priority) return last.count
    const count = turns.countAhead(this.#places.get(waitList)?.laneSet, priority, nowMs)
    this.#ahead.set(target, { waitList, priority, count })
    return count
  }

  /** Releases the wait list's part of `room`. Returns whether room was left for other lane sets. */
  release(waitList: string, target: string, room: number, nowMs: number): boolean {
    const { turns, laneSet } = this.join(waitList, target)
    const before = this.#released.get(target) ?? 0
    if (room <= before) return false
    const due = this.#shard.due()
    const lanes = turns.deal(laneSet, room - before, nowMs)
    for (const lane of lanes) due.release(waitList, 1, lane)
    turns.endTurn(laneSet, lanes, nowMs)
    this.#released.set(target, before + lanes.length)
    return before + lanes.length < room && due.lanes.parkedCount(waitList) > 0
  }

  leave(waitList: string): void {
    const place = this.#places.get(waitList)
    if (place === undefined) return
    const { target, turns, laneSet } = place
    this.#places.delete(waitList)
    turns.laneSets.delete(laneSet)
    if (turns.laneSets.size === 0) this.#turns.delete(target)
  }
}
