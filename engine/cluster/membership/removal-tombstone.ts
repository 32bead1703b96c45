// Who never takes part again: a node that was removed, and a data directory in whose place the
// cluster has taken another one.
// Owns: the verdict, and what becomes of a node that hears it.  Does not: remove anybody
// (cluster/metadata/moves.ts), or carry the word (transport/).
//   NODE-5. Whoever knows that a node is gone for good says so at its first word, takes no message
//       or call of it, and is believed: such a thing is never taken back, however old a directory
//       is.

import type { NodeId } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import { keys, type StateStore } from '#storage'
import { admissionOf, type Topology } from '../metadata/topology.ts'
import { DataLossError } from './restore-group.ts'

export type RemovalTombstone = 'removed' | 'replaced'

/** At a start the peers have this much time to say that they know better. */
export const farewellWaitMs = 500

const goneName = 'gone'

/** `state` undefined: nothing is known yet. */
/** Incarnation 0: nobody has said from which directory it speaks; a recovery retires that, too. */
export function tombstoneFor(
  state: Topology | undefined,
  node: number,
  incarnation: number,
): RemovalTombstone | undefined {
  if (state === undefined) return undefined
  if (state.formerNodes?.includes(node) === true) return 'removed'
  const { retired = [] } = admissionOf(state, node) ?? {}
  return incarnation !== 0 && retired.includes(incarnation) ? 'replaced' : undefined
}

/** The cluster goes on without this node; nothing is wrong with it. */
export class RemovedError extends Error {
  override readonly name = 'RemovedError'
  readonly code = 'NODE_REMOVED'
}

export function tombstoneError(self: NodeId, farewell: RemovalTombstone): Error {
  if (farewell === 'replaced') return replacedError(self)
  return new RemovedError(
    `node ${self} was removed from the cluster, and its id is never given again: delete its data ` +
      'directory. For a new node on this machine, "schedctl node add"',
  )
}

export function replacedError(self: NodeId): DataLossError {
  return new DataLossError(
    `another data directory stands for node ${self} now, or will: the cluster went on when this ` +
      'one was gone, and never takes this one back. It does no harm, and can be deleted; start ' +
      'the node with the other one, or with an empty one ' +
      '(docs/operations.md, "A node that lost its data")',
    { isFinal: true },
  )
}

/** So that it does not come back either when nobody is there to tell it. */
export async function storeTombstone(store: StateStore, farewell: RemovalTombstone): Promise<void> {
  const batch = store.batch()
  batch.put(keys.nodeMetadataKey(goneName), Buffer.from(farewell))
  await store.write(batch)
}

/** Throws if this data directory was told before that it is not wanted any more. */
export function assertNotGone(store: StateStore, self: NodeId): void {
  const bytes = store.get(keys.nodeMetadataKey(goneName))
  if (bytes !== undefined)
    throw tombstoneError(self, Buffer.from(bytes).toString() as RemovalTombstone)
}

/** What a peer says to a node that introduces itself; undefined: there was no answer. */
export type Introduction =
  | 'known'
  /** `farewell`: it is of no use to ask anybody else. */
  | { readonly refusal: string; readonly farewell?: RemovalTombstone }
  | undefined

/**
 * Before a node goes on with what it has: asks whoever answers soon whether it is still wanted.
 * Throws if it is not.
 */
export async function assertWanted(asked: {
  readonly clock: Clock
  readonly store: StateStore
  readonly self: NodeId
  readonly peers: readonly NodeId[]
  readonly introduce: (peer: NodeId) => Promise<Introduction>
}): Promise<void> {
  const { clock, store, self, peers, introduce } = asked
  const { promise, resolve } = Promise.withResolvers<RemovalTombstone | undefined>()
  const answers = peers.map(async (peer) => {
    const farewell = tombstoneIn(await introduce(peer))
    if (farewell !== undefined) resolve(farewell)
  })
  const all = Promise.all(answers).then(() => undefined)
  const farewell = await Promise.race([promise, all, pause(clock, farewellWaitMs)])
  if (farewell === undefined) return
  await storeTombstone(store, farewell)
  throw tombstoneError(self, farewell)
}

export function tombstoneIn(answer: Introduction): RemovalTombstone | undefined {
  return typeof answer === 'object' ? answer.farewell : undefined
}
