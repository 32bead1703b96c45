// A TCP relay on loopback that can forget its connections, as a firewall does. They then stay open
// and drop all data, while new connections work.

import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import type { TestContext } from 'node:test'

export interface ForgetfulRelay {
  readonly address: string
  forget(): void
}

export async function startForgetfulRelay(t: TestContext, to: string): Promise<ForgetfulRelay> {
  const { hostname, port } = new URL(`tcp://${to}`)
  const sockets: Socket[] = []
  const server = createServer((near) => {
    const far = connect(Number(port), hostname)
    near.pipe(far).pipe(near)
    for (const socket of [near, far]) sockets.push(socket.on('error', () => {}))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    forget() {
      for (const socket of sockets) socket.unpipe().resume()
    },
  }
}
