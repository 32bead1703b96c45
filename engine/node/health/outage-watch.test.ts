// Tests how a node reports outages. A failure means that a partitioned node stays silent and in the
// load balancer, or that every election raises a warning.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeId } from '#base/brand'
import { emptyTopology } from '#engine/cluster/metadata/topology'
import type { OutageEvent } from '../process/node-events.ts'
import { outageAfterMs, OutageWatch, remindEveryMs } from './outage-watch.ts'

/** Node 1 of five. It has replicas of the metadata group and of shards 1 and 2, but not of 3. */
function watched() {
  const ids = [1, 2, 3, 4, 5] as NodeId[]
  const placement = [
    [1, 2, 3],
    [1, 4, 5],
    [2, 3, 4],
  ] as NodeId[][]
  const leaders = [2, 2, 1] as (NodeId | 0)[]
  const down = new Set<number>()
  const events: OutageEvent[] = []
  const watch = new OutageWatch({
    self: 1 as NodeId,
    topology: () => ({ ...emptyTopology, shards: 3, placement }),
    peers: () => ids.map((node) => ({ node, address: `host-${node}:1` })),
    isAlive: (node) => !down.has(node),
    failureOf: () => 'refused',
    replicaOf: (raftGroup) => {
      const leader = leaders[raftGroup]
      return leader === undefined ? undefined : { leader, voters: placement[raftGroup - 1] ?? ids }
    },
    emit: (event) => void events.push(event),
  })
  let nowMs = 0
  /** Advances the time and returns the events that occurred. */
  const pass = (ms: number): OutageEvent[] => {
    for (const untilMs = nowMs + ms; nowMs < untilMs; nowMs += 500) watch.check(nowMs)
    return events.splice(0)
  }
  return { watch, leaders, down, pass }
}

const noticedMs = outageAfterMs + 500

test('an election and a short silence are no outage', () => {
  const { leaders, down, pass } = watched()
  down.add(2)
  leaders[1] = 0
  assert.deepEqual(pass(outageAfterMs), [])
  down.clear()
  leaders[1] = 3 as NodeId
  assert.deepEqual(pass(2 * remindEveryMs), [])
})

test('an unreachable peer is reported with its address and error, again later, and on its return', () => {
  const { watch, down, pass } = watched()
  down.add(5)
  const peer = { peer: 5, address: 'host-5:1' }
  assert.deepEqual(pass(noticedMs), [{ type: 'peerLost', ...peer, seconds: 3, error: 'refused' }])
  assert.partialDeepStrictEqual(pass(remindEveryMs), [{ type: 'peerLost', seconds: 63 }])
  assert.ok(watch.hasMajority)
  down.clear()
  assert.deepEqual(pass(remindEveryMs), [{ type: 'peerBack', ...peer, seconds: 64 }])
})

test('a node stops serving when most shards are unreachable, but not when only one is', () => {
  const { watch, down, pass } = watched()
  const ofLeaders = (ms: number) => pass(ms).filter(({ type }) => type.startsWith('leaders'))
  // The node still believes that it leads the idle shard 2.
  down.add(4).add(5)
  assert.deepEqual(ofLeaders(noticedMs), [{ type: 'leadersLost', groups: [2], seconds: 3 }])
  assert.ok(watch.hasMajority)
  down.add(2)
  assert.deepEqual(ofLeaders(noticedMs), [
    { type: 'leadersLost', groups: [0, 1, 2, 3], seconds: 7 },
  ])
  assert.ok(!watch.hasMajority)
  down.clear()
  assert.deepEqual(ofLeaders(noticedMs), [{ type: 'leadersBack', seconds: 7 }])
  assert.ok(watch.hasMajority)
})
