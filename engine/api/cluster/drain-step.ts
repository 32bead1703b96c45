// The operation that waits until a drained node has transferred all its leaderships
// (engine/node/leaderships.ts). Its cursor is the number that were left at the last poll.

import type { NodeId } from '#base/brand'
import { drainOf } from '#engine/cluster/metadata/topology'
import type { OperationStep } from '../operations/operation-runner.ts'
import { type ClusterStepContext, pollAgain, progress } from '../service/admin-operation.ts'

export function drainNodeStep(context: Omit<ClusterStepContext, 'propose'>): OperationStep {
  const { clock, cluster, isAlive, topology } = context
  return async ({ details }, cursor) => {
    const node = Number(details['node']) as NodeId
    // The node was undrained meanwhile.
    if (drainOf(topology(), node) === undefined) return progress(undefined)
    const report = await cluster.tryCall(node, 'status', {})
    // A busy node may still lead; a dead one loses its leaderships soon.
    if (report === undefined && isAlive(node)) return await pollAgain(clock, cursor)
    const left = report?.groups.filter(({ leads }) => leads).length ?? 0
    const succeeded = cursor === '' ? 0 : Math.max(0, Number(cursor) - left)
    // Needs two polls in a row: a peer unaware of the drain may have transferred a leadership to
    // it.
    if (left === 0 && cursor === '0') return progress(undefined, succeeded)
    return await pollAgain(clock, String(left), succeeded)
  }
}
