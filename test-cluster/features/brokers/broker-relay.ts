// A TCP relay in front of a broker on loopback, with which a test breaks the network.

import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import type { TestContext } from 'node:test'
import { promisify } from 'node:util'
import { freePorts } from '#engine/kernel/free-ports'
import type { Broker } from './brokers.ts'

/** CLOSE and RESET simulate a broker that died. SILENCE simulates a hang or a lost machine. */
export type RelayFault = 'CLOSE' | 'RESET' | 'SILENCE'

/** One chunk of a conversation, in either direction. */
export interface Step {
  readonly chunk: Buffer
  readonly isAnswer: boolean
  /** Passes the chunk on. */
  readonly forward: () => void
  /** Resolves when the broker next writes to this connection, even if it has been cut. */
  readonly waitForAnswer: () => Promise<unknown>
  /** Breaks this chunk's connection, which then passes nothing more. */
  readonly cut: (fault: RelayFault) => void
}

export interface BrokerRelay {
  readonly port: number
  /** Decides what happens to each chunk. While it is undefined, all are passed on. */
  onStep: ((step: Step) => void) | undefined
  /** Returns how many clients are still connected. */
  countClients(): Promise<number>
  /** Drops all connections, and refuses new ones until `listen` is called. */
  close(): void
  listen(): Promise<void>
}

export async function startRelay(
  t: Pick<TestContext, 'after'>,
  broker: Pick<Broker, 'port' | 'rewriteAnswer'>,
): Promise<BrokerRelay> {
  const [port = 0] = await freePorts(1)
  const sockets: Socket[] = []
  const server = createServer({ noDelay: true }, (client) => {
    const behind = connect({ port: broker.port, host: '127.0.0.1', noDelay: true })
    let isCut = false
    const cut = (fault: RelayFault): void => {
      isCut = true
      if (fault === 'CLOSE') client.end()
      if (fault === 'RESET') client.resetAndDestroy()
    }
    const waitForAnswer = (): Promise<unknown> => once(behind, 'data')
    const pass = (from: Socket, to: Socket): void => {
      const isAnswer = from === behind
      sockets.push(from)
      from.on('error', () => {}).on('close', () => isCut || to.end())
      from.on('data', (chunk: Buffer) => {
        if (isCut) return
        if (isAnswer) broker.rewriteAnswer?.(chunk, port)
        if (relay.onStep === undefined) to.write(chunk)
        else relay.onStep({ chunk, isAnswer, cut, waitForAnswer, forward: () => to.write(chunk) })
      })
    }
    pass(client, behind)
    pass(behind, client)
  })
  const relay: BrokerRelay = {
    port,
    onStep: undefined,
    countClients: promisify(server.getConnections.bind(server)),
    close() {
      server.close()
      for (const socket of sockets.splice(0)) socket.destroy()
    },
    async listen() {
      await once(server.listen(port, '127.0.0.1'), 'listening')
    },
  }
  t.after(() => relay.close())
  await relay.listen()
  return relay
}
