// Where a node says who it is, and what it has lost: any peer takes it to the leader of the
// directory.
// Owns: the question, the answer, and the way of both.  Does not: decide
// (cluster/metadata/topology.ts). Each question may be asked again: it is answered, and nothing is
// done twice.

import { createHash } from 'node:crypto'
import { Packr } from 'msgpackr'
import type { NodeId } from '#base/brand'
import { SchedulerError } from '#engine/kernel/errors'
import type { MetadataCommand, MetadataOutcome } from '../metadata/metadata-machine.ts'
import {
  type AdmissionCommand,
  admissionOf,
  type AdmissionOutcome,
  type Topology,
} from '../metadata/topology.ts'
import { callPeer } from '../transport/peer-call.ts'
import type { PeerAddress, PeerNetwork } from '../transport/peer-transport.ts'
import type { WireCall } from '../transport/wire.ts'

/** One peer is waited for so long. */
const deskTimeoutMs = 3_000

export interface CheckIn {
  readonly node: number
  readonly incarnation: number
  /** It comes with an empty disk, and its peers knew it with another one. */
  readonly isNew: boolean
  /** Of a new one: which it takes the place of, as far as it was told (TOPOLOGY-8). */
  readonly replaces?: number
  /** Of one that joins a cluster: what it was given when it was added there. */
  readonly joinToken?: string
  /** Replicas that it has lost, and under which numbers. */
  readonly lost: readonly { readonly group: number; readonly number: number }[]
}

const packr = new Packr({ useRecords: false })

/** Another node's check-in, answered by the directory. */
export async function serveCheckIn(
  directory: {
    propose(command: MetadataCommand, timeoutMs: number): Promise<MetadataOutcome>
    wallMs(): number
    /** As this node knows it. */
    readonly topology: Topology
  },
  { body, from, deadlineMs: timeoutMs }: Pick<WireCall, 'body' | 'from' | 'deadlineMs'>,
): Promise<Uint8Array> {
  const { node, incarnation, isNew, replaces, joinToken, lost } = packr.unpack(body) as CheckIn
  // `from` is who its certificate names (tls T1).
  if (node !== from) throw new SchedulerError('INTERNAL', `node ${from} can not ask for ${node}`)
  const ask = async (command: AdmissionCommand): Promise<AdmissionOutcome> => {
    const outcome = await directory.propose(command, timeoutMs)
    if (typeof outcome === 'object' && 'admission' in outcome) return outcome
    throw new SchedulerError('INTERNAL', `the directory answered ${JSON.stringify(outcome)}`)
  }
  if (isNew && joinToken === undefined && isIrreplaceable(directory.topology, node, incarnation)) {
    return packr.pack({ admission: 'irreplaceable', index: 0, numbers: [] } as AdmissionOutcome)
  }
  const type = isNew ? 'ReadmitNode' : 'RecordNode'
  const place = replaces === undefined ? {} : { replaces }
  const atMs = directory.wallMs()
  const invited =
    joinToken === undefined ? {} : { invited: { secretHash: hashOfToken(joinToken), atMs } }
  let answer = await ask({ type, node, incarnation, ...place, ...invited })
  for (const { group, number } of lost) {
    if (answer.admission !== 'welcome') break
    answer = await ask({ type: 'RenewMember', node, incarnation, group, lostNumber: number })
  }
  return packr.pack(answer)
}

/**
 * Taken in anew it would be another member of shards that have no other one: they would never be
 * led again, and its old disk, should it be found, be refused.
 */
function isIrreplaceable(state: Topology, node: number, incarnation: number): boolean {
  const isAlone = (nodes: readonly number[]): boolean => nodes.length === 1 && nodes[0] === node
  return state.placement.some(isAlone) && admissionOf(state, node)?.incarnation !== incarnation
}

/** What the directory keeps of a join token. */
export function hashOfToken(token: string): string {
  return createHash('sha256').update(token).digest('hex')
}

/** Undefined: nobody could tell. */
export type AskDirectory = (
  what: Omit<CheckIn, 'node' | 'incarnation'>,
) => Promise<AdmissionOutcome | undefined>

/** How a node asks: another peer first each time, since the one before may hang. */
export function askerOf(asking: {
  readonly transport: PeerNetwork
  readonly node: NodeId
  readonly incarnation: number
  readonly peers: () => readonly NodeId[]
  /** It was told where all nodes are. */
  readonly onNodes: (nodes: readonly PeerAddress[]) => void
}): AskDirectory {
  const { transport, node, incarnation, peers, onNodes } = asking
  let asked = 0
  return async (what) => {
    const all = peers()
    const first = asked % Math.max(1, all.length)
    asked += 1
    const order = [...all.slice(first), ...all.slice(0, first)]
    const answer = await checkIn(transport, order, { ...what, node, incarnation })
    if (answer?.nodes !== undefined) onNodes(answer.nodes as readonly PeerAddress[])
    return answer
  }
}

/** Asks the peers, one after the other; undefined: none of them could tell. */
async function checkIn(
  transport: PeerNetwork,
  peers: readonly NodeId[],
  request: CheckIn,
): Promise<AdmissionOutcome | undefined> {
  const call = { kind: 'admission', body: packr.pack(request), from: request.node }
  for (const to of peers) {
    try {
      const answer = await callPeer(transport, { ...call, to, timeoutMs: deskTimeoutMs })
      return packr.unpack(answer) as AdmissionOutcome
    } catch {
      // It is down, or it has no leader either: the next one may.
    }
  }
  return undefined
}
