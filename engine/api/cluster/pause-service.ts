// Pauses and resumes all dispatching in the cluster. PauseCluster responds once the nodes have
// confirmed that they start no more attempts (node/executor/pause-barrier.ts).
// catalog/active-pauses.ts is what holds the tasks back.

import {
  type ClusterPause,
  clusterPauseInForce,
  readClusterPause,
  putClusterPause,
  refusesWrites,
} from '#engine/catalog/cluster-pause'
import { decodeOperation, listUnfinishedBulkOperations } from '#engine/catalog/operation-record'
import { invitationOf } from '#engine/cluster/metadata/topology'
import { NodeCalls } from '#engine/cluster/node-calls'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { ResourceContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { commitChanges, type WriteCall } from '../request/resource-calls.ts'
import { checkRequestId } from '../request/validate.ts'
import { checkPause, runValidation } from '../service/checks.ts'
import { choosePause, warnIfPauseKept } from '../service/repeated-pause.ts'
import type { ApiNode } from './api-node.ts'

/** The response names the nodes that do not confirm a pause within this time. */
const barrierTimeoutMs = 2_000

type PauseNode = Pick<ApiNode, 'topology' | 'isAlive'> & { cluster: Pick<NodeCalls, 'call'> }
type PauseContext = ResourceContext & { node: PauseNode }

export const pauseMethods: Methods<'ClusterService', PauseContext> = {
  async PauseCluster(context, request, call) {
    const v = new Violations()
    const pause = { ...checkPause(v, request, context.clock.wallMs()), pausedBy: call.actor ?? '' }
    const requestId = checkRequestId(v, request.requestId)
    const { refuseWrites } = request
    if (refuseWrites && pause.until !== null) v.add('until', 'must be unset with refuse_writes')
    v.check()
    const { store, clock } = context
    const readPause = () => clusterPauseInForce(store.table, clock.wallMs())
    const write = { call, requestId, method: 'PauseCluster' }
    await writePause(context, write, () => {
      if (refuseWrites) assertNoBulkOperation(context)
      // Only a resume ends a refusal of writes.
      if (refusesWrites(store.table)) return null
      if (refuseWrites) return { pause, resumedMs: 0, refusal: 'requested' }
      // Only operators pause the cluster, so two pauses without a reason count as the same one.
      const kept = readPause()?.reason === pause.reason ? pause : choosePause(readPause(), pause)
      const running = readPause() && readClusterPause(store.table)
      return { pause: kept, resumedMs: 0, isAfterRestore: running?.isAfterRestore }
    })
    const warnings = warnIfPauseKept(readPause(), pause)
    const asked = readClusterPause(store.table)
    const timeoutMs = Math.min(barrierTimeoutMs, call.timeoutMs / 4)
    const unheardNodeIds = await confirmPauseOnNodes(context.node, timeoutMs)
    if (asked?.refusal === 'requested' && unheardNodeIds.length === 0) {
      // The confirmation is stored, so that a restore finds it in the backup (CUTOVER-1).
      await writePause(context, { ...write, requestId: '' }, () => {
        const isSame = readClusterPause(store.table)?.version === asked.version
        return isSame ? { ...asked, refusal: 'confirmed' } : null
      })
    }
    const writesRefused = readClusterPause(store.table)?.refusal === 'confirmed'
    return { unheardNodeIds, warnings, writesRefused }
  },

  async ResumeCluster(context, { requestId }, call) {
    runValidation((v) => checkRequestId(v, requestId))
    await writePause(context, { call, requestId, method: 'ResumeCluster' }, () => {
      const resumedMs = context.clock.wallMs()
      const pause = clusterPauseInForce(context.store.table, resumedMs)
      return pause && { pause, resumedMs }
    })
    return {}
  },
}

/** An operation would go on changing tasks after the last backup, and report that as done. */
function assertNoBulkOperation({ store }: ResourceContext): void {
  const ids = listUnfinishedBulkOperations(store.table)
  if (ids.length === 0) return
  const hasBackfill = ids.some((id) => {
    const found = store.table.get('operation', id)
    return found && decodeOperation(found.value).request.kind === 'OPERATION_KIND_BACKFILL'
  })
  // schedctl has paused the cluster by now, so no run ends and makes room (SCHEDULE-23).
  const advice = hasBackfill
    ? '; a backfill that waits for earlier runs can not end during a pause, so to wait for it, ' +
      'resume the cluster first'
    : ''
  const message =
    `writes can not be refused during ${ids.join(', ')}: wait for that, or cancel it` + advice
  throw new SchedulerError('RESOURCE_BUSY', message)
}

/** Writes the pause record that `next` returns. `next` returns null if nothing has to change. */
async function writePause(
  context: ResourceContext,
  write: WriteCall,
  next: () => ClusterPause | null,
) {
  try {
    await commitChanges(context, write, () => {
      const after = next()
      return after === null ? [] : [putClusterPause(readClusterPause(context.store.table), after)]
    })
  } catch (cause) {
    if (!(cause instanceof SchedulerError) || cause.code !== 'NO_LEADER') throw cause
    const verb = write.method === 'PauseCluster' ? 'paused' : 'resumed'
    const message =
      `the cluster can not be ${verb} now: the metadata group has no leader with a majority; ` +
      'bring its nodes back, and try again'
    throw new SchedulerError('NO_LEADER', message, { cause })
  }
}

/**
 * Asks every node to confirm the pause, and returns the nodes that did not. It takes two rounds.
 * After the first no leader grants a lease, and after the second no executor starts an attempt.
 */
async function confirmPauseOnNodes(node: PauseNode, timeoutMs: number): Promise<number[]> {
  const state = node.topology
  const ids = state.nodes.map(({ id }) => id).filter((id) => invitationOf(state, id) === undefined)
  const unconfirmed = new Set<number>()
  const confirm = async (id: number): Promise<void> => {
    if (!node.isAlive(id)) unconfirmed.add(id)
    if (unconfirmed.has(id)) return
    try {
      await node.cluster.call(id, 'pauseBarrier', { timeoutMs }, timeoutMs)
    } catch (error) {
      if (!(error instanceof SchedulerError)) throw error
      unconfirmed.add(id)
    }
  }
  for (const _ of ['leaders', 'executors']) await Promise.all(ids.map(confirm))
  return [...unconfirmed].sort((a, b) => a - b)
}
