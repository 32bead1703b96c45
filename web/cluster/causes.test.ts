// Tests how cluster warnings are grouped by cause. A failure means that one dead node fills the
// screen with warnings, or a warning is swallowed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { summarizeWarnings } from './causes.ts'

const groups = ['the metadata group', ...Array.from({ length: 16 }, (_, i) => `shard ${i + 1}`)]
const nodesWithout = (...dead: number[]) =>
  [1, 2, 3].map((nodeId) => (dead.includes(nodeId) ? { nodeId } : { nodeId, alive: true }))

test('a dead node is one cause, whatever it does to the shards', () => {
  const warnings = [
    'node 2 (b) does not answer; after 600 s its replicas go to nodes that can take them',
    ...groups.map((group) => `${group} lacks 1 of its voting replicas`),
  ]
  assert.deepEqual(summarizeWarnings({ nodes: nodesWithout(2), warnings }), [
    {
      tone: 'warn',
      title: 'node 2 does not answer',
      detail: 'Still working, with fewer replicas: 16 shards and the metadata group.',
    },
  ])
})

test('a lost majority is grave', () => {
  const warnings = [
    'node 1 does not answer',
    'node 3 does not answer',
    'shard 4 has no leader with a majority',
  ]
  assert.deepEqual(summarizeWarnings({ nodes: nodesWithout(1, 3), warnings }), [
    {
      tone: 'bad',
      title: 'nodes 1 and 3 do not answer',
      detail: 'No leader, so work waits: shard 4.',
    },
  ])
})

test('other warnings are kept, once each; a pause is none', () => {
  const warnings = [
    'the cluster is paused since 10:00',
    'node 1: the disk is nearly full',
    ...['shard 1', 'shard 2'].map((shard) => `${shard} has 1 replica(s) less than it should`),
  ]
  assert.deepEqual(
    summarizeWarnings({ nodes: nodesWithout(), warnings }).map(({ title }) => title),
    ['node 1: the disk is nearly full', 'each of 2 shards has 1 replica(s) less than it should'],
  )
})
