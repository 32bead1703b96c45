// Holds a socket that was opened ahead of a peak, until its first request. undici connects only for
// a request, so it gets the socket then.

import type { Socket } from 'node:net'
import type { buildConnector } from 'undici'
import { makeParserLenient } from './lenient-parser.ts'
import { reuseLimits } from './reuse-policy.ts'

export class EarlySocket {
  readonly #socket: Socket
  readonly #onClose: () => void
  readonly #timer: NodeJS.Timeout

  constructor(socket: Socket, onClose: () => void) {
    this.#socket = socket
    this.#onClose = onClose
    this.#timer = setTimeout(this.close, reuseLimits.agedIdleMsMax).unref()
    // A server that gives up may send a 408, which must not pass for the answer to our request.
    socket.on('data', this.close).on('error', this.close).on('close', onClose)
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
