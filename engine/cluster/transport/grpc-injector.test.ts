// Tests the handover of connections to gRPC. A failure means that a client of another protocol, such
// as a browser on the wrong port, can crash a node.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { test } from 'node:test'
import { Server } from '@grpc/grpc-js'
import { createInjector } from './grpc-injector.ts'

test('a connection that is not HTTP/2 is closed, also after a peek at its first byte', async (t) => {
  const server = new Server()
  t.after(() => server.forceShutdown())
  const inject = createInjector(server)
  const listener = createServer((socket) =>
    socket.once('readable', () => {
      socket.unshift(socket.read(1))
      inject(socket)
    }),
  )
  await once(listener.listen(0, '127.0.0.1'), 'listening')
  t.after(() => listener.close())
  const client = connect((listener.address() as AddressInfo).port, '127.0.0.1')
  client.write('GET / HTTP/1.1\r\nhost: a\r\n\r\n')
  const [hadError] = await once(client.resume(), 'close')
  assert.equal(hadError, false)
})
