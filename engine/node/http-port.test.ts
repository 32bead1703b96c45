// Tests how the HTTP port closes connections. A failure means that incomplete requests can exhaust
// the port, or that an open dashboard delays shutdown.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { RequestListener } from 'node:http'
import { connect, createServer, type Socket } from 'node:net'
import { test, type TestContext } from 'node:test'
import { type HttpPort, openHttpPort } from './http-port.ts'

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  server.close()
  await once(server, 'close')
  return typeof address === 'object' ? (address?.port ?? 0) : 0
}

async function open(
  t: TestContext,
  answer: RequestListener,
  more: { readonly headersMsMax?: number } = {},
): Promise<{ port: HttpPort; dial: (text: string) => Promise<Socket> }> {
  const address = { host: '127.0.0.1', port: await freePort() }
  const port = await openHttpPort({ address, security: undefined, answer, ...more })
  const dial = async (text: string): Promise<Socket> => {
    const socket = connect(address)
    t.after(() => socket.destroy())
    await once(socket, 'connect')
    socket.write(text)
    return socket
  }
  return { port, dial }
}

test('a stalled or silent connection is closed (PORT-1)', async (t) => {
  const { port, dial } = await open(t, (_, response) => response.end('x'), { headersMsMax: 50 })
  for (const text of ['GET / HTTP/1.1\r\nhost: a', '']) {
    const socket = await dial(text)
    const [told] = await Promise.race([once(socket, 'data'), once(socket, 'close')])
    if (text !== '') assert.match(String(told), /^HTTP\/1\.1 408 /)
    socket.resume()
    if (!socket.closed) await once(socket, 'close')
  }
  await port.close()
})

test('closing the port ends active and idle connections (PORT-1)', async (t) => {
  const asked = Promise.withResolvers<void>()
  const { port, dial } = await open(t, (_, response) => {
    response.write('the first part, and never another')
    asked.resolve()
  })
  const sockets = [await dial('GET / HTTP/1.1\r\nhost: a\r\n\r\n'), await dial('')]
  await asked.promise
  const ends = sockets.map((socket) => once(socket.resume(), 'close'))
  await port.close()
  await Promise.all(ends)
})
