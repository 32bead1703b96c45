// RewindClocks, the operator's remedy for shard clocks that have run ahead, and the finding that
// leads to it.

import { timestampMs } from '#engine/kernel/wire-time'
import { Violations } from '#engine/kernel/violations'
import { isInFuture } from '#machine'
import { createFinding, type Finding } from '#proto/findings'
import { findOperationByRequestId } from '../operations/operation-service.ts'
import type { Methods } from '../request/methods.ts'
import { checkRequestId } from '../request/validate.ts'
import { startAdminOperation } from '../service/admin-operation.ts'
import { describeDuration } from '../service/time-words.ts'
import type { ClusterContext } from './api-node.ts'
import { type ClusterView, viewCluster } from './cluster-view.ts'
import type { RewindDetails } from '../operations/operation-details.ts'

export const rewindMethods: Methods<'ClusterService', ClusterContext> = {
  async RewindClocks(context, request, call) {
    const { node } = context
    const v = new Violations()
    checkRequestId(v, request.requestId)
    v.check()
    const known = findOperationByRequestId(context, request.requestId, call)
    if (known !== undefined) return { operation: known }
    const clocks = listShardClocks(await viewCluster(node))
    const details = { clocks, movesDelays: request.moveDelays } satisfies RewindDetails
    const now = new Date(node.quorumBoundedClock.wallMs()).toISOString()
    const what = `sets the shards' clocks back to ${now}, and corrects tasks and schedules`
    const kind = 'OPERATION_KIND_REWIND_CLOCKS'
    return await startAdminOperation(context, { kind, details, what }, request, call)
  },
}

/** `presentMs` must have been read after the view, which may have taken seconds to collect. */
export function findShardsAhead(view: ClusterView, presentMs: number): Finding[] {
  const ahead = listShardClocks(view).filter(([, clockMs]) => isInFuture(clockMs, presentMs))
  if (ahead.length === 0) return []
  const shardIds = ahead.map(([shard]) => shard)
  const latestMs = Math.max(...ahead.map(([, clockMs]) => clockMs))
  const lead = describeDuration(Math.ceil((latestMs - presentMs) / 1_000) * 1_000)
  const subject =
    ahead.length === 1
      ? `the clock of shard ${shardIds.join()} is`
      : `${ahead.length} shards are up to`
  const title = `${subject} ${lead} ahead of the nodes' clocks`
  const problem = {
    id: 'shards-ahead',
    title,
    detail:
      "Most clocks were fast and have been put right, or are slow now. Until the nodes' clocks " +
      `reach ${new Date(latestMs).toISOString()}, schedules may be silent, and no attempt of a ` +
      'lost worker, dedupe window or retention period ends.',
    remedy: "If the nodes' clocks are slow, correct them. If they are right, rewind the shards.",
    command: 'cluster rewind',
  }
  const message = `${title}: if those are right now, run "schedctl cluster rewind"`
  return [createFinding('SHARD_AHEAD', message, { shardIds, severity: 'ERROR', problem })]
}

function listShardClocks({ groups }: ClusterView): RewindDetails['clocks'] {
  return groups.slice(1).map(({ shardId, clockTime }) => [shardId, timestampMs(clockTime) ?? 0])
}
