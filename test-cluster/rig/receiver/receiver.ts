// A lightweight webhook receiver for tests and benchmarks, with scriptable responses. It records
// every delivery with its own clock, as evidence that is independent of schedd.
//   TESTRECEIVER-1. An arrival is recorded when its last byte is read, before any answer.

import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { type Answer, ResponseQueue } from './receiver-answers.ts'
import { type Arrival, Arrivals, type ReceiverStats } from './receiver-arrivals.ts'
import { type ReceivedRequest, RequestReader } from './receiver-request.ts'

export type { Answer } from './receiver-answers.ts'
export type { Arrival, ReceiverStats } from './receiver-arrivals.ts'
export { headerOf, type ReceivedRequest } from './receiver-request.ts'

export interface ReceiverOptions {
  readonly host?: string
  readonly port?: number
  /** Chooses the response after an arrival is recorded. Undefined means an empty 200. */
  readonly respond?: (request: ReceivedRequest, arrival: number) => Answer | undefined
  /** Whether bodies are hashed. */
  readonly hashBodies?: boolean
  /**
   * Handles requests without a webhook-id, which are not recorded. Returns true if it will respond.
   */
  readonly control?: (request: ReceivedRequest, answer: (answer: Answer) => void) => boolean
}

export async function startReceiver(options: ReceiverOptions = {}): Promise<Receiver> {
  const receiver = new Receiver(options)
  await receiver.listen()
  return receiver
}

export class Receiver {
  readonly arrivals: Arrivals = new Arrivals()
  private readonly options: ReceiverOptions
  private readonly server: Server
  private readonly furtherServers: Server[] = []
  private readonly sockets = new Set<Socket>()
  private waiters: { isMet: () => boolean; resolve: () => void }[] = []
  connections = 0

  constructor(options: ReceiverOptions) {
    this.options = options
    this.server = createServer({ noDelay: true }, (socket) => this.accept(socket))
  }

  async listen(): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.server.once('error', reject)
      this.server.listen(this.options.port ?? 0, this.options.host ?? '127.0.0.1', 4_096, resolve)
    })
  }

  /** Listens on an additional port, which a sender treats as another host, and returns its URL. */
  async listenOnExtraPort(port = 0): Promise<string> {
    const { host = '127.0.0.1' } = this.options
    const server = createServer({ noDelay: true }, (socket) => this.accept(socket))
    this.furtherServers.push(server)
    await once(server.listen(port, host, 4_096), 'listening')
    return `http://${host}:${(server.address() as AddressInfo).port}/`
  }

  get port(): number {
    const address = this.server.address()
    if (address === null || typeof address === 'string') throw new Error('it does not listen')
    return address.port
  }

  get url(): string {
    return `http://${this.options.host ?? '127.0.0.1'}:${this.port}/`
  }

  get count(): number {
    return this.arrivals.count
  }

  get openConnections(): number {
    return this.sockets.size
  }

  /** All arrivals of one task. */
  of(taskId: string): Arrival[] {
    return [...this.arrivals].filter((arrival) => arrival.taskId === taskId)
  }

  stats(): ReceiverStats {
    return this.arrivals.stats(this.connections)
  }

  clear(): void {
    this.arrivals.clear()
  }

  /** Resolves as soon as there are `count` arrivals. */
  async waitForCount(count: number): Promise<void> {
    await this.wait(() => this.arrivals.count >= count)
  }

  /** Resolves with the first arrival, already there or still to come, that matches. */
  async waitFor(matches: (arrival: Arrival) => boolean): Promise<Arrival> {
    let next = 0
    let found: Arrival | undefined
    await this.wait(() => {
      while (found === undefined && next < this.arrivals.count) {
        const arrival = this.arrivals.at(next++)
        if (arrival !== undefined && matches(arrival)) found = arrival
      }
      return found !== undefined
    })
    if (found === undefined) throw new Error('woken without an arrival')
    return found
  }

  /**
   * Waits for a condition, which is checked at each arrival and when a connection opens or closes.
   */
  async wait(isMet: () => boolean): Promise<void> {
    if (isMet()) return
    await new Promise<void>((resolve) => this.waiters.push({ isMet, resolve }))
  }

  /** Destroys all connections and stops listening. */
  async close(): Promise<void> {
    for (const socket of this.sockets) socket.destroy()
    for (const server of [this.server, ...this.furtherServers]) {
      await new Promise<void>((resolve) => server.close(() => resolve()))
    }
  }

  private accept(socket: Socket): void {
    this.connections += 1
    this.sockets.add(socket)
    if (this.waiters.length > 0) this.wake()
    const answers = new ResponseQueue(socket)
    const reader = new RequestReader((request) => this.handleRequest(request, answers))
    socket.on('data', (chunk: Buffer) => {
      try {
        reader.read(chunk)
      } catch (error) {
        socket.destroy(error instanceof Error ? error : new Error('not HTTP'))
      }
      answers.flush()
    })
    socket.on('error', () => socket.destroy())
    socket.on('close', () => {
      this.sockets.delete(socket)
      answers.stop()
      if (this.waiters.length > 0) this.wake()
    })
  }

  private handleRequest(request: ReceivedRequest, answers: ResponseQueue): void {
    if (this.options.control !== undefined && request.taskId === '') {
      const place = answers.reserve(request.isLast)
      const put = (answer: Answer): void => answers.fill(place, answer)
      if (!this.options.control(request, put)) put({ status: 404 })
      return
    }
    const at = this.arrivals.count
    this.arrivals.add({
      taskId: request.taskId,
      idempotencyKey: request.idempotencyKey,
      attempt: request.attempt,
      token: request.token,
      scheduledMs: request.scheduledMs,
      wallMs: Date.now(),
      monotonicMs: performance.now(),
      bodyBytes: request.body.length,
      bodyHash: this.options.hashBodies === true ? hash(request.body) : 0,
    })
    if (this.waiters.length > 0) this.wake()
    const answer = this.options.respond?.(request, at)
    if (answer === undefined && !request.isLast) answers.putDefault()
    else answers.fill(answers.reserve(request.isLast), answer ?? {})
  }

  private wake(): void {
    const ready = this.waiters.filter((waiter) => waiter.isMet())
    if (ready.length === 0) return
    this.waiters = this.waiters.filter((waiter) => !ready.includes(waiter))
    for (const waiter of ready) waiter.resolve()
  }
}

/** FNV-1a, 32 bits. */
function hash(bytes: Uint8Array): number {
  let h = 0x811c9dc5
  for (const byte of bytes) h = Math.imul(h ^ byte, 0x01000193)
  return h >>> 0
}
