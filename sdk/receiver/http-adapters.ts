// Adapts the webhook receiver to `node:http` and to the Fetch API. Each adapter reads a body of
// bounded size and sends the response.

import type { IncomingMessage, ServerResponse } from 'node:http'
import type { WireAnswer } from './answer.ts'
import type { HeaderSource } from './headers.ts'

export interface RawRequest {
  readonly headers: HeaderSource
  /** Reads the whole body. Rejects with a {@link Refusal} if it is longer than `bytesMax`. */
  readonly read: (bytesMax: number) => Promise<Uint8Array>
}

export type Respond = (request: RawRequest) => Promise<WireAnswer>

/** Ends a request with this status and message. */
export class Refusal extends Error {
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

async function readChunks(source: Chunks, bytesMax: number): Promise<Uint8Array> {
  const chunks: Uint8Array[] = []
  let length = 0
  for await (const chunk of source) {
    length += chunk.length
    if (length > bytesMax) throw new Refusal(413, `the body is longer than ${bytesMax} bytes`)
    chunks.push(chunk)
  }
  return chunks.length === 1 ? (chunks[0] as Uint8Array) : Buffer.concat(chunks)
}

/**
 * As in Express middleware, `next` receives unexpected errors, such as a misconfigured body parser.
 */
export type NodeHandler = (
  request: IncomingMessage,
  response: ServerResponse,
  next?: (error?: unknown) => void,
) => void

export function nodeHandler(respond: Respond): NodeHandler {
  return (request, response, next) => {
    answer(request, response, respond).catch((error: unknown) => {
      if (next !== undefined) next(error)
      else response.destroy(error as Error)
    })
  }
}

async function answer(
  request: IncomingMessage,
  response: ServerResponse,
  respond: Respond,
): Promise<void> {
  const { status, headers, body } = await respond({
    headers: request.headers,
    read: (bytesMax) => readBody(request, bytesMax),
  })
  // Unread body bytes make the connection unusable for another request.
  const end = request.readableEnded ? {} : { connection: 'close' }
  const length = body.length === 0 && status === 204 ? {} : { 'content-length': body.length }
  response.writeHead(status, { ...headers, ...length, ...end })
  response.end(body)
}

/** A framework may have consumed the body. It can be verified only if the raw bytes remain. */
function bufferedBody(request: IncomingMessage): Uint8Array | undefined {
  const { rawBody, body } = request as { readonly rawBody?: unknown; readonly body?: unknown }
  for (const buffered of [rawBody, body]) {
    if (buffered instanceof Uint8Array) return buffered
    if (typeof buffered === 'string') return Buffer.from(buffered)
  }
  if (!request.readableEnded) return undefined
  throw new TypeError(
    'the body was parsed before the receiver saw it: the signature covers the raw bytes. ' +
      'Put the receiver before express.json(), or use express.raw({ type: () => true })',
  )
}

async function readBody(request: IncomingMessage, bytesMax: number): Promise<Uint8Array> {
  const buffered = bufferedBody(request)
  if (buffered !== undefined) return await readChunks([buffered], bytesMax)
  try {
    // The connection must stay open, to carry the refusal of an oversized body.
    return await readChunks(request.iterator({ destroyOnReturn: false }), bytesMax)
  } catch (error) {
    if (error instanceof Refusal) throw error
    throw new Refusal(400, 'the body ended early')
  }
}

export type FetchHandler = (request: Request) => Promise<Response>

export function fetchHandler(respond: Respond): FetchHandler {
  return async (request) => {
    const { status, headers, body } = await respond({
      headers: request.headers,
      read: (bytesMax) => readChunks(request.body ?? [], bytesMax),
    })
    // Some statuses forbid a body, even an empty one.
    const bytes = body.length === 0 ? null : Uint8Array.from(body)
    return new Response(bytes, { status, headers })
  }
}
