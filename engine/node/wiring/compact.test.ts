// Tests log compaction on request. A failure means that it reports success before the state is on
// disk, or without having freed the log's space.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { RaftGroupId, NodeId } from '#base/brand'
import { NodeCalls } from '#engine/cluster/node-calls'
import { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { nodeCallHandlers } from './node-call-handlers.ts'

const self = 1 as NodeId

function callsWith(cutSnapshot: () => Promise<object | undefined>, done: string[]): NodeCalls {
  const shard = { handle: {}, replica: { cutSnapshot } }
  const node = {
    self,
    config: { backup: {} },
    environment: {},
    clock: new FrozenClock(),
    background: new BackgroundScheduler(new FrozenClock(), assert.ifError),
    shards: { locals: new Map([[2 as RaftGroupId, shard as never]]) },
    reclaimer: { request: () => void done.push('store') },
    host: { write: async () => void done.push('log') },
  }
  return new NodeCalls(self, {} as never, nodeCallHandlers(node as never))
}

test('compaction flushes the state before it releases the log, and leaves nothing open', async () => {
  const done: string[] = []
  const calls = callsWith(async () => {
    done.push('state')
    return { meta: { index: 70 }, close: async () => void done.push('closed') }
  }, done)
  assert.deepEqual(await calls.call(self, 'compact', { group: 2 }), { index: 70 })
  assert.deepEqual(done, ['state', 'closed', 'log', 'log', 'store'])
})

test('compaction refuses a replica that is being replaced or is on another node', async () => {
  const done: string[] = []
  const calls = callsWith(() => Promise.resolve(undefined), done)
  await assert.rejects(
    calls.call(self, 'compact', { group: 2 }),
    /is being replaced by a snapshot; try again/,
  )
  await assert.rejects(
    calls.call(self, 'compact', { group: 3 }),
    /shard 3 is not served by this node/,
  )
  assert.deepEqual(done, [])
})
