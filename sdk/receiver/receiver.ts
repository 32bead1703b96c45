// An idempotent webhook receiver: verifies the signature, deduplicates, runs the handler, responds.
//   RECEIVER-5. A handler sees nothing of a request before its signature has been verified.
//   RECEIVER-6. If the sender disconnects, the work continues; the next attempt gets its result.

import { guardCallback } from '../base/callbacks.ts'
import { refuseGenerator } from '../base/generator-functions.ts'
import { logError } from '../base/process-log.ts'
import { inProcessSpan, type Processing } from '../base/tracing.ts'
import {
  type Answer,
  parseStoredAnswer,
  isFinal,
  serializeAnswer,
  type WireAnswer,
  buildWireAnswer,
} from './answer.ts'
import {
  type Delivery,
  parseDelivery,
  readAttempt,
  readFencingToken,
  type Received,
} from './delivery.ts'
import { getHeader } from './headers.ts'
import {
  fetchHandler,
  type FetchHandler,
  nodeHandler,
  type NodeHandler,
  Refusal,
  type Respond,
} from './http-adapters.ts'
import { createStampVerifier, createVerifier, SignatureError, type Verify } from './signature.ts'
import { readStamp, runOncePerTask } from './stamp.ts'
import type { DedupeStore, Done, Result } from './store.ts'

export interface ReceiverOptions<Context> {
  /**
   * The secrets (`whsec_…`) or public keys (`whpk_…`) that verify requests. List both the old and
   * the new one during a rotation. `UNSIGNED` turns verification off and accepts requests from
   * anyone.
   */
  readonly secrets: readonly string[] | 'UNSIGNED'
  /** Records which tasks are done. */
  readonly store: DedupeStore<Context>
  /**
   * Does the work and returns the response. A response with a status below 300 is replayed to later
   * attempts. A thrown error goes to `onError`, and the task is retried.
   */
  readonly handle: (
    delivery: Delivery,
    context: Context,
  ) => Promise<Answer | Response | undefined | void> | Answer | Response | undefined | void
  /**
   * Receives errors from the handler and the store, and reports of response parts that could not be
   * sent. Defaults to logging with `console.error`.
   */
  readonly onError?: (error: unknown, id: string) => void
  /**
   * A prefix for the keys in the store. Set it if several namespaces or clusters share one store.
   * Defaults to no prefix.
   */
  readonly scope?: string
  /** How far a request's timestamp may differ from the current time. Defaults to five minutes. */
  readonly toleranceMs?: number
  /**
   * The maximum size of a request body. Defaults to 1 MiB, the largest payload that schedd allows.
   */
  readonly bodyBytesMax?: number
  /**
   * How long the handler may run before its signal is aborted and the attempt fails. Defaults to
   * 60,000.
   */
  readonly workMsMax?: number
  /**
   * How long a request waits for a running attempt of the same task before it gets a 503. Defaults
   * to 10,000.
   */
  readonly waitMsMax?: number
  /** The maximum number of concurrent requests. Further requests get a 503. Defaults to 1,000. */
  readonly requestsMax?: number
}

export interface Receiver {
  /** The handler for `http.createServer`, Express and other `(request, response)` servers. */
  readonly node: NodeHandler
  /**
   * The handler for servers and serverless functions that take a `Request` and return a `Response`.
   */
  readonly fetch: FetchHandler
}

const defaults = {
  bodyBytesMax: 1024 * 1024,
  workMsMax: 60_000,
  waitMsMax: 10_000,
  requestsMax: 1_000,
}

const retryAfterSeconds = 1

export function createReceiver<Context>(options: ReceiverOptions<Context>): Receiver {
  const settings = { ...defaults, ...options }
  const verify = chooseVerifier(options)
  const isSigned =
    options.secrets === 'UNSIGNED' ? () => true : createStampVerifier(options.secrets)
  let requestCount = 0
  const respond: Respond = async ({ headers, read }) => {
    if (requestCount >= settings.requestsMax) return busy('too many requests at the same time')
    requestCount += 1
    try {
      const body = await read(settings.bodyBytesMax)
      const { id } = verify(headers, body)
      // Whoever replays a request must not have it run again by changing its stamp.
      const given = readStamp(headers)
      const stamp = given !== undefined && isSigned(headers, given) ? given : undefined
      return await handleOnce(settings, { id, headers, body }, stamp)
    } catch (error) {
      if (error instanceof Refusal) return textResponse(error.status, error.message)
      if (error instanceof SignatureError) return textResponse(401, error.message)
      throw error
    } finally {
      requestCount -= 1
    }
  }
  return { node: nodeHandler(respond), fetch: fetchHandler(respond) }
}

async function handleOnce<Context>(
  settings: ReceiverOptions<Context> & typeof defaults,
  received: Received,
  stamp: string | undefined,
): Promise<WireAnswer> {
  const { scope = '', store, workMsMax, waitMsMax, onError = logTaskError } = settings
  const report = guardCallback('onError', onError)
  const work = async (context: Context, signal: AbortSignal): Promise<Done> => {
    refuseGenerator(settings.handle, TypeError)
    const delivery = parseDelivery(received, signal)
    const returned: unknown = await inProcessSpan(
      () => describeProcessSpan(delivery),
      () => settings.handle(delivery, context),
    )
    const answer = await buildWireAnswer(returned, (why) => report(new TypeError(why), delivery.id))
    return { answer: serializeAnswer(answer, stamp), final: isFinal(answer) }
  }
  try {
    const claim = { key: `${scope}${received.id}`, token: readFencingToken(received.headers) }
    const task = { stamp, attempt: readAttempt(received.headers) }
    return resultToResponse(
      await runOncePerTask({ ...claim, store, work, workMsMax, waitMsMax }, task),
    )
  } catch (error) {
    report(error, received.id)
    return textResponse(500, 'the work failed; it can be tried again')
  }
}

function describeProcessSpan({ id, attempt, headers }: Delivery): Processing {
  const traceparent = getHeader(headers, 'traceparent') ?? ''
  return {
    queue: undefined,
    attributes: { 'schedd.task.id': id, 'schedd.attempt.number': attempt },
    traceContext: { traceparent, tracestate: getHeader(headers, 'tracestate') ?? '' },
    isInRequest: true,
  }
}

const logTaskError = (error: unknown, id: string): void => logError(`task ${id}:`, error)

type Trust = Pick<ReceiverOptions<unknown>, 'secrets' | 'toleranceMs'>

function chooseVerifier({ secrets, toleranceMs }: Trust): Verify {
  if (secrets !== 'UNSIGNED') {
    return createVerifier({ secrets, ...(toleranceMs === undefined ? {} : { toleranceMs }) })
  }
  return (headers) => {
    const id = getHeader(headers, 'webhook-id') ?? ''
    if (id === '') throw new Refusal(400, 'the header webhook-id is missing')
    return { id, sentAt: new Date(0) }
  }
}

function resultToResponse(result: Result): WireAnswer {
  switch (result.type) {
    case 'WORKED':
    case 'REPEATED':
      return parseStoredAnswer(result.answer)
    case 'BUSY':
      return busy('another attempt is at work')
    case 'STALE':
      return textResponse(409, `a later attempt has come, with fencing token ${result.token}`)
  }
}

function busy(why: string): WireAnswer {
  const { status, headers, body } = textResponse(503, why)
  return { status, headers: { ...headers, 'retry-after': `${retryAfterSeconds}` }, body }
}

function textResponse(status: number, text: string): WireAnswer {
  const headers = { 'content-type': 'text/plain; charset=utf-8' }
  return { status, headers, body: Buffer.from(text) }
}
