// What the leader of each group says of its members: the one word that counts when something is
// built on how a group is.
// Owns: the question, and when a group is as the directory wants it.  Does not: change anything.

import { type GroupId, memberId, type NodeId } from '#base/brand'
import { type Topology, wantedIn } from './metadata/topology.ts'
import type { NodeCalls } from './node-calls.ts'
import type { GroupReport } from './node-status.ts'

/** By group; one without a leader that answers is not there. */
export type ReportedGroupStatus = ReadonlyMap<number, GroupReport>

export async function reportedGroupStatus(
  cluster: Pick<NodeCalls, 'facts'> | Pick<NodeCalls, 'tryCall'>,
  nodes: readonly number[],
): Promise<ReportedGroupStatus> {
  const answers = await Promise.all(
    nodes.map((node) =>
      'tryCall' in cluster ? cluster.tryCall(node, 'status', {}) : cluster.facts(node as NodeId),
    ),
  )
  const word = new Map<number, GroupReport>()
  for (const facts of answers.flatMap((answer) => answer?.groups ?? [])) {
    // An old leader that was not told yet is of an earlier term.
    const isNewer = facts.term > (word.get(facts.group)?.term ?? -1)
    if (facts.leads && isNewer) word.set(facts.group, facts)
  }
  return word
}

/** Those vote who are wanted, and nobody else. */
export function isAsWanted(state: Topology, group: number, word: ReportedGroupStatus): boolean {
  const facts = word.get(group)
  if (facts === undefined || facts.isChanging) return false
  const voting = facts.members.filter(({ votes }) => votes)
  const members = voting.map(({ node, number }) => memberId(node as NodeId, number))
  const { voters } = wantedIn(state, group as GroupId)
  return members.length === voters.length && voters.every((voter) => members.includes(voter))
}

/** A majority of its voters answers the leader. */
export function hasMajority({ members }: GroupReport, without: number = 0): boolean {
  const voting = members.filter(({ votes }) => votes)
  const living = voting.filter(({ heard, node }) => heard && node !== without)
  return 2 * living.length > voting.length
}

/**
 * A voter that has not heard of the end of a change elects by the former members, too: if its
 * leader died now, the group could be without one until one of those is back. `told`: by node, what
 * each says of the group; `best`: whose word counts.
 */
export function isStillChanging(
  best: GroupReport | undefined,
  told: readonly { readonly id: number; readonly facts: GroupReport }[],
): boolean {
  const voting = best?.members.filter(({ votes }) => votes).map(({ node }) => node) ?? []
  return told.some(({ id, facts }) => facts.isChanging && (facts === best || voting.includes(id)))
}
