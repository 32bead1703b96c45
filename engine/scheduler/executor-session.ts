// This node as an executor of one shard: what it runs under which lease, and what it has to report.
// Owns: the session's trust, the attempts under way, the results not yet recorded.  Does not:
// choose tasks (leader-scheduler.ts) or talk to receivers (executor/).
//   LEADER-3. An attempt is started only while the session is trusted, and that ends before the
//       shard can give its leases away: trust counts from when the renewal was proposed, by the
//       monotonic clock.

import type { GroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import { SlotMap } from '#base/slot-map'
import type { DisabledTargets, TargetName } from '#engine/catalog/disabled-targets'
import type { Attempt, AttemptReport, Executor, RunningAttempt } from '#engine/delivery/attempt'
import { SessionDeadline } from '#engine/delivery/lease-deadline'
import { type AttemptRules, judge } from '#engine/delivery/retry-rules'
import { type CommandFields, commandToFields } from '#engine/shard/codec/command-codec'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import type { AttemptResult, FailureKind, Machine, Outcome, TaskRecord } from '#machine'
import { attemptOf } from './attempt-of.ts'
import { plainRules, rulesOf } from './rules-of.ts'
import { putOffIfUnsent } from './unsent-attempts.ts'

/**
 * While leases stand, the shard's clock lags behind by this much at most (LEADER-4,
 * leader-scheduler.ts).
 */
export const clockLagMaxMs = 1_000
/** Results in one entry. */
export const resultsPerEntryMax = 500
/** Bytes of results in one entry: a single one may be of 64 KiB. */
export const resultBytesPerEntryMax: number = 1 << 20
/** Rough size of a result in an entry, without its texts. */
const resultBytes = 64

interface Running {
  /** All tasks of one grant have the same. */
  readonly token: number
  readonly run: RunningAttempt
  /** Its lease is gone: nobody waits for its result. */
  isRevoked: boolean
}

export interface SessionReport {
  readonly commands: readonly CommandFields[]
  readonly bytes: number
  readonly results: readonly AttemptResult[]
  readonly renews: boolean
  readonly atMonotonicMs: number
}

/** Targets to which nothing is sent any more. */
export type TargetDoor = Pick<DisabledTargets, 'refusalOf' | 'disable'>

export class ExecutorSession {
  readonly group: GroupId
  readonly sessionId: number
  readonly nodeId: number
  readonly ttlMs: number
  private readonly clock: Clock
  private readonly executor: Pick<Executor, 'start'>
  private readonly random: () => number
  private readonly onResult: () => void
  private readonly targets: TargetDoor | undefined
  /** Task number → what runs here, under which token. */
  private readonly running = new SlotMap<number, Running>()
  private results: AttemptResult[] = []
  /** Results on their way to the shard. */
  private readonly reporting = new Set<AttemptResult>()
  private readonly trust = new SessionDeadline()
  private renewedAtMs = Number.NEGATIVE_INFINITY
  /**
   * Times that this node's own duties granted to it, or that leases were given back: what another
   * leader granted before, and told too late, may be among them.
   */
  settledCount = 0

  constructor(options: {
    readonly group: GroupId
    readonly sessionId: number
    readonly nodeId: number
    readonly ttlMs: number
    readonly clock: Clock
    readonly executor: Pick<Executor, 'start'>
    /** Uniform in [0, 65536): the jitter of retries. */
    readonly random: () => number
    readonly onResult: () => void
    /** Absent: every target is enabled. */
    readonly targets?: TargetDoor
  }) {
    this.group = options.group
    this.sessionId = options.sessionId
    this.nodeId = options.nodeId
    this.ttlMs = options.ttlMs
    this.clock = options.clock
    this.executor = options.executor
    this.random = options.random
    this.onResult = options.onResult
    this.targets = options.targets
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
    if (this.running.get(task)?.token === token) return true
    const isIt = (result: AttemptResult): boolean => result.task === task && result.token === token
    return this.results.some(isIt) || [...this.reporting].some(isIt)
  }

  /** A lease stands that nothing runs under: the answer to its grant was lost. */
  hasIdleLease(machine: Machine): boolean {
    const leases = machine.leasesOf(this.sessionId)
    return leases.some(({ number, token }) => !this.isRunning(number, token))
  }

  /** The command that opens the session or renews it: it stands before grants in their entry. */
  open(): CommandFields {
    this.settledCount += 1
    return commandToFields({
      type: 'OpenSession',
      sessionId: this.sessionId,
      nodeId: this.nodeId,
      ttlMs: this.ttlMs,
    })
  }

  /** A renewal proposed at `atMonotonicMs` was applied. */
  renewed(atMonotonicMs: number): void {
    this.renewedAtMs = Math.max(this.renewedAtMs, atMonotonicMs)
    // The shard's clock may lag by clockLagMaxMs; one percent for clocks that run at different
    // speeds, and a tenth for the way to the receiver.
    const trustMs = (this.ttlMs - clockLagMaxMs) * 0.89
    this.trust.extend(this.clock.monotonicMs(), atMonotonicMs + trustMs)
  }

  /** Starts what was granted to this session, as it is now by the shard's clock. */
  start(task: TaskRecord, clockMs: number): void {
    const { lease, number } = task
    if (lease === undefined || lease.sessionId !== this.sessionId) return
    // A grant that was told too late: its lease is over, since a newer one was given.
    if ((this.running.get(number)?.token ?? 0) >= lease.token) return
    const made = this.prepare(task, clockMs)
    if ('outcome' in made) this.finish(number, lease.token, made)
    else this.run(task, lease.token, made)
  }

  /** The attempt that is to be made, or why there is none. */
  private prepare(task: TaskRecord, clockMs: number): MadeAttempt | AttemptReport {
    const nowMs = this.clock.wallMs()
    // This node stood still between the grant and now; another one led and took the update.
    const isLater = task.definition.fireAtMs > clockMs
    if (isLater) return notStarted(nowMs, 'it was moved to a later time')
    if (!this.trust.isHeld(this.clock.monotonicMs())) {
      return notStarted(nowMs, 'its session was not renewed in time')
    }
    const made = tryAttemptOf(task, this.group)
    if (typeof made === 'string') {
      return { ...notStarted(nowMs, made), ...failedAs('FAILED_PERMANENT', 'CONFIGURATION') }
    }
    const target = targetOf(made.attempt)
    const disabled = target === undefined ? undefined : this.targets?.refusalOf(target)
    if (disabled === undefined) return made
    return { ...notStarted(nowMs, disabled), ...failedAs('TARGET_DISABLED', 'TARGET_DISABLED') }
  }

  private run(task: TaskRecord, token: number, { attempt, rules }: MadeAttempt): void {
    const { number } = task
    this.running.get(number)?.run.cut('it was granted anew')
    const run = this.executor.start({ ...attempt, trust: this.trust.lease() }, (report) => {
      // The lease may have been lost meanwhile, and the task granted again: that is another run.
      if (this.running.get(number) === running) this.running.delete(number)
      if (running.isRevoked) {
        this.onResult()
        return
      }
      const judged = judge(rules, report)
      if (judged.outcome === 'TARGET_DISABLED') this.disable(attempt, judged.error)
      this.finish(number, token, putOffIfUnsent(task, judged))
    })
    // The report never comes within `start`.
    const running: Running = { token, run, isRevoked: false }
    this.running.set(number, running)
  }

  private disable(attempt: Attempt, reason: string): void {
    const target = targetOf(attempt)
    if (target !== undefined) this.targets?.disable(target, { taskId: attempt.taskId, reason })
  }

  /**
   * The task was cancelled and its lease is gone: what runs is cut off, and has nothing to report.
   */
  revoke(task: number, token: number): void {
    const running = this.running.get(task)
    if (running?.token !== token) return
    running.isRevoked = true
    running.run.cut('the task was cancelled')
  }

  /** A later occurrence waits for the end of this run: it is cut off, and that is its result. */
  askToEnd(task: number, token: number): void {
    const running = this.running.get(task)
    if (running?.token === token) running.run.cut('a later occurrence takes its place')
  }

  /** A lease of ours that nothing runs under: its grant's answer was lost. It goes back, unsent. */
  giveBack(task: number, token: number): void {
    this.settledCount += 1
    this.finish(task, token, notStarted(this.clock.wallMs(), 'the grant was confirmed too late'))
  }

  private finish(task: number, token: number, report: AttemptReport): void {
    this.results.push({
      task,
      token,
      outcome: report.outcome,
      status: report.status,
      error: report.error,
      response: report.response,
      startedAtMs: report.startedAtMs,
      endedAtMs: report.endedAtMs,
      retryAfterMs: report.retryAfterMs,
      jitter: this.random(),
      ...(report.details === undefined ? {} : { details: report.details }),
      ...(report.backoffMs === undefined ? {} : { backoffMs: report.backoffMs }),
      ...(report.agesAnew === true ? { agesAnew: true } : {}),
    })
    this.onResult()
  }

  /**
   * What the shard has to be told now, or undefined. The caller must answer with `reported`. A
   * renewal counts from the shard's clock: without an approved time there is none.
   */
  takeReport(mayRenew: boolean): SessionReport | undefined {
    const nowMs = this.clock.monotonicMs()
    const commands: CommandFields[] = []
    const { results, bytes } = this.takeResults()
    if (results.length > 0) {
      commands.push(
        commandToFields({ type: 'CompleteAttempts', sessionId: this.sessionId, results }),
      )
    }
    const renews = mayRenew && this.hasWork && nowMs - this.renewedAtMs >= this.ttlMs / 3
    if (renews) {
      commands.push(commandToFields({ type: 'RenewSession', sessionId: this.sessionId }))
    }
    if (commands.length === 0) return undefined
    for (const result of results) this.reporting.add(result)
    return { commands, bytes: bytes + 32, results, renews, atMonotonicMs: nowMs }
  }

  private takeResults(): { readonly results: readonly AttemptResult[]; readonly bytes: number } {
    let bytes = 0
    let count = 0
    for (const { error, response } of this.results) {
      if (count === resultsPerEntryMax || bytes >= resultBytesPerEntryMax) break
      count += 1
      bytes += resultBytes + error.length + response.length
    }
    return { results: this.results.splice(0, count), bytes }
  }

  /**
   * The report was applied with these outcomes, one per command; undefined: it was not, or nobody
   * knows: then its results are told again (a second time does no harm).
   */
  reported(report: SessionReport, outcomes: readonly Outcome[] | undefined): void {
    for (const result of report.results) this.reporting.delete(result)
    if (outcomes !== undefined) {
      // A session that was found expired is not renewed: trust must not outlive it.
      if (report.renews && outcomes.at(-1)?.ok === true) this.renewed(report.atMonotonicMs)
      return
    }
    this.results = [...report.results, ...this.results]
  }
}

/** One task whose definition can not be read here must harm no other, nor this node. */
function tryAttemptOf(task: TaskRecord, shard: number): MadeAttempt | string {
  try {
    const spec = decodeSpec(task.definition.spec)
    const attempt = attemptOf(task, spec, shard)
    const rules = spec.retryPolicy ? rulesOf(spec) : plainRules
    return typeof attempt === 'string' ? attempt : { attempt, rules }
  } catch (error) {
    return `its definition can not be read: ${String(error)}`
  }
}

interface MadeAttempt {
  readonly attempt: Attempt
  readonly rules: AttemptRules
}

function failedAs(
  outcome: AttemptReport['outcome'],
  kind: FailureKind,
): Pick<AttemptReport, 'outcome' | 'details'> {
  return { outcome, details: { kind, errorType: '', contentType: '', truncated: false } }
}

/** Undefined: no URL is disabled by an answer to it. */
function targetOf({ namespace, webhook }: Attempt): TargetName | undefined {
  if (webhook === undefined) return undefined
  return { namespace, url: webhook.url, credential: webhook.credential ?? '' }
}

const nothing = new Uint8Array(0)

function notStarted(nowMs: number, why: string): AttemptReport {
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
