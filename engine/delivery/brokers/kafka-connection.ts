// One connection to one Kafka broker. The library encodes the requests and logs in. This file adds
// the choice of protocol versions, the timeouts and the address check.
//
// A cluster advertises its brokers, which could be at forbidden addresses. Each one's address is
// checked once its socket is connected, before any byte is sent (EGRESS-2).

import { isIP } from 'node:net'
import type { API, Callback, Connection } from '@platformatic/kafka'
import { systemClock } from '#base/clock'
import { libraryTimeoutMarginMs } from './answer-timeout.ts'
import { buildTlsOptions, ignore, limitOpening, toAccessDeniedError } from './driver-support.ts'
import { toOpenError } from './kafka-errors.ts'
import { buildSaslOptions } from './kafka-login.ts'
import { OpenError, type PublisherOptions } from './publisher.ts'

export type KafkaLibrary = typeof import('@platformatic/kafka') &
  typeof import('@platformatic/kafka/apis')

/** The library gives all versions of a request the same arguments, and the fields that we read. */
interface Requests {
  readonly metadata: KafkaLibrary['metadataV9']
  readonly initProducerId: KafkaLibrary['initProducerIdV4']
  readonly produce: KafkaLibrary['produceV7']
}
export type Answer<Name extends keyof Requests> = ReturnType<Requests[Name]['parseResponse']>
type AnyRequest = API<unknown[], unknown>

/** A broker that owes an answer may be silent for this long. Then its connection is closed. */
const silenceMsMax = 10_000
/** A connection is replaced after this part of the time for which its login is valid. */
const sessionPartUsed = 0.8

export class KafkaConnection {
  /** The broker's `host:port`. */
  readonly place: string
  /** Resolves after the login, or rejects with an OpenError. */
  readonly opened: Promise<void>
  readonly #library: KafkaLibrary
  readonly #connection: Connection
  readonly #requests = new Map<string, AnyRequest>()
  #isOpening = true
  #usableUntilMs = Infinity
  #lastCall: Promise<unknown> = Promise.resolve()

  constructor(library: KafkaLibrary, options: PublisherOptions, place: string) {
    const sasl = buildSaslOptions(options)
    const tlsServerName = isIP(options.endpoint.host) === 0
    // Each broker is checked against its own name, which the library sets unless we give one.
    const tls = { ...buildTlsOptions(options), servername: undefined }
    this.place = place
    this.#library = library
    this.#connection = new library.Connection('schedd', {
      connectTimeout: options.openTimeoutMs + libraryTimeoutMarginMs,
      requestTimeout: silenceMsMax + libraryTimeoutMarginMs,
      // The library must not hold back a message that has been marked as sent (BROKER-10).
      maxInflights: Infinity,
      ...(options.tls && { tls, tlsServerName }),
      ...(sasl && { sasl: { ...sasl, authBytesValidator: this.#checkLoginAnswer } }),
    })
    // Every error also fails a call. Without a listener, it would end the thread.
    this.#connection.on('error', ignore)
    this.#takeOverSessionExpiry()
    this.opened = limitOpening(this.#open(options), options.openTimeoutMs)
      .catch((error: unknown) => {
        this.close()
        throw toOpenError(error, place)
      })
      .finally(() => (this.#isOpening = false))
  }

  /** Whether the connection is open or being opened, and its login is not about to expire. */
  get isUsable(): boolean {
    if (this.#isOpening) return true
    return this.#connection.socket?.writable && systemClock.monotonicMs() < this.#usableUntilMs
  }

  /** Sends a request in this turn. An answer with error codes is returned like any other. */
  async call<Name extends keyof Requests>(
    name: Name,
    args: Parameters<Requests[Name]['createRequest']>,
    timeoutMs: number = silenceMsMax,
  ): Promise<Answer<Name>> {
    try {
      const request = this.#requests.get(name) as AnyRequest
      this.#lastCall = limitOpening(request.async(this.#connection, ...args), timeoutMs)
      return (await this.#lastCall) as Answer<Name>
    } catch (error) {
      if (error instanceof this.#library.ResponseError) return error['response'] as Answer<Name>
      this.close()
      throw error
    }
  }

  /** Closes the connection after its last answer. A broker answers in the order of the requests. */
  closeWhenAnswered(): void {
    void this.#lastCall.catch(ignore).then(() => this.close())
  }

  close(): void {
    const { socket } = this.#connection
    if (socket === undefined || socket.destroyed) return
    // While it is connecting, the library notices only an error, and would keep its timer.
    socket.on('error', ignore).destroy(new Error('the connection was closed'))
  }

  async #open({ isRefused }: PublisherOptions): Promise<void> {
    const connection = this.#connection
    const colon = this.place.lastIndexOf(':')
    const host = this.place.slice(0, colon)
    const connecting = connection.connect(host, Number(this.place.slice(colon + 1)))
    const { socket } = connection
    socket.prependOnceListener('connect', () => {
      const address = socket.remoteAddress
      if (address === undefined) return this.close()
      const why = `the broker ${host}, ${address}, is not at an allowed address`
      if (isRefused(address)) socket.destroy(new OpenError('BLOCKED', why))
    })
    await connecting
    const { apiKeys } = await this.#library.apiVersionsV1.api.async(connection, '', '')
    const modules = this.#library as unknown as Readonly<Record<string, { api: AnyRequest }>>
    for (const name of ['metadata', 'initProducerId', 'produce'] as const) {
      const { key } = this.#library[`${name}V3`].api
      const { minVersion = 0, maxVersion = -1 } = apiKeys.find(({ apiKey }) => apiKey === key) ?? {}
      for (let version = minVersion; version <= maxVersion; version += 1) {
        const request = modules[`${name}V${version}`]?.api
        if (request !== undefined) this.#requests.set(name, request)
      }
      if (this.#requests.has(name)) continue
      const why = `is no Kafka broker that takes messages (it lacks the request ${name})`
      throw new OpenError('CONFIGURATION', `${this.place} ${why}`)
    }
  }

  /** A broker refuses a token with a status in JSON, and without an error code (RFC 7628). */
  readonly #checkLoginAnswer = (answer: Buffer, done: Callback<Buffer>): void => {
    const status = /"status"\s*:\s*"([^"]{0,100})/.exec(String(answer))?.[1]
    done(status === undefined ? null : toAccessDeniedError(this.place, status, undefined), answer)
  }

  /**
   * Hides the lifetime of the login from the library, which would log in again on the same
   * connection when a timer fires. If that is late or fails, Kafka drops the connection under a
   * message, whose outcome is then unknown. A new connection fails before anything is sent.
   */
  #takeOverSessionExpiry(): void {
    const connection = this.#connection
    const send = connection.send.bind(connection)
    connection.send = (...args) => {
      const callback = args[6]
      const sentAtMs = systemClock.monotonicMs()
      args[6] = (error, answer) => {
        const login = answer as { sessionLifetimeMs?: bigint } | undefined
        if (login?.sessionLifetimeMs) {
          this.#usableUntilMs = sentAtMs + sessionPartUsed * Number(login.sessionLifetimeMs)
          login.sessionLifetimeMs = 0n
        }
        callback(error, answer)
      }
      send(...args)
    }
  }
}
