// The executor of a node: hands each attempt to the one that can run it.
// Owns: the choice, and that neither kind of target takes the room of the other.

import type {
  Attempt,
  AttemptReport,
  Executor,
  MessageAttempt,
  RunningAttempt,
  WebhookAttempt,
} from './attempt.ts'

export class AttemptRouter implements Executor {
  private readonly webhooks: Executor<WebhookAttempt>
  private readonly messages: Executor<MessageAttempt>

  constructor(to: {
    readonly webhooks: Executor<WebhookAttempt>
    readonly messages: Executor<MessageAttempt>
  }) {
    this.webhooks = to.webhooks
    this.messages = to.messages
  }

  get inFlight(): number {
    return this.webhooks.inFlight + this.messages.inFlight
  }

  /** Which kind comes next is not known when it is asked for: there is room for either. */
  get room(): number {
    return Math.min(this.webhooks.room, this.messages.room)
  }

  start(attempt: Attempt, done: (report: AttemptReport) => void): RunningAttempt {
    return attempt.message === undefined
      ? this.webhooks.start(attempt, done)
      : this.messages.start(attempt, done)
  }

  async stop(graceMs: number): Promise<void> {
    await Promise.all([this.webhooks.stop(graceMs), this.messages.stop(graceMs)])
  }
}
