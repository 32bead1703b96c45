// A TCP load balancer on loopback: each connection goes to the next address that accepts it.

import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import type { TestContext } from 'node:test'
import { hostAndPort } from '#engine/kernel/addresses'

/** Returns its own address. `behind` is read for each connection, so it may be filled later. */
export async function startBalancer(t: TestContext, behind: readonly string[]): Promise<string> {
  const sockets = new Set<Socket>()
  let turn = 0
  const pass = (client: Socket, triesLeft: number): void => {
    if (triesLeft === 0) return void client.destroy()
    turn += 1
    const node = connect(hostAndPort(behind[turn % behind.length] ?? ''))
    sockets.add(node)
    const tryNext = (): void => pass(client, triesLeft - 1)
    node.once('error', tryNext).once('connect', () => {
      node.off('error', tryNext).on('error', () => client.destroy())
      client.on('close', () => node.destroy())
      client.pipe(node).pipe(client)
    })
  }
  const server = createServer((client) => {
    sockets.add(client.on('error', () => {}))
    pass(client, behind.length)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}
