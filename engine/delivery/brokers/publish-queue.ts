// The publish queue of one broker connection. It holds the waiting messages and a publisher, which
// is one open connection to the broker. It limits the number of unconfirmed messages, reconnects
// with backoff, and closes the publisher when it is idle.
//   BROKER-4. Messages wait in arrival order; at most `windowMax` are unconfirmed at once.
//   BROKER-5. A failure to open is "never sent" for all waiting messages. A lost connection is
//       "outcome unknown" for published messages, and does not affect waiting ones.
//   BROKER-6. A publisher that let a deadline pass, or has no connection, gets no further messages.

import type { Clock } from '#base/clock'
import { setBounded } from '#engine/kernel/caches'
import type { FailureKind } from '#machine'
import type { PartitionLeaders } from '../partitions.ts'
import { type EndpointSource, hasMoved, openFirst } from './endpoints.ts'
import type { Holder, PendingPublish } from './pending-publish.ts'
import {
  type Driver,
  type Endpoint,
  messageOf,
  OpenError,
  type Publisher,
  type PublisherOptions,
  PublishError,
} from './publisher.ts'

export const publishQueueLimits = {
  /** The timeout for connecting to one address and authenticating. */
  openTimeoutMs: 4_000,
  /** Loading the driver may take this much of a message's wait, which leaves time to connect. */
  loadingMsMax: 1_000,
  /**
   * The delay before reconnecting after a failure. It doubles with each further failure, up to
   * `reopenMsMax`.
   */
  reopenMs: 100,
  reopenMsMax: 3_000,
  /** A publisher is closed after this long without messages. */
  idleMs: 60_000,
  /** The host of a publisher that is in use is resolved again after this long. */
  resolveMs: 60_000,
  /** The leaders of this many Kafka topics are remembered. */
  topicsMax: 4_096,
} as const

/** The settings of a connection. They are immutable, so a changed connection gets a new object. */
export interface PublishQueueSettings
  extends Pick<PublisherOptions, 'tls' | 'credential' | 'options'> {
  /** The connection's name in errors. */
  readonly name: string
  readonly driver: () => Promise<Driver>
  readonly endpoints: EndpointSource
}

interface Failure {
  readonly kind: FailureKind
  readonly error: string
}

/** A publisher and its unconfirmed messages. */
interface Window {
  readonly publisher: Publisher
  readonly endpoint: Endpoint
  readonly size: number
  readonly unconfirmed: Set<PendingPublish>
  /**
   * Why the broker has temporarily stopped accepting messages. It is kept per publisher, because
   * the broker notifies each connection separately.
   */
  blocked: string | undefined
}

let lastQueueId = 0

export class PublishQueue implements Holder {
  readonly settings: PublishQueueSettings
  readonly leaders: Map<string, PartitionLeaders> = new Map()
  private readonly id = ++lastQueueId
  private readonly clock: Clock
  private readonly waiting = new Set<PendingPublish>()
  private window: Window | undefined
  /** The retired publishers. Each is closed when its last message is settled. */
  private readonly retired = new Set<Window>()
  private isOpening = false
  private isClosed = false
  private resolvedAtMs = 0
  /** When the driver was first ready, or Infinity until then. */
  private loadedAtMs = Number.POSITIVE_INFINITY
  private failures = 0
  private lastFailure: Failure | undefined
  private reopening: NodeJS.Timeout | undefined
  private idling: NodeJS.Timeout | undefined

  constructor(settings: PublishQueueSettings, clock: Clock) {
    this.settings = settings
    this.clock = clock
  }

  /** The number of messages that are waiting or unconfirmed. */
  get length(): number {
    let count = this.waiting.size + (this.window?.unconfirmed.size ?? 0)
    for (const { unconfirmed } of this.retired) count += unconfirmed.size
    return count
  }

  submit(pending: PendingPublish): void {
    pending.setHolder(this)
    this.waiting.add(pending)
    this.followAddress()
    this.pump()
  }

  forget(pending: PendingPublish): void {
    if (this.waiting.delete(pending)) return
    const { window } = this
    // The attempt ended before the broker answered. The publisher may be stuck, so it gets no
    // further messages (BROKER-6).
    if (window?.unconfirmed.has(pending) === true) this.retireWindow(window)
    for (const old of this.retired) if (old.unconfirmed.delete(pending)) this.closeIfDone(old)
  }

  hasWaitedForDriver(sinceMs: number): boolean {
    if (this.window !== undefined || this.lastFailure !== undefined) return false
    return this.loadedAtMs > sinceMs + publishQueueLimits.loadingMsMax
  }

  whyWaiting(): Failure {
    const { name } = this.settings
    const { window } = this
    if (window?.blocked !== undefined) {
      const why = `takes no messages (${window.blocked})`
      return { kind: 'CONNECT', error: `the broker of ${name} ${why}` }
    }
    if (window !== undefined) {
      const why = `all ${window.size} slots for unconfirmed messages were taken`
      return { kind: 'CONNECT', error: `the broker of ${name} confirms too slowly: ${why}` }
    }
    return this.lastFailure ?? { kind: 'CONNECT', error: `no connection to ${name} in time` }
  }

  /** Stops publishing and returns the waiting messages. Unconfirmed ones are still awaited. */
  retire(): PendingPublish[] {
    this.isClosed = true
    clearTimeout(this.reopening)
    clearTimeout(this.idling)
    const left = [...this.waiting]
    this.waiting.clear()
    const { window } = this
    if (window !== undefined) {
      this.retireWindow(window)
      this.closeIfDone(window)
    }
    return left
  }

  /** Closes everything at once. */
  stop(): void {
    this.retire()
    for (const { publisher } of this.retired) publisher.close()
    this.retired.clear()
  }

  // -------------------------------------------------------------------------------------- opening

  private pump(): void {
    clearTimeout(this.idling)
    const { window } = this
    if (window === undefined) {
      if (this.waiting.size > 0 && !this.isOpening) this.openLater()
      return
    }
    for (const pending of this.waiting) {
      if (window.unconfirmed.size >= window.size || window.blocked !== undefined) return
      this.waiting.delete(pending)
      if (pending.begin()) void this.publish(window, pending)
    }
    if (window.unconfirmed.size === 0)
      this.idling = setTimeout(this.closeIdle, publishQueueLimits.idleMs)
  }

  private readonly closeIdle = (): void => {
    this.window?.publisher.close()
    this.window = undefined
  }

  private openLater(): void {
    this.isOpening = true
    const { reopenMs, reopenMsMax } = publishQueueLimits
    const waitMs =
      this.failures === 0 ? 0 : Math.min(reopenMs * 2 ** (this.failures - 1), reopenMsMax)
    if (waitMs === 0) void this.open()
    else this.reopening = setTimeout(() => void this.open(), waitMs)
  }

  private async open(): Promise<void> {
    let failure: Failure | undefined
    try {
      const driver = await this.settings.driver()
      this.loadedAtMs = Math.min(this.loadedAtMs, this.clock.monotonicMs())
      const endpoints = await this.settings.endpoints.list()
      await openFirst(endpoints, (endpoint) => this.openAt(driver, endpoint))
      this.resolvedAtMs = this.clock.monotonicMs()
      this.failures = 0
    } catch (error) {
      const kind = error instanceof OpenError ? error.kind : 'CONNECT'
      failure = { kind, error: messageOf(error) }
      this.failures += 1
      this.settings.endpoints.expire?.()
    }
    this.lastFailure = failure
    this.isOpening = false
    if (failure !== undefined) {
      // All waiting messages fail together; later ones wait for the next try (BROKER-5).
      const left = [...this.waiting]
      for (const pending of left) pending.reportFailure('UNSENT', failure.error, failure.kind)
    }
    if (!this.isClosed) this.pump()
  }

  private async openAt(driver: Driver, endpoint: Endpoint): Promise<void> {
    const { settings } = this
    if (this.isClosed) return
    const opened: { window?: Window; lost?: Error; blocked?: string | undefined } = {}
    const publisher = await driver.open({
      ...settings,
      queueId: this.id,
      endpoint,
      openTimeoutMs: publishQueueLimits.openTimeoutMs,
      isRefused: settings.endpoints.isRefused,
      onLost: (error) => {
        opened.lost = error
        if (opened.window !== undefined) this.handleLostPublisher(opened.window, error)
      },
      onLeaving: () => this.replaceWindow(opened.window),
      onLeaders: (topic, leaders) =>
        setBounded(this.leaders, topic, leaders, publishQueueLimits.topicsMax),
      onBlocked: (reason) => {
        opened.blocked = reason
        if (opened.window === undefined) return
        opened.window.blocked = reason
        if (reason === undefined && opened.window === this.window) this.pump()
      },
    })
    if (opened.lost !== undefined) throw opened.lost
    const { blocked } = opened
    opened.window = { publisher, endpoint, size: driver.windowMax, unconfirmed: new Set(), blocked }
    if (this.isClosed) publisher.close()
    else this.window = opened.window
  }

  /**
   * Leaves a server whose name has been given to another. Under steady traffic the publisher would
   * otherwise stay with the old server for as long as that answers.
   */
  private followAddress(): void {
    const { window } = this
    const nowMs = this.clock.monotonicMs()
    if (window === undefined || nowMs < this.resolvedAtMs + publishQueueLimits.resolveMs) return
    this.resolvedAtMs = nowMs
    void hasMoved(window.endpoint, this.settings.endpoints).then((isMoved) => {
      if (isMoved) this.replaceWindow(window)
    })
  }

  /** Sends further messages through a new publisher, unless this one is already retired. */
  private replaceWindow(window: Window | undefined): void {
    if (window === undefined || window !== this.window) return
    this.retireWindow(window)
    this.closeIfDone(window)
    this.pump()
  }

  /** Retires a publisher. It is closed once it has no unconfirmed message. */
  private retireWindow(window: Window): void {
    this.window = undefined
    this.retired.add(window)
  }

  private handleLostPublisher(window: Window, error: Error): void {
    window.publisher.close()
    if (this.window === window) this.retireWindow(window)
    this.retired.delete(window)
    for (const pending of [...window.unconfirmed]) this.reportBreak(pending, error)
    if (!this.isClosed) this.pump()
  }

  private reportBreak(pending: PendingPublish, error: unknown): void {
    const why = `${this.settings.name} broke off: ${messageOf(error)}`
    pending.reportFailure('UNKNOWN', why, 'CONNECT')
  }

  // ----------------------------------------------------------------------------------- publishing

  private async publish(window: Window, pending: PendingPublish): Promise<void> {
    window.unconfirmed.add(pending)
    try {
      const receipt = await window.publisher.publish(pending.message)
      window.unconfirmed.delete(pending)
      pending.reportSuccess(receipt)
    } catch (error) {
      window.unconfirmed.delete(pending)
      // A message can fail before its publisher reports the loss. The next must not follow it.
      const isLost = !(error instanceof PublishError) || error.isLost
      if (isLost && this.window === window) this.retireWindow(window)
      if (error instanceof PublishError)
        pending.reportFailure(error.outcome, error.message, error.kind)
      else this.reportBreak(pending, error)
    }
    if (this.window !== window) this.closeIfDone(window)
    if (!this.isClosed) this.pump()
  }

  private closeIfDone(window: Window): void {
    if (window.unconfirmed.size > 0) return
    window.publisher.close()
    this.retired.delete(window)
  }
}
