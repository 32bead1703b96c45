// Tests how the HTTP port closes connections. A failure means that incomplete requests can exhaust
// the port, or that an open dashboard delays shutdown.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { RequestListener, ServerResponse } from 'node:http'
import { connect, createServer, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'
import { RestGateway } from '#engine/api/rest/gateway'
import { Routes } from '#engine/api/rest/routes'
import { type HttpPort, type HttpPortOptions, openHttpPort } from './http-port.ts'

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
  more: Partial<HttpPortOptions> = {},
): Promise<{ port: HttpPort; dial: (text: string) => Promise<Socket> }> {
  const address = { host: '127.0.0.1', port: await freePort() }
  const port = await openHttpPort({ address, security: undefined, answer, ...more })
  t.after(() => port.close())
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

test('idle connections are kept as long as asked, until the port is full (PORT-2)', async (t) => {
  const more = { keepAliveMs: 620_000, connectionsMax: 2 }
  const { port, dial } = await open(t, (_, response) => response.end('x'), more)
  const get = 'GET / HTTP/1.1\r\nhost: a\r\n\r\n'
  const idle = await dial(get)
  assert.match(String(await once(idle, 'data')), /keep-alive: timeout=620\r/i)
  const closed = once(idle, 'close')
  const late = await dial(get.replace('\r\n', '\r\nconnection: close\r\n'))
  assert.match(await text(late), /^HTTP\/1\.1 200 /)
  await closed
  await port.close()
})

test('a full port keeps a connection whose second request is unanswered (PORT-2)', async (t) => {
  const held = Promise.withResolvers<ServerResponse>()
  const answer: RequestListener = ({ url }, response) =>
    url === '/held' ? held.resolve(response) : response.end('x')
  const { port, dial } = await open(t, answer, { connectionsMax: 2 })
  const get = 'GET / HTTP/1.1\r\nhost: a\r\n\r\n'
  const last = 'HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n'
  const busy = await dial(`${get}GET /held ${last}`)
  await once(busy, 'readable')
  assert.match(await text(await dial(`GET / ${last}`)), /^HTTP\/1\.1 200 /)
  const response = await held.promise
  response.end('the held answer')
  assert.match(await text(busy), /the held answer/)
  await port.close()
})

for (const moment of ['before', 'after']) {
  test(`a full port keeps a request that began ${moment} the previous answer (PORT-2)`, async (t) => {
    const { dial } = await open(t, (_, response) => response.end('x'), { connectionsMax: 3 })
    const [get, beginning] = ['GET / HTTP/1.1\r\nhost: a\r\n\r\n', 'GET / HTTP/1.1\r\n']
    const reused = await dial(moment === 'before' ? get + beginning : get)
    await once(reused, 'readable')
    if (moment === 'after') reused.write(beginning)
    // The port has read those bytes by the time it answers a later connection.
    const idle = await dial(get)
    await once(idle, 'data')
    await Promise.all([once(idle, 'close'), dial('')])
    reused.write('host: a\r\nconnection: close\r\n\r\n')
    assert.equal((await text(reused)).match(/HTTP\/1\.1 200 /g)?.length, 2)
  })
}

test('an unknown expectation does not keep its connection (PORT-2)', async (t) => {
  const { dial } = await open(t, (_, response) => response.end('x'))
  const socket = await dial('GET / HTTP/1.1\r\nhost: a\r\nexpect: more\r\n\r\n')
  assert.match(await text(socket), /^HTTP\/1\.1 417 .*connection: close/is)
})

test('a client that has just connected is answered while the port closes (PORT-1)', async (t) => {
  const { port, dial } = await open(t, (_, response) => response.end('x'))
  const last = 'GET / HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n'
  const silent = await dial('')
  // The port has accepted that connection by the time it answers a later one.
  await text(await dial(last))
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const closed = port.close()
  silent.write(last)
  assert.match(await text(silent), /^HTTP\/1\.1 200 /)
  await closed
})

test('a client that sends too much gets its 413 after the last byte, and a closed connection', async (t) => {
  const gateway = new RestGateway({
    routes: new Routes(['TaskService']),
    answer: async () => ({}),
    onError() {},
  })
  const { port, dial } = await open(t, (request, response) => {
    void gateway
      .handle(request)
      .then(({ status, headers }) => response.writeHead(status, headers).end())
  })
  const body = Buffer.alloc(20 << 20)
  const headers = `host: a\r\ncontent-type: application/json\r\ncontent-length: ${body.length}`
  const socket = await dial(`POST /v1/namespaces/default/tasks HTTP/1.1\r\n${headers}\r\n\r\n`)
  assert.ifError(await new Promise((resolve) => socket.write(body, resolve)))
  assert.match(await text(socket), /^HTTP\/1\.1 413 .*connection: close/is)
  await port.close()
})
