// Takes one shard's ready tasks for the slots of an executor, and leaves slots to the more urgent
// tasks of the shards that share them (TURN-5). While all ready tasks have the same priority there
// is nothing to decide here, and the order in which the node runs its shards lets them take turns.
//   TURN-7. Tasks that cannot start keep no slot from other queues. A leader learns that a task is
//       blocked only by reading it, which takes many passes for a large backlog. While such passes
//       leave slots unused, the lower priorities of other queues get half of those in each pass.

import { isLoadingTimers } from '#engine/shard/due-index-loader'
import { qualifyQueue, type TaskRecord } from '#machine'
import { type LeadingShard, LaneTurns, type LaneSet } from './lane-turns.ts'

/**
 * A lower lane may hold a blocked backlog too, as when two campaigns are resumed at once. Reading
 * it whole would make the pass long, and hide the lanes below it. So after this many blocked tasks,
 * their queues count as being sorted, and the next lane is tried.
 */
const parkedPerLaneMax = 32

export class SlotLanes {
  readonly #turns: LaneTurns
  readonly #laneSet: LaneSet
  #isContested = false
  #nowMs = 0
  /** The lanes of the tasks that were taken since `begin`. */
  #dealt: number[] = []

  constructor(shard: LeadingShard, turns = new LaneTurns()) {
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

  /** Notes the tasks on which a pass has spent its time instead of filling its slots. */
  noteBlocked(parked: readonly TaskRecord[]): void {
    const { blockedBacklogs } = this.#turns
    for (const { key, definition } of this.#isContested ? parked : []) {
      const queue = qualifyQueue(key, definition.queue)
      blockedBacklogs.set(queue, Math.max(definition.priority, blockedBacklogs.get(queue) ?? 0))
    }
  }

  /** Notes tasks that have held slots in vain, because the coordinator refused them. */
  noteRefused(refused: readonly TaskRecord[]): void {
    this.noteBlocked(refused)
    this.#turns.refusedCount += refused.length
  }

  /**
   * Treats the slots that refused tasks have held as unused ones of this turn (TURN-7). When
   * thousands of urgent tasks have keys that are full, each takes a slot while it asks for its
   * permit. No pass then leaves a slot unused, yet nothing starts, and other queues would wait
   * until all of those tasks have asked. Each refusal counts for one turn only.
   */
  takeAfterRefusals(slots: number, asOfMs: number, admit: (task: TaskRecord) => boolean): void {
    const unusedCount = Math.min(slots, this.#turns.refusedCount)
    this.#turns.refusedCount = 0
    if (unusedCount > 0) this.takeBelowBacklogs(unusedCount, asOfMs, admit)
  }

  /**
   * Takes tasks from below the backlogs that any shard is sorting, for the slots that the turn has
   * left unused (TURN-7). `admit` returns whether a task may start, and parks it otherwise.
   */
  takeBelowBacklogs(
    unusedCount: number,
    asOfMs: number,
    admit: (task: TaskRecord) => boolean,
  ): void {
    const { blockedBacklogs } = this.#turns
    if (blockedBacklogs.size === 0) return
    // Once the urgent tasks fill the slots, or have all been read, priorities are strict again.
    if (unusedCount === 0 || !this.#isContested) return blockedBacklogs.clear()
    const due = this.#laneSet.shard.due()
    const top = Math.max(...blockedBacklogs.values())
    // The other half stays free for the urgent tasks that the next passes may find able to start.
    let room = Math.floor(unusedCount / 2)
    for (const lane of due.lanesInUse().filter((one) => one < top)) {
      // A task must not take a permit or a connection from an unread, more urgent one of its queue.
      const isWanted = (queue: string): boolean => (blockedBacklogs.get(queue) ?? 0) <= lane
      const parked: TaskRecord[] = []
      while (
        room > 0 &&
        parked.length < parkedPerLaneMax &&
        due.lanes.prioritizeQueues(lane, isWanted)
      ) {
        const [task] = due.takeReady(1, asOfMs, lane)
        if (task === undefined) break
        if (admit(task)) room -= 1
        else parked.push(task)
      }
      if (parked.length === parkedPerLaneMax) this.noteBlocked(parked)
    }
  }

  /** Ends the turn. Returns whether tasks may have been left behind for those of other shards. */
  end(): boolean {
    if (!this.#isContested) return false
    this.#turns.endTurn(this.#laneSet, this.#dealt, this.#nowMs)
    this.#dealt = []
    return this.#laneSet.shard.due().readyCount > 0
  }
}
