// Decides which data directory may take part in the cluster under a node's id.
//
// Each data directory gets a random id, its "incarnation", when it is created. Before a node first
// takes part, every other configured node stores that id durably. So any node that still has its
// data refuses an empty replacement, which must then request readmission from the metadata group
// through any peer.
//   NODE-2. A node that lost its data never takes part under its former Raft member ids: it could
//       vote twice in a term, or its empty log could complete a majority that lacks acknowledged
//       entries. The metadata group assigns it new member numbers, which have never voted.

import type { RaftGroupId, NodeId } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import type { StateStore } from '#storage'
import type { AdmissionOutcome, NodeAdmission } from '../metadata/topology.ts'
import type { MemberRecords } from './member-record.ts'
import { readNumber, readValue, writeValues } from './node-identity.ts'
import {
  acceptTombstone,
  assertNotRemovedByPeers,
  type Introduction,
  replacedError,
  tombstoneIn,
} from './removal-tombstone.ts'
import { DataLossError } from './restore-raft-group.ts'

/** A new node asks its peers this often until each has answered. */
const askEveryMs = 250
/** How often a waiting node logs which peers it waits for. */
const logEveryMs = 5_000

const peerName = (node: NodeId) => `peer/${node}` as const

export class PeerIncarnations {
  private readonly store: StateStore
  private readonly known = new Map<NodeId, Promise<number>>()
  private readonly onFatal: (error: unknown) => void

  /** `onFatal` is called if a write fails. */
  constructor(store: StateStore, onFatal: (error: unknown) => void) {
    this.store = store
    this.onFatal = onFatal
  }

  knows(peer: NodeId): boolean {
    return this.known.has(peer)
  }

  /** Stores a peer's first incarnation. Returns the reason for refusing any other. */
  async admit(peer: NodeId, incarnation: number): Promise<string | undefined> {
    let remembered = this.known.get(peer)
    if (remembered === undefined) {
      remembered = this.remember(peer, incarnation)
      remembered.catch(this.onFatal)
      this.known.set(peer, remembered)
    }
    if ((await remembered) === incarnation) return undefined
    return `node ${peer} is known with another data directory; its current one is empty or wrong`
  }

  private async remember(peer: NodeId, incarnation: number): Promise<number> {
    const before = readNumber(this.store, peerName(peer))
    if (before !== undefined) return before
    await writeValues(this.store, { [peerName(peer)]: incarnation })
    return incarnation
  }

  /** Adopts the incarnations that the metadata group has admitted. */
  async adopt(admissions: readonly NodeAdmission[], self: NodeId): Promise<void> {
    for (const { node, incarnation } of admissions) {
      const peer = node as NodeId
      if (peer === self || readNumber(this.store, peerName(peer)) === incarnation) continue
      this.known.set(peer, Promise.resolve(incarnation))
      await writeValues(this.store, { [peerName(peer)]: incarnation })
    }
  }
}

export interface AdmissionOptions {
  readonly clock: Clock
  readonly store: StateStore
  readonly records: MemberRecords
  readonly self: NodeId
  readonly peers: readonly NodeId[]
  /** Returns the members that have called this node although `peers` lacks them (NODE-9). */
  readonly callers?: () => Iterable<NodeId>
  readonly introduce: (peer: NodeId) => Promise<Introduction>
  /**
   * Requests readmission in place of the incarnation `replaces`, and resolves to undefined if no
   * peer answers. The option is undefined if no other node has a copy of this node's data.
   */
  readonly readmit: ((replaces: number) => Promise<AdmissionOutcome | undefined>) | undefined
  /** True if the cluster existed before this data directory, which must not found another one. */
  readonly joins?: boolean
  readonly say: (message: string) => void
}

const noOtherCopyAdvice =
  'It does not start, since no other node has its data: with one replica of a shard nothing ' +
  'can be rebuilt. Give it its old data directory back (docs/operate/restore.md, ' +
  '"A node that lost its data")'

/**
 * Waits until a new data directory is admitted: either every peer has stored its incarnation, or
 * the metadata group has readmitted the node. On later starts it only asks the peers whether the
 * node has been removed.
 */
export async function awaitAdmission(options: AdmissionOptions): Promise<void> {
  const { clock, store, self, peers, introduce, readmit, say } = options
  if (readValue(store, 'admitted') !== undefined) return await assertNotRemovedByPeers(options)
  let missing = [...peers]
  let replaces = 0
  // A joining node must be admitted by the metadata group. Store that fact, since the join token
  // may be gone from the configuration after a crash.
  if (options.joins === true) await writeValues(store, { refused: 1 })
  let refusal =
    readValue(store, 'refused') && `node ${self} is not an original member of the cluster`
  for (let asked = 0; ; asked += 1) {
    const logsNow = asked % (logEveryMs / askEveryMs) === 8
    if (refusal === undefined) {
      // Ask the callers too. If all configured peers have been replaced, only a caller can tell
      // this node that it has lost its data.
      const askedPeers = [...missing, ...(options.callers?.() ?? [])]
      const answers = await Promise.all(askedPeers.map(introduce))
      const tombstone = answers.map(tombstoneIn).find((each) => each !== undefined)
      if (tombstone !== undefined) throw await acceptTombstone(store, self, tombstone)
      refusal = findRefusal(answers, { asked: askedPeers, self })
      missing = missing.filter((_, i) => answers[i] === undefined)
      // Store the refusal before requesting readmission. The peers accept this disk afterwards, so
      // a node that crashed in between would otherwise start under its old member ids.
      if (refusal !== undefined && readmit !== undefined) await writeValues(store, { refused: 1 })
      if (refusal !== undefined) say(`${refusal}; requesting readmission from the metadata group`)
      else if (logsNow && missing.length > 0) say(describeMissingPeers(missing))
    }
    if (refusal !== undefined) {
      if (readmit === undefined)
        throw new DataLossError(`${refusal}. ${noOtherCopyAdvice}`, { isFinal: true })
      const outcome = await readmit(replaces)
      if (logsNow && outcome !== undefined) say(describeAdmission(self, outcome.admission))
      if (await handleReadmission(options, outcome)) return
      replaces = outcome?.current ?? replaces
      if (logsNow && outcome === undefined) say(describeSilence(options))
    } else if (missing.length === 0) break
    await pause(clock, askEveryMs)
  }
  await writeValues(store, { admitted: 1 })
}

function findRefusal(
  answers: readonly Introduction[],
  { asked, self }: { readonly asked: readonly NodeId[]; readonly self: NodeId },
): string | undefined {
  for (const [i, answer] of answers.entries()) {
    if (answer === undefined || answer === 'known') continue
    return `node ${asked[i]} refuses node ${self}: ${answer.refusal}`
  }
  return undefined
}

function describeAdmission(self: NodeId, admission: AdmissionOutcome['admission']): string {
  if (admission === 'unknown') {
    return `the cluster knows no node ${self}: add it by "schedctl node add"`
  }
  if (admission === 'uninvited') {
    return (
      `the join token of node ${self} is missing, wrong or too old: "schedctl node add" with the ` +
      'same values gives a new one for node.joinToken'
    )
  }
  return `the metadata group is admitting node ${self} (${admission})`
}

function describeSilence({ peers, callers }: AdmissionOptions): string {
  if ([...peers, ...(callers?.() ?? [])].length > 0) {
    return 'waiting for a majority of the metadata group to readmit this node'
  }
  return (
    'the data directory was empty, and this node waits for a call from its cluster instead of ' +
    'founding a second one. If it was the only node, stop it, and mount its disk or restore a ' +
    'backup (docs/operate/restore.md, "A node that lost its data")'
  )
}

function describeMissingPeers(missing: readonly NodeId[]): string {
  return (
    `waits for node ${missing.join(', ')}: a node with an empty data directory takes part only ` +
    'after every other node of the configuration has met it'
  )
}

/**
 * Handles the response to a readmission request. If the node was admitted, it durably records that
 * and the loss of all its former replicas (NODE-3), and returns true.
 */
async function handleReadmission(
  { records, self }: AdmissionOptions,
  outcome: AdmissionOutcome | undefined,
): Promise<boolean> {
  if (outcome?.admission === 'replaced') throw replacedError(self)
  if (outcome?.admission === 'irreplaceable') {
    throw new DataLossError(
      `node ${self} comes with an empty data directory. ${noOtherCopyAdvice}`,
      {
        isFinal: true,
      },
    )
  }
  if (outcome?.admission !== 'welcome') return false
  const reason = 'the node came with an empty data directory'
  const lost = outcome.numbers.map(({ group, number }) => ({
    group: group as RaftGroupId,
    number: number - 1,
    reason,
  }))
  await records.markLost(lost, { admitted: 1, admittedAt: outcome.index })
  return true
}
