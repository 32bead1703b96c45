// A RabbitMQ channel for the messages to one exchange. It handles publisher confirms, returned
// messages and refusals.
//   BROKER-8. RabbitMQ refuses a message by closing the channel, without saying which message it
//       refused. The first message is therefore sent alone, as a "trial", so that a refusal can be
//       attributed to it.

import type { Channel, Connection, Envelope, ReturnedMessage } from 'rabbitmq-client'
import { asBuffer, codeOf, ignore } from './driver-support.ts'
import {
  disconnectedError,
  messageOf,
  type OutgoingMessage,
  PublishError,
  alreadyReportedError,
} from './publisher.ts'

export class ExchangeChannel {
  isOver = false
  /** Resolves when it is known whether the first message was refused. */
  readonly trial: Promise<void>
  /** The first message's refusal, if it applies to every message for the exchange. */
  refusal: PublishError | undefined
  private readonly opening: Promise<Channel>
  private readonly tried = Promise.withResolvers<void>()
  private isUsed = false
  /** The number of messages that are not confirmed yet. */
  private underWay = 0
  /**
   * Why RabbitMQ closed the channel. It is kept here because the library reports it for only one of
   * the failed messages.
   */
  private reason: string | undefined
  /**
   * The reasons for the messages that RabbitMQ returned as unroutable, by task id and fencing
   * token.
   */
  private readonly returned = new Map<string, string>()

  constructor(connection: Connection) {
    this.trial = this.tried.promise
    this.opening = this.open(connection)
    this.opening.catch(() => {
      this.isOver = true
    })
  }

  private async open(connection: Connection): Promise<Channel> {
    const channel = await connection.acquire({ emitErrorsFromChannel: true })
    channel.on('error', ignore)
    channel.on('close', () => {
      this.isOver = true
    })
    channel.on('basic.return', ({ headers, messageId, replyText }: ReturnedMessage) => {
      const token: unknown = headers?.['task-fencing-token']
      if (typeof token === 'string') this.returned.set(`${messageId} ${token}`, replyText)
    })
    await channel.confirmSelect()
    return channel
  }

  get isIdle(): boolean {
    return this.isUsed && this.underWay === 0
  }

  /**
   * Publishes a message and waits for its confirmation. Returns '' on success, or the reason why no
   * queue took the message.
   */
  async publish(envelope: Envelope, message: OutgoingMessage): Promise<string> {
    const isTrial = !this.isUsed
    this.isUsed = true
    this.underWay += 1
    try {
      return await this.send(envelope, message, isTrial)
    } catch (error) {
      if (error instanceof PublishError) throw error
      if (isRefusal(error)) this.reason = messageOf(error)
      // If the broker gave no reason, the connection has broken.
      if (this.reason === undefined) throw error
      // With several unconfirmed messages, it is unknown which one was refused.
      if (!isRefusal(error) || this.underWay > 1) {
        throw new PublishError('UNKNOWN', this.reason, { cause: error })
      }
      const failure = toPublishError(error, envelope)
      if (isTrial && affectsWholeExchange(error)) this.refusal = failure
      throw failure
    } finally {
      this.underWay -= 1
      if (isTrial) this.tried.resolve()
    }
  }

  private async send(
    envelope: Envelope,
    message: OutgoingMessage,
    isTrial: boolean,
  ): Promise<string> {
    const channel = await this.opening.catch((cause: unknown) => {
      throw disconnectedError(`no channel: ${messageOf(cause)}`, cause)
    })
    if (!channel.active) throw new PublishError('UNSENT', this.reason ?? 'the channel was closed')
    if (!message.tryLeave()) {
      // The trial message was never sent. Close the channel, so that one of the waiting messages
      // becomes the trial on a new one (BROKER-8).
      if (isTrial) {
        this.isOver = true
        this.close()
      }
      throw alreadyReportedError()
    }
    try {
      const publishing = channel.basicPublish(envelope, asBuffer(message.body))
      // End the trial with a harmless request. RabbitMQ handles a channel's frames in order, so its
      // reply proves that the message was not refused, even if the confirmation is delayed.
      if (isTrial) channel.basicQos({ prefetchCount: 0 }).then(this.tried.resolve, ignore)
      await publishing
    } catch (cause) {
      if (codeOf(cause) !== 'NACK') throw cause
      const why = 'the broker refused it: a queue is full, or one of its nodes has a problem'
      throw new PublishError('REFUSED', why, { cause })
    }
    // The library reports a returned message one event loop turn after its confirmation.
    await new Promise((resolve) => setImmediate(resolve))
    const attempt = `${envelope.messageId} ${envelope.headers?.['task-fencing-token']}`
    const why = this.returned.get(attempt) ?? ''
    this.returned.delete(attempt)
    return why
  }

  close(): void {
    this.opening.then((channel) => channel.close()).catch(ignore)
  }
}

/** Returns whether RabbitMQ closed the channel because of one of its messages. */
function isRefusal(error: unknown): boolean {
  const isOfChannel = error instanceof Error && error.name === 'AMQPChannelError'
  return isOfChannel && codeOf(error) !== 'CH_CLOSE'
}

function affectsWholeExchange(error: unknown): boolean {
  if (codeOf(error) === 'NOT_FOUND') return true
  return codeOf(error) === 'ACCESS_REFUSED' && parseForbiddenTopic(messageOf(error)) === undefined
}

function toPublishError(cause: unknown, { exchange }: Envelope): PublishError {
  const isMissing = codeOf(cause) === 'NOT_FOUND'
  const why = isMissing ? `there is no exchange ${exchange}` : messageOf(cause)
  const isTooLong = parseSizeLimit(why) !== undefined
  return new PublishError(isTooLong ? 'IMPOSSIBLE' : 'REFUSED', why, { cause })
}

/** Returns the forbidden routing key, if the error message names one. */
export function parseForbiddenTopic(why: string): string | undefined {
  return /access to topic '(.*)' in exchange /.exec(why)?.[1]
}

/** Returns the size limit, if the error message says that a message exceeded it. */
export function parseSizeLimit(why: string): number | undefined {
  const found = /message size \d+ .*max(?:imum)? size (\d+)/.exec(why)?.[1]
  return found === undefined ? undefined : Number(found)
}
