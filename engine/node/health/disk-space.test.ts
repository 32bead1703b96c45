// Tests whose disk counts. A failure means that a follower dies of its leader's writes, or that a
// node which stores nothing any more keeps the cluster from accepting work.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { NodeId } from '#base/brand'
import { PeerRegistry } from '#engine/cluster/peer-registry'
import type { WirePong } from '#engine/cluster/transport/wire'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { DiskSpace, reportValidMs, settleMs } from './disk-space.ts'

const [self, follower, spare] = [1 as NodeId, 2 as NodeId, 3 as NodeId]

function createSpace(roomBytes = Infinity) {
  const clock = new FrozenClock()
  const peers = new PeerRegistry(self, 1, clock)
  const withdrawal = { isWithdrawn: false }
  const node = {
    self,
    clock,
    peers,
    withdrawal,
    topology: { placement: [[self, follower]] },
    shards: { flushScheduler: { unwrittenBytes: 0 } },
    nodeIds: () => [self, follower, spare],
    warn: () => {},
  }
  const space = new DiskSpace(node, { check: async () => ({ isFull: false, roomBytes }) })
  return { clock, peers, withdrawal, space }
}

test('SPACE-9: accepted bytes count until a later measurement can show them', async () => {
  const { clock, space, withdrawal } = createSpace(1_000)
  await space.check()
  assert.equal(space.claimRoom(1_001), self)
  assert.equal(space.claimRoom(300), undefined)
  assert.equal(space.claimRoom(101), self, 'each of the three nodes may have accepted 300')
  clock.pass(2 * settleMs)
  assert.equal(space.claimRoom(101), self)
  await space.check()
  assert.equal(space.claimRoom(1_000), undefined)
  assert.equal(space.reportedRoomBytes, 1_000)
  withdrawal.isWithdrawn = true
  assert.deepEqual([space.claimRoom(5_000), space.reportedRoomBytes], [undefined, 0])
})

test("SPACE-9: a follower's room counts too, and ample disks refuse nothing", async () => {
  const { clock, peers, space } = createSpace()
  const report = (peer: NodeId, diskRoomBytes: number): void =>
    void peers.recordPong(peer, { vitals: { diskRoomBytes } } as WirePong, clock.monotonicMs())
  await space.check()
  report(follower, space.reportedRoomBytes)
  report(spare, 1)
  assert.equal(space.claimRoom(2 ** 40), undefined)
  report(follower, 1_000)
  assert.equal(space.claimRoom(1), follower)
  clock.pass(reportValidMs)
  assert.equal(space.claimRoom(1), undefined)
})

test('SPACE-4: a full peer counts while it runs and holds a shard', () => {
  const { clock, peers, space } = createSpace()
  peers.recordPong(spare, { diskFull: true } as WirePong, clock.monotonicMs())
  assert.equal(space.findFullNode(), undefined)
  peers.recordPong(follower, { diskFull: true } as WirePong, clock.monotonicMs())
  assert.equal(space.findFullNode(), follower)
  clock.pass(reportValidMs)
  assert.equal(space.findFullNode(), undefined)
})
