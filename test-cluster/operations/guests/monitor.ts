// A client of QMP, the protocol by which a running QEMU is controlled.

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { createInterface } from 'node:readline'

interface Message {
  readonly return?: unknown
  readonly error?: { readonly desc: string }
}

export class Monitor {
  readonly #socket: Socket
  /** QEMU answers commands in the order in which it got them. */
  readonly #pending: PromiseWithResolvers<unknown>[] = []

  static async connect(path: string): Promise<Monitor> {
    const socket = connect(path)
    await once(socket, 'connect')
    const monitor = new Monitor(socket)
    await monitor.execute('qmp_capabilities')
    return monitor
  }

  constructor(socket: Socket) {
    this.#socket = socket
    const lines = createInterface({ input: socket })
    lines.on('line', (line) => this.#receive(JSON.parse(line) as Message))
    // A power cut resets the connection, and the event `close` follows.
    lines.on('error', () => {})
    socket.on('error', () => {})
    socket.on('close', () => {
      for (const { reject } of this.#pending.splice(0)) reject(new Error('QEMU has ended'))
    })
  }

  execute(command: string, args: object = {}): Promise<unknown> {
    if (this.#socket.destroyed) return Promise.reject(new Error('QEMU has ended'))
    const answer = Promise.withResolvers<unknown>()
    this.#pending.push(answer)
    this.#socket.write(`${JSON.stringify({ execute: command, arguments: args })}\n`)
    return answer.promise
  }

  /** Ignores QEMU's greeting and its events, which have neither member. */
  #receive(message: Message): void {
    if (message.error !== undefined) this.#pending.shift()?.reject(new Error(message.error.desc))
    else if (message.return !== undefined) this.#pending.shift()?.resolve(message.return)
  }
}
