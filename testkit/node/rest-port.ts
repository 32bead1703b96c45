// The HTTP port of a test cluster: the REST API, and the clock.
//   TESTKIT-2. Only this file serves the clock, and no code of a production node imports it.

import type { IncomingMessage } from 'node:http'
import { status } from '@grpc/grpc-js'
import { systemClock } from '#base/clock'
import { OwnNames } from '#engine/api/access/own-names'
import type { RestGateway } from '#engine/api/rest/gateway'
import { errorAnswer, type HttpAnswer } from '#engine/api/rest/rest-error'
import { type HttpPort, openHttpPort } from '#engine/node/admin/http-port'
import { readJson } from '#proto'
import { parseDuration, type Move, parseTime } from '../time-input.ts'
import { ClockError } from './time-driver.ts'

const clockPath = '/v1/testing/clock'
const advancePath = `${clockPath}:advance`
const bodyBytesMax = 1_024
const bodyAdvice = 'send {"duration": "30d"} or {"time": "2030-01-31T09:00:00Z"}'

export interface RestPortOptions {
  readonly address: { readonly host: string; readonly port: number }
  readonly api: Pick<RestGateway, 'handle'>
  readonly nowMs: () => number
  readonly advance: (move: Move) => Promise<void>
}

/** Starts the HTTP server. Rejects if the port is taken. */
export function openRestPort(options: RestPortOptions): Promise<HttpPort> {
  const names = new OwnNames({
    names: [options.address.host],
    isInCertificate: () => false,
    reverse: async () => [],
    monotonicMs: () => systemClock.monotonicMs(),
  })
  const route = async (request: IncomingMessage): Promise<HttpAnswer> => {
    const message = await names.findRefusalReason({ headers: request.headers, localAddress: '' })
    if (message !== undefined) return buildRefusal(status.PERMISSION_DENIED, message)
    const path = URL.parse(request.url ?? '/', 'http://test')?.pathname
    if (path === '/livez' || path === '/readyz') return { status: 200, headers: {}, body: '"ok"' }
    if (path === clockPath || path === advancePath)
      return await handleClockRequest(request, path, options)
    return await options.api.handle(request)
  }
  return openHttpPort({
    address: options.address,
    security: undefined,
    answer: (request, response) => {
      route(request).then(
        ({ status: code, headers, body }) =>
          response
            .writeHead(code, { 'content-type': 'application/json', ...headers })
            .end(`${body}\n`),
        () => response.destroy(),
      )
    },
  })
}

async function handleClockRequest(
  request: IncomingMessage,
  path: string,
  { nowMs, advance }: RestPortOptions,
): Promise<HttpAnswer> {
  const verb = path === clockPath ? 'GET' : 'POST'
  if (request.method !== verb) {
    const message = `${path} knows ${verb}, not ${request.method}`
    return { ...buildRefusal(status.INVALID_ARGUMENT, message, 405), headers: { allow: verb } }
  }
  // Require JSON, as the API does, so that another site's page cannot move the clock (HTTP-1).
  if (verb === 'POST' && !/^application\/json\b/i.test(request.headers['content-type'] ?? '')) {
    const message = 'send the request as JSON, with "content-type: application/json"'
    return buildRefusal(status.INVALID_ARGUMENT, message, 415)
  }
  try {
    if (verb === 'POST') await advance(parseMove(await readBody(request)))
  } catch (error) {
    if (error instanceof RangeError) return buildRefusal(status.INVALID_ARGUMENT, error.message)
    if (error instanceof ClockError) return buildRefusal(status.ABORTED, error.message)
    return buildRefusal(status.INTERNAL, String(error))
  }
  const body = JSON.stringify({ time: new Date(nowMs()).toISOString() })
  return { status: 200, headers: {}, body }
}

async function readBody(request: IncomingMessage): Promise<string> {
  let text = ''
  for await (const chunk of request.setEncoding('utf8')) {
    if (text.length <= bodyBytesMax) text += String(chunk)
  }
  if (text.length > bodyBytesMax) throw new RangeError(`the body is too long; ${bodyAdvice}`)
  return text
}

function parseMove(text: string): Move {
  const read = readJson(text)
  if (!read.ok) throw new RangeError(`the body ${read.wrong}; ${bodyAdvice}`)
  const [[field, value] = [], ...others] = Object.entries(read.value ?? {})
  if (others.length === 0 && typeof value === 'string') {
    if (field === 'duration') return { byMs: parseDuration(value, field) }
    if (field === 'time') return { toMs: parseTime(value, field) }
  }
  throw new RangeError(`the body must have one field, with a text: ${bodyAdvice}`)
}

function buildRefusal(code: status, message: string, http?: number): HttpAnswer {
  return errorAnswer({ code, message, details: [] }, http)
}
