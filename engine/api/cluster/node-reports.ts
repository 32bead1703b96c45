// Collects the status reports from which the cluster's view is built.
//   HEALTH-3. All nodes that reach a majority give the same findings. What only the answering node
//       suffers from, such as a broken link or a wrong clock, is not blamed on others.

import { pause } from '#base/clock'
import type { MemberReport, NodeReport } from '#engine/cluster/metadata/node-status'
import { peerAliveMs } from '#engine/cluster/peer-registry'
import { stalledPeriodsMin } from '#raft/core'
import type { ApiNode } from './api-node.ts'

export type NodeReports = ReadonlyMap<number, NodeReport>

/** A follower of an older leader is watched for at most this long, since the caller is waiting. */
const watchMsMax = 2_000
const firstRecheckMs = 25

/** Returns the reports of the nodes that answer in time. By default all live nodes are asked. */
export async function collectReports(node: ApiNode, ids?: readonly number[]): Promise<NodeReports> {
  ids ??= node.topology.nodes.map(({ id }) => id).filter((id) => node.isAlive(id))
  const answers = await Promise.all(ids.map((id) => node.cluster.tryCall(id, 'status', {})))
  return new Map(ids.flatMap((id, at) => (answers[at] ? [[id, answers[at]]] : [])))
}

/** Also returns the reports that only a peer can get, and completes those of older versions. */
export async function collectAllReports(node: ApiNode): Promise<NodeReports> {
  const direct = await collectReports(node)
  const collect = async ({ id }: { readonly id: number }) => {
    const own = direct.get(id)
    const report = own ? await markStalled(node, id, own) : await askWitness(node, id, direct)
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

/**
 * A leader before 0.11.0 does not notice a follower that answers but stores nothing (HEALTH-2). So
 * this asks the leader again until each follower that lacked entries has stored some. A healthy
 * follower usually has by the first recheck.
 */
async function markStalled(node: ApiNode, id: number, report: NodeReport): Promise<NodeReport> {
  let suspects = report.groups.flatMap(({ group, leads, last, members }) =>
    members
      .filter((one) => leads && one.isStalled === undefined && one.heard && one.match < last)
      .filter(({ takesSnapshot }) => !takesSnapshot)
      .map((member) => ({ group, member })),
  )
  if (suspects.length === 0) return report
  const { electionTicks, tickMs } = node.config.timing
  let leftMs = Math.min(stalledPeriodsMin * electionTicks * tickMs, watchMsMax)
  const untilMs = node.clock.monotonicMs() + leftMs
  for (let waitMs = firstRecheckMs; suspects.length > 0 && leftMs > 0; waitMs *= 2) {
    await pause(node.clock, Math.min(waitMs, leftMs))
    const later = await node.cluster.tryCall(id, 'status', {})
    leftMs = untilMs - node.clock.monotonicMs()
    // Without an answer or after an election, nothing has shown that the follower stores entries.
    suspects = suspects.filter(({ group, member }) => {
      const members = later?.groups.find((one) => one.group === group)?.members
      return !members?.some((one) => one.node === member.node && one.match > member.match)
    })
  }
  const mark = (member: MemberReport): MemberReport =>
    suspects.some((one) => one.member === member) ? { ...member, heard: false } : member
  const groups = report.groups.map((group) => ({ ...group, members: group.members.map(mark) }))
  return { ...report, groups }
}
