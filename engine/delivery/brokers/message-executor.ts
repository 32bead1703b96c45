// The executor for message brokers. It routes each attempt to the publish queue of its connection,
// and limits the number of messages per connection. delivery/in-flight.ts enforces the overall
// limit and the deadlines.
//   BROKER-7. When a connection or its credential changes, its next message goes through a new
//       publisher.

import type { Clock } from '#base/clock'
import { joinKey } from '#machine'
import type { AttemptReport, Executor, MessageAttempt, RunningAttempt } from '../attempt.ts'
import { InFlightAttempts } from '../in-flight.ts'
import { PendingPublish } from './pending-publish.ts'
import { PublishQueue, type PublishQueueSettings } from './publish-queue.ts'

/** Provides the current settings of the broker connections. */
export interface SettingsSource {
  /**
   * Returns the same object until the connection changes. Returns an error message if the
   * connection cannot be used.
   */
  settingsOf(namespace: string, connection: string): PublishQueueSettings | string
}

export const messageLimits = {
  /** The maximum number of messages in flight over all connections of a node. */
  concurrency: 4_096,
  /**
   * The maximum for one connection, including waiting messages. It keeps a broker that hangs from
   * using up the capacity of the others.
   */
  perConnection: 1_024,
} as const

export class MessageExecutor implements Executor<MessageAttempt> {
  private readonly source: SettingsSource
  private readonly clock: Clock
  private readonly queues = new Map<string, PublishQueue>()
  private readonly underWay: InFlightAttempts<PendingPublish>

  constructor(options: { readonly source: SettingsSource; readonly clock: Clock }) {
    this.source = options.source
    this.clock = options.clock
    this.underWay = new InFlightAttempts({
      max: messageLimits.concurrency,
      limit: 'messageLimits.concurrency',
      clock: options.clock,
    })
  }

  get inFlight(): number {
    return this.underWay.count
  }

  get room(): number {
    return this.underWay.room
  }

  start(attempt: MessageAttempt, done: (report: AttemptReport) => void): RunningAttempt {
    const pending = new PendingPublish(attempt, this.clock, this.underWay, done)
    if (this.underWay.enter(pending)) this.submit(pending)
    return pending
  }

  private submit(pending: PendingPublish): void {
    const { namespace, message } = pending.attempt
    const key = joinKey(namespace, message.connection)
    const settings = this.source.settingsOf(namespace, message.connection)
    if (typeof settings === 'string') {
      for (const left of this.queues.get(key)?.retire() ?? []) {
        left.reportFailure('UNSENT', settings, 'CONFIGURATION')
      }
      this.queues.delete(key)
      pending.reportFailure('UNSENT', settings, 'CONFIGURATION')
      return
    }
    const queue = this.ensureQueue(key, settings)
    if (queue.length < messageLimits.perConnection) queue.submit(pending)
    else {
      const limit = `messageLimits.perConnection, ${messageLimits.perConnection}`
      pending.postpone(`too many messages under way for ${key} (${limit})`)
    }
  }

  private ensureQueue(key: string, settings: PublishQueueSettings): PublishQueue {
    const known = this.queues.get(key)
    if (known?.settings === settings) return known
    const queue = new PublishQueue(settings, this.clock)
    this.queues.set(key, queue)
    // Waiting messages move over; unconfirmed ones stay with the old publisher (BROKER-7).
    for (const pending of known?.retire() ?? []) queue.submit(pending)
    return queue
  }

  async stop(graceMs: number): Promise<void> {
    await this.underWay.stop(graceMs)
    for (const queue of this.queues.values()) queue.stop()
    this.queues.clear()
  }
}
