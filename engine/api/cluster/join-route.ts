// Serves `/join` on the admin port. GET returns the CA's certificate, and POST exchanges a join
// token for the cluster's keys and settings. cli/setup/redeem.ts is the client. With the token it
// sends a "claim", a secret that it has stored on disk so that it can repeat the request after a
// crash.
//   TLS-4. The keys leave a node only over TLS, and only after the metadata group has committed
//       that the token belongs to this claim. A request with the same token and another claim is
//       refused.

import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { TLSSocket } from 'node:tls'
import { buildRemovals } from '#engine/catalog/resource-table'
import { type JoinToken, verifyJoinToken } from '#engine/cluster/tls/join-token'
import { dayMs } from '#engine/cluster/tls/x509'
import { SchedulerError } from '#engine/kernel/errors'
import { readRootKey } from '../access/callers.ts'
import type { Refusals } from '../access/refusals.ts'
import { toRichStatus } from '../request/status.ts'
import { errorAnswer } from '../rest/rest-error.ts'
import { tryChange } from '../service/leader-job.ts'
import type { ApiNode } from './api-node.ts'
import { buildJoinBundle, type JoinBundle } from './join-bundle.ts'

export const joinPath = '/join'
export const claimHeader = 'schedd-claim'
/** The longest time for which a join token can be valid. */
export const joinTokenMsMax: number = dayMs
const claimCharsMin = 32
const timeoutMs = 10_000
const newTokenAdvice = '"schedd join-token" on a machine of the cluster makes another'

export async function serveJoin(
  node: ApiNode,
  request: IncomingMessage,
  refusals: Refusals | undefined,
): Promise<{ readonly status: number; readonly body: string }> {
  const peer = `${request.socket.remoteAddress}:${request.socket.remotePort}`
  try {
    return { status: 200, body: JSON.stringify(await handleJoinRequest(node, request, peer)) }
  } catch (error) {
    refusals?.record(error, { path: joinPath, peer, proof: undefined })
    return errorAnswer(toRichStatus(error))
  }
}

async function handleJoinRequest(
  node: ApiNode,
  request: IncomingMessage,
  peer: string,
): Promise<JoinBundle | { readonly authority: string }> {
  const { tls, access } = node.config
  const read = (file: string): string => node.environment.readKeyFile(file)
  if (tls?.authorityKeyFile === undefined || access === undefined) {
    const why = 'this node lets no machine join: it needs tls.authorityKeyFile and access'
    throw new SchedulerError('NOT_CONFIGURED', why)
  }
  if (!(request.socket instanceof TLSSocket)) throw refusal('a machine joins only over TLS')
  if (request.method !== 'POST') return { authority: read(tls.authorityFile) }
  const { authorization = '', [claimHeader]: claim = '' } = request.headers
  const rootKey = readRootKey(access.rootKeyFile, read)
  const token = verifyJoinToken(authorization.replace(/^Bearer /, ''), rootKey)
  if (token === undefined || claim.length < claimCharsMin) {
    throw refusal(
      `the token is not one of this cluster, or its root key has changed; ${newTokenAdvice}`,
    )
  }
  await redeemToken(node, token, createHash('sha256').update(String(claim)).digest())
  auditJoin(node, peer)
  return buildJoinBundle(node)
}

/**
 * Records in the metadata group that the token belongs to this claim, so that only one machine can
 * use it (TLS-4). Throws if the token has expired or belongs to another claim.
 */
async function redeemToken(
  node: ApiNode,
  { id, untilMs }: JoinToken,
  claim: Buffer,
): Promise<void> {
  const { resources: store, quorumBoundedClock: clock } = node
  const nowMs = clock.wallMs()
  if (nowMs >= untilMs) throw refusal(`the token has expired; ${newTokenAdvice}`)
  await store.refresh(timeoutMs)
  // Delete the record of a used token only long after the token has expired. Otherwise a clock that
  // is set back would make the token usable again.
  const outdated = store.table
    .list('joinToken')
    .filter(({ key, createdMs }) => key !== id && nowMs - createdMs > 7 * joinTokenMsMax)
  if (outdated.length > 0) await tryChange({ store, clock }, buildRemovals(outdated), timeoutMs)
  const use = { kind: 'joinToken', key: id, expected: 'absent', value: claim } as const
  await tryChange({ store, clock }, [use], timeoutMs)
  const recorded = store.table.get('joinToken', id)
  if (recorded === undefined) {
    throw new SchedulerError('RESOURCE_BUSY', 'too many tokens were used in the last week')
  }
  if (!claim.equals(recorded.value))
    throw refusal(`another machine has used the token; ${newTokenAdvice}`)
}

function auditJoin({ metadata, quorumBoundedClock, environment }: ApiNode, source: string): void {
  const atMs = quorumBoundedClock.wallMs()
  metadata.journal.audit({
    id: `${atMs.toString(36)}-${environment.random(1, 2 ** 48).toString(36)}`,
    atMs,
    actor: 'join-token',
    source,
    method: 'Join',
    namespace: '',
    resource: '',
    status: 0,
    requestId: '',
    change: '{}',
  })
}

const refusal = (why: string): SchedulerError => new SchedulerError('UNAUTHENTICATED', why)
