// The admissions that a shard has got from the circuit breakers of hosts, or from those of
// concurrency keys (breaker-queues.ts). A task holds its admission from the planning of its grant
// until it succeeds or its lease ends. The breaker then learns how the attempt went.
//   LIMIT-12. An attempt that its receiver has accepted for asynchronous processing no longer
//       counts against the host.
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
} from '#engine/delivery/circuit-breaker'
import { hasFailedToConnect } from '#engine/delivery/host-of'
import { routeLimits } from '#engine/delivery/suspect-routes'
import type { TaskRoutes } from '#engine/delivery/task-routes'
import { type AttemptRecord, isSnoozed, type TaskRecord } from '#machine'

interface HeldAdmissionsOptions {
  readonly breakers: CircuitBreakers
  readonly monotonicMs: () => number
  /** Called when an attempt has ended, so that tasks of any shard may have room now. */
  readonly onRoom: () => void
  /** False for concurrency keys, which have neither routes nor connections. */
  readonly isForHosts: boolean
  readonly signalOf: (attempt: AttemptRecord | undefined) => HostSignal
  readonly listRoutes: (task: TaskRecord, host: string) => TaskRoutes
}

export interface RunningAttempts {
  isExecuting(task: number, token: number): boolean
}

interface Admission {
  readonly key: string
  readonly admission: HostAdmission
  readonly task: number
  /** The fencing token of the task's lease, or 0 until the grant has been applied. */
  token: number
  /** A former leader has seen that the attempt is over. */
  wasSeenEnded: boolean
}

export class HeldAdmissions {
  readonly #options: HeldAdmissionsOptions
  readonly #breakers: CircuitBreakers
  /** The admissions of grants that are planned or proposed, keyed by task key. */
  readonly #planned = new SlotMap<string, Admission>()
  readonly #leased = new SlotMap<string, Admission>()
  /** All admissions that the breakers have given to this shard, whether or not a task has them. */
  readonly outstanding: Set<HostAdmission> = new Set()
  #hasReturnedTwice = false
  /** The keys of the tasks in `#leased` whose leases have changed since the last pass. */
  #changedKeys: string[] = []
  /** The machines that report those changes. A replaced one must not be kept in memory. */
  readonly #watched = new WeakSet<DueTasks>()
  #slowScanAtMs = 0

  constructor(options: HeldAdmissionsOptions) {
    this.#options = options
    this.#breakers = options.breakers
  }

  get leasedCount(): number {
    return this.#leased.size
  }

  /** Takes an admission for a task whose grant is being planned. */
  acquire(task: TaskRecord, breaker: string, route: string): void {
    const admission = this.#breakers.enter(breaker, this.#options.monotonicMs(), route)
    if (admission === undefined) return
    this.outstanding.add(admission)
    const { key, number } = task
    this.#planned.set(key, { key, admission, task: number, token: 0, wasSeenEnded: false })
  }

  /** Keeps a running task's admission for the new lease that the planned entry grants (STEAL-6). */
  carryOver({ key }: TaskRecord): void {
    const leased = this.#leased.get(key)
    if (leased === undefined) return
    this.#leased.delete(key)
    this.#planned.set(key, { ...leased, token: 0, wasSeenEnded: false })
  }

  /** Marks the admissions of these tasks as used by another node, which has stolen the work. */
  markRemote(tasks: readonly TaskRecord[]): void {
    for (const { key } of tasks) {
      const planned = this.#planned.get(key)
      if (planned !== undefined) this.#breakers.markRemote(planned.admission)
    }
  }

  /**
   * Called when the entry with the grants was applied or has failed. Releases the admissions of
   * tasks that got no lease, unless they are still asking for their permits.
   */
  settleGrants(due: DueTasks, isAsking: (key: string) => boolean = () => false): void {
    if (this.#planned.size === 0) return
    this.#planned.filter(({ key }) => !isAsking(key)).forEach((one) => this.#settleGrant(due, one))
  }

  #settleGrant(due: DueTasks, planned: Admission): void {
    const token = due.machine.leaseTokenOf(planned.task)
    this.#planned.delete(planned.key)
    if (token === undefined)
      return this.#leave(planned.admission, 'NONE', this.#options.monotonicMs())
    planned.token = token
    this.#leased.set(planned.key, planned)
  }

  /** Releases the admission of a task that gets no lease after all. */
  cancelGrant(key: string): void {
    const planned = this.#planned.get(key)
    if (planned === undefined) return
    this.#planned.delete(key)
    this.#leave(planned.admission, 'NONE', this.#options.monotonicMs())
    this.#options.onRoom()
  }

  /** Listens for the ends of leases, so that a pass need not visit the others (LIMIT-35). */
  #watch(due: DueTasks): void {
    // A snapshot replaces the machine, and may end any lease without a report.
    this.#watched.add(due)
    this.#changedKeys = [...this.#leased.keys()]
    due.leases.endListeners.push((key) => {
      if (this.#leased.has(key)) this.#changedKeys.push(key)
    })
  }

  /** Releases the admissions of attempts that have ended, and tells their breakers how. */
  settleAttempts(due: DueTasks): void {
    if (!this.#watched.has(due)) this.#watch(due)
    const nowMs = this.#options.monotonicMs()
    const countBefore = this.#leased.size
    if (this.#changedKeys.length > 0)
      this.#changedKeys.splice(0).forEach((key) => this.#settleIfEnded(due, key, nowMs))
    const hasEnded = this.#leased.size < countBefore
    if (this.#scanSlowAttempts(due, nowMs) || hasEnded) this.#options.onRoom()
  }

  #settleIfEnded(due: DueTasks, key: string, nowMs: number): void {
    const leased = this.#leased.get(key)
    if (leased === undefined) return
    const { admission, task, token } = leased
    const isLeased = due.machine.leaseTokenOf(task) === token
    if (isLeased && !due.machine.isTakenOver(task)) return
    this.#leased.delete(key)
    // The receiver has responded and continues asynchronously (LIMIT-12).
    if (isLeased) return this.#leave(admission, 'ANSWERED', nowMs)
    const record = due.machine.readTask(key)
    const attempt = record?.attempts.findLast((one) => one.token === token)
    // A snoozed attempt leaves no record, but the host did respond.
    const hasAnswered = attempt === undefined && record !== undefined && isSnoozed(record)
    const signal = hasAnswered ? 'ANSWERED' : this.#options.signalOf(attempt)
    // The node itself aborts a schedule's run that a later occurrence replaces. Counting that as
    // a failure would open the breaker of a healthy host, and delay all of its tasks.
    const isReplacedRun = record?.origin !== undefined && record.extra?.isReplaced === true
    const wasAborted = isReplacedRun && signal === 'SILENT'
    const end = record && attempt && this.#describeEnd(admission.host, record, attempt, signal)
    this.#leave(admission, wasAborted ? 'NONE' : signal, nowMs, end)
    if (record && attempt && signal === 'ANSWERED')
      this.#noteResponse(admission.host, record, attempt, nowMs)
  }

  #noteResponse(host: string, task: TaskRecord, { outcome }: AttemptRecord, nowMs: number): void {
    if (!this.#options.isForHosts) return
    const errors = this.#breakers.routeErrors
    if (outcome === 'FAILED_RETRYABLE')
      errors.recordError(host, this.#options.listRoutes(task, host), nowMs)
    else if (outcome === 'SUCCEEDED' && errors.has(host, nowMs))
      errors.recordSuccess(host, this.#options.listRoutes(task, host))
  }

  /** Reports the slow webhooks of full hosts (LIMIT-33), and returns whether there are any. */
  #scanSlowAttempts(due: DueTasks, nowMs: number): boolean {
    if (!this.#options.isForHosts || nowMs < this.#slowScanAtMs) return false
    this.#slowScanAtMs = nowMs + routeLimits.slowMs / 2
    const slow = this.#leased.filter(
      ({ admission }) =>
        nowMs - admission.atMs >= routeLimits.slowMs && this.#breakers.isFull(admission.host),
    )
    for (const { key, admission } of slow) {
      const task = due.machine.readTask(key)
      const routes = task && this.#options.listRoutes(task, admission.host)
      if (routes?.isBroker === false) this.#breakers.noteSlowAttempt(admission, routes, nowMs)
    }
    return slow.length > 0
  }

  /** Makes room for another attempt, because this one has succeeded (LIMIT-31). */
  noteSuccess(key: string, token: number): void {
    const leased = this.#leased.get(key)
    const admission = leased?.token === token ? leased.admission : undefined
    // A slow success waits for its commit, which is when its route becomes known as slow. Until
    // then the route's backlog would take the connection back, ahead of other routes (LIMIT-32).
    if (admission && this.#options.monotonicMs() - admission.atMs < routeLimits.slowMs)
      this.#breakers.free(admission)
  }

  #hasSuspects(host: string): boolean {
    return this.#breakers.suspectsOf(host) !== undefined
  }

  /** Returns undefined for a prompt response from a healthy host, which needs no details. */
  #describeEnd(
    host: string,
    task: TaskRecord,
    attempt: AttemptRecord,
    signal: HostSignal,
  ): AttemptEnd | undefined {
    const tookMs = attempt.endedAtMs - attempt.startedAtMs
    if (signal === 'ANSWERED' && tookMs < routeLimits.slowMs && !this.#hasSuspects(host))
      return undefined
    const retryAfterMs = attempt.details?.retryAfterMs ?? 0
    if (!this.#options.isForHosts) return { retryAfterMs }
    // The attempt belongs to the routes that its task had before it.
    const attempts = task.attempts.filter((one) => one !== attempt)
    const routes = this.#options.listRoutes({ ...task, attempts }, host)
    // A broker connection can have many servers, of which only this destination's may be down.
    if (hasFailedToConnect(attempt) && !routes.isBroker) return { retryAfterMs }
    return { retryAfterMs, routes, tookMs, isTimeout: attempt.outcome === 'TIMED_OUT' }
  }

  /**
   * Releases the admissions when the leadership ends, and the next leader counts from zero.
   * Attempts that hold this node's connections keep theirs. Otherwise its other shards would lease
   * tasks that queue up behind them, and it would never learn which route has hung (LIMIT-33).
   */
  follow(session: RunningAttempts): void {
    const dropped = this.#leased.filter(
      ({ task, token }) => !this.#options.isForHosts || !session.isExecuting(task, token),
    )
    for (const one of [...dropped, ...this.#planned.values()]) this.#drop(one)
    this.#planned.clear()
  }

  /**
   * Frees the admissions that a former leader has kept, once their attempts have ended. It waits
   * one check for the new leader to record a result, so that the breaker learns of timeouts.
   * Otherwise a hanging route would get all connections a second time. It waits no longer, because
   * the shard may be down.
   */
  checkAsFollower(due: DueTasks | undefined, session: RunningAttempts): void {
    if (due !== undefined) this.settleAttempts(due)
    for (const one of this.#leased.filter(({ task, token }) => !session.isExecuting(task, token))) {
      if (one.wasSeenEnded) this.#drop(one)
      one.wasSeenEnded = true
      this.#options.onRoom()
    }
  }

  #drop({ key, admission }: Admission): void {
    if (this.#leased.get(key)?.admission === admission) this.#leased.delete(key)
    this.#leave(admission, 'NONE', this.#options.monotonicMs())
  }

  #leave(admission: HostAdmission, signal: HostSignal, nowMs: number, end?: AttemptEnd): void {
    if (this.outstanding.delete(admission)) this.#breakers.leave(admission, signal, nowMs, end)
    else this.#hasReturnedTwice = true
  }

  audit(due: DueTasks, isFull: boolean): void {
    const leased = this.#leased
    const planned = this.#planned
    assert(!this.#hasReturnedTwice, 'DISPATCH-2: a connection is returned once')
    assert(
      leased.size + planned.size === this.outstanding.size,
      'DISPATCH-2: a task holds each used connection',
    )
    assert(
      planned.size === 0 || planned.filter(({ key }) => !due.lanes.isTaken(key)).length === 0,
      'DISPATCH-2: only a taken task reserves a connection',
    )
    if (!isFull) return
    const changed = new Set(this.#changedKeys)
    const tokens = new Map(Array.from(due.machine.leases(), ({ key, token }) => [key, token]))
    for (const { key, token } of leased.values()) {
      const willEnd = tokens.get(key) === token || changed.has(key)
      assert(willEnd, 'DISPATCH-2: the end of a lease frees its connection', () => key)
    }
  }

  /** Frees the connections that no attempt holds. Call it after `follow`. */
  returnLostAdmissions(): void {
    for (const one of this.#leased.filter(({ admission }) => !this.outstanding.has(admission)))
      this.#drop(one)
    const lost = new Set(this.outstanding)
    for (const { admission } of this.#leased.values()) lost.delete(admission)
    for (const admission of lost) this.#leave(admission, 'NONE', this.#options.monotonicMs())
    this.#changedKeys = [...this.#leased.keys()]
    this.#hasReturnedTwice = false
  }
}
