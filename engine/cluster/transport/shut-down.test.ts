// Tests shutting down a server. A failure means that garbage sent to a node's port could keep the
// node from exiting.

import { once } from 'node:events'
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net'
import { test } from 'node:test'
import { Server, ServerCredentials } from '@grpc/grpc-js'
import { shutDown } from './shut-down.ts'

test('a server ends although a connection breaks in that moment', async (t) => {
  const listener = createServer()
  t.after(() => listener.close())
  await once(listener.listen(0, '127.0.0.1'), 'listening')
  const { port } = listener.address() as AddressInfo
  for (let turns = 0; turns < 12; turns += 1) {
    const server = new Server()
    const injector = server.createConnectionInjector(ServerCredentials.createInsecure())
    const caller = createConnection(port, '127.0.0.1')
    const [socket] = (await once(listener, 'connection')) as [Socket]
    injector.injectConnection(socket)
    caller.on('error', () => {}).write('this is not HTTP/2 at all, not even its first line\r\n')
    for (let turn = 0; turn < turns; turn += 1) await new Promise(setImmediate)
    await shutDown(server, 50)
    caller.destroy()
  }
})
