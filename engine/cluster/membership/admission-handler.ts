// Both sides of the check-in call. A node reports its incarnation (the random id of its data
// directory) and the replicas that it has lost to any peer, which proposes them to the metadata
// group (metadata/topology-commands.ts). The response has the member numbers under which the node
// may take part in each Raft group. The call is idempotent.

import { createHash } from 'node:crypto'
import { pack, unpack } from 'msgpackr'
import type { NodeId } from '#base/brand'
import { SchedulerError } from '#engine/kernel/errors'
import { version } from '#engine/kernel/version'
import type { MetadataClient } from '../metadata/metadata-client.ts'
import type { AdmissionCommand } from '../metadata/topology-commands.ts'
import { admissionOf, type AdmissionOutcome, type Topology } from '../metadata/topology.ts'
import { checkNodeVersion } from '../metadata/version-in-force.ts'
import { callPeer } from '../transport/peer-call.ts'
import type { PeerAddress, PeerNetwork } from '../transport/peer-network.ts'
import type { WireCall } from '../transport/wire.ts'

/** How long the sender waits for one peer before it tries the next. */
const checkInTimeoutMs = 3_000

export interface CheckIn {
  readonly node: number
  readonly incarnation: number
  /** True if the node has an empty data directory and asks to be admitted with it. */
  readonly isNew: boolean
  /** The incarnation that a new data directory replaces, as far as the node knows (TOPOLOGY-8). */
  readonly replaces?: number
  /** The token that was issued when a joining node was added to the cluster. */
  readonly joinToken?: string
  /** The node's schedd version. Versions up to 0.5.0 do not send it. */
  readonly version?: string
  /** The replicas that the node has lost, each with the member number that it had. */
  readonly lost: readonly { readonly group: number; readonly number: number }[]
}

export async function serveCheckIn(
  metadata: Pick<MetadataClient, 'propose' | 'wallMs' | 'topology' | 'table'>,
  { body, from, deadlineMs: timeoutMs }: Pick<WireCall, 'body' | 'from' | 'deadlineMs'>,
): Promise<Uint8Array> {
  const checkIn = unpack(body) as CheckIn
  const { node, incarnation, isNew, replaces, joinToken, lost } = checkIn
  // The transport has checked `from` against the certificate (TLS-1).
  if (node !== from) throw new SchedulerError('INTERNAL', `node ${from} can not ask for ${node}`)
  // Check the version here, because a joining node checks in before any ping has shown it.
  const refusal = checkNodeVersion(metadata, node, checkIn.version ?? '0.5.0')
  if (refusal !== undefined) throw new SchedulerError('NODE_TOO_OLD', refusal)
  const propose = async (command: AdmissionCommand): Promise<AdmissionOutcome> => {
    const outcome = await metadata.propose(command, timeoutMs)
    if (typeof outcome === 'object' && 'admission' in outcome) return outcome
    throw new SchedulerError('INTERNAL', `the metadata group answered ${JSON.stringify(outcome)}`)
  }
  if (isNew && joinToken === undefined && isIrreplaceable(metadata.topology, node, incarnation)) {
    return pack({ admission: 'irreplaceable', index: 0, numbers: [] } satisfies AdmissionOutcome)
  }
  const type = isNew ? 'ReadmitNode' : 'RecordNode'
  const replaced = replaces === undefined ? {} : { replaces }
  const atMs = metadata.wallMs()
  const invited =
    joinToken === undefined ? {} : { invited: { secretHash: hashJoinToken(joinToken), atMs } }
  let answer = await propose({ type, node, incarnation, ...replaced, ...invited })
  for (const { group, number } of lost) {
    if (answer.admission !== 'welcome') break
    answer = await propose({ type: 'RenewMember', node, incarnation, group, lostNumber: number })
  }
  return pack(answer)
}

/**
 * Returns whether a node with a new data directory held the only replica of a shard. Readmitting it
 * would leave that shard without a leader for ever, and its old disk would be refused if it turned
 * up.
 */
function isIrreplaceable(state: Topology, node: number, incarnation: number): boolean {
  const isAlone = (nodes: readonly number[]): boolean => nodes.length === 1 && nodes[0] === node
  return state.placement.some(isAlone) && admissionOf(state, node)?.incarnation !== incarnation
}

/** Hashes a join token. The metadata group stores only the hash. */
export function hashJoinToken(token: string): string {
  return createHash('sha256').update(token).digest('hex')
}

/** Sends a check-in, and resolves to undefined if no peer could answer. */
export type SendCheckIn = (
  request: Omit<CheckIn, 'node' | 'incarnation'>,
) => Promise<AdmissionOutcome | undefined>

/**
 * Creates a sender that tries the peers in turn. Each check-in starts with a different peer, since
 * the previous one may hang.
 */
export function createCheckInSender(asking: {
  readonly transport: PeerNetwork
  readonly node: NodeId
  readonly incarnation: number
  readonly peers: () => readonly NodeId[]
  /** Receives the addresses of all nodes. */
  readonly onNodes: (nodes: readonly PeerAddress[]) => void
}): SendCheckIn {
  const { transport, node, incarnation, peers, onNodes } = asking
  let asked = 0
  return async (request) => {
    const all = peers()
    const first = asked % Math.max(1, all.length)
    asked += 1
    const body = pack({ ...request, node, incarnation, version } satisfies CheckIn)
    for (const to of [...all.slice(first), ...all.slice(0, first)]) {
      const call = { kind: 'admission', from: node, to, body, timeoutMs: checkInTimeoutMs }
      // This peer may be down or know no leader, so ignore errors and try the next one.
      const answer = await callPeer(transport, call)
        .then((bytes) => unpack(bytes) as AdmissionOutcome)
        .catch(() => undefined)
      if (answer?.nodes !== undefined) onNodes(answer.nodes as readonly PeerAddress[])
      if (answer !== undefined) return answer
    }
    return undefined
  }
}
