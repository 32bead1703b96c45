// Tests the wire format of calls between nodes. A failure means that nodes of two builds no longer
// understand each other's calls during an upgrade.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pack, unpack } from 'msgpackr'
import type { RaftGroupId, NodeId } from '#base/brand'
import { latestLevel, shardsSince } from '#base/feature-levels'
import { NodeCalls } from './node-calls.ts'
import { createRemoteShardCaller, serveCall } from './peer-calls.ts'
import { answerBytesMax as bytesMax } from './shard-answers.ts'
import type { WireCall } from './transport/wire.ts'

const [one, two] = [1, 2] as [NodeId, NodeId]
const raftGroup = 3 as RaftGroupId

/** A transport to a node with stub handlers; `wire` collects each request and its answer. */
function connect() {
  const wire: unknown[] = []
  const shard = {
    steal: async () => ({ hasMore: true }),
    retained: async () => ({}),
    dueNow: async () => ({}),
  }
  const handlers = { status: () => ({ startedMs: 1 }), pauseBarrier: () => {} }
  const services = {
    node: new NodeCalls(two, {} as never, handlers as never),
    shards: new Map([[raftGroup, shard as never]]),
  }
  const call = async (_to: NodeId, request: WireCall) => {
    const answer = await serveCall(request, services)
    wire.push([unpack(request.body), answer.body && unpack(answer.body)])
    return answer
  }
  return { wire, call, transport: { call } as never }
}

test('shard calls keep their released names, and every answer has both record lists', async () => {
  const { wire, transport } = connect()
  for (const name of ['steal', 'retained'] as const) {
    await createRemoteShardCaller(transport, one, () => latestLevel)(
      two,
      raftGroup,
      { name, request: { count: 1 } as never },
      100,
    )
  }
  assert.deepEqual(wire.flat(), [
    { type: 'takeSurplus', takeSurplus: { count: 1 }, bytesMax }, // released name
    { tasks: [], schedules: [], rest: { hasMore: true } },
    { type: 'kept', kept: { count: 1 }, bytesMax },
    { tasks: [], schedules: [], rest: {} },
  ])
})

test('a read of one record travels with the Raft frames, once every node paces its answers', async () => {
  const isBrief = async (level: number, tasks: string[]): Promise<unknown> => {
    const { promise, resolve } = Promise.withResolvers()
    const transport = { call: (...[, , , usesFrames]: unknown[]) => resolve(usesFrames) } as never
    const read = { name: 'read', request: { tasks, schedules: [], stale: false } } as const
    await assert.rejects(
      createRemoteShardCaller(transport, one, () => level)(two, raftGroup, read, 100),
    )
    return await promise
  }
  assert.equal(await isBrief(shardsSince.readsInFrames, ['a']), true)
  assert.equal(await isBrief(shardsSince.readsInFrames, ['a', 'b']), false)
  assert.equal(await isBrief(shardsSince.readsInFrames - 1, ['a']), false)
})

test('node calls keep their released names', async () => {
  const { wire, transport } = connect()
  const calls = new NodeCalls(one, transport, {} as never)
  await calls.call(two, 'status', {})
  await calls.call(two, 'pauseBarrier', { timeoutMs: 5 })
  assert.deepEqual(wire, [
    [{ type: 'facts' }, { startedMs: 1 }], // released name
    [{ type: 'heedPause', timeoutMs: 5 }, {}], // released name
  ])
})

test('a name outside the tables is refused, even if a method has it', async () => {
  for (const [kind, type] of [
    ['dueNow', 'dueNow'],
    ['cluster', 'toString'],
  ] as const) {
    const request = {
      kind,
      shard: raftGroup,
      body: pack({ type }),
      deadlineMs: 100,
      from: 1,
      hops: 1,
    }
    assert.equal((await connect().call(two, request)).error?.code, 'UNIMPLEMENTED')
  }
})
