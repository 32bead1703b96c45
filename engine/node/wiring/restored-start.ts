// Handles the first start of a node that was restored from a backup. The node checks that its peers
// were restored to the same point, and writes the restore to the audit log.
//   BACKUP-18. A restored node joins the cluster only after every other node has reported the same
//       restore point. Until then it does not record the identity ("incarnation") of a peer's data
//       directory that holds other data, because that directory will have to be emptied.

import type { NodeId } from '#base/brand'
import { readValue, writeValues } from '#engine/cluster/membership/node-identity'
import type { Introduction } from '#engine/cluster/membership/removal-tombstone'
import { DataLossError } from '#engine/cluster/membership/restore-raft-group'
import type { AuditRecord } from '#engine/cluster/metadata/audit-log'
import { readStoredTopology } from '#engine/cluster/metadata/metadata-machine'
import { type BackgroundJob, retryAtNextRun } from '#engine/kernel/background/scheduler'
import type { NodeContext } from '../replicas/node-context.ts'

const noteTimeoutMs = 5_000

/**
 * Returns the description of the point that the cluster was restored to, or '' if it was not
 * restored.
 */
export function restoredPointOf({ startedMetadata, store }: NodeContext): string {
  return (startedMetadata?.state ?? readStoredTopology(store))?.restoredPoint ?? ''
}

/**
 * Introduces this node to a peer. Throws if the peer was not restored to the same point
 * (BACKUP-18).
 */
export async function introduceIfSameRestore(
  node: NodeContext,
  peer: NodeId,
): Promise<Introduction> {
  const own = pointToCompare(node)
  if (own === '') return await node.transport.introduce(peer)
  const theirs = (await node.cluster.tryCall(peer, 'restoredPoint', {}))?.point
  if (theirs === undefined) return undefined
  if (theirs === own) return await node.transport.introduce(peer)
  throw new DataLossError(
    `this node was restored from ${own}, but node ${peer} ` +
      `${theirs === '' ? 'was not restored' : `from ${theirs}`}. Empty the data directory of the ` +
      'one that is wrong, and restore it with the same arguments and the same list of nodes',
    { isFinal: true },
  )
}

/**
 * Rejects unless the peer was restored to the same point, so that its incarnation may be recorded
 * (BACKUP-18).
 */
export async function assertSameRestore(node: NodeContext, peer: NodeId): Promise<void> {
  const own = pointToCompare(node)
  if (own === '' || (await node.cluster.tryCall(peer, 'restoredPoint', {}))?.point === own) return
  throw new Error(`node ${node.self} was restored from ${own}, and node ${peer} must be too`)
}

/**
 * Returns the restore point that peers must match. It is '' once the node has been admitted, or if
 * it was not restored.
 */
function pointToCompare(node: NodeContext): string {
  return readValue(node.store, 'admitted') === undefined ? restoredPointOf(node) : ''
}

/** Creates the job that commits the audit record which the restore left in the state store. */
export function createRestoreReportJob(node: NodeContext): BackgroundJob {
  let pending = readValue(node.store, 'restoreAudit')
  const report = async (audit: AuditRecord): Promise<void> => {
    await node.resources.propose({ type: 'Note', events: [], audits: [audit] }, noteTimeoutMs)
    pending = undefined
    node.warn('this node was restored from a backup', JSON.parse(audit.change))
    await writeValues(node.store, { restoreAudit: undefined }).catch(node.onFatal)
  }
  return {
    name: 'report a restore',
    run: () =>
      pending === undefined ? undefined : report(JSON.parse(pending)).catch(retryAtNextRun),
  }
}
