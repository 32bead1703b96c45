// Checks that new commands wait until every node supports their feature level. Otherwise, a rolling
// upgrade would write entries that stop the older nodes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  allowsAt,
  computeClusterLevel,
  assertKnown,
  commandLevel,
  isKnown,
  type KnownLevels,
  nodesBelow,
} from './feature-levels.ts'
import { applyTopology } from './topology-commands.ts'
import { emptyTopology, type Topology } from './topology.ts'

const address = { zone: 'a', client: 'c:1', peer: 'p:1', admin: 'a:1' }
const state: Topology = {
  ...emptyTopology,
  clusterName: 'test',
  nodes: [1, 2, 3].map((id) => ({ id, ...address })),
}

/**
 * Builds node 1's view of the levels. Another node's level may be current, remembered or unknown.
 */
function known(more: Partial<KnownLevels> & { readonly levels?: Record<number, number> }) {
  const { levels = { 1: commandLevel, 2: commandLevel, 3: commandLevel } } = more
  const heard = (node: number): number | undefined => levels[node]
  return { state, health: {}, heard, isAlive: () => true, finalized: commandLevel, ...more }
}

test('TOPOLOGY-13: a command waits until every node has said that it knows it', () => {
  assert.deepEqual(nodesBelow(known({}), 7), [])
  const mixed = known({ levels: { 1: commandLevel, 2: 6 }, finalized: 6 })
  assert.deepEqual(nodesBelow(mixed, 7), [2, 3], 'one is old, one was not heard')
  assert.ok(isKnown(mixed, 'SetDrain'), 'what all versions know')
  assert.throws(
    () => assertKnown(mixed, 'joinToken'),
    /node 2, 3 has not reported support for joinToken/,
  )
})

test('TOPOLOGY-13: a down node counts with its last level, a removed one does not', () => {
  const levels = { 1: commandLevel, 2: commandLevel }
  const finalized = 6
  const isAlive = (node: number): boolean => node !== 3
  const health = { levels: [{ node: 3, level: commandLevel }] }
  assert.deepEqual(nodesBelow(known({ levels, isAlive, finalized }), 7), [3])
  assert.deepEqual(nodesBelow(known({ levels, isAlive, finalized, health }), 7), [])
  const drains = [{ node: 3, reason: '', sinceMs: 1, leaves: true }] as const
  const leaving = { ...state, drains }
  assert.deepEqual(nodesBelow(known({ levels, isAlive, finalized, state: leaving }), 7), [])
  assert.deepEqual(nodesBelow(known({ levels, finalized, state: leaving }), 7), [3], 'it lives')
  const invitations = [{ node: 3, secretHash: '', untilMs: 1 }]
  const invited = { ...state, invitations }
  assert.deepEqual(nodesBelow(known({ levels, isAlive, finalized, state: invited }), 7), [])
})

test('a new cluster has the features of its founder before the other nodes have reported', () => {
  assert.equal(computeClusterLevel(known({ levels: { 1: commandLevel } })), commandLevel)
  assert.equal(computeClusterLevel(known({ levels: { 1: commandLevel }, finalized: 9 })), 9)
})

test('TOPOLOGY-18: what is newer than what was finalized waits, and so does nothing else', () => {
  const held = known({ finalized: 6 })
  assert.throws(() => assertKnown(held, 'joinToken'), /"schedctl cluster finalize" enables/)
  assertKnown(held, 'clusterPause')
  assertKnown(known({ finalized: commandLevel }), 'joinToken')
  assert.deepEqual(
    [7, 8, commandLevel].map((finalized) =>
      allowsAt(computeClusterLevel(known({ finalized })), 'packedState'),
    ),
    [false, true, true],
  )
})

test('FORMAT-1: the packed state waits for the finalization, and for every node', () => {
  const older = { levels: { 1: commandLevel, 2: commandLevel, 3: 7 }, finalized: 9 }
  const packs = [{ finalized: 7 }, older, {}].map((one) =>
    allowsAt(computeClusterLevel(known(one)), 'packedState'),
  )
  assert.deepEqual(packs, [false, false, true])
  const thirds = [{ finalized: 8 }, older, {}].map((one) =>
    allowsAt(computeClusterLevel(known(one)), 'stateFormat3'),
  )
  assert.deepEqual(thirds, [false, false, true])
})

test('a level that the journal kept from before the migration does not undo it', () => {
  const health = { levels: [{ node: 3, level: 15 }] }
  const restarted = known({ levels: { 1: commandLevel, 2: commandLevel }, health, finalized: 16 })
  assert.equal(computeClusterLevel(restarted), 16)
})

test('an entry of a newer version ends the node by name, and is not skipped', () => {
  const command = { type: 'FromTheFuture' } as never
  assert.throws(() => applyTopology(state, command, 7), /entry 7 .*FromTheFuture.*newer version/)
})
