// REST gateway on the admin port: transcodes HTTP and JSON to the unary gRPC handlers, by their
// `google.api.http` bindings.
//   HTTP-1. A cross-origin page cannot change anything (CSRF): writes must be sent as JSON, which
//       needs a CORS preflight, and that is refused.

import type { IncomingMessage, ServerResponse } from 'node:http'
import { status } from '@grpc/grpc-js'
import { clientCertificateName } from '#engine/cluster/tls/secure-port'
import { SchedulerError } from '#engine/kernel/errors'
import { messageLimits, type Turn } from '#engine/kernel/load/message-budget'
import {
  apiLimits,
  checkJsonBounds,
  fromJson,
  fromQuery,
  JsonProblems,
  type JsonValue,
  putAt,
  readJson,
  toJson,
  valueAt,
} from '#proto'
import { readText } from '#proto/text'
import { readTraceHeaders } from '../request/caller-trace.ts'
import type { CallContext, Proof } from '../request/context.ts'
import { propertiesOf } from '../request/method-table.ts'
import { noteSentZeros } from '../request/sent-zeros.ts'
import { toRichStatus } from '../request/status.ts'
import { refuseEmptyFilter } from './empty-filter.ts'
import { openApiDocument, openApiPath } from './openapi.ts'
import type { RequestTurns } from './request-turns.ts'
import { errorAnswer, type HttpAnswer } from './rest-error.ts'
import type { RouteMatch, Routes } from './routes.ts'
import { refuseZeroLimits } from './zero-limits.ts'

export interface GatewayOptions {
  readonly routes: Routes
  /** Calls the handler of an API method, which is named as `Service/Method`. */
  readonly answer: (
    method: string,
    request: object,
    call: Pick<CallContext, 'peer' | 'proof' | 'trace' | 'hasHungUp' | 'onSent' | 'userAgent'>,
  ) => Promise<object>
  /** Without this, every body is read at once. */
  readonly requests?: RequestTurns
  /** Called for unexpected errors, which have no error code. */
  readonly onError: (path: string, error: unknown) => void
}

type TakeTurn = () => Promise<Turn | undefined>

export class RestGateway {
  private readonly options: GatewayOptions
  /** The OpenAPI document, made when it is first asked for. */
  private document: string | undefined

  constructor(options: GatewayOptions) {
    this.options = options
  }

  /**
   * Handles an HTTP request, and never rejects. If a browser is signed in, `session` holds its
   * credentials, which replace those of the request. The caller writes the answer to `outgoing`.
   */
  async handle(
    request: IncomingMessage,
    session?: Proof,
    outgoing?: ServerResponse,
  ): Promise<HttpAnswer> {
    const { routes, answer, requests, onError } = this.options
    const verb = request.method ?? 'GET'
    const path = request.url ?? '/'
    try {
      const url = URL.parse(path, 'http://admin')
      if (url === null) return httpErrorAnswer(`${path} is not a valid path`, 400)
      if (url.pathname === openApiPath) return this.serveOpenApiDocument(verb)
      const found = routes.find(verb === 'HEAD' ? 'GET' : verb, url.pathname)
      if (found === undefined) return this.answerUnknownRoute(verb, url.pathname)
      const peer = `${request.socket.remoteAddress ?? ''}:${request.socket.remotePort ?? 0}`
      const onSent = outgoing && ((act: () => void) => onceClosed(outgoing, act))
      const authorization = request.headers.authorization ?? ''
      const proof = session ?? { authorization, certificate: clientCertificateName(request.socket) }
      const takeTurn = onSent && requests && (() => requests.take(request, proof, { peer, onSent }))
      const hasLength = request.headers['content-length'] !== undefined
      if (hasLength) await takeTurn?.()
      const message = await this.parseRequest(request, url, found, hasLength ? undefined : takeTurn)
      const trace = readTraceHeaders((name) => request.headers[name])
      const response = await answer(found.route.method, message, {
        peer,
        userAgent: request.headers['user-agent'] ?? '',
        proof,
        hasHungUp: () => !request.socket.readable,
        ...(onSent && { onSent }),
        ...(trace && { trace }),
      })
      const answerJson = toJson(found.route.response, response as never, { emptyLists: true })
      const body = JSON.stringify(answerJson)
      return { status: 200, headers: {}, body }
    } catch (error) {
      if (error instanceof HttpError) {
        // A body that is too large may not have been read to its end, and its rest would be taken
        // for the next request.
        const headers = error.http === 413 ? { connection: 'close' } : {}
        return { ...httpErrorAnswer(error.message, error.http), headers }
      }
      // The path is the only input that is decoded outside `parseRequest`.
      if (error instanceof URIError) {
        return httpErrorAnswer(
          `${path} is not a valid path: write "%" as "%25" in it, as in every URL`,
          400,
        )
      }
      if (!(error instanceof SchedulerError)) onError(path, error)
      return errorAnswer(toRichStatus(error))
    }
  }

  /**
   * Serves the OpenAPI document without authentication. The document is the same in every cluster,
   * and tools fetch it without an API key.
   */
  private serveOpenApiDocument(verb: string): HttpAnswer {
    if (verb !== 'GET' && verb !== 'HEAD') return wrongVerb(verb, openApiPath, ['GET'])
    this.document ??= JSON.stringify(openApiDocument(this.options.routes.all))
    return { status: 200, headers: {}, body: this.document }
  }

  private async parseRequest(
    request: IncomingMessage,
    url: URL,
    found: RouteMatch,
    takeTurn: TakeTurn | undefined,
  ): Promise<object> {
    const { route, values } = found
    const text = route.hasBody ? await readBody(request, takeTurn) : ''
    try {
      const json = route.hasBody
        ? parseJsonObject(text)
        : fromQuery(route.request, url.searchParams)
      checkJsonBounds(route.request, json)
      if (route.hasBody && url.search !== '') {
        throw new Error('this call takes its fields from the body, not from the query')
      }
      for (const [field, value] of values) {
        const given = valueAt(json, field)
        // Reject a body that names a different resource than the path, as a pasted body might.
        const isSet = (typeof given === 'string' && given !== '') || typeof given === 'number'
        if (isSet && String(given) !== value) {
          const [inBody, inPath] = [JSON.stringify(given), JSON.stringify(value)]
          const both = `is ${inBody} in the body and ${inPath} in the path`
          throw new JsonProblems([{ field, description: `${both}: leave it out of the body` }])
        }
        putAt(json, field, value)
      }
      if (propertiesOf(route.method).effect === 'bulkChange') refuseEmptyFilter(route.request, json)
      const message = fromJson(route.request, json, { refuseWords: true })
      if (route.hasBody) refuseZeroLimits(route.request, json)
      return noteSentZeros(route.request, json, message)
    } catch (error) {
      const violations = error instanceof JsonProblems ? error.problems : []
      throw new SchedulerError('INVALID_ARGUMENT', (error as Error).message, { violations })
    }
  }

  private answerUnknownRoute(verb: string, path: string): HttpAnswer {
    const others = this.options.routes.verbsAt(path)
    const verbless = /^(.+):([^/:]+)$/.exec(path)
    if (others.length === 0 && verbless !== null) {
      const [, , word = ''] = verbless
      const what = `there is no ":${word}" at this path; a ":" that belongs to an id is written %3A`
      return httpErrorAnswer(what, 404)
    }
    if (others.length === 0) {
      return httpErrorAnswer(`there is no ${path}; docs/reference/methods.md lists all paths`, 404)
    }
    return wrongVerb(verb, path, others)
  }
}

function onceClosed(response: ServerResponse, act: () => void): void {
  if (response.closed) act()
  else response.once('close', act)
}

function wrongVerb(verb: string, path: string, allowed: readonly string[]): HttpAnswer {
  const answer = httpErrorAnswer(`${path} knows ${allowed.join(', ')}, not ${verb}`, 405)
  return { ...answer, headers: { allow: allowed.join(', ') } }
}

/** An error of the HTTP layer, with its status code. */
class HttpError extends Error {
  readonly http: number

  constructor(http: number, message: string) {
    super(message)
    this.http = http
  }
}

function httpErrorAnswer(message: string, http: number): HttpAnswer {
  const code = http === 404 ? status.NOT_FOUND : status.INVALID_ARGUMENT
  return errorAnswer({ code, message, details: [] }, http)
}

/**
 * A body that is too large is read and discarded up to this size. Most clients read the response
 * only after they have sent the whole body, so if we closed earlier they would see only a reset.
 */
const discardedBytesMax = 64 << 20

async function readBody(request: IncomingMessage, takeTurn: TakeTurn | undefined): Promise<string> {
  const type = request.headers['content-type'] ?? ''
  if (!/^application\/json\s*(?:;|$)/i.test(type)) {
    throw new HttpError(415, 'send the request as JSON, with "content-type: application/json"')
  }
  const text = readText(await receiveBytes(request, takeTurn))
  if (text.ok) return text.value
  throw new HttpError(400, `the body can not be read: ${text.wrong}; ${text.howToFix}`)
}

/**
 * Collects the body from the stream's events, which costs less than iterating over it. If `takeTurn`
 * is given, the body waits for that as soon as it is large (UPLOAD-3).
 */
function receiveBytes(request: IncomingMessage, takeTurn: TakeTurn | undefined): Promise<Buffer> {
  const max = apiLimits.requestBytesMax
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let bytes = 0
    let turn: ReturnType<TakeTurn> | undefined
    const finish = (): void => {
      turn?.then((taken) => taken?.shrinkTo(bytes), reject)
      if (bytes <= max) resolve(Buffer.concat(chunks))
      else reject(new HttpError(413, `a request has at most ${max} bytes`))
    }
    const abort = (): void => reject(new HttpError(400, 'the request ended before its body'))
    if (request.destroyed) abort()
    request.on('end', finish).on('error', abort)
    const refuse = (error: unknown): void => {
      // The rest is discarded, so that the client gets to read the refusal.
      request.off('data', collect).resume()
      reject(error)
    }
    const collect = (chunk: Buffer): void => {
      bytes += chunk.length
      if (bytes <= max) chunks.push(chunk)
      if (takeTurn !== undefined && turn === undefined && bytes > messageLimits.smallBytesMax) {
        request.pause()
        turn = takeTurn()
        turn.then(() => request.resume(), refuse)
      }
      if (bytes <= discardedBytesMax) return
      request.pause()
      finish()
    }
    request.on('data', collect)
  })
}

function parseJsonObject(text: string): Record<string, JsonValue> {
  if (text.trim() === '') return {}
  const read = readJson(text)
  if (!read.ok) throw new Error(`the body ${read.wrong}; ${read.howToFix}`)
  const json = read.value as JsonValue
  if (typeof json !== 'object' || json === null || Array.isArray(json)) {
    throw new Error('the body must be a JSON object')
  }
  return json as Record<string, JsonValue>
}
