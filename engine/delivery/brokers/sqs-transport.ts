// Makes the HTTP requests of the SQS client, always to the connection's checked address (EGRESS-1).
// The library's own handler does not say whether a failed request was written. This one writes only
// when it has a connection and the caller agrees, so an earlier failure is certainly "never sent".

import { once } from 'node:events'
import http from 'node:http'
import https from 'node:https'
import { isIP, type LookupFunction, type Socket } from 'node:net'
import { classifyNetworkError } from '../failures.ts'
import { buildTlsOptions, limitOpening, toConnectError } from './driver-support.ts'
import { type Endpoint, type PublisherOptions, PublishError } from './publisher.ts'

/** SQS answers a full batch in a few kilobytes. */
const answerBytesMax = 1_048_576

/** The library passes the second argument of its `send` on to the transport. */
export interface SendOptions {
  /** Called right before the request is written. If it returns false, nothing is sent. */
  readonly tryLeave?: () => boolean
}

/** The error of a request whose `tryLeave` returned false. */
export class RequestWithdrawn extends Error {}

interface SignedRequest {
  readonly method: string
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body?: string | Uint8Array
}

interface Answer {
  readonly statusCode: number
  readonly headers: http.IncomingHttpHeaders
  readonly body: Uint8Array
}

export class SqsTransport {
  /** The server's host and port, as they are written in a URL. */
  readonly place: string
  readonly #options: PublisherOptions
  readonly #agent: http.Agent

  constructor(options: PublisherOptions) {
    const { host, port } = options.endpoint
    const settings = { keepAlive: true, lookup: fixedLookup(options.endpoint) }
    this.place = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
    this.#options = options
    this.#agent = options.tls
      ? new https.Agent({ ...settings, ...buildTlsOptions(options) })
      : new http.Agent(settings)
  }

  /** Rejects with an OpenError if it could not connect, and with a PublishError after that. */
  async handle(signed: SignedRequest, options: SendOptions = {}): Promise<{ response: Answer }> {
    const request = await this.#connect(signed)
    if (options.tryLeave?.() === false) {
      request.destroy()
      throw new RequestWithdrawn()
    }
    try {
      return { response: await readAnswer(request.end(signed.body)) }
    } catch (cause) {
      const { error } = classifyNetworkError(cause as Error, { place: this.place, wasSent: true })
      const why = error.replace(/^outcome unknown: /, '')
      throw new PublishError('UNKNOWN', why, { cause, kind: 'CONNECT', isLost: true })
    }
  }

  /** Returns a request that has a connection, and of which nothing has been written yet. */
  async #connect({ method, path, headers }: SignedRequest): Promise<http.ClientRequest> {
    const { endpoint, tls, openTimeoutMs } = this.#options
    const { host, port } = endpoint
    const agent = this.#agent
    const request = (tls ? https : http).request({ host, port, method, path, headers, agent })
    const connecting = new Promise<void>((resolve, reject) => {
      request.on('error', reject).once('socket', (socket: Socket) => {
        if (request.reusedSocket) resolve()
        else socket.once(tls ? 'secureConnect' : 'connect', resolve)
      })
    })
    try {
      await limitOpening(connecting, openTimeoutMs)
      return request
    } catch (error) {
      request.destroy()
      throw toConnectError(error, this.place)
    }
  }

  destroy(): void {
    this.#agent.destroy()
  }
}

async function readAnswer(request: http.ClientRequest): Promise<Answer> {
  const [response] = (await once(request, 'response')) as [http.IncomingMessage]
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes > answerBytesMax) throw new Error(`it sent more than ${answerBytesMax} bytes`)
    chunks.push(chunk)
  }
  const { statusCode = 0, headers } = response
  return { statusCode, headers, body: Buffer.concat(chunks) }
}

/** Resolves every name to the checked address. */
function fixedLookup({ address }: Endpoint): LookupFunction {
  return (_hostname, { all }, callback) => {
    const family = isIP(address)
    // If the kernel refuses the address at once, the request must already be listening for errors.
    if (all === true) setImmediate(callback, null, [{ address, family }])
    else setImmediate(callback, null, address, family)
  }
}
