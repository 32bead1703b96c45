// Tests the choice among a name's addresses. A failure means that one bad address hides a good one.
// Only Linux has the further loopback addresses that these tests need.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { test, type TestContext } from 'node:test'
import { Worker } from 'node:worker_threads'
import { AddressRace } from './address-race.ts'
import type { Resolve } from './resolver.ts'

const onLinux = { skip: process.platform !== 'linux' }

/**
 * Listens on 127.0.0.1 with a full backlog, so that the kernel drops each SYN until `accept` is
 * called. The client repeats it after a second, and so sees a very distant host.
 */
async function listenSlowly(t: TestContext) {
  const gate = new Int32Array(new SharedArrayBuffer(4))
  const program = `
    const { parentPort, workerData } = require('node:worker_threads')
    const server = require('node:net').createServer((socket) => socket.on('error', () => {}))
    server.listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
      parentPort.postMessage(server.address().port)
      Atomics.wait(workerData, 0, 0)
    })`
  const worker = new Worker(program, { eval: true, workerData: gate })
  const [port] = (await once(worker, 'message')) as [number]
  const fillers = [1, 2].map(() => connect(port, '127.0.0.1'))
  await Promise.all(fillers.map((socket) => once(socket, 'connect')))
  t.after(() => {
    for (const socket of fillers) socket.destroy()
    return worker.terminate()
  })
  const accept = (): void => {
    Atomics.store(gate, 0, 1)
    Atomics.notify(gate, 0)
  }
  return { port, accept }
}

/** Returns the address that was reached or the error's code, and whether the answer has expired. */
async function race(port: number, addresses: string[] | 'SILENCE', timeoutMs = 10_000) {
  let hasExpired = false
  const find: Resolve = (_, resolved) => {
    if (addresses !== 'SILENCE')
      resolved(
        null,
        addresses.map((address) => ({ address, family: 4 })),
      )
  }
  const resolve = Object.assign(find, { expire: () => void (hasExpired = true) })
  const result = await new Promise<Socket | NodeJS.ErrnoException>(
    (done) => new AddressRace({ socket: { host: 'app.test', port }, resolve, timeoutMs }, done),
  )
  if (result instanceof Error) return [result.code, hasExpired]
  const { remoteAddress } = result
  result.destroy()
  return [remoteAddress, hasExpired]
}

test('a distant address is reached although the next one fails (NAME-7)', onLinux, async (t) => {
  const { port, accept } = await listenSlowly(t)
  const distant = race(port, ['127.0.0.1', '127.0.0.2'])
  // A second race passes the same two addresses, and so shows that both have been tried.
  const near = createServer().listen(port, '127.0.0.3')
  t.after(() => near.close())
  assert.deepEqual(await race(port, ['127.0.0.1', '127.0.0.2', '127.0.0.3']), ['127.0.0.3', false])
  accept()
  assert.deepEqual(await distant, ['127.0.0.1', false])
})

test('a failure names its cause, and expires the addresses (NAME-5)', onLinux, async (t) => {
  const { port } = await listenSlowly(t)
  assert.deepEqual(await race(port, ['127.0.0.2', '127.0.0.3']), ['ECONNREFUSED', true])
  assert.deepEqual(await race(port, ['127.0.0.1'], 20), ['ETIMEDOUT', true])
  assert.deepEqual(await race(port, 'SILENCE', 20), ['EAI_AGAIN', false])
})
