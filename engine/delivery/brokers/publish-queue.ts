// All messages of this node for one connection: the line before the broker, and the publisher that
// is open for it.
// Owns: opening anew after a failure, the window of unconfirmed messages, closing when idle.  Does
// not: speak a protocol (the drivers), keep deadlines (message-executor.ts).
//   BROKER-4. Messages wait in the order in which they came; at most `windowMax` are unconfirmed at
//       once.
//   BROKER-5. A failure to open is "never sent" for all that wait; a break after publishing is
//       "outcome unknown" for what was published, and touches nothing that waits.
//   BROKER-6. A publisher that let a deadline pass gets no further messages.

import type { FailureKind } from '#machine'
import type { EndpointSource } from './endpoints.ts'
import type { Holder, PendingPublish } from './pending-publish.ts'
import {
  type BrokerCredential,
  type Driver,
  messageOf,
  OpenError,
  type Publisher,
  PublishError,
} from './publisher.ts'

export const lineLimits = {
  /** Until a broker has let us in, per address. */
  openTimeoutMs: 4_000,
  /** After a failure the next try waits this long, then twice as long, up to the maximum. */
  reopenMs: 100,
  reopenMsMax: 3_000,
  /** A publisher without messages is closed after this. */
  idleMs: 60_000,
} as const

/** What a line needs to open publishers; another one when any of it changes. */
export interface PublishQueueSettings {
  /** As errors name it. */
  readonly name: string
  readonly driver: () => Promise<Driver>
  readonly endpoints: EndpointSource
  readonly tls: boolean
  readonly credential: BrokerCredential | undefined
  readonly options: Readonly<Record<string, string>>
}

interface Failure {
  readonly kind: FailureKind
  readonly error: string
}

/** A publisher and what it has not confirmed. */
interface Window {
  readonly publisher: Publisher
  readonly size: number
  readonly unconfirmed: Set<PendingPublish>
  /** Why its broker takes no messages for now. A successor hears by itself whether it does. */
  blocked: string | undefined
}

export class PublishQueue implements Holder {
  readonly settings: PublishQueueSettings
  private readonly waiting = new Set<PendingPublish>()
  private window: Window | undefined
  /** Closed when their last message is settled. */
  private readonly leaving = new Set<Window>()
  private isOpening = false
  private isClosed = false
  private failures = 0
  private lastFailure: Failure | undefined
  private reopening: NodeJS.Timeout | undefined
  private idling: NodeJS.Timeout | undefined

  constructor(settings: PublishQueueSettings) {
    this.settings = settings
  }

  /** Waiting or unconfirmed. */
  get length(): number {
    let count = this.waiting.size + (this.window?.unconfirmed.size ?? 0)
    for (const { unconfirmed } of this.leaving) count += unconfirmed.size
    return count
  }

  submit(shipment: PendingPublish): void {
    shipment.heldBy(this)
    this.waiting.add(shipment)
    this.pump()
  }

  forget(shipment: PendingPublish): void {
    if (this.waiting.delete(shipment)) return
    const { window } = this
    // It was given up before the broker answered (BROKER-6).
    if (window?.unconfirmed.has(shipment) === true) this.leave(window)
    for (const old of this.leaving) this.settled(old, shipment)
  }

  whyWaiting(): Failure {
    const { name } = this.settings
    const { window } = this
    if (window?.blocked !== undefined) {
      const why = `takes no messages (${window.blocked})`
      return { kind: 'CONNECT', error: `the broker of ${name} ${why}` }
    }
    if (window !== undefined) {
      const why = `all ${window.size} places for unconfirmed messages were taken`
      return { kind: 'CONNECT', error: `the broker of ${name} confirms too slowly: ${why}` }
    }
    return this.lastFailure ?? { kind: 'CONNECT', error: `no connection to ${name} in time` }
  }

  /** Publishes no more; what waits is given back, what is unconfirmed is waited for. */
  retire(): PendingPublish[] {
    this.isClosed = true
    clearTimeout(this.reopening)
    clearTimeout(this.idling)
    const left = [...this.waiting]
    this.waiting.clear()
    const { window } = this
    if (window !== undefined) {
      this.leave(window)
      this.closeIfDone(window)
    }
    return left
  }

  /** Closes everything at once. */
  stop(): void {
    this.retire()
    for (const { publisher } of this.leaving) publisher.close()
    this.leaving.clear()
  }

  // -------------------------------------------------------------------------------------- opening

  private pump(): void {
    clearTimeout(this.idling)
    const { window } = this
    if (window === undefined) {
      if (this.waiting.size > 0 && !this.isOpening) this.openLater()
      return
    }
    for (const shipment of this.waiting) {
      if (window.unconfirmed.size >= window.size || window.blocked !== undefined) return
      this.waiting.delete(shipment)
      if (shipment.begin()) void this.publish(window, shipment)
    }
    if (window.unconfirmed.size === 0) this.idling = setTimeout(this.closeIdle, lineLimits.idleMs)
  }

  private readonly closeIdle = (): void => {
    this.window?.publisher.close()
    this.window = undefined
  }

  private openLater(): void {
    this.isOpening = true
    const { reopenMs, reopenMsMax } = lineLimits
    const waitMs =
      this.failures === 0 ? 0 : Math.min(reopenMs * 2 ** (this.failures - 1), reopenMsMax)
    if (waitMs === 0) void this.open()
    else this.reopening = setTimeout(() => void this.open(), waitMs)
  }

  private async open(): Promise<void> {
    let failure: Failure | undefined
    try {
      await this.openAny()
      this.failures = 0
    } catch (error) {
      const kind = error instanceof OpenError ? error.kind : 'CONNECT'
      failure = { kind, error: messageOf(error) }
      this.failures += 1
    }
    this.lastFailure = failure
    this.isOpening = false
    if (failure !== undefined) {
      // BROKER-5. All at once: who comes next waits for the next try.
      const left = [...this.waiting]
      for (const shipment of left) shipment.failed('UNSENT', failure.error, failure.kind)
    }
    if (!this.isClosed) this.pump()
  }

  /** The first address that lets us in. */
  private async openAny(): Promise<void> {
    const { settings } = this
    const driver = await settings.driver()
    const endpoints = await settings.endpoints.list()
    let first: unknown
    for (const endpoint of endpoints) {
      if (this.isClosed) return
      const opened: { window?: Window; lost?: Error; blocked?: string | undefined } = {}
      try {
        const publisher = await driver.open({
          endpoint,
          tls: settings.tls,
          credential: settings.credential,
          options: settings.options,
          openTimeoutMs: lineLimits.openTimeoutMs,
          isRefused: settings.endpoints.isRefused,
          onLost: (error) => {
            opened.lost = error
            if (opened.window !== undefined) this.lost(opened.window, error)
          },
          onLeaving: () => {
            if (opened.window === undefined || opened.window !== this.window) return
            this.leave(opened.window)
            this.closeIfDone(opened.window)
            this.pump()
          },
          onBlocked: (reason) => {
            opened.blocked = reason
            if (opened.window === undefined) return
            opened.window.blocked = reason
            if (reason === undefined && opened.window === this.window) this.pump()
          },
        })
        if (opened.lost !== undefined) throw opened.lost
        const { blocked } = opened
        opened.window = { publisher, size: driver.windowMax, unconfirmed: new Set(), blocked }
        if (this.isClosed) publisher.close()
        else this.window = opened.window
        return
      } catch (error) {
        first ??= error
      }
    }
    throw first ?? new OpenError('CONFIGURATION', `${settings.name} has no address`)
  }

  /** It publishes no more, and is closed when nothing of it is unconfirmed. */
  private leave(window: Window): void {
    this.window = undefined
    this.leaving.add(window)
  }

  private lost(window: Window, error: Error): void {
    window.publisher.close()
    if (this.window === window) this.leave(window)
    this.leaving.delete(window)
    for (const shipment of [...window.unconfirmed]) {
      shipment.failed('UNKNOWN', `${this.settings.name} broke off: ${error.message}`, 'CONNECT')
    }
    if (!this.isClosed) this.pump()
  }

  // ----------------------------------------------------------------------------------- publishing

  private async publish(window: Window, shipment: PendingPublish): Promise<void> {
    window.unconfirmed.add(shipment)
    try {
      const receipt = await window.publisher.publish(shipment.message)
      window.unconfirmed.delete(shipment)
      shipment.confirmed(receipt)
    } catch (error) {
      window.unconfirmed.delete(shipment)
      const isTold = error instanceof PublishError
      const outcome = isTold ? error.outcome : 'UNKNOWN'
      shipment.failed(outcome, messageOf(error), isTold ? error.kind : 'BROKER')
    }
    if (this.window === window) this.pump()
    else this.closeIfDone(window)
  }

  private settled(window: Window, shipment: PendingPublish): void {
    if (window.unconfirmed.delete(shipment)) this.closeIfDone(window)
  }

  private closeIfDone(window: Window): void {
    if (window.unconfirmed.size > 0) return
    window.publisher.close()
    this.leaving.delete(window)
  }
}
