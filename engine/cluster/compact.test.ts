// If this breaks: an operator is told that the log was let go of while the state is not on disk, or
// while the disk still has all of it.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { GroupId, NodeId } from '#base/brand'
import { StandingClock } from '#engine/testing/solo-group'
import { NodeCalls, type NodeCallsOptions } from './node-calls.ts'

const self = 1 as NodeId

function doorWith(cutSnapshot: () => Promise<object | undefined>, done: string[]): NodeCalls {
  const shard = { handle: {}, replica: { cutSnapshot } }
  const options: Partial<NodeCallsOptions> = {
    self,
    clock: new StandingClock(),
    shards: () => new Map([[2 as GroupId, shard as never]]),
    settleLog: async () => void done.push('log'),
  }
  return new NodeCalls(options as NodeCallsOptions)
}

test('the state is on disk before the log is let go of, and nothing is kept open', async () => {
  const done: string[] = []
  const door = doorWith(async () => {
    done.push('state')
    return { meta: { index: 70 }, close: async () => void done.push('closed') }
  }, done)
  assert.deepEqual(await door.compact(self, 2), { index: 70 })
  assert.deepEqual(done, ['state', 'closed', 'log'])
})

test('a replica that is being replaced is left alone, one that is elsewhere too', async () => {
  const done: string[] = []
  const door = doorWith(() => Promise.resolve(undefined), done)
  await assert.rejects(door.compact(self, 2), /is being replaced by a snapshot; try again/)
  await assert.rejects(door.compact(self, 3), /shard 3 is not served by this node/)
  assert.deepEqual(done, [])
})
