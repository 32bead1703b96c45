// Writes the test receiver's responses on one connection. A test can make a response late,
// incomplete or missing.
//   TESTRECEIVER-2. Responses are sent in the order of their requests, however long each takes.

import type { Socket } from 'node:net'

/** Describes a response. The default is an immediate 200 without a body. */
export interface Answer {
  readonly status?: number
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Uint8Array
  readonly delayMs?: number
  /** `all` never responds. `body` stops after the headers and half of the body. */
  readonly hang?: 'all' | 'body'
  /** Resets the connection before the response (`all`) or after half of the body (`body`). */
  readonly reset?: 'all' | 'body'
  /** Sends the response one byte at a time, at this interval. */
  readonly dripMs?: number
}

interface ResponseSlot {
  answer: Answer | undefined
  isLast: boolean
}

const defaultAnswer = 'HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n'

export class ResponseQueue {
  private readonly socket: Socket
  private readonly timers = new Set<NodeJS.Timeout>()
  private readonly line: ResponseSlot[] = []
  /** The number of unwritten default responses. They precede everything in `line`. */
  private defaults = 0
  private isBusy = false

  constructor(socket: Socket) {
    this.socket = socket
  }

  /** Queues a default response. This is the fast path: `flush` writes many of them together. */
  putDefault(): void {
    if (this.line.length === 0) this.defaults += 1
    else this.line.push({ answer: {}, isLast: false })
  }

  /** Reserves a position for a response that is not known yet. */
  reserve(isLast: boolean): ResponseSlot {
    const place: ResponseSlot = { answer: undefined, isLast }
    this.line.push(place)
    return place
  }

  fill(place: ResponseSlot, answer: Answer): void {
    const put = (): void => {
      place.answer = answer
      this.flush()
    }
    if (answer.delayMs === undefined) put()
    else this.after(answer.delayMs, put)
  }

  flush(): void {
    if (this.defaults > 0) {
      this.socket.write(
        this.defaults === 1 ? defaultAnswer : defaultAnswer.repeat(this.defaults),
        'latin1',
      )
      this.defaults = 0
    }
    while (!this.isBusy) {
      const place = this.line[0]
      if (place?.answer === undefined) return
      this.line.shift()
      this.write(place.answer, place.isLast)
    }
  }

  /** Stops writing, because the connection has closed. */
  stop(): void {
    for (const timer of this.timers) clearTimeout(timer)
    this.timers.clear()
    this.isBusy = true
  }

  private write(answer: Answer, isLast: boolean): void {
    if (answer.hang === 'all') {
      this.isBusy = true
      return
    }
    if (answer.reset === 'all') {
      this.socket.resetAndDestroy()
      return
    }
    const { head, body } = encode(answer, isLast)
    if (answer.hang === 'body' || answer.reset === 'body') {
      this.isBusy = true
      this.socket.write(Buffer.concat([head, body.subarray(0, body.length >> 1)]), () => {
        if (answer.reset === 'body') this.socket.resetAndDestroy()
      })
    } else if (answer.dripMs !== undefined) {
      this.drip(Buffer.concat([head, body]), answer.dripMs)
    } else {
      this.socket.write(body.length === 0 ? head : Buffer.concat([head, body]))
      if (isLast) this.socket.end()
    }
  }

  private drip(bytes: Buffer, everyMs: number): void {
    this.isBusy = true
    let at = 0
    const next = (): void => {
      this.socket.write(bytes.subarray(at, at + 1))
      at += 1
      if (at < bytes.length) this.after(everyMs, next)
      else {
        this.isBusy = false
        this.flush()
      }
    }
    next()
  }

  private after(ms: number, run: () => void): void {
    const timer = setTimeout(() => {
      this.timers.delete(timer)
      run()
    }, ms)
    this.timers.add(timer)
  }
}

function encode(answer: Answer, isLast: boolean): { head: Buffer; body: Buffer } {
  const body = Buffer.from(answer.body ?? '')
  const status = answer.status ?? 200
  let head = `HTTP/1.1 ${status} ${status === 200 ? 'OK' : 'As Told'}\r\n`
  // Responses with status 204 or 304 must not have a body (RFC 9110, 6.4.1).
  if (status !== 204 && status !== 304) head += `content-length: ${body.length}\r\n`
  if (isLast) head += 'connection: close\r\n'
  for (const [name, value] of Object.entries(answer.headers ?? {})) head += `${name}: ${value}\r\n`
  return { head: Buffer.from(`${head}\r\n`, 'latin1'), body }
}
