// A node's executor: routes each attempt to the webhook executor or the broker executor.

import type {
  Attempt,
  AttemptReport,
  Executor,
  ExpectedWebhook,
  MessageAttempt,
  RunningAttempt,
  StoredWebhookAttempt,
  WebhookLimits,
} from './attempt.ts'

export class AttemptRouter implements Executor {
  readonly handshakes: Executor['handshakes']
  private readonly webhooks: Executor<StoredWebhookAttempt>
  private readonly messages: Executor<MessageAttempt>

  constructor(to: {
    readonly webhooks: Executor<StoredWebhookAttempt>
    readonly messages: Executor<MessageAttempt>
  }) {
    this.handshakes = to.webhooks.handshakes
    this.webhooks = to.webhooks
    this.messages = to.messages
  }

  get inFlight(): number {
    return this.webhooks.inFlight + this.messages.inFlight
  }

  /** The kind of the next attempt is unknown, so there must be room for either. */
  get room(): number {
    return Math.min(this.webhooks.room, this.messages.room)
  }

  start(attempt: Attempt, done: (report: AttemptReport) => void): RunningAttempt {
    return attempt.message === undefined
      ? this.webhooks.start(attempt, done)
      : this.messages.start(attempt, done)
  }

  connectAhead(webhooks: readonly ExpectedWebhook[]): void {
    this.webhooks.connectAhead?.(webhooks)
  }

  closeUnused(webhooks: readonly ExpectedWebhook[]): void {
    this.webhooks.closeUnused?.(webhooks)
  }

  configure(limits: WebhookLimits): void {
    this.webhooks.configure?.(limits)
  }

  async stop(graceMs: number): Promise<void> {
    await Promise.all([this.webhooks.stop(graceMs), this.messages.stop(graceMs)])
  }
}
