// The main thread's proxy for the webhook executor, which runs in a worker thread. Signatures,
// handshakes and responses are two fifths of a webhook's cost, and would delay clients and timers.
// If a response makes the HTTP library throw, the thread is replaced and the node keeps running.

import { extname } from 'node:path'
import { Worker } from 'node:worker_threads'
import { assert } from '#base/assert'
import { type Clock, kernelMs } from '#base/clock'
import { SlotMap } from '#base/slot-map'
import type { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { SecretSource } from '#engine/catalog/secrets/secret-source'
import type {
  AttemptReport,
  Executor,
  ExpectedWebhook,
  RunningAttempt,
  StoredWebhookAttempt,
  WebhookLimits,
} from '../attempt.ts'
import { HandshakeBacklog } from '../handshake-backlog.ts'
import type { SessionDeadline } from '../lease-deadline.ts'
import { describeCrash, type Warn } from '../thread-crash.ts'
import { createDestinationParser } from './destination.ts'
import {
  type FromThread,
  type Order,
  pack,
  type ReportFields,
  fromReportFields,
  toStartFields,
  type ThreadOptions,
  type ToThread,
  unpack,
} from './thread-messages.ts'
import { SecretSender } from './thread-secrets.ts'

export interface WebhookThreadOptions extends WebhookLimits {
  readonly idleConnectionsMax?: number
  readonly clock: Clock
  readonly secrets: SecretSource
  readonly reportTokens: Pick<ReportTokens, 'currentKey'>
  readonly warn: Warn
}

type Done = (report: AttemptReport) => void

/** An attempt that has been handed to the thread. */
class SentAttempt implements RunningAttempt {
  private readonly run: number
  private readonly cutRun: (run: number, why: string) => void

  constructor(run: number, cutRun: (run: number, why: string) => void) {
    this.run = run
    this.cutRun = cutRun
  }

  cut(why: string): void {
    this.cutRun(this.run, why)
  }
}

export class WebhookThread implements Executor<StoredWebhookAttempt> {
  readonly handshakes = new HandshakeBacklog(() => this.room / this.limits.concurrency)
  private readonly options: WebhookThreadOptions
  private limits: WebhookLimits
  private readonly clock: Clock
  private updates: SecretSender
  private worker: Worker
  private running = new SlotMap<number, Done>()
  private lastRun = 0
  private hasConnectedAhead = false
  private readonly parseUrl = createDestinationParser()
  /** The origins of the attempts that need a handshake and that the pool has not seen, by run. */
  private readonly coldRuns = new Map<number, string>()
  private orders: Order[] = []
  /** The last attempt that was added to the unsent orders. */
  private previous: StoredWebhookAttempt | undefined
  private deadlines: [number, SharedArrayBuffer][] = []
  /**
   * The number by which the thread knows each session deadline. A node has one session per shard.
   */
  private readonly deadlineNumbers = new Map<SessionDeadline, number>()
  private state: 'RUNS' | 'STOPS' | 'ENDED' = 'RUNS'
  private readonly ended = Promise.withResolvers<void>()

  constructor(options: WebhookThreadOptions) {
    const { concurrency, connectionsPerOrigin, allowNetworks } = options
    this.options = options
    this.limits = { concurrency, connectionsPerOrigin, allowNetworks }
    this.clock = options.clock
    this.updates = new SecretSender(options.secrets)
    this.worker = this.startWorker()
  }

  private startWorker(): Worker {
    // Read the kernel's clock before the node's. The thread's clock then runs slightly ahead, so
    // deadlines pass early and never late.
    const nowMs = kernelMs()
    const workerData: ThreadOptions = {
      ...this.limits,
      idleConnectionsMax: this.options.idleConnectionsMax,
      reportKey: this.options.reportTokens.currentKey,
      monotonicZeroMs: nowMs - this.clock.monotonicMs(),
    }
    // Use this module's extension, so that the path works both in the sources (.ts) and in the
    // build (.js).
    const file = new URL(`./webhook-thread-main${extname(import.meta.url)}`, import.meta.url)
    const worker = new Worker(file, { workerData, name: 'webhooks' })
    const runsBefore = this.lastRun
    this.hasConnectedAhead = false
    let cause: unknown
    worker.on('message', this.receive)
    worker.on('error', (error: unknown) => {
      // No receiver can have caused the crash of a thread that never contacted one, so a new
      // thread would crash too. That ends the node, and so does a failed assertion of our own.
      const isOurs = error instanceof Error && error.name === 'AssertionFailure'
      if (isOurs || (this.lastRun === runsBefore && !this.hasConnectedAhead)) throw error
      cause = error
    })
    // The thread's last reports may arrive after `error`, but always before `exit`.
    worker.on('exit', () => {
      if (this.state !== 'ENDED') this.recover(cause)
    })
    // A node that is never closed must not keep the process alive.
    worker.unref()
    return worker
  }

  /** Replaces a crashed thread. Any of its attempts may have been sent. */
  private recover(cause: unknown): void {
    const { error, stack } = describeCrash(cause)
    const what = 'the thread that sends webhooks has crashed'
    const lost = [...this.running.values()]
    this.options.warn(what, { error, stack, attempts: lost.length })
    // The new thread must get none of these attempts, and knows no secrets or deadlines yet.
    this.running = new SlotMap()
    this.orders = []
    this.previous = undefined
    this.updates = new SecretSender(this.options.secrets)
    this.deadlines = []
    this.deadlineNumbers.clear()
    this.releaseColdRuns(Infinity)
    this.handshakes.forgetPool()
    if (this.state === 'RUNS') this.worker = this.startWorker()
    else this.ended.resolve()
    const report = this.buildReport('BROKEN_OFF', `outcome unknown: ${what} (${error})`)
    const details = { kind: 'CONNECT', errorType: '', contentType: '', truncated: false } as const
    for (const done of lost) done({ ...report, details })
  }

  get inFlight(): number {
    return this.running.size
  }

  get room(): number {
    return this.state === 'RUNS' ? Math.max(0, this.limits.concurrency - this.running.size) : 0
  }

  start(attempt: StoredWebhookAttempt, done: Done): RunningAttempt {
    const run = ++this.lastRun
    if (this.state !== 'RUNS') {
      queueMicrotask(() => done(this.buildReport('NOT_SENT', 'never sent: the node stops')))
      return { cut: () => {} }
    }
    this.running.set(run, done)
    this.reserveHandshake(run, attempt)
    if (!usesSameSecrets(attempt, this.previous)) this.updates.collect(attempt)
    this.previous = attempt
    this.queueOrder(toStartFields(attempt, run, this.registerDeadline(attempt.trust?.session)))
    return new SentAttempt(run, this.cutRun)
  }

  private readonly cutRun = (run: number, why: string): void => {
    if (this.running.has(run)) this.queueOrder([run, why])
  }

  private reserveHandshake(
    run: number,
    { webhook, isRepeatable = false }: StoredWebhookAttempt,
  ): void {
    if (webhook.url.startsWith('http:')) return
    const { origin } = this.parseUrl(webhook.url)
    const nowMs = this.clock.monotonicMs()
    if (this.handshakes.needsHandshake(origin, isRepeatable, nowMs)) {
      this.handshakes.reserve(origin)
      this.coldRuns.set(run, origin)
    }
    this.handshakes.recordUse(origin, nowMs)
  }

  private releaseColdRuns(lastRun: number): void {
    for (const [run, origin] of this.coldRuns) {
      if (run > lastRun) return
      this.coldRuns.delete(run)
      this.handshakes.release(origin)
    }
  }

  connectAhead(webhooks: readonly ExpectedWebhook[]): void {
    if (this.state !== 'RUNS') return
    for (const one of webhooks) this.updates.collect(one)
    this.hasConnectedAhead = true
    this.post({ expected: webhooks })
  }

  closeUnused(webhooks: readonly ExpectedWebhook[]): void {
    // A thread that has replaced a crashed one may know neither the connections nor their secrets.
    if (this.state !== 'RUNS' || !this.hasConnectedAhead) return
    for (const one of webhooks) this.updates.collect(one)
    this.post({ abandoned: webhooks })
  }

  configure({ concurrency, connectionsPerOrigin, allowNetworks }: WebhookLimits): void {
    if (this.state !== 'RUNS') return
    this.limits = { concurrency, connectionsPerOrigin, allowNetworks }
    this.post({ limits: this.limits })
  }

  /**
   * Returns the number of a session deadline, and queues a new deadline to be sent to the thread.
   * Returns 0 if there is no deadline.
   */
  private registerDeadline(trust: SessionDeadline | undefined): number {
    if (trust === undefined) return 0
    const known = this.deadlineNumbers.get(trust)
    if (known !== undefined) return known
    const number = this.deadlineNumbers.size + 1
    this.deadlineNumbers.set(trust, number)
    this.deadlines.push([number, trust.shared])
    return number
  }

  private queueOrder(order: Order): void {
    // Attempts that start in the same turn share one message. A single log entry can grant hundreds
    // of leases.
    if (this.orders.push(order) === 1) queueMicrotask(this.flush)
  }

  private readonly flush = (): void => this.post({})

  private post(more: Pick<ToThread, 'limits' | 'expected' | 'abandoned' | 'stopWithinMs'>): void {
    const orders = pack(this.orders)
    const { deadlines } = this
    const secrets = this.updates.take()
    this.orders = []
    this.previous = undefined
    this.deadlines = []
    const wallZeroMs = this.clock.wallMs() - this.clock.monotonicMs()
    const wantsPoolReport = this.coldRuns.size > 0
    const message: ToThread = { orders, deadlines, secrets, wallZeroMs, wantsPoolReport, ...more }
    this.worker.postMessage(message, [orders.buffer])
  }

  private readonly receive = ({ reports, pool, lastRun, isStopped }: FromThread): void => {
    this.releaseColdRuns(lastRun)
    this.handshakes.applyReport(pool, this.clock.monotonicMs())
    for (const fields of unpack<ReportFields>(reports)) {
      const run = fields[0]
      const done = this.running.get(run)
      assert(done !== undefined, 'an attempt is reported once (DELIVERY-1)')
      this.running.delete(run)
      done(fromReportFields(fields))
    }
    if (!isStopped) return
    assert(this.running.size === 0, 'a thread that stopped has reported everything (DELIVERY-1)')
    this.state = 'ENDED'
    this.ended.resolve()
  }

  private buildReport(outcome: AttemptReport['outcome'], error: string): AttemptReport {
    const nowMs = this.clock.wallMs()
    const times = { startedAtMs: nowMs, endedAtMs: nowMs, retryAfterMs: 0 }
    return { outcome, status: 0, error, response: new Uint8Array(0), ...times }
  }

  async stop(graceMs: number): Promise<void> {
    if (this.state === 'RUNS') {
      this.state = 'STOPS'
      // Keep the process alive until every attempt has been reported.
      this.worker.ref()
      this.post({ stopWithinMs: graceMs })
    }
    await this.ended.promise
  }
}

/** The webhooks of a peak go to many hosts, but most are signed with their namespace's secret. */
function usesSameSecrets(one: ExpectedWebhook, other: ExpectedWebhook | undefined): boolean {
  return (
    one.namespace === other?.namespace &&
    one.webhook.unsigned === other.webhook.unsigned &&
    one.webhook.signingSecret === other.webhook.signingSecret &&
    one.webhook.credential === other.webhook.credential
  )
}
