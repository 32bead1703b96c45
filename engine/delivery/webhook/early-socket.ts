// Holds a socket that was opened ahead of a peak, until its first request. undici connects only for
// a request, so it gets the socket then.

import type { Socket } from 'node:net'
import type { buildConnector } from 'undici'
import { makeParserLenient } from './lenient-parser.ts'
import { reuseLimits } from './reuse-policy.ts'

/** The time that servers allow for a first request is usually a multiple of this. */
const deadlineStepMs = 5_000
/** These shorter times are common too. */
const shortDeadlinesMs = [2_000, 3_000]

export class EarlySocket {
  readonly #socket: Socket
  readonly #openedMs: number
  readonly #onClose: () => void
  readonly #timer: NodeJS.Timeout

  constructor(socket: Socket, openedMs: number, onClose: () => void) {
    this.#socket = socket
    this.#openedMs = openedMs
    this.#onClose = onClose
    this.#timer = setTimeout(this.close, reuseLimits.agedIdleMsMax).unref()
    // A server that gives up may send a 408, which must not pass for the answer to our request.
    socket.on('data', this.close).on('error', this.close).on('close', onClose)
  }

  /**
   * Returns whether the server may be closing the socket just now. Unlike an idle timer, its
   * deadline for the first request is not stopped by that request's first word (REUSE-5).
   */
  isNearDeadline(nowMs: number, marginMs: number): boolean {
    const ageMs = nowMs - this.#openedMs
    const deadlineMs = Math.max(1, Math.round(ageMs / deadlineStepMs)) * deadlineStepMs
    return [...shortDeadlinesMs, deadlineMs].some((atMs) => Math.abs(ageMs - atMs) < marginMs)
  }

  handOver(callback: buildConnector.Callback): void {
    clearTimeout(this.#timer)
    // undici would not notice a socket that it gets before its call has returned.
    queueMicrotask(() => {
      this.#socket.off('data', this.close).off('error', this.close).off('close', this.#onClose)
      callback(null, this.#socket)
      makeParserLenient(this.#socket)
    })
  }

  readonly close = (): void => {
    clearTimeout(this.#timer)
    this.#socket.destroy()
  }
}
