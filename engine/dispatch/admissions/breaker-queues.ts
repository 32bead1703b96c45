// Holds due tasks back while a circuit breaker admits no more attempts. Each host has a breaker,
// and so does each concurrency key that a receiver has throttled. A task that gets no admission
// (held-admissions.ts) is moved to that breaker's wait list. A shard's leader has one instance for
// hosts and one for keys, and `breaker` is the name of the host or the key. Only hosts have routes
// and connections, so the comments on those speak of hosts.
//   LIMIT-10. A task waits for its host in that host's own wait list, where it blocks no other
//       task, and is released once, when the host has room for it.
//   LIMIT-13. A throttling response also throttles the concurrency key, on all hosts.
//   LIMIT-15. A task with a fairness key never overtakes tasks of its queue that wait for its host.

import { assert } from '#base/assert'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type {
  CircuitBreakers,
  HostAdmission,
  HostSignal,
  HostWait,
} from '#engine/delivery/circuit-breaker'
import { toHostSignal } from '#engine/delivery/host-of'
import type { PartitionLeaders } from '#engine/delivery/partitions'
import { routeLimits } from '#engine/delivery/suspect-routes'
import { listTaskRoutes, type TaskRoutes } from '#engine/delivery/task-routes'
import { setBounded } from '#engine/kernel/caches'
import { hostOfTask } from '#engine/shard/task-host'
import {
  type BreakerWaitList,
  isWaitList,
  parseWaitList,
  waitListKey,
  waitListTypeOf,
} from '#engine/dispatch/lanes/wait-list'
import {
  type AttemptRecord,
  childKey,
  buildDueExtra,
  idOf,
  isTooLateToStart,
  qualifyQueue,
  siblingKey,
  type TaskRecord,
} from '#machine'
import { HeldAdmissions, type RunningAttempts } from './held-admissions.ts'
import { HostLanes, type HostTurns } from './host-lanes.ts'
import { HostReports } from './host-reports.ts'
import { BreakerWaitLists } from './breaker-wait-lists.ts'
import type { LeadingShard } from '../slots/lane-turns.ts'
import { ReceiverTracker } from './receiver-stats.ts'
import type { StartCondition } from '../pass/start-conditions.ts'

/** Says which circuit breaker a task needs, and what an attempt's result tells that breaker. */
export interface BreakerKind {
  readonly type: BreakerWaitList['type']
  /** Returns the name of the task's circuit breaker, or '' if it has none of this kind. */
  readonly nameOf: (task: TaskRecord) => string
  readonly signalOf: (attempt: AttemptRecord | undefined) => HostSignal
}

const hosts: BreakerKind = { type: 'host', nameOf: hostOfTask, signalOf: toHostSignal }

/**
 * A concurrency key is limited like a host, except that a missing response counts only against the
 * host. A key has no fixed limit here: only throttling responses reduce its attempts.
 */
export const concurrencyKeys: BreakerKind = {
  type: 'throttle',
  nameOf: ({ key, definition: { queue, extra } }) => {
    const concurrencyKey = extra?.concurrencyKey ?? ''
    return concurrencyKey === '' ? '' : childKey(qualifyQueue(key, queue), concurrencyKey)
  },
  signalOf: (attempt) => {
    const signal = toHostSignal(attempt)
    return signal === 'SILENT' ? 'NONE' : signal
  },
}

/**
 * One pass's budget for moving tasks to hosts' wait lists. A move costs a read, and gains something
 * only if it lets the pass reach tasks for other hosts. So the backlog of a slow or dead host is
 * moved at one unit a task, while the moves of a host that will soon have room cost more.
 */
export const hostMovesPerPassMax = 32
/**
 * The cost of a move if the host has only just got its first requests. Most hosts answer within
 * milliseconds, and the start of every burst would be parked and read twice. A host that fails, or
 * stays silent for `hostLimits.freshMs`, counts as slow.
 */
const quickMoveWeight = 8
/**
 * A move costs one more for every this many responses that its host gave in the last second. A
 * burst to a fast host therefore stays in the ready lanes, for as long as the host stays fast.
 */
const answersPerWeight = 128
/**
 * The pause after a pass that moved tasks of a new or fast host. Passes that followed at once would
 * park the burst after all. An attempt that ends cuts the pause short.
 */
const quickRestMs = 20

const cachedListsMax = 256

type FindLeaders = (breaker: string, topic: string) => PartitionLeaders | undefined

/**
 * A task that a wait list has released may pass those that wait for its host. That does not apply
 * after a pause, which releases a whole backlog: its tail would pass its own head.
 */
function hasHadItsTurn({ key }: TaskRecord, { lanes }: DueTasks): boolean {
  return lanes.wasReleased(key) && waitListTypeOf(lanes.releasedFrom(key)) !== 'pause'
}

export class BreakerQueues {
  private readonly of: BreakerKind
  private readonly breakers: CircuitBreakers
  private readonly monotonicMs: () => number
  readonly admissions: HeldAdmissions
  readonly receivers: ReceiverTracker = new ReceiverTracker()
  readonly reports: HostReports
  private readonly turns: HostTurns
  private lists: BreakerWaitLists | undefined
  private readonly findLeaders: FindLeaders | undefined
  /**
   * The cost of a slow host's move while a new leader sorts its backlog, and otherwise undefined.
   * That leader has to park the whole backlog again, which the usual budget would spread over
   * sixteen times as many passes.
   */
  private sortingCost: number | undefined
  private moved = 0
  private metQuick = false
  /** These cache the last task's breaker between the check and the acquisition. */
  private lastTask: TaskRecord | undefined
  private lastBreaker = ''
  /** The wait list that each breaker's last task had. */
  private readonly lastLists = new Map<string, { queue: string; waitList: string }>()

  constructor(options: {
    readonly breakers: CircuitBreakers
    readonly monotonicMs: () => number
    /** Called when an attempt has ended, so that tasks of any shard may have room now. */
    readonly onRoom: () => void
    /** By default, the breakers are those of hosts. */
    readonly of?: BreakerKind
    /** The turns that the node's shards share. By default the shard has its own. */
    readonly turns?: HostTurns
    readonly findLeaders?: FindLeaders
  }) {
    this.findLeaders = options.findLeaders
    this.turns = options.turns ?? new Map()
    this.of = options.of ?? hosts
    this.breakers = options.breakers
    this.monotonicMs = options.monotonicMs
    this.admissions = new HeldAdmissions({
      breakers: this.breakers,
      monotonicMs: this.monotonicMs,
      onRoom: options.onRoom,
      isForHosts: this.of === hosts,
      signalOf: this.of.signalOf,
      listRoutes: this.listRoutes.bind(this),
    })
    this.reports = new HostReports(this.breakers, this.receivers, this.monotonicMs)
  }

  /** The admissions that the node's audit compares with its breakers. */
  get outstanding(): ReadonlySet<HostAdmission> {
    return this.admissions.outstanding
  }

  /** Must be called when the leadership begins. */
  lead(shard: LeadingShard): void {
    const lanes = new HostLanes(shard, this.turns)
    this.lists ??= new BreakerWaitLists(this.breakers, lanes, this.findRoute.bind(this))
    // Tasks may still wait where an earlier leadership has put them.
    for (const waitList of shard.due().lanes.waitLists(this.of.type)) {
      const list = this.parseOwnWaitList(waitList)
      if (list !== undefined) this.lists.wake(waitList, list.breaker, list.route ?? '')
    }
  }

  /**
   * Starts a scheduler pass by releasing the admissions of attempts that have ended, on any node. A
   * new leader that sorts its backlog may move `sortedMax` tasks of slow hosts to wait lists.
   */
  begin(due: DueTasks, sortedMax?: number): void {
    this.lists?.lanes.begin()
    this.sortingCost = sortedMax === undefined ? undefined : hostMovesPerPassMax / sortedMax
    this.moved = 0
    this.metQuick = false
    this.admissions.settleAttempts(due)
  }

  private listRoutes(task: TaskRecord, breaker: string): TaskRoutes {
    return listTaskRoutes(task, (topic) => this.findLeaders?.(breaker, topic))
  }

  /** Returns the suspect route that the task obeys, or ''. */
  private findRoute(task: TaskRecord, breaker: string): string {
    return this.breakers.suspectsOf(breaker)?.find(this.listRoutes(task, breaker)) ?? ''
  }

  /** Must be called when the leadership ends. */
  follow(session: RunningAttempts): void {
    this.admissions.follow(session)
    this.lists?.clear()
  }

  audit(due: DueTasks, isFull: boolean): void {
    const { lists, of } = this
    this.admissions.audit(due, isFull)
    assert(
      due.lanes.countWaitLists(of.type) <= (lists?.size ?? 0),
      'DISPATCH-3: hosts know who waits',
    )
    lists?.audit(isFull ? due.lanes.waitLists(of.type) : [])
  }

  /** Whether this pass has used up its budget for moving tasks to wait lists. */
  get isOverBudget(): boolean {
    return this.moved >= hostMovesPerPassMax
  }

  /** The delay before the next pass examines the remaining tasks. */
  get restMs(): number {
    return this.metQuick ? quickRestMs : 1
  }

  /**
   * Returns the start condition that holds back tasks whose breaker has no room, and takes an
   * admission for each task that starts.
   */
  condition(due: () => DueTasks): StartCondition {
    return {
      waitListFor: (task, asOfMs) => {
        // A task that is too late to start makes no attempt, so it need not wait.
        const breaker = isTooLateToStart(task, asOfMs, due().machine.level)
          ? ''
          : this.breakerOf(task)
        return breaker === '' ? undefined : this.findWaitList(task, breaker, due())
      },
      acquire: (task, asOfMs) => {
        if (!isTooLateToStart(task, asOfMs, due().machine.level)) this.acquire(task)
      },
    }
  }

  /** Names the list on which the task would wait for its host. */
  nameWaitList(task: TaskRecord): string {
    const breaker = this.breakerOf(task)
    return this.waitListOf(task, breaker, this.findRoute(task, breaker))
  }

  /** Returns the list on which the task must wait for its breaker, or undefined if it may start. */
  private findWaitList(task: TaskRecord, breaker: string, due: DueTasks): string | undefined {
    const nowMs = this.monotonicMs()
    const route = this.findRoute(task, breaker)
    const waitList = this.waitListOf(task, breaker, route)
    const target = this.breakers.findBottleneck(breaker, nowMs, route)
    let room = this.breakers.roomAt(breaker, nowMs, route)
    // Free capacity is reserved for tasks that have waited.
    if (room >= 1 && !hasHadItsTurn(task, due)) {
      room -= due.lanes.releasedCount(waitList)
      room -= this.lists?.lanes.countAhead(waitList, target, task.definition.priority, nowMs) ?? 0
    }
    const hasRoom = room >= 1
    if (hasRoom && !this.wouldOvertake(task, waitList, due)) return undefined
    // A blocked route will not have room soon, however fast the rest of its host is.
    const weight = target === breaker ? this.computeMoveCost(breaker, nowMs) : 1
    const isQuick = weight >= quickMoveWeight
    this.metQuick ||= isQuick
    this.moved += isQuick ? weight : (this.sortingCost ?? weight)
    this.lists?.wake(waitList, breaker, route)
    this.lists?.lanes.join(waitList, target)
    return waitList
  }

  /** Releases waiting tasks, and returns the time until the next pass is needed, or Infinity. */
  release(due: DueTasks, limit: number): number {
    const inMs = this.lists?.release(due, limit, this.monotonicMs()) ?? Infinity
    const mayTurnSlow = this.of === hosts && this.admissions.leasedCount > 0
    return mayTurnSlow ? Math.min(inMs, routeLimits.slowMs / 2) : inMs
  }

  /**
   * Returns whether a task with a fairness key would start ahead of tasks that wait for the same
   * host. That would give its key more than its fair share (LIMIT-15).
   */
  private wouldOvertake(task: TaskRecord, waitList: string, due: DueTasks): boolean {
    const fairnessKey = buildDueExtra(task)?.fairnessKey ?? ''
    if (fairnessKey === '' || hasHadItsTurn(task, due)) return false
    return due.lanes.parkedCount(waitList) > 0 || due.lanes.releasedCount(waitList) > 0
  }

  /**
   * Returns the budget that moving one of the host's tasks costs. The sooner a host will have room,
   * the less is gained by setting its tasks aside to reach those behind them.
   */
  private computeMoveCost(breaker: string, nowMs: number): number {
    if (this.breakers.isFresh(breaker, nowMs)) return quickMoveWeight
    return 1 + Math.floor(this.breakers.countResponses(breaker, nowMs) / answersPerWeight)
  }

  private breakerOf(task: TaskRecord): string {
    if (this.lastTask !== task) this.lastBreaker = this.of.nameOf(task)
    this.lastTask = task
    return this.lastBreaker
  }

  private acquire(task: TaskRecord): void {
    const breaker = this.breakerOf(task)
    if (breaker !== '') this.admissions.acquire(task, breaker, this.findRoute(task, breaker))
  }

  get hasWaitLists(): boolean {
    return (this.lists?.size ?? 0) > 0
  }

  /** Whether a pass could find room for waiting tasks now. */
  get mayRelease(): boolean {
    return this.lists?.hasAwake === true
  }

  /** Returns why tasks wait for a host. */
  reasonAt(breaker: string, route?: string): HostWait['reason'] {
    return this.breakers.explainWait(breaker, this.monotonicMs(), route)?.reason ?? 'BUSY'
  }

  /**
   * Describes the host of a wait list if its circuit breaker is open. Returns '' if the breaker is
   * closed, and undefined if the wait list is not a host's.
   */
  describeOpenBreaker(waitList: string): string | undefined {
    const { breaker, route } = this.parseOwnWaitList(waitList) ?? {}
    if (breaker === undefined) return undefined
    const reason = this.breakers.openReason(breaker, route)
    if (reason === undefined) return ''
    const trouble = reason === 'SILENT' ? 'did not answer' : 'had asked for less'
    return `${idOf(breaker)}, which ${trouble}`
  }

  /** Parses a wait list's name. Returns undefined if it belongs to another kind of breaker. */
  private parseOwnWaitList(waitList: string): BreakerWaitList | undefined {
    const list = isWaitList(waitList, this.of.type) ? parseWaitList(waitList) : undefined
    return list && 'breaker' in list ? list : undefined
  }

  private waitListOf({ key, definition }: TaskRecord, name: string, route: string): string {
    const { queue } = definition
    if (route !== '') {
      return waitListKey({ type: 'host', queue: siblingKey(key, queue), breaker: name, route })
    }
    // Reuse the last string, so that it is hashed once for many tasks. The namespace need not be
    // compared, because `name` begins with it.
    const last = this.lastLists.get(name)
    if (last?.queue === queue) return last.waitList
    const waitList = waitListKey({
      type: this.of.type,
      queue: siblingKey(key, queue),
      breaker: name,
    })
    setBounded(this.lastLists, name, { queue, waitList }, cachedListsMax)
    return waitList
  }
}
