// Serves a test's webhook handlers for one origin on a loopback port, to which the node's executor
// connects instead of that origin (node/webhook-routes.ts).

import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { WebhookHandler } from './types.ts'

export class HandlerServer {
  /** The handlers, keyed by the path prefix that they serve. */
  readonly handlers = new Map<string, WebhookHandler>()
  readonly port: Promise<number>
  private readonly origin: string
  private readonly server: Server

  constructor(origin: string) {
    this.origin = origin
    this.server = createServer((request, response) => {
      this.answer(request, response).catch(() => response.destroy())
    })
    this.port = new Promise((resolve, reject) => {
      this.server.once('error', reject)
      this.server.listen(0, '127.0.0.1', () => resolve((this.server.address() as AddressInfo).port))
    })
  }

  async close(): Promise<void> {
    await this.port
    await new Promise((resolve) => {
      this.server.close(resolve)
      this.server.closeAllConnections()
    })
  }

  private async answer(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const abandoned = new AbortController()
    response.once('close', () => response.writableEnded || abandoned.abort())
    const answer = await this.respond(await this.toFetchRequest(incoming, abandoned.signal))
    const body = Buffer.from(await answer.arrayBuffer())
    response.writeHead(answer.status, [...answer.headers].flat()).end(body)
  }

  private async toFetchRequest(incoming: IncomingMessage, signal: AbortSignal): Promise<Request> {
    const { method = 'POST', url = '/', headersDistinct } = incoming
    const chunks: Buffer[] = []
    for await (const chunk of incoming) chunks.push(chunk as Buffer)
    const hasBody = chunks.length > 0 && method !== 'GET' && method !== 'HEAD'
    const headers = Object.entries(headersDistinct).flatMap(([name, values = []]) =>
      values.map((value): [string, string] => [name, value]),
    )
    const body = hasBody ? Buffer.concat(chunks) : null
    return new Request(this.origin + url, { method, headers, body, signal })
  }

  /**
   * Calls the handler with the longest matching path. Answers 404 without one, 500 if it throws.
   */
  private async respond(request: Request): Promise<Response> {
    const { pathname } = new URL(request.url)
    const paths = [...this.handlers.keys()].filter((path) => isBelow(pathname, path))
    const handler = this.handlers.get(paths.sort().at(-1) ?? '')
    if (handler === undefined) {
      return new Response(`the test has no handler for ${request.url}`, { status: 404 })
    }
    try {
      const answer = await handler(request)
      return isResponse(answer) ? answer : new Response(null, { status: 200 })
    } catch (error) {
      return new Response(String(error), { status: 500 })
    }
  }
}

function isBelow(pathname: string, path: string): boolean {
  return pathname === path || pathname.startsWith(path.endsWith('/') ? path : `${path}/`)
}

/**
 * Checks by shape instead of `instanceof`, because web frameworks have their own Response class.
 */
function isResponse(value: unknown): value is Response {
  return typeof value === 'object' && value !== null && 'status' in value && 'arrayBuffer' in value
}
