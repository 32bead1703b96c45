// Tests the comparison of replicas' state hashes. A failure means that diverged replicas are
// reported as equal, or healthy ones as diverged.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RaftGroupId } from '#base/brand'
import type { StateHashAnswer } from '#engine/cluster/node-calls'
import {
  StateHashRing,
  stateHashesRetained,
  type IndexedStateHash,
} from '#engine/shard/state-hash-ring'
import { wholeMessage } from '#proto'
import type { ReplicaView } from './cluster-view.ts'
import { findCommonIndex, compareStateHashes } from './compare-state-hashes.ts'

const raftGroup = 1 as RaftGroupId

/** Builds the answer of a replica that has the hashes for the log indexes `from` to `until`. */
function told(from: number, until: number, salt = 0): StateHashAnswer {
  const stateHashes: IndexedStateHash[] = []
  for (let index = from; index <= until; index += 1)
    stateHashes.push({ index, high: 7, low: index + salt })
  return { applied: until, digests: stateHashes }
}

const replicas = [1, 2, 3].map(
  (nodeId): ReplicaView => wholeMessage('Replica', { nodeId, alive: true }),
)

function compare(answers: ReadonlyMap<number, StateHashAnswer>): Promise<object> {
  const tryCall = async (node: number) => answers.get(node)
  return compareStateHashes({ cluster: { tryCall } as never }, raftGroup, replicas)
}

test('replicas are compared at the newest entry that all of them remember', async () => {
  assert.equal(findCommonIndex([told(1, 9), told(4, 7), told(5, 12)]), 7)
  assert.equal(findCommonIndex([told(1, 3), told(4, 7)]), 0)
  assert.equal(findCommonIndex([]), 0)
  const same = await compare(
    new Map([
      [1, told(1, 9)],
      [2, told(4, 7)],
      [3, told(5, 12)],
    ]),
  )
  assert.partialDeepStrictEqual(same, { equal: true, index: '7' })
  const other = await compare(
    new Map([
      [1, told(1, 9)],
      [2, told(4, 7, 1)],
      [3, told(5, 12)],
    ]),
  )
  assert.partialDeepStrictEqual(other, { equal: false, index: '7' })
})

test('silent replicas are left out; a single replica proves nothing', async () => {
  const two = await compare(
    new Map([
      [1, told(1, 9)],
      [3, told(5, 12)],
    ]),
  )
  assert.partialDeepStrictEqual(two, { equal: true, index: '9' })
  await assert.rejects(compare(new Map([[2, told(1, 9)]])), /fewer than two replicas/)
  await assert.rejects(
    compare(
      new Map([
        [1, told(1, 3)],
        [2, told(5, 9)],
      ]),
    ),
    /fewer than two/,
  )
})

test('a ring remembers the last entries, each under its own index', () => {
  const ring = new StateHashRing()
  assert.equal(ring.latest, undefined)
  const last = stateHashesRetained + 10
  for (let index = 1; index <= last; index += 1) ring.note(index, { high: 1, low: index })
  assert.deepEqual(ring.latest, { index: last, high: 1, low: last })
  assert.equal(ring.at(10), undefined)
  assert.deepEqual(ring.at(11), { index: 11, high: 1, low: 11 })
  assert.equal(ring.at(last + 1), undefined)
  assert.equal(ring.at(0), undefined)
})
