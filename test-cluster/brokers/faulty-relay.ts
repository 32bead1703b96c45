// A TCP relay to a broker on loopback, which breaks down at a chosen step of the conversation.

import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

/** CLOSE and RESET simulate a broker that died. SILENCE simulates a hang or a lost machine. */
export type RelayFault = 'CLOSE' | 'RESET' | 'SILENCE'

export interface FaultyRelay {
  readonly port: number
  /** True once the chosen step has been reached. */
  readonly isBroken: boolean
  close(): void
}

/**
 * A step is one chunk, in either direction. At `step` a request is dropped, and an answer is still
 * passed on. Only the connection of that step is affected: later ones find the broker again.
 */
export async function startFaultyRelay(options: {
  readonly brokerPort: number
  readonly step: number
  readonly fault: RelayFault
}): Promise<FaultyRelay> {
  const { brokerPort, step, fault } = options
  const sockets: Socket[] = []
  let stepCount = 0
  const server = createServer((client) => {
    const broker = connect(brokerPort, '127.0.0.1')
    let isCut = false
    const pass = (from: Socket, to: Socket): void => {
      sockets.push(from)
      from.on('error', () => {}).on('close', () => isCut || to.destroy())
      from.on('data', (chunk: Buffer) => {
        if (isCut) return
        isCut = stepCount === step
        stepCount += 1
        if (!isCut || from === broker) to.write(chunk)
        if (isCut && fault === 'CLOSE') client.end()
        if (isCut && fault === 'RESET') client.resetAndDestroy()
      })
    }
    pass(client, broker)
    pass(broker, client)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    get isBroken() {
      return stepCount > step
    },
    close() {
      server.close()
      for (const socket of sockets) socket.destroy()
    },
  }
}
