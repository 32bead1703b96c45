// A receiver of webhooks that does each thing once: verify, know it again, work, answer.
// Owns: the order of these steps, and what the sender is told.  Does not: read from connections
// (node-http.ts, fetch-http.ts), remember (the stores), sign.
//   RECEIVER-5. Nothing of a request is looked at by a handler before its signature is found right.
//   RECEIVER-6. A sender that gives up changes nothing: the work goes on, and its next attempt is
//       answered with what it came to.

import {
  type Answer,
  answerOfStored,
  isFinal,
  storedOf,
  type WireAnswer,
  wireAnswerOf,
} from './answer.ts'
import { type Delivery, deliveryOf, fencingTokenOf, type Received } from './delivery.ts'
import { fetchHandler, type FetchHandler } from './fetch-http.ts'
import { headerOf } from './headers.ts'
import { nodeHandler, type NodeHandler } from './node-http.ts'
import { type RawRequest, Refusal, type Respond } from './raw-request.ts'
import { createVerifier, SignatureError, type Verify } from './signature.ts'
import type { DedupeStore, Done, Result } from './store.ts'
import { takeTurn } from './turn.ts'

export interface ReceiverOptions<Context> {
  /**
   * `whsec_…` and `whpk_…`, several while one is exchanged. `UNSIGNED` takes requests from whoever
   * can reach this process.
   */
  readonly secrets: readonly string[] | 'UNSIGNED'
  /** Where it is remembered what was done. */
  readonly store: DedupeStore<Context>
  /**
   * Does the work. What it returns is the answer, and with a status below 300 it is the answer to
   * every later attempt. What it throws is told to `onError`, and the task is tried again.
   */
  readonly handle: (
    delivery: Delivery,
    context: Context,
  ) => Promise<Answer | Response | undefined | void> | Answer | Response | undefined | void
  /**
   * Told of what the handler or the store threw, and of what could not be sent of an answer.
   * Default: `console.error`.
   */
  readonly onError?: (error: unknown, id: string) => void
  /** Put before the ids, where task ids of several namespaces or clusters meet in one store. */
  readonly scope?: string
  /** How far the time of a request may be from now. Default five minutes. */
  readonly toleranceMs?: number
  /** Default 1 MiB: no payload is larger. */
  readonly bodyBytesMax?: number
  /** For the work on one request. Default 60,000. */
  readonly workMsMax?: number
  /** How long an attempt waits for another one that is at work. Default 10,000. */
  readonly waitMsMax?: number
  /** Requests at the same time; more are asked to come back. Default 1,000. */
  readonly requestsMax?: number
}

export interface Receiver {
  /** For `http.createServer`, Express and what else calls with `(request, response)`. */
  readonly node: NodeHandler
  /** For servers and functions that take a `Request` and give a `Response`. */
  readonly fetch: FetchHandler
}

const defaults = {
  bodyBytesMax: 1024 * 1024,
  workMsMax: 60_000,
  waitMsMax: 10_000,
  requestsMax: 1_000,
}

const comeBackSeconds = 1

export function createReceiver<Context>(options: ReceiverOptions<Context>): Receiver {
  const work = new Work(options)
  const respond: Respond = (request) => work.respond(request)
  return { node: nodeHandler(respond), fetch: fetchHandler(respond) }
}

class Work<Context> {
  private readonly o: ReceiverOptions<Context> & typeof defaults
  private readonly verify: Verify
  private readonly onError: (error: unknown, id: string) => void
  private requestCount = 0

  constructor(options: ReceiverOptions<Context>) {
    this.o = { ...defaults, ...options }
    this.verify = verifierOf(options)
    const { onError = (error, id) => console.error(`task ${id}:`, error) } = options
    this.onError = (error, id) => {
      try {
        onError(error, id)
      } catch {
        // What was done stays done, whoever fails to hear of it.
      }
    }
  }

  async respond(request: RawRequest): Promise<WireAnswer> {
    if (this.requestCount >= this.o.requestsMax) return busy('too many requests at the same time')
    this.requestCount += 1
    try {
      return await this.take(request)
    } catch (error) {
      if (error instanceof Refusal) return said(error.status, error.message)
      if (error instanceof SignatureError) return said(401, error.message)
      throw error
    } finally {
      this.requestCount -= 1
    }
  }

  private async take({ headers, read }: RawRequest): Promise<WireAnswer> {
    const body = await read(this.o.bodyBytesMax)
    const { id } = this.verify(headers, body)
    try {
      return answerTo(await this.onceOf({ id, headers, body }))
    } catch (error) {
      this.onError(error, id)
      return said(500, 'the work failed; it can be tried again')
    }
  }

  private onceOf(received: Received): Promise<Result> {
    const { scope = '', store, workMsMax, waitMsMax } = this.o
    return takeTurn({
      ...{ store, workMsMax, waitMsMax },
      key: `${scope}${received.id}`,
      token: fencingTokenOf(received.headers),
      work: (context, signal) => this.work(deliveryOf(received, signal), context),
    })
  }

  private async work(delivery: Delivery, context: Context): Promise<Done> {
    const returned: unknown = await this.o.handle(delivery, context)
    const answer = await wireAnswerOf(returned, (why) =>
      this.onError(new TypeError(why), delivery.id),
    )
    return { answer: storedOf(answer), final: isFinal(answer) }
  }
}

type Trust = Pick<ReceiverOptions<unknown>, 'secrets' | 'toleranceMs'>

function verifierOf({ secrets, toleranceMs }: Trust): Verify {
  if (secrets !== 'UNSIGNED') {
    return createVerifier({ secrets, ...(toleranceMs === undefined ? {} : { toleranceMs }) })
  }
  return (headers) => {
    const id = headerOf(headers, 'webhook-id') ?? ''
    if (id === '') throw new Refusal(400, 'the header webhook-id is missing')
    return { id, sentAt: new Date(0) }
  }
}

function answerTo(result: Result): WireAnswer {
  switch (result.type) {
    case 'WORKED':
    case 'REPEATED':
      return answerOfStored(result.answer)
    case 'BUSY':
      return busy('another attempt is at work')
    case 'STALE':
      return said(409, `a later attempt has come, with fencing token ${result.token}`)
  }
}

function busy(why: string): WireAnswer {
  const { status, headers, body } = said(503, why)
  return { status, headers: { ...headers, 'retry-after': `${comeBackSeconds}` }, body }
}

function said(status: number, text: string): WireAnswer {
  const headers = { 'content-type': 'text/plain; charset=utf-8' }
  return { status, headers, body: Buffer.from(text) }
}
