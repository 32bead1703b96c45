// Takes one shard's ready tasks for the slots of an executor, and leaves slots to the more urgent
// tasks of the shards that share them (TURN-5). While all ready tasks have the same priority there
// is nothing to decide here, and the order in which the node runs its shards lets them take turns.

import { isLoadingTimers } from '#engine/shard/due-index-loader'
import type { TaskRecord } from '#machine'
import { type Contender, LaneTurns, type LaneSet } from './lane-turns.ts'

export class SlotLanes {
  readonly #turns: LaneTurns
  readonly #laneSet: LaneSet
  #isContested = false
  #nowMs = 0
  /** The lanes of the tasks that were taken since `begin`. */
  #dealt: number[] = []

  constructor(shard: Contender, turns = new LaneTurns()) {
    this.#turns = turns
    this.#laneSet = { shard, waitList: '', sinceMs: new Map() }
  }

  /** The number of shards that share the slots. */
  get shardCount(): number {
    return this.#turns.laneSets.size
  }

  /** Whether one of those shards is still loading its backlog. */
  get isAnyLoading(): boolean {
    return [...this.#turns.laneSets].some(({ shard }) => isLoadingTimers(shard.due().machine))
  }

  /** Must be called when the leadership begins, and `leave` when it ends. */
  join(): void {
    this.#turns.laneSets.add(this.#laneSet)
  }

  leave(): void {
    this.#turns.laneSets.delete(this.#laneSet)
  }

  /** Begins the shard's turn. Returns whether several priorities compete for the slots. */
  begin(nowMs: number): boolean {
    this.#nowMs = nowMs
    this.#isContested = this.#turns.hasSeveralLanes()
    return this.#isContested
  }

  /** Takes up to `limit` tasks, if they belong to the next `room` tasks of all shards. */
  take(limit: number, room: number, asOfMs: number): TaskRecord[] {
    const due = this.#laneSet.shard.due()
    if (!this.#isContested) return due.takeReady(limit, asOfMs)
    const lanes = this.#turns.deal(this.#laneSet, room, this.#nowMs, limit)
    this.#dealt.push(...lanes)
    return lanes.flatMap((lane) => due.takeReady(1, asOfMs, lane))
  }

  /** Ends the turn. Returns whether tasks may have been left behind for those of other shards. */
  end(): boolean {
    if (!this.#isContested) return false
    this.#turns.endTurn(this.#laneSet, this.#dealt, this.#nowMs)
    this.#dealt = []
    return this.#laneSet.shard.due().readyCount > 0
  }
}
