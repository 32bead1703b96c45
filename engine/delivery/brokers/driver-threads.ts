// Runs each kind of broker's driver in a thread of its own, which starts at its first use. A client
// library can throw from a socket's handler or a timer, where no caller can catch the error. On the
// main thread that would end the node, and then each node that took its tasks over.
//
// Only the driver is in the thread. Queues, deadlines and reports stay on the main thread.
//   BROKER-13. When a driver's thread crashes or hangs, its publishers are lost as if their
//       connections had broken (BROKER-5). The next use of the driver starts a new thread.

import { extname } from 'node:path'
import { Worker } from 'node:worker_threads'
import { type Clock, kernelMs } from '#base/clock'
import type { BrokerKind } from '#engine/catalog/broker-kinds'
import { describeCrash, type Warn } from '../thread-crash.ts'
import {
  type DriverEvent,
  type DriverRequest,
  type DriverThreadData,
  fromPostedError,
  type PublisherEvent,
} from './driver-messages.ts'
import { packCalls, type PublishCall } from './packed-calls.ts'
import {
  disconnectedError,
  type Driver,
  type OutgoingMessage,
  type Publisher,
  type PublisherOptions,
  type Receipt,
} from './publisher.ts'

/** A thread hangs if an `open` is still unsettled this long after its timeout (BROKER-11). */
const hangMs = 30_000
/** The calls of one turn are packed together until their payloads reach this size. */
const postedBytesMax = 1 << 20

interface DriverThreadsOptions {
  readonly clock: Clock
  readonly warn: Warn
}

export class DriverThreads {
  private readonly options: DriverThreadsOptions
  private readonly threads = new Map<BrokerKind, DriverThread>()

  constructor(options: DriverThreadsOptions) {
    this.options = options
  }

  /**
   * Returns a proxy for the driver. A function cannot be posted to a thread, so the driver checks
   * advertised servers against `allowNetworks` instead of calling the options' `isRefused`.
   */
  async load(kind: BrokerKind, allowNetworks: readonly string[]): Promise<Driver> {
    return {
      windowMax: await this.ensureThread(kind).windowMax,
      // If one address of a connection crashes the thread, the next is tried in a new one.
      open: (options) => this.ensureThread(kind).open(options, allowNetworks),
    }
  }

  private ensureThread(kind: BrokerKind): DriverThread {
    const known = this.threads.get(kind)
    if (known !== undefined && known.failure === undefined) return known
    const thread = new DriverThread(kind, this.options)
    this.threads.set(kind, thread)
    return thread
  }

  close(): void {
    for (const thread of this.threads.values()) thread.end(new Error('the node stops'))
  }
}

class DriverThread {
  /** Why the thread has ended, or undefined while it runs. */
  failure: Error | undefined
  private readonly kind: BrokerKind
  private readonly options: DriverThreadsOptions
  private readonly worker: Worker
  private readonly loading = Promise.withResolvers<number>()
  private readonly publishers = new Map<number, PublisherProxy>()
  private lastPublisher = 0

  constructor(kind: BrokerKind, options: DriverThreadsOptions) {
    this.kind = kind
    this.options = options
    // The kernel's clock is read first, so leases expire slightly early in the thread, never late.
    const monotonicZeroMs = kernelMs() - options.clock.monotonicMs()
    const workerData: DriverThreadData = { kind, monotonicZeroMs }
    // This module's extension is .ts in the sources, and .js in a build.
    const file = new URL(`./driver-thread-main${extname(import.meta.url)}`, import.meta.url)
    this.worker = new Worker(file, { workerData, name: kind.toLowerCase() })
    this.worker.on('message', (events: readonly DriverEvent[]) => {
      for (const event of events) this.receive(event)
    })
    // The thread's last messages may arrive after `error`, but always before `exit`.
    let cause: unknown
    this.worker.on('error', (error) => (cause = error))
    this.worker.on('exit', () => this.crash(cause))
    this.worker.unref()
  }

  /** Resolves when the driver is loaded. */
  get windowMax(): Promise<number> {
    return this.loading.promise
  }

  async open(given: PublisherOptions, allowNetworks: readonly string[]): Promise<Publisher> {
    await this.loading.promise
    if (this.failure !== undefined) throw this.failure
    const publisher = ++this.lastPublisher
    const proxy = new PublisherProxy(publisher, given, this.post)
    this.publishers.set(publisher, proxy)
    const { queueId, endpoint, tls, credential, openTimeoutMs, isTest, options } = given
    const posted = { queueId, endpoint, tls, credential, openTimeoutMs, isTest, options }
    this.post({ type: 'open', publisher, options: posted, allowNetworks })
    // With two timers in a row, a stall of the whole process does not look like a hang.
    const { clock } = this.options
    let timer = clock.after(openTimeoutMs, () => {
      timer = clock.after(hangMs, () => this.crash('it hangs'))
    })
    await proxy.opening.promise.finally(() => timer.cancel())
    return proxy
  }

  private readonly post = (request: DriverRequest): void => {
    if (request.type === 'close') this.publishers.delete(request.publisher)
    this.worker.postMessage(request, request.type === 'publish' ? [request.calls.bytes.buffer] : [])
  }

  private receive(event: DriverEvent): void {
    if (event.type === 'loaded') this.loading.resolve(event.windowMax)
    else if (event.type === 'unloadable') this.end(fromPostedError(event.error))
    else this.publishers.get(event.publisher)?.receive(event)
  }

  private crash(cause: unknown): void {
    if (this.failure !== undefined) return
    const { error, stack } = describeCrash(cause)
    const what = `the driver for ${this.kind} has crashed`
    this.options.warn(`${what}, and restarts with the next message`, { error, stack })
    this.end(new Error(`${what} (${error})`))
  }

  end(failure: Error): void {
    this.failure ??= failure
    this.loading.reject(failure)
    for (const proxy of this.publishers.values()) proxy.lose(failure)
    void this.worker.terminate()
  }
}

/** Stands on the main thread for one publisher in a driver's thread. */
class PublisherProxy implements Publisher {
  serverVersion = ''
  readonly opening = Promise.withResolvers<void>()
  private readonly number: number
  private readonly listener: PublisherOptions
  private readonly post: (request: DriverRequest) => void
  private readonly calls = new Map<number, PromiseWithResolvers<Receipt>>()
  private readonly unposted: PublishCall[] = []
  private unpostedBytes = 0
  private lastCall = 0
  private state: 'OPENING' | 'OPEN' | 'CLOSED' = 'OPENING'

  constructor(number: number, listener: PublisherOptions, post: (request: DriverRequest) => void) {
    this.number = number
    this.listener = listener
    this.post = post
  }

  publish(message: OutgoingMessage): Promise<Receipt> {
    if (this.state === 'CLOSED') return Promise.reject(disconnectedError())
    const call = ++this.lastCall
    const answer = Promise.withResolvers<Receipt>()
    this.calls.set(call, answer)
    if (this.unposted.push({ call, message }) === 1) queueMicrotask(this.postCalls)
    this.unpostedBytes += message.body.length
    if (this.unpostedBytes >= postedBytesMax) this.postCalls()
    return answer.promise
  }

  private readonly postCalls = (): void => {
    const calls = this.unposted.splice(0)
    this.unpostedBytes = 0
    if (calls.length === 0 || this.state === 'CLOSED') return
    this.post({ type: 'publish', publisher: this.number, calls: packCalls(calls) })
  }

  receive(event: PublisherEvent): void {
    switch (event.type) {
      case 'opened':
        this.state = 'OPEN'
        this.serverVersion = event.serverVersion
        return this.opening.resolve()
      case 'confirmed':
        return this.takeCall(event.call)?.resolve(event.receipt)
      case 'failed':
        return this.takeCall(event.call)?.reject(fromPostedError(event.error))
      case 'leaving':
        return this.listener.onLeaving()
      case 'leaders':
        return this.listener.onLeaders?.(event.topic, event.leaders)
      case 'blocked':
        return this.listener.onBlocked(event.reason)
      case 'lost':
        return this.lose(fromPostedError(event.error))
    }
  }

  private takeCall(call: number): PromiseWithResolvers<Receipt> | undefined {
    const answer = this.calls.get(call)
    this.calls.delete(call)
    return answer
  }

  lose(error: Error): void {
    this.opening.reject(error)
    // Confirmations that were received in this turn reach their callers in microtasks. The loss
    // must not overtake them, or their messages would be sent again.
    queueMicrotask(() => {
      if (this.state === 'OPEN') this.listener.onLost(error)
      this.close()
    })
  }

  close(): void {
    if (this.state === 'CLOSED') return
    this.state = 'CLOSED'
    this.post({ type: 'close', publisher: this.number })
    for (const { reject } of this.calls.values()) reject(new Error('the connection was closed'))
    this.calls.clear()
  }
}
