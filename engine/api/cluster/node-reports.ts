// Collects the status reports from which the cluster's view is built.
//   HEALTH-3. All nodes that reach a majority give the same findings. What only the answering node
//       suffers from, such as a broken link or a wrong clock, is not blamed on others.

import type { NodeReport } from '#engine/cluster/metadata/node-status'
import { peerAliveMs } from '#engine/cluster/peer-registry'
import type { ApiNode } from './api-node.ts'

export type NodeReports = ReadonlyMap<number, NodeReport>

/** Returns the reports of the nodes that answer in time. By default all live nodes are asked. */
export async function collectReports(node: ApiNode, ids?: readonly number[]): Promise<NodeReports> {
  ids ??= node.topology.nodes.map(({ id }) => id).filter((id) => node.isAlive(id))
  const answers = await Promise.all(ids.map((id) => node.cluster.tryCall(id, 'status', {})))
  return new Map(ids.flatMap((id, at) => (answers[at] ? [[id, answers[at]]] : [])))
}

/** Also returns the reports that only a peer can get. */
export async function collectAllReports(node: ApiNode): Promise<NodeReports> {
  const direct = await collectReports(node)
  const collect = async ({ id }: { readonly id: number }) => {
    const report = direct.get(id) ?? (await askWitness(node, id, direct))
    return report === undefined ? [] : [[id, report] as const]
  }
  return new Map((await Promise.all(node.topology.nodes.map(collect))).flat())
}

/** Asks for a node's report through the peer that has heard from it most recently (HEALTH-3). */
async function askWitness(node: ApiNode, id: number, direct: NodeReports) {
  const [witness] = [...direct]
    .filter(([peer]) => peer !== node.self)
    .map(([peer, report]) => ({ peer, silentMs: estimateSilenceMs(report, id) }))
    .filter(({ silentMs }) => silentMs < peerAliveMs)
    .sort((a, b) => a.silentMs - b.silentMs)
  return witness && (await node.cluster.tryCall(witness.peer, 'relayStatus', { node: id }))
}

/** The reporter's clock may be wrong, so its latest answer from any node stands for the present. */
function estimateSilenceMs({ heard }: NodeReport, id: number): number {
  const heardMs = new Map(heard)
  return Math.max(0, ...heardMs.values()) - (heardMs.get(id) ?? -Infinity)
}
