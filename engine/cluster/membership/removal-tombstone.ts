// Keeps a removed node, or a data directory that another one has replaced, from ever taking part
// again. The record of such a removal is called a tombstone. An "incarnation" is the random id of a
// data directory.
//   NODE-5. A peer that knows of a tombstone reports it on first contact, and refuses the node's
//       messages and calls. The node accepts that report even from a peer with stale metadata,
//       because a tombstone is never revoked.

import type { NodeId } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import type { StateStore } from '#storage'
import { admissionOf, type Topology } from '../metadata/topology.ts'
import type { Introduction, RemovalTombstone } from '../transport/peer-network.ts'
import { readValue, writeValues } from './node-identity.ts'
import { DataLossError } from './restore-raft-group.ts'

export type { Introduction, RemovalTombstone }

/** How long a starting node waits for its peers to report a tombstone. */
export const tombstoneWaitMs = 500

/**
 * Returns the tombstone of a node or its incarnation, if any. Incarnation 0 means unknown and never
 * counts as replaced, although a forced recovery also lists 0 as retired.
 */
export function findTombstone(
  state: Topology | undefined,
  node: number,
  incarnation: number,
): RemovalTombstone | undefined {
  if (state === undefined) return undefined
  if (state.formerNodes?.includes(node) === true) return 'removed'
  const { retired = [] } = admissionOf(state, node) ?? {}
  return incarnation !== 0 && retired.includes(incarnation) ? 'replaced' : undefined
}

/** The node was removed deliberately; this is not a fault. */
export class RemovedError extends Error {
  override readonly name = 'RemovedError'
  readonly code = 'NODE_REMOVED'
}

function tombstoneError(self: NodeId, tombstone: RemovalTombstone): Error {
  if (tombstone === 'replaced') return replacedError(self)
  return new RemovedError(
    `node ${self} was removed from the cluster, and its id is never given again: delete its data ` +
      'directory. For a new node on this machine, run "schedctl node add"',
  )
}

export function replacedError(self: NodeId): DataLossError {
  return new DataLossError(
    `this data directory of node ${self} has been retired: the cluster continued without it, ` +
      'and will never accept it again. It does no harm, and can be deleted; start the node ' +
      'with the directory that replaced it, or with an empty one ' +
      '(docs/operate/restore.md, "A node that lost its data")',
    { isFinal: true },
  )
}

/**
 * Stores this node's tombstone, so that it also applies when no peer is reachable. Returns the
 * error with which the node must stop.
 */
export async function acceptTombstone(
  store: StateStore,
  self: NodeId,
  tombstone: RemovalTombstone,
): Promise<Error> {
  await writeValues(store, { gone: tombstone })
  return tombstoneError(self, tombstone)
}

/** Throws if a tombstone is stored. */
export function assertNotGone(store: StateStore, self: NodeId): void {
  const tombstone = readValue(store, 'gone') as RemovalTombstone | undefined
  if (tombstone !== undefined) throw tombstoneError(self, tombstone)
}

/** Throws if any peer that answers in time reports a tombstone. */
export async function assertNotRemovedByPeers(asked: {
  readonly clock: Clock
  readonly store: StateStore
  readonly self: NodeId
  readonly peers: readonly NodeId[]
  readonly introduce: (peer: NodeId) => Promise<Introduction>
}): Promise<void> {
  const { clock, store, self, peers, introduce } = asked
  const { promise, resolve } = Promise.withResolvers<RemovalTombstone | undefined>()
  const answers = peers.map(async (peer) => {
    const tombstone = tombstoneIn(await introduce(peer))
    if (tombstone !== undefined) resolve(tombstone)
  })
  const all = Promise.all(answers).then(() => undefined)
  const tombstone = await Promise.race([promise, all, pause(clock, tombstoneWaitMs)])
  if (tombstone !== undefined) throw await acceptTombstone(store, self, tombstone)
}

export function tombstoneIn(answer: Introduction): RemovalTombstone | undefined {
  return typeof answer === 'object' ? answer.tombstone : undefined
}
