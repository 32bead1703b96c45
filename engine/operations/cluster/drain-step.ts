// The long-running operation that waits until a drained node has transferred all its leaderships
// (engine/node/replicas/leaderships.ts) and has finished its attempts. The operation's cursor is
// the number of leaderships that the node still had at the last poll.

import type { NodeId } from '#base/brand'
import { drainOf } from '#engine/cluster/metadata/topology'
import type { OperationStep } from '#engine/api/operations/operation-page'
import { type ClusterStepContext, pollAgain, progress } from '#engine/api/service/admin-operation'

export interface DrainContext extends Omit<ClusterStepContext, 'propose'> {
  /** How long to wait for the attempts of a node that no longer leads. */
  readonly stopTimeoutMs: number
}

export function drainNodeStep(context: DrainContext): OperationStep {
  const { clock, cluster, isAlive, topology, stopTimeoutMs } = context
  /** When the wait for each node's attempts ends. After a failover, the wait begins again. */
  const deadlines = new Map<NodeId, number>()
  return async ({ details }, cursor) => {
    const node = Number(details['node']) as NodeId
    // The node was undrained meanwhile.
    if (drainOf(topology(), node) === undefined) return progress(undefined)
    const report = await cluster.tryCall(node, 'status', {})
    // A live node that did not answer may still lead, so poll again. A dead node will soon lose its
    // leaderships, and counts as having none.
    if (report === undefined && isAlive(node)) return await pollAgain(clock, cursor)
    const left = report?.groups.filter(({ leads }) => leads).length ?? 0
    const succeeded = cursor === '' ? 0 : Math.max(0, Number(cursor) - left)
    // Finish only after two consecutive polls found no leadership. A peer that did not know about
    // the drain yet may have just transferred one to this node.
    const leadsNothing = left === 0 && cursor === '0'
    const nowMs = clock.monotonicMs()
    const deadlineMs = (leadsNothing ? deadlines.get(node) : undefined) ?? nowMs + stopTimeoutMs
    deadlines.set(node, deadlineMs)
    const isBusy = (report?.attempts?.running ?? 0) > 0 && nowMs < deadlineMs
    if (leadsNothing && !isBusy) return progress(undefined, succeeded)
    return await pollAgain(clock, String(left), succeeded)
  }
}
