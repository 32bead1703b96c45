// The executor of webhooks as its node sees it: another thread sends them.
// Owns: the way there and back.  Does not: send (webhook.ts, in that thread).
// A node's event loop answers clients and keeps the time of its shards. Signatures, handshakes and
// answers of thousands of receivers would stand in its way: they are two fifths of what a webhook
// costs its node.
//   DELIVERY-1. Exactly one report for each attempt, never within `start`.

import { extname } from 'node:path'
import { Worker } from 'node:worker_threads'
import { assert } from '#base/assert'
import { type Clock, kernelMs } from '#base/clock'
import { SlotMap } from '#base/slot-map'
import type { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { SecretSource } from '#engine/catalog/secrets/secret-source'
import type { AttemptReport, Executor, RunningAttempt, WebhookAttempt } from '../attempt.ts'
import type { SessionDeadline } from '../lease-deadline.ts'
import {
  type FromThread,
  type Order,
  pack,
  type ReportFields,
  reportOfFields,
  type SecretFact,
  startFieldsOf,
  type ThreadOptions,
  type ToThread,
  unpack,
} from './thread-messages.ts'
import { SecretNews } from './thread-secrets.ts'

export interface WebhookThreadOptions {
  readonly concurrency: number
  readonly connectionsPerOrigin: number
  /** Networks that webhooks may reach although they are private, as CIDR. */
  readonly allowNetworks: readonly string[]
  readonly clock: Clock
  readonly secrets: SecretSource
  readonly reportTokens: Pick<ReportTokens, 'currentKey'>
}

type Done = (report: AttemptReport) => void

export class WebhookThread implements Executor<WebhookAttempt> {
  private readonly concurrency: number
  private readonly clock: Clock
  private readonly news: SecretNews
  private readonly worker: Worker
  private readonly running = new SlotMap<number, Done>()
  private lastRun = 0
  private orders: Order[] = []
  private secrets: SecretFact[] = []
  private trusts: [number, SharedArrayBuffer][] = []
  /** As the thread knows them; a node has one for each shard. */
  private readonly trustNumbers = new Map<SessionDeadline, number>()
  private state: 'RUNS' | 'STOPS' | 'ENDED' = 'RUNS'
  private readonly ended = Promise.withResolvers<void>()

  constructor(options: WebhookThreadOptions) {
    const { concurrency, connectionsPerOrigin, allowNetworks, clock } = options
    this.concurrency = concurrency
    this.clock = clock
    this.news = new SecretNews(options.secrets)
    // In this order: the thread's clock is ahead by what lies between, and trust ends early.
    const nowMs = kernelMs()
    const workerData: ThreadOptions = {
      concurrency,
      connectionsPerOrigin,
      allowNetworks,
      reportKey: options.reportTokens.currentKey,
      monotonicZeroMs: nowMs - clock.monotonicMs(),
    }
    // The same file in its source form and in its built one.
    const file = new URL(`./webhook-thread-main${extname(import.meta.url)}`, import.meta.url)
    this.worker = new Worker(file, { workerData, name: 'webhooks' })
    this.worker.on('message', this.hear)
    this.worker.on('error', raise)
    this.worker.on('exit', () => {
      assert(this.state !== 'RUNS', 'the thread of webhooks ends when it is told to')
    })
    // Whoever closes its node closes this; whoever does not is not kept from ending.
    this.worker.unref()
  }

  get inFlight(): number {
    return this.running.size
  }

  get room(): number {
    return this.state === 'RUNS' ? this.concurrency - this.running.size : 0
  }

  start(attempt: WebhookAttempt, done: Done): RunningAttempt {
    const run = ++this.lastRun
    if (this.state !== 'RUNS') {
      queueMicrotask(() => done(this.notSent()))
      return { cut: () => {} }
    }
    this.running.set(run, done)
    for (const fact of this.news.of(attempt)) this.secrets.push(fact)
    this.order(startFieldsOf(attempt, { run, trust: this.numberOf(attempt.trust?.session) }))
    return {
      cut: (why) => {
        if (this.running.has(run)) this.order([run, why])
      },
    }
  }

  /** 0: there is none. */
  private numberOf(trust: SessionDeadline | undefined): number {
    if (trust === undefined) return 0
    const known = this.trustNumbers.get(trust)
    if (known !== undefined) return known
    const number = this.trustNumbers.size + 1
    this.trustNumbers.set(trust, number)
    this.trusts.push([number, trust.shared])
    return number
  }

  private order(order: Order): void {
    // What is started together goes together: one entry grants up to hundreds.
    if (this.orders.push(order) === 1) queueMicrotask(this.flush)
  }

  private readonly flush = (): void => this.post({})

  private post(more: Pick<ToThread, 'stopWithinMs'>): void {
    const orders = pack(this.orders)
    const { trusts, secrets } = this
    this.orders = []
    this.trusts = []
    this.secrets = []
    const wallZeroMs = this.clock.wallMs() - this.clock.monotonicMs()
    const message: ToThread = { orders, trusts, secrets, wallZeroMs, ...more }
    this.worker.postMessage(message, [orders.buffer])
  }

  private readonly hear = ({ reports, isStopped }: FromThread): void => {
    for (const fields of unpack<ReportFields>(reports)) {
      const [run] = fields
      const done = this.running.get(run)
      assert(done !== undefined, 'an attempt is reported once (DELIVERY-1)')
      this.running.delete(run)
      done(reportOfFields(fields))
    }
    if (!isStopped) return
    assert(this.running.size === 0, 'a thread that stopped has reported everything (DELIVERY-1)')
    this.state = 'ENDED'
    this.ended.resolve()
  }

  private notSent(): AttemptReport {
    const nowMs = this.clock.wallMs()
    const error = 'never sent: the node stops'
    const head = { outcome: 'NOT_SENT', status: 0, error } as const
    const times = { startedAtMs: nowMs, endedAtMs: nowMs, retryAfterMs: 0 }
    return { ...head, response: new Uint8Array(0), ...times }
  }

  async stop(graceMs: number): Promise<void> {
    if (this.state === 'RUNS') {
      this.state = 'STOPS'
      // The process lives until everything is reported.
      this.worker.ref()
      this.post({ stopWithinMs: graceMs })
    }
    await this.ended.promise
  }
}

/** A bug in that thread is one of the node: it must not go on without its webhooks. */
function raise(error: Error): never {
  throw error
}
