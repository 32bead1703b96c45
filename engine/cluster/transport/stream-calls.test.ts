// Tests calls between nodes over the frame stream. A failure means that a forwarded write gets
// another call's answer, waits for a dead or older peer, or takes as many event loop turns as gRPC.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { test, type TestContext } from 'node:test'
import type { NodeId } from '#base/brand'
import { systemClock } from '#base/clock'
import { freePorts } from '#engine/kernel/free-ports'
import { MessageBudget } from '#engine/kernel/load/message-budget'
import { nextTurn, until } from '#engine/testing/solo-raft-group'
import { openFrames } from './frame-stream.ts'
import type { RemovalTombstone } from './peer-network.ts'
import { PeerTransport } from './peer-transport.ts'
import { streamAnswerBytesMax, streamCallBytesMax } from './stream-calls.ts'

/** Node 2 echoes the calls of node 1. Those that say "held" wait for the test. */
async function pair(t: TestContext) {
  const ports = await freePorts(2)
  const state = { held: [] as (() => void)[], gone: undefined as RemovalTombstone | undefined }
  const budget = new MessageBudget(systemClock)
  const start = async (self: number): Promise<PeerTransport> => {
    const transport = new PeerTransport({
      self: self as NodeId,
      clusterId: 'test',
      version: 'test',
      isDraining: () => false,
      backlogged: () => [],
      sessionId: self,
      incarnation: self,
      listen: `127.0.0.1:${ports[self - 1]}`,
      peers: [{ node: (3 - self) as NodeId, address: `127.0.0.1:${ports[2 - self]}` }],
      clock: systemClock,
      onCall: async ({ body }, recipient) => {
        if (recipient && Buffer.from(body).includes('large'))
          await budget.takeTurn(streamAnswerBytesMax, recipient)
        if (Buffer.from(body).includes('held')) await new Promise<void>((go) => state.held.push(go))
        return { body }
      },
      admit: async () => undefined,
      tombstoneFor: () => state.gone,
      onTombstone: () => {},
      onPong: () => {},
      warn: () => {},
    })
    await transport.listen()
    t.after(() => transport.close())
    return transport
  }
  const [from, to] = [await start(1), await start(2)]
  from.start({
    onMessages: () => {},
    onBeat: () => {},
    onUnreachable: () => {},
    onSnapshot: async () => undefined,
    onSnapshotAsked: () => 0,
  })
  const call = async (text: string, { deadlineMs = 20_000, isBrief = true } = {}) => {
    const request = {
      kind: 'write',
      shard: 1,
      body: Buffer.from(text),
      deadlineMs,
      from: 1,
      hops: 1,
    }
    const answer = await from.call(2 as NodeId, request, deadlineMs, isBrief)
    return Buffer.from(answer?.body ?? []).toString()
  }
  // Calls use gRPC until the peer has accepted the stream.
  for (let i = 0; i < 1_000 && from.traffic().frames === 0; i += 1) await call('first')
  assert.equal(from.traffic().frames, 1)
  return { from, to, state, call }
}

test('each call gets its own answer in any order, and one that came too late is dropped', async (t) => {
  const { state, call } = await pair(t)
  await assert.rejects(call('held too long', { deadlineMs: 1 }), /deadline/)
  const answers = Promise.all([call('held a'), call('held b')])
  await until(() => state.held.length === 3)
  for (const at of [0, 2, 1]) state.held[at]?.()
  assert.deepEqual(await answers, ['held a', 'held b'])
})

test('a brief call takes fewer turns than gRPC, which carries the large ones', async (t) => {
  const { from, call } = await pair(t)
  await call('x'.repeat(streamCallBytesMax + 1))
  assert.equal(from.traffic().frames, 1)
  const fewestTurns = async (isBrief: boolean): Promise<number> => {
    let fewest = Infinity
    for (let i = 0; i < 10; i += 1) {
      const answer = call('x', { isBrief })
      let turns = 1
      while ((await Promise.race([answer, nextTurn()])) === undefined) turns += 1
      fewest = Math.min(fewest, turns)
      await nextTurn()
    }
    return fewest
  }
  const [onStream, byGrpc] = [await fewestTurns(true), await fewestTurns(false)]
  t.diagnostic(`${onStream} turns, by gRPC ${byGrpc}`)
  assert.ok(onStream < byGrpc)
})

test('large answers leave one after the other, and small ones pass those that wait', async (t) => {
  const { state, call } = await pair(t)
  const answers = Promise.all([call('large, held a'), call('large, held b')])
  assert.equal(await call('small'), 'small')
  assert.equal(state.held.length, 1)
  state.held[0]?.()
  await until(() => state.held.length === 2)
  state.held[1]?.()
  assert.deepEqual(await answers, ['large, held a', 'large, held b'])
})

test('a large answer that is stuck on a lost connection holds up none on the next', async (t) => {
  const { from, state, call } = await pair(t)
  const lost = assert.rejects(call('large, held'), /connection ended/)
  await until(() => state.held.length === 1)
  state.gone = 'removed'
  await assert.rejects(call('x'), /connection ended/)
  await lost
  state.gone = undefined
  const { frames } = from.traffic()
  while (from.traffic().frames === frames) await call('until a new stream is accepted')
  assert.equal(await call('large'), 'large')
  state.held[0]?.()
})

test('a call fails as soon as its peer is gone', async (t) => {
  const { to, state, call } = await pair(t)
  const failed = assert.rejects(call('held'), /connection ended/)
  await until(() => state.held.length === 1)
  await to.close()
  state.held[0]?.()
  await failed
})

test('NODE-5: a node that was removed after its stream began is not served', async (t) => {
  const { state, call } = await pair(t)
  state.gone = 'removed'
  await assert.rejects(call('x'), /connection ended/)
  await assert.rejects(call('x'), /was removed/)
})

test('a peer is sent no calls until it has said that it accepts them', async (t) => {
  const server = createServer((socket) => socket.resume().end(Buffer.of(1))).listen(0, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const stream = openFrames(socket, { clusterId: 'test', node: 1, incarnation: 1 }, () => {})
  await once(socket, 'close')
  assert.equal(stream.takesCalls, false)
})
