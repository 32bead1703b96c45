// Collects the status of each Raft group from its leader, and answers questions about it. Decisions
// such as moving a replica use the leader's report, because a follower's may be out of date.

import { type GroupId, memberId, type NodeId } from '#base/brand'
import type { GroupReport, NodeReport } from './node-status.ts'
import { type Topology, wantedIn } from './topology.ts'

/** The leaders' reports, keyed by Raft group. A group is missing if no leader answered. */
export type ReportedGroupStatus = ReadonlyMap<number, GroupReport>

export async function reportedGroupStatus(
  cluster: {
    tryCall(to: number, name: 'status', request: object): Promise<NodeReport | undefined>
  },
  nodes: readonly number[],
): Promise<ReportedGroupStatus> {
  const answers = await Promise.all(nodes.map((node) => cluster.tryCall(node, 'status', {})))
  const status = new Map<number, GroupReport>()
  for (const report of answers.flatMap((answer) => answer?.groups ?? [])) {
    // A deposed leader that does not know it yet has a lower term.
    const isNewer = report.term > (status.get(report.group)?.term ?? -1)
    if (report.leads && isNewer) status.set(report.group, report)
  }
  return status
}

/** Returns whether the Raft group's voters are exactly those that the topology assigns to it. */
export function isAsWanted(state: Topology, group: number, status: ReportedGroupStatus): boolean {
  const report = status.get(group)
  if (report === undefined || report.isChanging) return false
  const voting = report.members.filter(({ votes }) => votes)
  const members = voting.map(({ node, number }) => memberId(node as NodeId, number))
  const { voters } = wantedIn(state, group as GroupId)
  return members.length === voters.length && voters.every((voter) => members.includes(voter))
}

/** Returns whether a majority of voters responds to the leader, not counting node `without`. */
export function hasMajority({ members }: GroupReport, without: number = 0): boolean {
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
  best: GroupReport | undefined,
  reports: readonly { readonly id: number; readonly report: GroupReport }[],
): boolean {
  const voting = best?.members.filter(({ votes }) => votes).map(({ node }) => node) ?? []
  return reports.some(
    ({ id, report }) => report.isChanging && (report === best || voting.includes(id)),
  )
}
