// Makes large answers take turns. A thousand waits for one task wake in the same moment, and share
// its record. But each encodes its own copy, which stays in memory until the client has read it.
// So an answer waits before it is encoded, until earlier ones have left the node.
//   ANSWER-1. The large answers that are being sent fit into one budget, of which a connection gets
//       a quarter. A client that does not read therefore holds up only itself.
//   ANSWER-2. Small answers never wait. The limits on open calls bound their sum.
//   ANSWER-4. An answer that is still unread after a second moves to a reserve, if that has room.
//       Otherwise four frozen clients would fill the budget, and hold up all others. It still
//       counts for its connection. The fuller the reserve, the smaller each connection's share, so
//       that a client which freezes later takes less of it, and finally a single answer.
//
// Large HTTP requests wait in budgets of their own before they are read (rest/request-turns.ts).

import type { Clock } from '#base/clock'
import { readHeapBytes } from '../memory-plan.ts'

export const messageLimits = {
  smallBytesMax: 16 << 10,
  /** After this long an answer may move to the reserve (ANSWER-4). */
  slowMs: 1_000,
  /**
   * An answer takes its share of the budget for at most this long, so that many stalled clients
   * cannot block the others for good. The HTTP port closes a connection that stalls for as long.
   */
  stalledMs: 30_000,
  connectionShare: 1 / 4,
} as const

/** The connection on which an answer leaves. */
export interface Recipient {
  /** The address and port of the client. */
  readonly peer: string
  /** Calls `act` once the answer has been written, or the caller has gone. That may be at once. */
  readonly onSent: (act: () => void) => void
  /** Lowers the share of a connection on which small answers queue behind the large ones. */
  readonly sendingBytesMax?: number
}

export interface Turn {
  readonly waitedMs: number
  /** Gives back what a message does not need, once its size is known. */
  readonly shrinkTo: (bytes: number) => void
}

interface Connection {
  readonly peer: string
  readonly sendingBytesMax: number
  sendingBytes: number
  readonly waiting: { readonly bytes: number; readonly start: () => void }[]
}

export class MessageBudget {
  readonly #clock: Clock
  readonly #bytesMax: number
  readonly #reserveBytes: number
  /** The connections that have large answers. The one whose turn is next comes first. */
  readonly #connections = new Map<string, Connection>()
  #sendingBytes = 0
  /** The part of `#sendingBytes` whose turn began more than `slowMs` ago. */
  #slowBytes = 0
  /** True while the answer whose turn is next waits for room in the node's budget. */
  #isBlocked = false

  constructor(clock: Clock, bytesMax: number = readHeapBytes() / 16, reserveBytes = 0) {
    this.#clock = clock.forCallers ?? clock
    this.#bytesMax = bytesMax
    this.#reserveBytes = reserveBytes
  }

  /** Returns whether an answer would have to wait if it took its turn now. */
  isBusy(bytes: number, { peer }: Recipient): boolean {
    const connection = this.#connections.get(peer)
    if (this.#isBlocked || !this.#fitsNode(bytes)) return true
    if (connection === undefined) return false
    return connection.waiting.length > 0 || !this.#fitsConnection(bytes, connection)
  }

  /** Resolves when an answer of about this size may be encoded and sent. */
  async takeTurn(bytes: number, recipient: Recipient): Promise<Turn> {
    if (bytes <= messageLimits.smallBytesMax) return { waitedMs: 0, shrinkTo() {} }
    const fromMs = this.#clock.monotonicMs()
    const { peer, onSent } = recipient
    const connection = this.#connections.get(peer) ?? this.#createConnection(recipient)
    this.#connections.set(peer, connection)
    await new Promise<void>((start) => {
      connection.waiting.push({ bytes, start })
      this.#startWaiting()
    })
    let heldBytes = bytes
    let isSlow = false
    const shrinkTo = (keptBytes: number): void => {
      const freedBytes = heldBytes - keptBytes
      if (freedBytes <= 0) return
      heldBytes = keptBytes
      if (isSlow) this.#slowBytes -= freedBytes
      this.#release(freedBytes, connection)
    }
    const release = (): void => {
      timer.cancel()
      shrinkTo(0)
    }
    let timer = this.#clock.after(messageLimits.slowMs, () => {
      timer = this.#clock.after(messageLimits.stalledMs - messageLimits.slowMs, release)
      isSlow = true
      this.#slowBytes += heldBytes
      this.#startWaiting()
    })
    onSent(release)
    return { waitedMs: this.#clock.monotonicMs() - fromMs, shrinkTo }
  }

  #createConnection({ peer, sendingBytesMax = Infinity }: Recipient): Connection {
    return { peer, sendingBytesMax, sendingBytes: 0, waiting: [] }
  }

  #release(bytes: number, connection: Connection): void {
    this.#sendingBytes -= bytes
    connection.sendingBytes -= bytes
    const isIdle = connection.sendingBytes === 0 && connection.waiting.length === 0
    if (isIdle) this.#connections.delete(connection.peer)
    this.#startWaiting()
  }

  /** A connection that is served moves to the end of the map, where the loop meets it again. */
  #startWaiting(): void {
    this.#isBlocked = false
    for (const connection of this.#connections.values()) {
      const [next] = connection.waiting
      if (next === undefined || !this.#fitsConnection(next.bytes, connection)) continue
      // If smaller answers could pass this one, it might never get its turn.
      this.#isBlocked = !this.#fitsNode(next.bytes)
      if (this.#isBlocked) return
      connection.waiting.shift()
      connection.sendingBytes += next.bytes
      this.#sendingBytes += next.bytes
      this.#connections.delete(connection.peer)
      this.#connections.set(connection.peer, connection)
      next.start()
    }
  }

  /** An answer that is larger than a bound is sent alone. */
  #fitsNode(bytes: number): boolean {
    const usedBytes = this.#sendingBytes - Math.min(this.#slowBytes, this.#reserveBytes)
    return usedBytes === 0 || usedBytes + bytes <= this.#bytesMax
  }

  #fitsConnection(bytes: number, { sendingBytes, sendingBytesMax }: Connection): boolean {
    const freeShare = this.#reserveBytes > 0 ? 1 - this.#slowBytes / this.#reserveBytes : 1
    const bytesMax = this.#bytesMax * messageLimits.connectionShare * freeShare
    return sendingBytes === 0 || sendingBytes + bytes <= Math.min(bytesMax, sendingBytesMax)
  }
}

/** The part of a gRPC call that tells when it is over. */
interface GrpcCall {
  readonly cancelled: boolean
  once(eventName: 'cancelled', act: () => void): unknown
}

/** grpc-js reports every call as cancelled once its stream has closed, also after a success. */
export function onceClosed(call: GrpcCall, act: () => void): void {
  if (call.cancelled) act()
  else call.once('cancelled', act)
}
