// Helpers for starting administrative long-running operations, such as a backup or a node drain,
// and for writing their step functions.

import type { NodeId } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import type { MetadataCommand, MetadataOutcome } from '#engine/cluster/metadata/metadata-machine'
import type { Topology } from '#engine/cluster/metadata/topology'
import { NodeCalls } from '#engine/cluster/node-calls'
import type { Output } from '#engine/kernel/wire-types'
import type { PageResult } from '../operations/operation-page.ts'
import { type NewOperation, startOperation } from '../operations/operation-service.ts'
import type { CallContext, ResourceContext } from '../request/context.ts'

type AdminOperation = Omit<NewOperation, 'namespace'> & { readonly namespace?: string }

/** Starts an operation. If it has no namespace, it belongs to the whole cluster. */
export function startAdminOperation(
  context: ResourceContext,
  operation: AdminOperation,
  { requestId, reason = '' }: { readonly requestId: string; readonly reason?: string },
  call: CallContext,
): Promise<Output<'GetOperationResponse'>> {
  const options = { dryRun: false, maxAffected: '0', maxPerSecond: 0, reason, requestId }
  return startOperation(context, { namespace: '', ...operation }, options, call)
}

export interface ClusterStepContext {
  readonly clock: Clock
  readonly cluster: Pick<NodeCalls, 'call' | 'tryCall'>
  readonly topology: () => Topology
  readonly isAlive: (node: NodeId) => boolean
  readonly propose: (command: MetadataCommand, timeoutMs: number) => Promise<MetadataOutcome>
}

/** The time between two polls of an operation that waits for other nodes. */
export const pollIntervalMs = 300

/** Builds the result of a step. An undefined cursor ends the operation. */
export function progress(cursor: string | undefined, succeeded = 0): PageResult {
  return { cursor, succeeded, unchanged: 0, failures: [] }
}

export async function pollAgain(clock: Clock, cursor: string, succeeded = 0): Promise<PageResult> {
  await pause(clock, pollIntervalMs)
  return progress(cursor, succeeded)
}
