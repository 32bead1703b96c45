// Holds due tasks back while their host or concurrency key cannot take more attempts. Each such
// resource has a circuit breaker that hands out admissions. A task holds its admission from the
// planning of its grant until it succeeds or its lease ends, and a task that gets none is moved to
// the resource's wait list. A shard's leader has one instance for hosts and one for concurrency
// keys; the code says "host" for both.
//   LIMIT-10. A task waits for its host in that host's own wait list, where it blocks no other
//       task, and is released once, when the host has room for it.
//   LIMIT-12. An attempt that its receiver has accepted for asynchronous processing no longer
//       counts against the host.
//   LIMIT-13. A throttling response also throttles the concurrency key, on all hosts.
//   LIMIT-15. A task with a fairness key never overtakes tasks of its queue that wait for its host.
//   LIMIT-31. A prompt success on this node makes room at its host at once, before its
//       result is committed. Otherwise slow commits would leave the host's connections idle.

import { assert } from '#base/assert'
import { SlotMap } from '#base/slot-map'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type {
  AttemptEnd,
  CircuitBreakers,
  HostAdmission,
  HostSignal,
  HostWait,
} from '#engine/delivery/circuit-breaker'
import { hasFailedToConnect, toHostSignal } from '#engine/delivery/host-of'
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
} from '#engine/dispatch/lanes/wait-list'
import {
  type AttemptRecord,
  childKey,
  buildDueExtra,
  idOf,
  isSnoozed,
  isTooLateToStart,
  siblingKey,
  type TaskRecord,
} from '#machine'
import { HostLanes, type HostTurns } from './host-lanes.ts'
import { HostReports } from './host-reports.ts'
import { HostWaitLists } from './host-wait-lists.ts'
import type { Contender } from '../slots/lane-turns.ts'
import { ReceiverTracker } from './receiver-stats.ts'
import type { StartCondition } from '../pass/start-conditions.ts'

/** A resource that attempts occupy, and how an attempt's result reflects its health. */
export interface LimitedResource {
  readonly type: BreakerWaitList['type']
  /** Returns the name of the task's circuit breaker, or '' if the task uses no such resource. */
  readonly nameOf: (task: TaskRecord) => string
  readonly signalOf: (attempt: AttemptRecord | undefined) => HostSignal
}

const hosts: LimitedResource = { type: 'host', nameOf: hostOfTask, signalOf: toHostSignal }

/**
 * A concurrency key is limited like a host, except that a missing response counts only against the
 * host. A key has no fixed limit here: only throttling responses reduce its attempts.
 */
export const concurrencyKeys: LimitedResource = {
  type: 'throttle',
  nameOf: ({ key, definition: { queue, extra } }) => {
    const concurrencyKey = extra?.concurrencyKey ?? ''
    return concurrencyKey === '' ? '' : childKey(siblingKey(key, queue), concurrencyKey)
  },
  signalOf: (attempt) => {
    const signal = toHostSignal(attempt)
    return signal === 'SILENT' ? 'NONE' : signal
  },
}

/** One scheduler pass's budget for moving tasks to hosts' wait lists. Each move costs a read. */
export const hostMovesPerPassMax = 32
/**
 * The budget charged for a move if the host will probably have room soon. Such moves are
 * discouraged, because the task would only be read twice.
 */
const quickMoveWeight = 8
/** A move costs one more for every this many responses that its host gave in the last second. */
const answersPerWeight = 128
/** The pause after a pass that moved tasks of a fast host. An attempt that ends cuts it short. */
const quickRestMs = 20

const cachedListsMax = 256

type FindLeaders = (host: string, topic: string) => PartitionLeaders | undefined

interface RunningAttempts {
  isExecuting(task: number, token: number): boolean
}

interface Admission {
  readonly key: string
  readonly admission: HostAdmission
  readonly task: number
  /** A former leader has seen that the attempt is over. */
  wasSwept?: boolean
}

type LeasedAdmission = Admission & { readonly token: number }

export class ResourceQueues {
  private readonly of: LimitedResource
  private readonly breakers: CircuitBreakers
  private readonly monotonicMs: () => number
  private readonly onRoom: () => void
  /** The admissions of grants that are planned or proposed, keyed by task key. */
  private readonly planned = new SlotMap<string, Admission>()
  private readonly leased = new SlotMap<string, LeasedAdmission>()
  /** All admissions that the breakers have given to this shard, whether or not a task has them. */
  readonly outstanding: Set<HostAdmission> = new Set()
  private hasReturnedTwice = false
  /** The keys of the tasks in `leased` whose leases have changed since the last pass. */
  private changedKeys: string[] = []
  /** The machines that report those changes. A replaced one must not be kept in memory. */
  private readonly watched = new WeakSet<DueTasks>()
  readonly receivers: ReceiverTracker = new ReceiverTracker()
  readonly reports: HostReports
  private readonly turns: HostTurns
  private lists: HostWaitLists | undefined
  private readonly findLeaders: FindLeaders | undefined
  /** The cost of a move while a new leader sorts its backlog, and otherwise undefined. */
  private sortingCost: number | undefined
  private slowScanAtMs = 0
  private moved = 0
  private metQuick = false
  /** Caches the last task's host between the check and the acquisition. */
  private lastHost: { readonly task: TaskRecord; readonly host: string } | undefined
  /** The wait list that each host's last task had. */
  private readonly lastLists = new Map<string, { queue: string; waitList: string }>()

  constructor(options: {
    readonly breakers: CircuitBreakers
    readonly monotonicMs: () => number
    /** Called when an attempt has ended, so that tasks of any shard may have room now. */
    readonly onRoom: () => void
    /** The kind of resource to limit. The default is hosts. */
    readonly of?: LimitedResource
    /** The turns that the node's shards share. By default the shard has its own. */
    readonly turns?: HostTurns
    readonly findLeaders?: FindLeaders
  }) {
    this.findLeaders = options.findLeaders
    this.turns = options.turns ?? new Map()
    this.of = options.of ?? hosts
    this.breakers = options.breakers
    this.monotonicMs = options.monotonicMs
    this.onRoom = options.onRoom
    this.reports = new HostReports(this.breakers, this.receivers, this.monotonicMs)
  }

  /** Must be called when the leadership begins. */
  lead(shard: Contender): void {
    const lanes = new HostLanes(shard, this.turns)
    this.lists ??= new HostWaitLists(this.breakers, lanes, this.findRoute.bind(this))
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
    this.settleAttempts(due)
  }

  /** Removes the admissions of ended attempts, without visiting the others (LIMIT-35). */
  private takeEnded(due: DueTasks): LeasedAdmission[] {
    if (!this.watched.has(due)) {
      // A snapshot replaces the machine, and may end any lease without a report.
      this.watched.add(due)
      this.changedKeys = [...this.leased.keys()]
      due.leases.endListeners.push((key) => {
        if (this.leased.has(key)) this.changedKeys.push(key)
      })
    }
    const ended: LeasedAdmission[] = []
    for (const key of this.changedKeys.splice(0)) {
      const leased = this.leased.get(key)
      if (leased === undefined) continue
      const { task, token } = leased
      if (due.machine.leaseTokenOf(task) !== token || due.machine.isTakenOver(task)) {
        this.leased.delete(key)
        ended.push(leased)
      }
    }
    return ended
  }

  private settleAttempts(due: DueTasks): void {
    const nowMs = this.monotonicMs()
    const ended = this.takeEnded(due)
    for (const { key, admission, task, token } of ended) {
      if (due.machine.leaseTokenOf(task) === token) {
        // The receiver has responded and continues asynchronously (LIMIT-12).
        this.leave(admission, 'ANSWERED', nowMs)
        continue
      }
      const record = due.machine.readTask(key)
      const attempt = record?.attempts.findLast((one) => one.token === token)
      // A snoozed attempt leaves no record, but the host did respond.
      const hasAnswered = attempt === undefined && record !== undefined && isSnoozed(record)
      const signal = hasAnswered ? 'ANSWERED' : this.of.signalOf(attempt)
      // The node itself aborts a schedule's run that a later occurrence replaces. Counting that as
      // a failure would open the breaker of a healthy host, and delay all of its tasks.
      const isReplacedRun = record?.origin !== undefined && record.extra?.isReplaced === true
      const wasAborted = isReplacedRun && signal === 'SILENT'
      const end = record && attempt && this.describeEnd(admission.host, record, attempt, signal)
      this.leave(admission, wasAborted ? 'NONE' : signal, nowMs, end)
      if (record && attempt && signal === 'ANSWERED')
        this.noteResponse(admission.host, record, attempt, nowMs)
    }
    if (this.scanSlowAttempts(due, nowMs) || ended.length > 0) this.onRoom()
  }

  private noteResponse(
    host: string,
    task: TaskRecord,
    { outcome }: AttemptRecord,
    nowMs: number,
  ): void {
    if (this.of !== hosts) return
    const errors = this.breakers.routeErrors
    if (outcome === 'FAILED_RETRYABLE') errors.recordError(host, this.listRoutes(task, host), nowMs)
    else if (outcome === 'SUCCEEDED' && errors.has(host, nowMs))
      errors.recordSuccess(host, this.listRoutes(task, host))
  }

  /** Reports the slow webhooks of full hosts (LIMIT-33), and returns whether there are any. */
  private scanSlowAttempts(due: DueTasks, nowMs: number): boolean {
    if (this.of !== hosts || nowMs < this.slowScanAtMs) return false
    this.slowScanAtMs = nowMs + routeLimits.slowMs / 2
    const slow = this.leased.filter(
      ({ admission }) =>
        nowMs - admission.atMs >= routeLimits.slowMs && this.breakers.isFull(admission.host),
    )
    for (const { key, admission } of slow) {
      const task = due.machine.readTask(key)
      const routes = task && this.listRoutes(task, admission.host)
      if (routes?.isBroker === false) this.breakers.noteSlowAttempt(admission, routes, nowMs)
    }
    return slow.length > 0
  }

  /** Makes room for another attempt, because this one has succeeded (LIMIT-31). */
  noteSuccess(key: string, token: number): void {
    const leased = this.leased.get(key)
    const admission = leased?.token === token ? leased.admission : undefined
    // A slow route would take its connections back before it is known to be slow (LIMIT-32).
    if (admission && this.monotonicMs() - admission.atMs < routeLimits.slowMs)
      this.breakers.free(admission)
  }

  private hasSuspects(host: string): boolean {
    return this.breakers.suspectsOf(host) !== undefined
  }

  /** Returns undefined for a prompt response from a healthy host, which needs no details. */
  private describeEnd(
    host: string,
    task: TaskRecord,
    attempt: AttemptRecord,
    signal: HostSignal,
  ): AttemptEnd | undefined {
    const tookMs = attempt.endedAtMs - attempt.startedAtMs
    if (signal === 'ANSWERED' && tookMs < routeLimits.slowMs && !this.hasSuspects(host))
      return undefined
    const retryAfterMs = attempt.details?.retryAfterMs ?? 0
    if (this.of !== hosts) return { retryAfterMs }
    // The attempt belongs to the routes that its task had before it.
    const attempts = task.attempts.filter((one) => one !== attempt)
    const routes = this.listRoutes({ ...task, attempts }, host)
    // A broker connection can have many servers, of which only this destination's may be down.
    if (hasFailedToConnect(attempt) && !routes.isBroker) return { retryAfterMs }
    return { retryAfterMs, routes, tookMs, isTimeout: attempt.outcome === 'TIMED_OUT' }
  }

  private listRoutes(task: TaskRecord, host: string): TaskRoutes {
    return listTaskRoutes(task, (topic) => this.findLeaders?.(host, topic))
  }

  /** Returns the suspect route that the task obeys, or ''. */
  private findRoute(task: TaskRecord, host: string): string {
    return this.breakers.suspectsOf(host)?.find(this.listRoutes(task, host)) ?? ''
  }

  /**
   * Releases the admissions when the leadership ends, and the next leader counts from zero.
   * Attempts that hold this node's connections keep theirs. Otherwise its other shards would lease
   * tasks that queue up behind them, and it would never learn which route has hung (LIMIT-33).
   */
  follow(session: RunningAttempts): void {
    const dropped = this.leased.filter(
      ({ task, token }) => this.of !== hosts || !session.isExecuting(task, token),
    )
    for (const one of [...dropped, ...this.planned.values()]) this.drop(one)
    this.planned.clear()
    this.lists?.clear()
  }

  /** A former leader waits only one sweep for a result to be recorded: the shard may be down. */
  sweepAsFollower(due: DueTasks | undefined, session: RunningAttempts): void {
    if (due !== undefined) this.settleAttempts(due)
    for (const one of this.leased.filter(({ task, token }) => !session.isExecuting(task, token))) {
      if (one.wasSwept) this.drop(one)
      one.wasSwept = true
      this.onRoom()
    }
  }

  private drop({ key, admission }: Admission): void {
    if (this.leased.get(key)?.admission === admission) this.leased.delete(key)
    this.leave(admission, 'NONE', this.monotonicMs())
  }

  private leave(
    admission: HostAdmission,
    signal: HostSignal,
    nowMs: number,
    end?: AttemptEnd,
  ): void {
    if (this.outstanding.delete(admission)) this.breakers.leave(admission, signal, nowMs, end)
    else this.hasReturnedTwice = true
  }

  audit(due: DueTasks, isFull: boolean): void {
    const { leased, planned, lists, of } = this
    assert(!this.hasReturnedTwice, 'DISPATCH-2: a connection is returned once')
    assert(
      leased.size + planned.size === this.outstanding.size,
      'DISPATCH-2: a task holds each used connection',
    )
    assert(
      planned.size === 0 || planned.filter(({ key }) => !due.lanes.isTaken(key)).length === 0,
      'DISPATCH-2: only a taken task reserves a connection',
    )
    assert(
      due.lanes.countWaitLists(of.type) <= (lists?.size ?? 0),
      'DISPATCH-3: hosts know who waits',
    )
    lists?.audit(isFull ? due.lanes.waitLists(of.type) : [])
    if (!isFull) return
    const changed = new Set(this.changedKeys)
    const tokens = new Map(Array.from(due.machine.leases(), ({ key, token }) => [key, token]))
    for (const { key, token } of leased.values()) {
      const willEnd = tokens.get(key) === token || changed.has(key)
      assert(willEnd, 'DISPATCH-2: the end of a lease frees its connection', () => key)
    }
  }

  /** Frees the connections that no attempt holds. Call it after `follow`. */
  returnLostAdmissions(): void {
    for (const one of this.leased.filter(({ admission }) => !this.outstanding.has(admission)))
      this.drop(one)
    const lost = new Set(this.outstanding)
    for (const { admission } of this.leased.values()) lost.delete(admission)
    for (const admission of lost) this.leave(admission, 'NONE', this.monotonicMs())
    this.changedKeys = [...this.leased.keys()]
    this.hasReturnedTwice = false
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
   * Returns the start condition that holds back tasks whose host is full, and takes an admission
   * for each task that starts.
   */
  condition(due: () => DueTasks): StartCondition {
    return {
      waitListFor: (task, asOfMs) => {
        // A task that is too late to start makes no attempt, so it need not wait.
        const host = isTooLateToStart(task, asOfMs, due().machine.level) ? '' : this.hostOf(task)
        return host === '' ? undefined : this.findWaitList(task, host, due())
      },
      acquire: (task, asOfMs) => {
        if (!isTooLateToStart(task, asOfMs, due().machine.level)) this.acquire(task)
      },
    }
  }

  /** Names the list on which the task would wait for its host. */
  nameWaitList(task: TaskRecord): string {
    const host = this.hostOf(task)
    return this.waitListOf(task, host, this.findRoute(task, host))
  }

  /** Returns the list on which the task must wait for its host, or undefined if it may start. */
  private findWaitList(task: TaskRecord, host: string, due: DueTasks): string | undefined {
    const nowMs = this.monotonicMs()
    const route = this.findRoute(task, host)
    const waitList = this.waitListOf(task, host, route)
    const target = this.breakers.findBottleneck(host, nowMs, route)
    let room = this.breakers.roomAt(host, nowMs, route)
    // Free capacity is reserved for tasks that have waited.
    if (room >= 1 && !due.lanes.wasReleased(task.key)) {
      room -= due.lanes.releasedCount(waitList)
      room -= this.lists?.lanes.countAhead(waitList, target, task.definition.priority, nowMs) ?? 0
    }
    const hasRoom = room >= 1
    if (hasRoom && !this.wouldOvertake(task, waitList, due)) return undefined
    // A blocked route will not have room soon, however fast the rest of its host is.
    const weight = target === host ? this.computeMoveCost(host, nowMs) : 1
    const isQuick = weight >= quickMoveWeight
    this.metQuick ||= isQuick
    this.moved += isQuick ? weight : (this.sortingCost ?? weight)
    this.lists?.wake(waitList, host, route)
    this.lists?.lanes.join(waitList, target)
    return waitList
  }

  /** Releases waiting tasks, and returns the time until the next pass is needed, or Infinity. */
  release(due: DueTasks, limit: number): number {
    const inMs = this.lists?.release(due, limit, this.monotonicMs()) ?? Infinity
    const mayTurnSlow = this.of === hosts && this.leased.size > 0
    return mayTurnSlow ? Math.min(inMs, routeLimits.slowMs / 2) : inMs
  }

  /**
   * Returns whether a task with a fairness key would start ahead of tasks that wait for the same
   * host. That would give its key more than its fair share (LIMIT-15).
   */
  private wouldOvertake(task: TaskRecord, waitList: string, due: DueTasks): boolean {
    const fairnessKey = buildDueExtra(task)?.fairnessKey ?? ''
    if (fairnessKey === '' || due.lanes.wasReleased(task.key)) return false
    return due.lanes.parkedCount(waitList) > 0 || due.lanes.releasedCount(waitList) > 0
  }

  /**
   * Returns the budget that moving one of the host's tasks costs. The sooner a host will have room,
   * the less is gained by setting its tasks aside to reach those behind them.
   */
  private computeMoveCost(host: string, nowMs: number): number {
    if (this.breakers.isFresh(host, nowMs)) return quickMoveWeight
    return 1 + Math.floor(this.breakers.countResponses(host, nowMs) / answersPerWeight)
  }

  private hostOf(task: TaskRecord): string {
    if (this.lastHost?.task !== task) this.lastHost = { task, host: this.of.nameOf(task) }
    return this.lastHost.host
  }

  private acquire(task: TaskRecord): void {
    const host = this.hostOf(task)
    if (host === '') return
    const route = this.findRoute(task, host)
    const admission = this.breakers.enter(host, this.monotonicMs(), route)
    if (admission === undefined) return
    this.outstanding.add(admission)
    this.planned.set(task.key, { key: task.key, admission, task: task.number })
  }

  /** Keeps a running task's admission for the new lease that the planned entry grants (STEAL-6). */
  carryOver({ key }: TaskRecord): void {
    const leased = this.leased.get(key)
    if (leased === undefined) return
    this.leased.delete(key)
    this.planned.set(key, leased)
  }

  /** Marks the admissions of these tasks as used by another node, which has stolen the work. */
  markRemote(tasks: readonly TaskRecord[]): void {
    for (const { key } of tasks) {
      const planned = this.planned.get(key)
      if (planned !== undefined) this.breakers.markRemote(planned.admission)
    }
  }

  /**
   * Called when the entry with the grants was applied or has failed. Releases the admissions of
   * tasks that got no lease, unless they are still asking for their permits.
   */
  settleGrants(due: DueTasks, isAsking: (key: string) => boolean = () => false): void {
    for (const { key, admission, task } of this.planned.filter(({ key }) => !isAsking(key))) {
      const token = due.machine.leaseTokenOf(task)
      this.planned.delete(key)
      if (token === undefined) this.leave(admission, 'NONE', this.monotonicMs())
      else this.leased.set(key, { key, admission, task, token })
    }
  }

  /** Releases the admission of a task that gets no lease after all. */
  cancelGrant(key: string): void {
    const planned = this.planned.get(key)
    if (planned === undefined) return
    this.planned.delete(key)
    this.leave(planned.admission, 'NONE', this.monotonicMs())
    this.onRoom()
  }

  get hasWaitLists(): boolean {
    return (this.lists?.size ?? 0) > 0
  }

  /** Whether a pass could find room for waiting tasks now. */
  get mayRelease(): boolean {
    return this.lists?.hasAwake === true
  }

  /** Returns why tasks wait for a host. */
  reasonAt(host: string, route?: string): HostWait['reason'] {
    return this.breakers.explainWait(host, this.monotonicMs(), route)?.reason ?? 'BUSY'
  }

  /**
   * Describes the host of a wait list if its circuit breaker is open. Returns '' if the breaker is
   * closed, and undefined if the wait list is not a host's.
   */
  describeOpenBreaker(waitList: string): string | undefined {
    const { breaker: host, route } = this.parseOwnWaitList(waitList) ?? {}
    if (host === undefined) return undefined
    const reason = this.breakers.openReason(host, route)
    if (reason === undefined) return ''
    return `${idOf(host)}, which ${reason === 'SILENT' ? 'did not answer' : 'had asked for less'}`
  }

  /** Parses a wait list's name. Returns undefined if it belongs to another kind of resource. */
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
