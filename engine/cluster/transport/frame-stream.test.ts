// Tests the stream of frames between nodes. A failure means that Raft messages are lost or altered,
// or that nodes cannot communicate during a rolling upgrade.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type Server as SocketServer, type Socket } from 'node:net'
import { test, type TestContext } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { NodeId } from '#base/brand'
import { systemClock } from '#base/clock'
import { createPrng } from '#base/prng'
import { hostAndPort } from '#engine/kernel/addresses'
import { insecurePeers } from '../tls/peer-security.ts'
import {
  acceptByKind,
  type FrameWriter,
  type Hello,
  openFrames,
  PieceReader,
  readFrames,
} from './frame-stream.ts'
import { PeerLink, silentMsMax } from './peer-link.ts'

const hello: Hello = { clusterId: 'c', node: 1, incarnation: 7 }

async function listen(t: TestContext, onSocket: (socket: Socket) => void): Promise<number> {
  const sockets = new Set<Socket>()
  const server: SocketServer = createServer((socket) => {
    sockets.add(socket)
    onSocket(socket)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  const address = server.address()
  assert.ok(typeof address === 'object' && address !== null)
  return address.port
}

function open(t: TestContext, port: number): { writer: FrameWriter; end: Promise<boolean> } {
  const { promise: end, resolve } = Promise.withResolvers<boolean>()
  const socket = insecurePeers.connect({ host: '127.0.0.1', port, node: 2 as NodeId })
  const writer = openFrames(socket, hello, resolve)
  t.after(() => writer.close())
  return { writer, end }
}

/** Returns the bytes that a stream of these frames puts on the wire. */
async function bytesOf(t: TestContext, frames: readonly Buffer[]): Promise<Buffer> {
  const { promise, resolve } = Promise.withResolvers<Buffer>()
  const port = await listen(t, (socket) => {
    socket.toArray().then((chunks) => resolve(Buffer.concat(chunks)), assert.fail)
  })
  const { writer } = open(t, port)
  let left = frames.length
  for (const frame of frames) {
    writer.write(frame, () => {
      left -= 1
      if (left === 0) writer.close()
    })
  }
  return await promise
}

const preambleBytes = 16

test('frames arrive as they were sent, however the network cuts them', async (t) => {
  const prng = createPrng(5)
  const sizes = [0, 1, 7, 8, 9, 70_000, 3, 200_000]
  const frames = sizes.map((size) => Buffer.alloc(size, size))
  const bytes = (await bytesOf(t, frames)).subarray(preambleBytes)
  for (const most of [3, 40, 5_000, 300_000]) {
    const got: Buffer[] = []
    const reader = new PieceReader((piece) => got.push(Buffer.from(piece)))
    for (let from = 0, until = 0; from < bytes.length; from = until) {
      until = from + prng.range(1, most + 1)
      reader.push(bytes.subarray(from, until))
    }
    assert.deepEqual(JSON.parse(got.shift()?.toString() ?? ''), hello)
    assert.deepEqual(got, frames)
  }
})

test('a damaged frame ends its stream, and nothing behind it is taken', async (t) => {
  const frames = ['first', 'second', 'third'].map((text) => Buffer.from(text))
  const bytes = (await bytesOf(t, frames)).subarray(preambleBytes)
  bytes[bytes.indexOf('second') + 1] = 0
  const got: string[] = []
  const reader = new PieceReader((piece) => got.push(piece.toString()))
  assert.throws(() => reader.push(bytes), /damaged/)
  assert.deepEqual(got, [JSON.stringify(hello), 'first'])
  const endless = Buffer.alloc(8, 255)
  assert.throws(() => new PieceReader(() => {}).push(endless), /bytes is too large/)
})

test('a refused sender is disconnected and its frames are ignored', async (t) => {
  const frames: Buffer[] = []
  const seen: Hello[] = []
  const port = await listen(t, (socket) => {
    const refuse = (): never => assert.fail('it is a stream of frames')
    const take = (): void =>
      readFrames(socket, {
        hello: (one) => {
          seen.push(one)
          return seen.length === 1 ? undefined : (frame) => frames.push(frame)
        },
        broken: (error) => assert.fail(String(error)),
      })
    acceptByKind(socket, { frames: take, others: refuse })
  })
  const refused = open(t, port)
  refused.writer.write(Buffer.from('x'), () => {})
  assert.equal(await refused.end, false, 'the port itself was open')
  assert.equal(frames.length, 0)
  const welcome = open(t, port)
  welcome.writer.write(Buffer.from('y'), () => {})
  while (frames.length === 0) await new Promise((resolve) => setImmediate(resolve))
  assert.deepEqual([seen, frames.map(String)], [[hello, hello], ['y']])
})

test('addresses with names, numbers and brackets', () => {
  assert.deepEqual(hostAndPort('[::1]:7401'), { host: '::1', port: 7401 })
  assert.deepEqual(hostAndPort('a.example:1'), { host: 'a.example', port: 1 })
})

function linkTo(t: TestContext, port: number, clock = systemClock): PeerLink {
  const link = new PeerLink({
    incarnation: 1,
    self: 1 as NodeId,
    node: 2 as NodeId,
    clusterId: 'c',
    clock,
    security: insecurePeers,
    address: `127.0.0.1:${port}`,
    onLost: () => {},
  })
  t.after(() => link.close())
  link.open()
  return link
}

test('a peer that was silent gets a new stream: the old one may be dead', async (t) => {
  let connections = 0
  const port = await listen(t, (socket) => {
    connections += 1
    socket.on('error', () => {})
    socket.resume()
  })
  const clock = { nowMs: 0 }
  const link = linkTo(t, port, { ...systemClock, monotonicMs: () => clock.nowMs })
  const connected = async (count: number): Promise<void> => {
    const isConnected = (): boolean => connections >= count
    while (!isConnected()) await new Promise((resolve) => setImmediate(resolve))
  }
  await connected(1)
  clock.nowMs = silentMsMax - 1
  link.reconnectIfSilent()
  link.recordResponse()
  clock.nowMs += silentMsMax - 1
  link.reconnectIfSilent()
  assert.equal(connections, 1, 'it was heard meanwhile')
  clock.nowMs += 1
  link.reconnectIfSilent()
  await connected(2)
})

test('NODE-10: a stream without receipts is replaced although pings are answered', async (t) => {
  const sockets: Socket[] = []
  const port = await listen(t, (socket) => {
    sockets.push(socket)
    const frames = (): void => readFrames(socket, { hello: () => () => {}, broken: () => {} })
    acceptByKind(socket, { frames, others: () => socket.destroy() })
  })
  t.after(() => sockets.map((socket) => socket.destroy()))
  const link = linkTo(t, port, systemClock)
  const answerPings = (length: number): boolean =>
    Array.from({ length }, () => link.recordResponse()).includes(true)
  const sendUntilStalled = async (): Promise<void> => {
    const patience = AbortSignal.timeout(20_000)
    for (; !link.progress.isStalled; answerPings(4)) {
      assert.ok(!patience.aborted, 'a write does not wait for a receipt')
      await nextTurn()
      link.queue({ group: 1, type: 3, term: 1 })
      link.flush()
    }
  }
  const awaitReceipt = async (): Promise<void> => {
    while (link.progress.isStalled) await nextTurn()
  }
  // The first receipt is that of the hello, and the second that of a frame.
  for (let count = 0; count < 2; count += 1) await sendUntilStalled().then(awaitReceipt)
  assert.equal(answerPings(20), false, 'an idle stream was replaced')
  sockets[0]?.pause()
  await sendUntilStalled()
  assert.equal(answerPings(4), true)
  await awaitReceipt()
  assert.equal(sockets.length, 2)
})
