// Shares one scarce thing of a node, such as its executor's slots or a host's connections, among
// the shards that the node leads. A "lane set" is the place where one shard's tasks wait for that
// thing: its ready lanes, or one of its wait lists. A lane set has a lane for each priority.
//
// Shards plan their grants one after another, and not at all while an entry of theirs is in flight.
// `Turns` therefore plans the priorities of the next starts in advance. A shard that finds room for
// n starts uses those of the first n planned starts that it has tasks for, and leaves the remaining
// room to the others.
//   TURN-5. The shards of a node share its slots and each host's connections by TURN-1 and TURN-2.
//   TURN-6. Within a priority, a lane set that has had no start for a while goes before the others.

import { defined } from '#base/assert'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { type Head, Turns } from '#engine/dispatch/lanes/turns'
import type { TaskRecord } from '#machine'

/** The leader of a shard, as the other shards of its node see it. */
export interface LeadingShard {
  readonly due: () => DueTasks
  readonly agingMsOf: (task: TaskRecord) => number
  /** Returns false if the shard cannot grant leases, so that no room must be left for it. */
  readonly canGrant: () => boolean
}

export interface LaneSet {
  readonly shard: LeadingShard
  /** The wait list, or '' for the ready lanes. */
  readonly waitList: string
  /** For each lane in use, the monotonic time since which it has waited for a start. */
  readonly sinceMs: Map<number, number>
}

interface PlannedStart {
  readonly lane: number
  /** The planned start is ahead of more urgent tasks because of aging. */
  readonly isAged: boolean
}

/**
 * Other shards may pass a lane set of the same priority for this long (TURN-6). Strict turns would
 * leave room unused whenever the next shard has an entry in flight. Without any turns, the shard
 * whose attempts end would take their room back until its backlog is gone. A lane set's wait begins
 * anew with each of its starts.
 */
const patienceMs = 250
/**
 * A lane's description is kept for this long. It costs a read in each shard, which every single
 * slot would otherwise pay. Aging takes seconds or more, so it is hardly delayed.
 */
const headTtlMs = 100

export class LaneTurns {
  readonly laneSets = new Set<LaneSet>()
  /** The priority of each `namespace/queue` whose blocked backlog is being parked (TURN-7). */
  readonly blockedBacklogs = new Map<string, number>()
  /** The slots that those queues' tasks have held in vain since the last turn. */
  refusedCount = 0
  readonly #turns = new Turns()
  readonly #heads = new Map<number, { readonly head: Head; readonly untilMs: number }>()
  #plannedStarts: PlannedStart[] = []

  /** Returns whether tasks of more than one priority are waiting. It reads no task. */
  hasSeveralLanes(): boolean {
    let seen: number | undefined
    for (const { shard, waitList } of this.laneSets) {
      const top = shard.canGrant() ? shard.due().findTopLane(waitList) : undefined
      if (top === undefined) continue
      seen ??= top
      if (top !== seen || shard.due().findTopLane(waitList, top) !== undefined) return true
    }
    return false
  }

  /** Counts the waiting tasks that go before a task which is about to join the lane set `own`. */
  countAhead(own: LaneSet | undefined, priority: number, nowMs: number): number {
    let count = own === undefined ? 0 : sizeOf(own, priority)
    for (const [lane, size] of this.#countWaiting(own, nowMs)) if (lane > priority) count += size
    return count + this.#countOverdue(own, priority, nowMs)
  }

  /**
   * Gives the lane set its part of the next `room` starts, but no more than `limit`. Returns the
   * lane of each start, in order.
   */
  deal(own: LaneSet, room: number, nowMs: number, limit = room): number[] {
    const waiting = this.#countWaiting(own, nowMs)
    this.#planStarts(waiting, room, nowMs)
    const claims: { skipped: number; wanted: number }[] = []
    for (const lane of own.sinceMs.keys()) {
      claims[lane] = { skipped: this.#countOverdue(own, lane, nowMs), wanted: sizeOf(own, lane) }
    }
    const lanes: number[] = []
    this.#plannedStarts = this.#plannedStarts.filter(({ lane }, at) => {
      const claim = claims[lane]
      if (claim === undefined || at >= room || lanes.length >= limit) return true
      if ((claim.skipped -= 1) >= 0 || (claim.wanted -= 1) < 0) return true
      lanes.push(lane)
      return false
    })
    return lanes
  }

  /** Sends the lane set behind the others in the lanes in which it has just had starts. */
  endTurn(own: LaneSet, lanes: readonly number[], nowMs: number): void {
    for (const lane of lanes) own.sinceMs.set(lane, nowMs)
  }

  /** Counts the tasks of all lane sets by lane, and brings each lane set's `sinceMs` up to date. */
  #countWaiting(own: LaneSet | undefined, nowMs: number): Map<number, number> {
    const counts = new Map<number, number>()
    for (const laneSet of this.laneSets) {
      const { shard, waitList, sinceMs } = laneSet
      const lanes = laneSet === own || shard.canGrant() ? shard.due().lanesInUse(waitList) : []
      for (const lane of sinceMs.keys()) if (!lanes.includes(lane)) sinceMs.delete(lane)
      for (const lane of lanes) {
        // A lane that begins to wait now goes before one that gets a start in this millisecond.
        if (!sinceMs.has(lane)) sinceMs.set(lane, nowMs - 1)
        counts.set(lane, (counts.get(lane) ?? 0) + sizeOf(laneSet, lane))
      }
    }
    return counts
  }

  /** Counts a lane's tasks in the lane sets that go before `own` (TURN-6). */
  #countOverdue(own: LaneSet | undefined, lane: number, nowMs: number): number {
    const ownMs = own?.sinceMs.get(lane) ?? nowMs
    let count = 0
    for (const laneSet of this.laneSets) {
      const sinceMs = laneSet.sinceMs.get(lane) ?? Infinity
      // The lane sets of one shard are served in the same pass, so they can take strict turns.
      const isDue = laneSet.shard === own?.shard || nowMs - sinceMs >= patienceMs
      if (isDue && sinceMs < ownMs) count += sizeOf(laneSet, lane)
    }
    return count
  }

  /** Plans starts until there are `room`. `left` is reduced to the tasks that have none. */
  #planStarts(left: Map<number, number>, room: number, nowMs: number): void {
    const claim = ({ lane }: PlannedStart): boolean => {
      const count = left.get(lane) ?? 0
      if (count > 1) left.set(lane, count - 1)
      else left.delete(lane)
      return count > 0
    }
    // A planned start lapses if its task has gone, or if a more urgent task has arrived since. An
    // aged planned start stays, because its turn is already counted. If it lapsed whenever the
    // urgent shard looked first, the aged tasks would never start (TURN-2).
    const valid = this.#plannedStarts.filter(claim)
    const top = Math.max(...left.keys())
    this.#plannedStarts = []
    for (const start of valid) {
      if (start.isAged || start.lane >= top) this.#plannedStarts.push(start)
      else left.set(start.lane, (left.get(start.lane) ?? 0) + 1)
    }
    while (this.#plannedStarts.length < room && left.size > 0) {
      const start = this.#chooseStart([...left.keys()], nowMs)
      claim(start)
      this.#plannedStarts.push(start)
    }
  }

  #chooseStart(lanes: readonly number[], nowMs: number): PlannedStart {
    const top = Math.max(...lanes)
    if (lanes.length === 1) return { lane: top, isAged: false }
    const heads = lanes.map((lane) => this.#describeLane(lane, nowMs))
    const head = defined(this.#turns.choose(heads), 'one of several heads goes next')
    this.#turns.charge(head, heads)
    return { lane: head.priority, isAged: head.priority < top }
  }

  /**
   * Describes a lane by the task that has aged most among the first tasks of its lane sets. Queues
   * and fairness keys are left out, because they take turns within each lane set.
   */
  #describeLane(lane: number, nowMs: number): Head {
    const known = this.#heads.get(lane)
    if (known !== undefined && nowMs < known.untilMs) return known.head
    const laneSets = [...this.laneSets].filter(({ sinceMs }) => sinceMs.has(lane))
    const clockMs = Math.max(...laneSets.map(({ shard }) => shard.due().machine.clockMs))
    let first = { dueMs: clockMs, agingMs: Infinity }
    const ageOf = ({ dueMs, agingMs }: typeof first): number => (clockMs - dueMs) / agingMs
    for (const { shard, waitList } of laneSets) {
      const task = shard.due().peekLane(lane, waitList)
      if (task === undefined) continue
      const other = { dueMs: task.nextAttemptAtMs, agingMs: shard.agingMsOf(task) }
      if (ageOf(other) >= ageOf(first)) first = other
    }
    const head = { ...first, queue: '', key: '', weight: 1, priority: lane, clockMs }
    this.#heads.set(lane, { head, untilMs: nowMs + headTtlMs })
    return head
  }
}

function sizeOf({ shard, waitList }: LaneSet, lane: number): number {
  return shard.due().lanes.laneSize(lane, waitList)
}
