// Tests the tombstones of removed nodes and replaced disks. A failure means that such a node could
// vote again if someone switches its machine back on (NODE-5).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeId } from '#base/brand'
import { systemClock as clock } from '#base/clock'
import { temporaryStore } from '#engine/testing/solo-shard'
import { emptyTopology, type Topology } from '../metadata/topology.ts'
import {
  assertNotGone,
  assertNotRemovedByPeers,
  type Introduction,
  RemovedError,
  findTombstone,
} from './removal-tombstone.ts'
import { DataLossError } from './restore-raft-group.ts'

const self = 1 as NodeId
const peers = [2, 3, 4] as NodeId[]

test('NODE-5: removed and replaced nodes get a tombstone, others do not', () => {
  const state: Topology = {
    ...emptyTopology,
    formerNodes: [4],
    // The 0 appears after a recovery, when the node had no admitted data directory for a while.
    admissions: [{ node: 2, incarnation: 21, retired: [0, 20] }],
  }
  assert.equal(findTombstone(state, 4, 40), 'removed')
  assert.equal(findTombstone(state, 2, 20), 'replaced')
  assert.equal(findTombstone(state, 2, 21), undefined)
  assert.equal(findTombstone(state, 2, 22), undefined, 'a new disk may ask to be taken in')
  assert.equal(findTombstone(state, 2, 0), undefined, 'it has not said which it is')
  assert.equal(findTombstone(state, 3, 20), undefined)
  assert.equal(findTombstone(undefined, 4, 40), undefined)
})

test('one peer that knows better keeps it out, also when nobody answers later', async (t) => {
  const silence = new Promise<undefined>(() => {})
  for (const [tombstone, error] of [
    ['removed', RemovedError],
    ['replaced', DataLossError],
  ] as const) {
    const store = await temporaryStore(t)
    const introduce = async (peer: NodeId): Promise<Introduction> => {
      if (peer === 2) return 'known'
      return peer === 3 ? silence : { refusal: 'gone', tombstone }
    }
    assertNotGone(store, self)
    await assert.rejects(assertNotRemovedByPeers({ clock, store, self, peers, introduce }), error)
    assert.throws(() => assertNotGone(store, self), error)
  }
})

test('a node whose peers do not answer still starts', async (t) => {
  const store = await temporaryStore(t)
  const introduce = async (peer: NodeId): Promise<Introduction> =>
    peer === 2 ? { refusal: 'it has forgotten you' } : undefined
  await assertNotRemovedByPeers({ clock, store, self, peers, introduce })
  const silence = new Promise<undefined>(() => {})
  await assertNotRemovedByPeers({ clock, store, self, peers, introduce: () => silence })
  assertNotGone(store, self)
})
