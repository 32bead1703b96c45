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
