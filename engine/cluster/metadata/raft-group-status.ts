// Collects the status of each Raft group from its leader, and answers questions about it. Decisions
// such as moving a replica use the leader's report, because a follower's may be out of date.

import { type RaftGroupId, memberId, type NodeId } from '#base/brand'
import type { TransferProgress } from '#base/transfer-progress'
import type { RaftGroupReport, NodeReport } from './node-status.ts'
import { type Topology, getWantedMembers } from './topology.ts'

/** The leaders' reports, keyed by Raft group. A group is missing if no leader answered. */
export type ReportedRaftGroupStatus = ReadonlyMap<number, RaftGroupReport>

export async function reportedRaftGroupStatus(
  cluster: {
    tryCall(to: number, name: 'status', request: object): Promise<NodeReport | undefined>
  },
  nodes: readonly number[],
): Promise<ReportedRaftGroupStatus> {
  const answers = await Promise.all(nodes.map((node) => cluster.tryCall(node, 'status', {})))
  return selectLeaderReports(answers.flatMap((answer) => answer?.groups ?? []))
}

/** Returns the progress of the snapshot that has the longest to go, if any is under way. */
export function findSlowestTransfer(
  reports: readonly RaftGroupReport[],
): TransferProgress | undefined {
  const transfers = reports.flatMap(({ members }) => members.flatMap((one) => one.transfer ?? []))
  return transfers.sort((a, b) => (b.leftMs ?? 0) - (a.leftMs ?? 0))[0]
}

export function selectLeaderReports(reports: readonly RaftGroupReport[]): ReportedRaftGroupStatus {
  const status = new Map<number, RaftGroupReport>()
  for (const report of reports) {
    // A deposed leader that does not know it yet has a lower term.
    const isNewer = report.term > (status.get(report.group)?.term ?? -1)
    if (report.leads && isNewer) status.set(report.group, report)
  }
  return status
}

/** Returns whether the Raft group's voters are exactly those that the topology assigns to it. */
export function hasWantedVoters(
  state: Topology,
  raftGroup: number,
  status: ReportedRaftGroupStatus,
): boolean {
  const report = status.get(raftGroup)
  if (report === undefined || report.isChanging) return false
  const voting = report.members.filter(({ votes }) => votes)
  const members = voting.map(({ node, number }) => memberId(node as NodeId, number))
  const { voters } = getWantedMembers(state, raftGroup as RaftGroupId)
  return members.length === voters.length && voters.every((voter) => members.includes(voter))
}

/** Returns whether a majority of voters responds to the leader, not counting node `without`. */
export function hasMajority({ members }: RaftGroupReport, without: number = 0): boolean {
  const voting = members.filter(({ votes }) => votes)
  const living = voting.filter(({ heard, node }) => heard && node !== without)
  return 2 * living.length > voting.length
}

/**
 * Returns whether any voter still sees a joint membership change in progress. Such a voter needs
 * the former members to elect a leader, so a failover could stall. `best` is the authoritative one
 * of the nodes' `reports`.
 */
export function isStillChanging(
  best: RaftGroupReport | undefined,
  reports: readonly { readonly id: number; readonly report: RaftGroupReport }[],
): boolean {
  const voting = best?.members.filter(({ votes }) => votes).map(({ node }) => node) ?? []
  return reports.some(
    ({ id, report }) => report.isChanging && (report === best || voting.includes(id)),
  )
}
