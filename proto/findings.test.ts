// Tests the finding about missing replicas. A failure means that a single server is unhealthy for
// ever, or that several machines pass as healthy with one replica of each shard.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { judgeStatus } from './findings.ts'
import { wholeMessage } from './schema.ts'

/** Each node is given as `zone/host`. */
function lacksReplicas(...places: string[]): boolean {
  const nodes = places.map((place, at) => {
    const [zone = '', host = ''] = place.split('/')
    return wholeMessage('Node', { nodeId: at + 1, alive: true, zone, host })
  })
  const replicas = [wholeMessage('Replica', { nodeId: 1, alive: true })]
  const shards = [wholeMessage('Shard', { shardId: 1, available: true, replicas })]
  const status = wholeMessage('GetClusterStatusResponse', { nodes, shards, replicationFactor: 3 })
  return judgeStatus(status).some(({ kind }) => kind === 'REPLICAS_UNPLACED')
}

test('one machine lacks no replicas, however many nodes it runs', () => {
  assert.equal(lacksReplicas('a/'), false)
  assert.equal(lacksReplicas('a/x', 'a/x', 'a/x'), false)
})

test('several machines lack replicas, also if they have no host name or the same one', () => {
  assert.equal(lacksReplicas('a/x', 'a/y'), true)
  assert.equal(lacksReplicas('a/', 'a/'), true)
  assert.equal(lacksReplicas('a/x', 'b/x', 'c/x'), true)
})
