// Tests closing a channel. A failure means that a program never exits after closing its client.

import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import { promisify } from 'node:util'

test('a channel that is closed just as its first call starts lets the program exit', async (t) => {
  const server = createServer((socket) => socket.on('error', () => {}).resume())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  const { port } = server.address() as AddressInfo
  const program = `
    const { credentials } = require('@grpc/grpc-js')
    const { Channel } = require('./channel.ts')
    const options = { 'grpc.initial_reconnect_backoff_ms': 10 }
    const channel = new Channel('127.0.0.1:${port}', credentials.createSsl(), options)
    channel.start((client) => client.makeUnaryRequest('/a/b', Buffer.from, String, '', () => {}))
    channel.close()
    // Other work gives the channel time to reconnect.
    setTimeout(() => {}, 300)`
  const options = { cwd: import.meta.dirname, timeout: 60_000 }
  await promisify(execFile)(process.execPath, ['-e', program], options)
})

test('a channel that is closed while its node is down does not connect when it is back', async () => {
  const program = `
    const { credentials } = require('@grpc/grpc-js')
    const { Channel } = require('./channel.ts')
    const server = require('node:net').createServer(() => process.exit(1)).unref()
    const alive = setInterval(() => {}, 1000)
    server.listen(0, '127.0.0.1', () => {
      const { port } = server.address()
      server.close()
      const options = { 'grpc.initial_reconnect_backoff_ms': 300 }
      const channel = new Channel('127.0.0.1:' + port, credentials.createInsecure(), options)
      const close = () => {
        channel.close()
        setImmediate(() => server.listen(port, '127.0.0.1'))
        // Other work outlasts the backoff.
        setTimeout(clearInterval, 700, alive)
      }
      channel.start((client) => client.makeUnaryRequest('/a/b', Buffer.from, String, '', close))
    })`
  await promisify(execFile)(process.execPath, ['-e', program], { cwd: import.meta.dirname })
})
