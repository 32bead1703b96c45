// The Ethernet switch between the guests of a scene. Each QEMU connects to its Unix socket, and
// sends frames that are preceded by their length. It leads nowhere else.

import { once } from 'node:events'
import { createServer, type Server, type Socket } from 'node:net'

const lengthBytes = 4
const macBytes = 6

export class NetworkSwitch {
  readonly #server: Server = createServer((port) => this.#serve(port))
  /** Each port, with the hardware address from which it last sent. */
  readonly #ports = new Map<Socket, string | undefined>()

  async listen(path: string): Promise<void> {
    await once(this.#server.listen(path), 'listening')
  }

  close(): void {
    this.#server.close()
    for (const port of this.#ports.keys()) port.destroy()
  }

  #serve(port: Socket): void {
    let unsent = Buffer.alloc(0)
    this.#ports.set(port, undefined)
    // A power cut resets the connection, and the event `close` follows.
    port.on('error', () => {})
    port.on('close', () => this.#ports.delete(port))
    port.on('data', (chunk: Buffer) => {
      unsent = Buffer.concat([unsent, chunk])
      while (unsent.length >= lengthBytes) {
        const end = lengthBytes + unsent.readUInt32BE()
        if (unsent.length < end) return
        this.#forward(port, unsent.subarray(0, end))
        unsent = unsent.subarray(end)
      }
    })
  }

  /** A frame for a broadcast address or an unknown one goes to all other ports. */
  #forward(from: Socket, packet: Buffer): void {
    const frame = packet.subarray(lengthBytes)
    const destination = frame.toString('hex', 0, macBytes)
    this.#ports.set(from, frame.toString('hex', macBytes, 2 * macBytes))
    const others = [...this.#ports.keys()].filter((port) => port !== from)
    const addressed = others.filter((port) => this.#ports.get(port) === destination)
    for (const port of addressed.length > 0 ? addressed : others) port.write(packet)
  }
}
