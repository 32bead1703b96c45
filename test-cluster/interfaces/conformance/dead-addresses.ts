// Addresses on loopback at which a node seems to have died. They share their ports with a live node
// at 127.0.0.1, so that one name can lead to both.

import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { Worker } from 'node:worker_threads'

/**
 * Nothing listens at a `refusing` address. A `silent` one ignores requests to connect, like a
 * machine that is off. A `frozen` one accepts them, and never answers.
 */
export type Death = 'refusing' | 'silent' | 'frozen'

/** Returns a name that the drivers resolve to these addresses, in this order. */
export const nameOf = (hosts: readonly string[]): string =>
  `${hosts.map((host) => host.replaceAll('.', '-')).join('.')}.test`

export async function occupyAddresses(
  death: Death,
  hosts: readonly string[],
  ports: readonly number[],
): Promise<AsyncDisposable> {
  const addresses = hosts.flatMap((host) => ports.map((port) => ({ host, port })))
  await using stack = new AsyncDisposableStack()
  const keep = (socket: Socket): Socket =>
    stack.adopt(
      socket.on('error', () => {}),
      () => void socket.destroy(),
    )
  if (death === 'silent') {
    const thread = new Worker(listenWithoutAccepting, { eval: true, workerData: addresses })
    stack.defer(async () => void (await thread.terminate()))
    await once(thread, 'message')
    // Linux queues one connection more than the backlog, and then drops further requests.
    const fillers = [...addresses, ...addresses].map((address) => keep(connect(address)))
    await Promise.all(fillers.map((socket) => once(socket, 'connect')))
  }
  for (const address of death === 'frozen' ? addresses : []) {
    const sockets: Socket[] = []
    const server = createServer((socket) => sockets.push(socket.on('error', () => {})))
    stack.defer(() => {
      server.close()
      for (const socket of sockets) socket.destroy()
    })
    await once(server.listen(address), 'listening')
  }
  return stack.move()
}

/** Node accepts every connection as soon as its event loop runs, so this thread blocks its own. */
const listenWithoutAccepting = `
  const { once } = require('node:events')
  const { parentPort, workerData } = require('node:worker_threads')
  const listen = (address) => require('node:net').createServer().listen({ ...address, backlog: 1 })
  Promise.all(workerData.map((address) => once(listen(address), 'listening'))).then(() => {
    parentPort.postMessage('listening')
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
  })`
