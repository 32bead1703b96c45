// Tests the warning before a drain. A failure means that `node drain --wait` waits for ever without
// saying why.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { wholeMessage } from '#proto'
import { explainEndlessDrain } from './node.ts'

/** Each item of `voters` lists the nodes of one shard. */
function explain(voters: number[][], drained: number[]): string {
  const nodes = [1, 2, 3].map((nodeId) => wholeMessage('Node', { nodeId }))
  const toReplica = (nodeId: number) =>
    wholeMessage('Replica', { nodeId, role: 'REPLICA_ROLE_FOLLOWER' })
  const shards = voters.map((ids, at) =>
    wholeMessage('Shard', { shardId: at + 1, replicas: ids.map(toReplica) }),
  )
  const status = wholeMessage('GetClusterStatusResponse', { nodes, shards })
  return explainEndlessDrain(status, drained) ?? ''
}

test('a drain says so if no other node can lead a shard', () => {
  assert.match(explain([[1], [2], [2]], [2]), /cannot finish.* lead shard 2 and 1 more;/)
  assert.match(explain([[1, 2]], [1, 2]), /cannot finish.* lead shard 1;/)
  assert.equal(explain([[1, 2], [3]], [2]), '')
})
