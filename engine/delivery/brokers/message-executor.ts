// The executor of messages: publishes attempts through the connections of their namespaces.
// Owns: one line for each connection, and its limit.  Does not: choose what to send or when
// (engine/shard), retry (engine/machine), keep publishers (publish-queue.ts), or the limit and the
// deadlines of all (delivery/in-flight.ts).
//   BROKER-7. When a connection or its credential changes, its next message goes through a new
//       publisher.

import type { Clock } from '#base/clock'
import { defaultNamespace } from '#engine/kernel/default-names'
import type { AttemptReport, Executor, MessageAttempt, RunningAttempt } from '../attempt.ts'
import { AttemptsUnderWay } from '../in-flight.ts'
import { messageHeaders } from './message-headers.ts'
import { PendingPublish, type PendingPublishOwner } from './pending-publish.ts'
import { PublishQueue, type PublishQueueSettings } from './publish-queue.ts'

/** The connections as they are now. */
export interface LineSource {
  /** The same object as long as nothing about it changed; a string: why there is none. */
  settingsOf(namespace: string, connection: string): PublishQueueSettings | string
}

export const messageLimits = {
  /** Messages under way over all connections of a node. */
  concurrency: 4_096,
  /** Of one connection, waiting ones included: a broker that hangs leaves room for the others. */
  perConnection: 1_024,
  /** What is beyond it comes again after this. */
  putOffMs: 1_000,
} as const

export class MessageExecutor implements Executor<MessageAttempt>, PendingPublishOwner {
  private readonly source: LineSource
  private readonly clock: Clock
  private readonly lines = new Map<string, PublishQueue>()
  private readonly underWay: AttemptsUnderWay<PendingPublish>

  constructor(options: { readonly source: LineSource; readonly clock: Clock }) {
    this.source = options.source
    this.clock = options.clock
    this.underWay = new AttemptsUnderWay({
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
    const { message, taskId, token, timeoutMs } = attempt
    const { destination, contentType, body } = message
    const deduplicationId = deduplicationIdOf(attempt)
    const outgoing = { taskId, deduplicationId, token, destination, contentType, body, timeoutMs }
    const shipment = new PendingPublish({
      attempt,
      message: { ...outgoing, headers: messageHeaders(attempt) },
      owner: this,
      done,
    })
    if (this.underWay.enter(shipment)) this.submit(shipment)
    return shipment
  }

  private submit(shipment: PendingPublish): void {
    const { namespace, message } = shipment.attempt
    const key = `${namespace}/${message.connection}`
    const settings = this.source.settingsOf(namespace, message.connection)
    if (typeof settings === 'string') {
      for (const left of this.lines.get(key)?.retire() ?? []) {
        left.failed('UNSENT', settings, 'CONFIGURATION')
      }
      this.lines.delete(key)
      shipment.failed('UNSENT', settings, 'CONFIGURATION')
      return
    }
    const line = this.lineOf(key, settings)
    if (line.length < messageLimits.perConnection) line.submit(shipment)
    else {
      const limit = `messageLimits.perConnection, ${messageLimits.perConnection}`
      shipment.putOff(`too many messages under way for ${key} (${limit})`, messageLimits.putOffMs)
    }
  }

  private lineOf(key: string, settings: PublishQueueSettings): PublishQueue {
    const known = this.lines.get(key)
    if (known?.settings === settings) return known
    const line = new PublishQueue(settings)
    this.lines.set(key, line)
    // BROKER-7. What waited goes the new way; what is unconfirmed stays with the publisher that has
    // it.
    for (const shipment of known?.retire() ?? []) line.submit(shipment)
    return line
  }

  wallMs(): number {
    return this.clock.wallMs()
  }

  monotonicMs(): number {
    return this.clock.monotonicMs()
  }

  /** Called by a shipment that has its report. */
  reported(shipment: PendingPublish): void {
    this.underWay.reported(shipment)
  }

  async stop(graceMs: number): Promise<void> {
    await this.underWay.stop(graceMs)
    for (const line of this.lines.values()) line.stop()
    this.lines.clear()
  }
}

/**
 * Namespaces may share a stream, and a task's id is unique in its own only. In the default one it
 * stands alone, as in older builds: so repetitions are dropped whichever build sent the first. No
 * task id has a slash.
 */
function deduplicationIdOf({ namespace, taskId }: MessageAttempt): string {
  return namespace === defaultNamespace ? taskId : `${namespace}/${taskId}`
}
