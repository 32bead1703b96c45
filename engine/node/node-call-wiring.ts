// What the door to other nodes needs of a node: what they may ask it about itself.
// Owns: putting it together.  Does not: ask or answer (cluster/node-calls.ts).

import { askCluster } from '#engine/cluster/ask-peer'
import type { NodeCallsOptions } from '#engine/cluster/node-calls'
import { noteOrder } from '#engine/cluster/recovery/recovery-order'
import type { PeerNetwork } from '#engine/cluster/transport/peer-transport'
import { type DataDirectory, findDamage, keys, type StateStore } from '#storage'
import type { Leaderships } from './leaderships.ts'
import type { SchedNode } from './node.ts'
import { heedPause } from './pause-barrier.ts'
import { type Scrubber, scrubBytesPerSecondMax } from './scrub.ts'

export function clusterWork(
  node: SchedNode,
  own: {
    readonly files: DataDirectory
    readonly store: StateStore
    readonly transport: PeerNetwork
    readonly leaderships: Leaderships
    readonly scrubber: Scrubber
  },
): NodeCallsOptions {
  const { self, clock, startedMs, doors, shards } = node
  const { files, store, transport, leaderships, scrubber } = own
  return {
    ...{ self, clock, startedMs },
    directory: () => node.part,
    shards: () => shards.locals,
    measure: () => doors.measure(files),
    sizeOf: (group) => store.sizeOf(keys.groupRange(group)),
    writeP99Ms: () => leaderships.disk.times.p99Ms(),
    heard: () => node.peers.lastHeard(),
    healthWarnings: () => leaderships.warnings(),
    executor: () => shards.executing,
    orderRecovery: (order) => noteOrder(store, order),
    settleLog: async () => {
      // What is released waits until its entries are on disk themselves: the first write has them.
      await node.host.write([])
      await node.host.write([])
    },
    findDamage: () => findDamage(files, { bytesPerSecondMax: scrubBytesPerSecondMax }),
    onServedDamage: () => scrubber.hasten(),
    restart: () => node.tell({ type: 'restart' }),
    heedPause: (timeoutMs) => heedPause(node, timeoutMs),
    ask: (other, body, timeoutMs) => askCluster(transport, self, { node: other, body, timeoutMs }),
  }
}
