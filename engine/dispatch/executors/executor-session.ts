// Tracks the attempts that this node's executor runs for one shard, and their unreported results.
// All of the node's leases in the shard belong to one session, which keeps them alive for as long
// as it is renewed. The session is "trusted" while the node can be sure that it has not expired.
//   LEADER-3. An attempt starts only while the session is trusted, and trust ends before the shard
//       can reassign the leases. To ensure that, trust counts on the monotonic clock from when the
//       renewal was proposed.

import type { RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import { SlotMap } from '#base/slot-map'
import type { DisabledTargets, TargetName } from '#engine/catalog/disabled-targets'
import type { Attempt, AttemptReport, RunningAttempt } from '#engine/delivery/attempt'
import { SessionDeadline } from '#engine/delivery/lease-deadline'
import { evaluateRetryRules, restoreSkippedWait } from '#engine/delivery/retry-rules'
import { type CommandFields, commandToFields } from '#engine/shard/codec/command-codec'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import { splitSpec } from '#engine/shard/codec/spec-parts'
import type { TaskTracer } from '#engine/shard/task-tracer'
import {
  type AttemptResult,
  type FailureKind,
  hasEarlierContent,
  type Machine,
  type Outcome,
  type ShardMeta,
  type TaskRecord,
} from '#machine'
import { AttemptRun, type Done, type RunOptions, type Sending } from './attempt-run.ts'
import { buildAttempt, type ClusterIdentity } from './build-attempt.ts'
import { defaultRules, buildAttemptRules, snoozeIfUnsent } from './retry-policy.ts'

/** While leases are held, the shard's replicated clock lags by this much at most (LEADER-4). */
export const clockLagMaxMs = 1_000
/** The maximum number of results in one log entry. */
export const resultsPerEntryMax = 500
/** The maximum size of the results in one log entry. A single result can be 64 KiB. */
export const resultBytesPerEntryMax: number = 1 << 20
/** The approximate size of a result in a log entry, without its error message and response. */
const resultBytes = 64

/** An executor may have no replica of the shard, so it learns these with each grant. */
interface ShardFacts extends Pick<ShardMeta, 'clockMs' | 'stampedFrom'> {
  readonly restoredAtMs?: number | undefined
}

interface PendingResult extends AttemptResult {
  /**
   * The task's key. It is sent, as `key`, only with a success whose lease may have ended, so that
   * the shard can find the task without the lease (LEASE-9).
   */
  readonly taskKey: string | undefined
}

export interface SessionReport {
  readonly commands: readonly CommandFields[]
  readonly bytes: number
  readonly results: readonly PendingResult[]
  readonly renews: boolean
  readonly atMonotonicMs: number
}

/** Checks and records disabled webhook targets, to which nothing is sent any more. */
export type TargetGuard = Pick<DisabledTargets, 'refusalOf' | 'disable'>

/** Decides which node sends an attempt (node/executor/egress-failover.ts). */
export interface Egress {
  start(sending: Sending, done: Done): RunningAttempt
}

interface ExecutorSessionOptions extends RunOptions {
  /** If this is absent, every attempt is sent from this node. */
  readonly egress?: Egress
  readonly sessionId: number
  readonly nodeId: number
  readonly ttlMs: number
  readonly clock: Clock
  /** Returns a uniform random number in [0, 65536), which is used as the jitter of a retry. */
  readonly random: () => number
  readonly onResult: () => void
  readonly onStart?: (task: TaskRecord) => void
  /** The disabled targets. If this is absent, every target is enabled. */
  readonly targets?: TargetGuard
  readonly tracer?: TaskTracer | undefined
  readonly cluster?: () => ClusterIdentity | undefined
}

export class ExecutorSession {
  readonly group: RaftGroupId
  readonly sessionId: number
  readonly ttlMs: number
  private readonly options: ExecutorSessionOptions
  /** The running attempts, keyed by task number. */
  private readonly running = new SlotMap<number, AttemptRun>()
  private results: PendingResult[] = []
  /** The results of each report that is in flight. */
  private readonly reporting = new Set<readonly PendingResult[]>()
  private readonly trust = new SessionDeadline()
  private renewedAtMs = Number.NEGATIVE_INFINITY
  /**
   * Counts local grants and lease releases. When it has changed, a late answer from another leader
   * may name leases that were already released or granted again.
   */
  settledCount = 0
  /** Whether other tasks wait for one of the results that have yet to be reported (PEAK-9). */
  hasAwaitedResult = false
  /** While this node leads the shard, its planner learns here that an attempt has succeeded. */
  onSuccess: ((key: string, token: number) => void) | undefined

  constructor(options: ExecutorSessionOptions) {
    this.options = options
    this.group = options.group
    this.sessionId = options.sessionId
    this.ttlMs = options.ttlMs
  }

  get hasWork(): boolean {
    return this.running.size > 0 || this.results.length > 0 || this.reporting.size > 0
  }

  get hasResults(): boolean {
    return this.results.length > 0
  }

  get runningCount(): number {
    return this.running.size
  }

  isRunning(task: number, token: number): boolean {
    if (this.isExecuting(task, token)) return true
    const isIt = (result: AttemptResult): boolean => result.task === task && result.token === token
    return this.results.some(isIt) || [...this.reporting].some((results) => results.some(isIt))
  }

  /** Returns whether the attempt has started here and has no result yet. */
  isExecuting(task: number, token: number): boolean {
    return this.running.get(task)?.token === token
  }

  /**
   * Returns whether the session holds a lease for which no attempt was started. That happens when
   * the response to the grant is lost.
   */
  hasIdleLease(machine: Machine): boolean {
    const leases = machine.leasesOf(this.sessionId)
    return leases.some(({ number, token }) => !this.isRunning(number, token))
  }

  /** Returns the command that opens or renews the session. It must precede the entry's grants. */
  open(): CommandFields {
    this.settledCount += 1
    const { sessionId, nodeId, ttlMs } = this.options
    return commandToFields({ type: 'OpenSession', sessionId, nodeId, ttlMs })
  }

  /** Extends the trust in the session, after a renewal proposed at `atMonotonicMs` was applied. */
  recordRenewal(atMonotonicMs: number): void {
    this.renewedAtMs = Math.max(this.renewedAtMs, atMonotonicMs)
    // The shard clock may lag by clockLagMaxMs. Leave 1 % for clock drift and 10 % for the network
    // path to the receiver.
    const trustMs = (this.ttlMs - clockLagMaxMs) * 0.89
    this.trust.extend(this.options.clock.monotonicMs(), atMonotonicMs + trustMs)
  }

  /** Starts a granted task. `task` and `shard` must be current. */
  start(task: TaskRecord, shard: ShardFacts, failedNodes?: readonly number[]): void {
    const { lease, number } = task
    if (lease === undefined || lease.sessionId !== this.sessionId) return
    // Ignore a grant that arrives late, when the task already runs under this or a newer lease.
    if ((this.running.get(number)?.token ?? 0) >= lease.token) return
    const prepared = this.prepare(task, shard)
    if (prepared instanceof AttemptRun) this.begin(prepared, failedNodes)
    else this.finish(number, lease.token, prepared)
  }

  /** Notes that other tasks wait for the result of this running attempt. */
  markAwaited(task: number): void {
    const running = this.running.get(task)
    if (running !== undefined) running.isAwaited = true
  }

  /** Builds the task's attempt, or returns a report that says why it must not be sent. */
  private prepare(task: TaskRecord, shard: ShardFacts): AttemptRun | AttemptReport {
    const { clock } = this.options
    // The task may no longer be due: this node can stall after the grant, while another leader
    // accepts an update that postpones the task.
    const isLater = task.definition.fireAtMs > shard.clockMs
    if (isLater) return buildNotSentReport(clock, 'it was moved to a later time')
    // The attempt's record names the content at the grant, and only the new one could be sent now.
    if (task.lease !== undefined && hasEarlierContent(task.lease)) {
      return buildNotSentReport(clock, 'it was changed after its grant')
    }
    if (!this.trust.isHeld(this.options.clock.monotonicMs())) {
      return buildNotSentReport(clock, 'its session was not renewed in time')
    }
    const prepared = this.tryBuildAttempt(task, shard)
    if (typeof prepared === 'string') {
      return {
        ...buildNotSentReport(clock, prepared),
        ...buildFailureFields('FAILED_PERMANENT', 'CONFIGURATION'),
      }
    }
    const target = targetOf(prepared.attempt)
    const disabled = target === undefined ? undefined : this.options.targets?.refusalOf(target)
    if (disabled === undefined) return prepared
    return {
      ...buildNotSentReport(clock, disabled),
      ...buildFailureFields('TARGET_DISABLED', 'TARGET_DISABLED'),
    }
  }

  /**
   * Builds the attempt, or returns an error message. It never throws, because an unreadable
   * definition must fail only its own task and not the node.
   */
  private tryBuildAttempt(task: TaskRecord, shard: ShardFacts): AttemptRun | string {
    try {
      const { spec } = task.definition
      const parts = splitSpec(spec)
      const trace = this.options.tracer?.headersOf(task)
      const trust = this.trust.lease()
      const rules = parts.hasRetryPolicy ? buildAttemptRules(decodeSpec(spec)) : defaultRules
      const { stampedFrom, restoredAtMs } = shard
      const cluster = this.options.cluster?.()
      const context = { shard: this.group, rules, trust, trace, stampedFrom, restoredAtMs, cluster }
      const attempt = buildAttempt(task, parts, context)
      return typeof attempt === 'string'
        ? attempt
        : new AttemptRun(this.options, task, attempt, rules)
    } catch (error) {
      return `its definition can not be read: ${String(error)}`
    }
  }

  private begin(run: AttemptRun, failedNodes: Sending['failedNodes']): void {
    const { task } = run
    this.running.get(task.number)?.cut('it was granted again')
    run.failedNodes = failedNodes
    const done: Done = (report) => this.end(run, report)
    run.running = this.options.egress?.start(run, done) ?? run.send(done)
    this.running.set(task.number, run)
    this.options.onStart?.(task)
  }

  private end(run: AttemptRun, report: AttemptReport): void {
    const { task, attempt, rules, token } = run
    const isRetryLast = attempt.attempt + 1 === attempt.maxAttempts
    const judged = evaluateRetryRules(rules, report, { isRetryLast })
    run.end(judged)
    // The lease may have been lost meanwhile and the task granted again. Keep that newer attempt.
    if (this.running.get(task.number) === run) this.running.delete(task.number)
    if (run.isRevoked && judged.outcome !== 'SUCCEEDED') {
      this.options.onResult()
      return
    }
    this.hasAwaitedResult ||= run.isAwaited
    if (judged.outcome === 'SUCCEEDED') this.onSuccess?.(task.key, token)
    if (judged.outcome === 'TARGET_DISABLED') this.disable(attempt, judged.error)
    const result = restoreSkippedWait(task, judged, { rules, drawJitter: this.options.random })
    this.finish(task.number, token, snoozeIfUnsent(task, result), task.key)
  }

  private disable(attempt: Attempt, reason: string): void {
    const target = targetOf(attempt)
    if (target !== undefined)
      this.options.targets?.disable(target, { taskId: attempt.taskId, reason })
  }

  /** Aborts the attempt of a cancelled task. Its lease is gone, so only a success is reported. */
  revoke(task: number, token: number): void {
    const running = this.running.get(task)
    if (running?.token !== token) return
    running.isRevoked = true
    running.cut('the task was cancelled')
  }

  /** Aborts a schedule's run that a later occurrence replaces, and reports that as its result. */
  abortReplaced(task: number, token: number): void {
    const running = this.running.get(task)
    if (running?.token === token) running.cut('a later occurrence takes its place')
  }

  /** Releases a lease that has no attempt, because the answer to its grant was lost. */
  releaseLease(task: number, token: number): void {
    this.settledCount += 1
    this.finish(
      task,
      token,
      buildNotSentReport(this.options.clock, 'the grant was confirmed too late'),
    )
  }

  private finish(task: number, token: number, report: AttemptReport, taskKey?: string): void {
    this.results.push({ task, token, taskKey, jitter: this.options.random(), ...report })
    this.options.onResult()
  }

  /**
   * Takes the pending results and, if it is due, a renewal. The caller must call `settleReport`
   * afterwards. A renewal counts from the shard clock, so `mayRenew` must be true only if a
   * majority of clocks has approved the current time.
   */
  takeReport(mayRenew: boolean): SessionReport | undefined {
    const { sessionId, clock } = this.options
    const nowMs = clock.monotonicMs()
    const commands: CommandFields[] = []
    const { results: taken, bytes } = this.takeResults()
    // If the session may have expired, mark successes as late at once. Otherwise the same entry
    // could refuse a success and grant its task again, before the success can be resent.
    const results =
      taken.length === 0 || this.trust.isHeld(nowMs) ? taken : taken.map(markSuccessAsLate)
    if (results.length > 0) {
      commands.push(commandToFields({ type: 'CompleteAttempts', sessionId, results }))
    }
    const renews = mayRenew && this.hasWork && nowMs - this.renewedAtMs >= this.ttlMs / 3
    if (renews) commands.push(commandToFields({ type: 'RenewSession', sessionId }))
    if (commands.length === 0) return undefined
    if (results.length > 0) this.reporting.add(results)
    return { commands, bytes: bytes + 32, results, renews, atMonotonicMs: nowMs }
  }

  private takeResults(): { readonly results: readonly PendingResult[]; readonly bytes: number } {
    let bytes = 0
    let count = 0
    for (const { error, response } of this.results) {
      if (count === resultsPerEntryMax || bytes >= resultBytesPerEntryMax) break
      count += 1
      bytes += resultBytes + error.length + response.length
    }
    this.hasAwaitedResult &&= count < this.results.length
    return { results: this.results.splice(0, count), bytes }
  }

  /**
   * Handles the response to a report. If `outcomes` is undefined, the report may not have been
   * applied, so its results are queued again. Resending them is harmless.
   */
  settleReport(report: SessionReport, outcomes: readonly Outcome[] | undefined): void {
    this.reporting.delete(report.results)
    if (outcomes !== undefined) {
      // The renewal fails if the session has expired, and then the trust must not be extended.
      if (report.renews && outcomes.at(-1)?.ok === true) this.recordRenewal(report.atMonotonicMs)
      this.resendRefusedSuccesses(report, outcomes[0])
      return
    }
    this.results = [...report.results, ...this.results]
  }

  /**
   * Queues successes that were refused because their lease had ended. They are sent once more, with
   * the task's key, so that the shard can accept them as late successes.
   */
  private resendRefusedSuccesses({ results }: SessionReport, outcome: Outcome | undefined): void {
    if (outcome?.ok !== true) return
    for (const position of outcome.stale ?? []) {
      const result = results[position]
      if (result?.outcome !== 'SUCCEEDED' || result.key !== undefined) continue
      this.results.push(markSuccessAsLate(result))
    }
  }
}

function markSuccessAsLate(result: PendingResult): PendingResult {
  return result.outcome === 'SUCCEEDED' ? { ...result, key: result.taskKey } : result
}

function buildFailureFields(
  outcome: AttemptReport['outcome'],
  kind: FailureKind,
): Pick<AttemptReport, 'outcome' | 'details'> {
  return { outcome, details: { kind, errorType: '', contentType: '', truncated: false } }
}

/** Returns the name by which the attempt's target can be disabled. Only webhooks have one. */
function targetOf({ namespace, webhook }: Attempt): TargetName | undefined {
  if (webhook === undefined) return undefined
  return { namespace, url: webhook.url, credential: webhook.credential ?? '' }
}

const nothing = new Uint8Array(0)

export function buildNotSentReport(clock: Clock, why: string): AttemptReport {
  const nowMs = clock.wallMs()
  return {
    outcome: 'NOT_SENT',
    status: 0,
    error: `never sent: ${why}`,
    response: nothing,
    startedAtMs: nowMs,
    endedAtMs: nowMs,
    retryAfterMs: 0,
  }
}
