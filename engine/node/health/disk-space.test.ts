// Tests whose disk counts. A failure means that a follower dies of its leader's writes, or that a
// node which stores nothing any more keeps the cluster from accepting work.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { NodeId } from '#base/brand'
import { PeerRegistry } from '#engine/cluster/peer-registry'
import type { WirePong } from '#engine/cluster/transport/wire'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { DiskSpace, reportValidMs } from './disk-space.ts'

test('SPACE-4: a full peer counts while it runs and holds a shard', () => {
  const clock = new FrozenClock()
  const [self, follower, spare] = [1 as NodeId, 2 as NodeId, 3 as NodeId]
  const peers = new PeerRegistry(self, 1, clock)
  const topology = { placement: [[self, follower]] }
  const nodeIds = () => [self, follower, spare]
  const space = new DiskSpace(
    { self, clock, peers, topology, nodeIds, withdrawal: { isWithdrawn: false }, warn: () => {} },
    undefined,
  )
  peers.recordPong(spare, { diskFull: true } as WirePong, clock.monotonicMs())
  assert.equal(space.findFullNode(), undefined)
  peers.recordPong(follower, { diskFull: true } as WirePong, clock.monotonicMs())
  assert.equal(space.findFullNode(), follower)
  clock.pass(reportValidMs)
  assert.equal(space.findFullNode(), undefined)
})
