// Gives the replicas of a node that stays away to nodes that are there. Runs on the leader of the
// directory.
// Owns: when, and how many at a time.  Does not: choose the place (rebalance.ts), or move anything
// (cluster/membership/membership-driver.ts); a node that comes back finds in the directory that it
// is not wanted.
//   TOPOLOGY-15. A replica is given away only while a majority of all nodes is heard, while the
//       leader of
//        its shard hears a majority and does not hear the replica, and while everybody else who is
//        wanted there votes: so who is cut off gives nothing away, and a shard changes one replica
//        at a time.

import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import { hasMajority, type ReportedGroupStatus } from '../group-status.ts'
import type { MetadataCommand, MetadataOutcome } from './metadata-machine.ts'
import { hasLeftMetadataGroup, invitationOf } from './moves.ts'
import { type IsFit, moved, replacementFor } from './rebalance.ts'
import { drainOf, numberIn, type Topology } from './topology.ts'

const lookEveryMs = 1_000
/** Whoever has not looked for so long was asleep, and can not know who was away meanwhile. */
const lapseMsMax = 5_000
const proposeTimeoutMs = 5_000
/** Replicas that are filled at the same time because a node is away. */
export const replacementsMax = 4

export interface ReplacerOptions {
  readonly clock: Clock
  /** A node is away for so long before it is replaced; 0: none ever is. */
  readonly afterMs: number
  readonly leads: () => boolean
  readonly state: () => Topology
  readonly isAlive: (node: number) => boolean
  /** Nodes that may get replicas. */
  readonly isFit: IsFit
  readonly word: (nodes: readonly number[]) => Promise<ReportedGroupStatus>
  readonly propose: (command: MetadataCommand, timeoutMs: number) => Promise<MetadataOutcome>
  /** A replica was given to another node. */
  readonly tell: (move: Replacement) => void
}

export interface Replacement {
  readonly group: number
  readonly from: number
  readonly to: number
}

export class Replacer {
  private readonly o: ReplacerOptions
  /** Since when each is away, as this node has seen it without a break. */
  private readonly awaySince = new Map<number, number>()
  private lookedMs = Number.NEGATIVE_INFINITY
  private isWorking = false

  constructor(options: ReplacerOptions) {
    this.o = options
  }

  /** Called every fraction of a second. */
  maintain(): void {
    const { afterMs, leads, clock } = this.o
    if (afterMs === 0) return
    const nowMs = clock.monotonicMs()
    if (!leads() || nowMs - this.lookedMs > lapseMsMax) this.awaySince.clear()
    if (nowMs - this.lookedMs < lookEveryMs) return
    this.lookedMs = nowMs
    if (!leads()) return
    const gone = this.gone(nowMs)
    if (gone.length === 0 || this.isWorking) return
    this.isWorking = true
    this.replace(gone)
      .catch(() => {
        // The directory has no leader, or did not answer: the next look finds the same.
      })
      .finally(() => {
        this.isWorking = false
      })
  }

  /** Who is away for long enough, and neither invited nor in the hands of an operator. */
  private gone(nowMs: number): readonly number[] {
    const { state, isAlive, afterMs } = this.o
    const { awaySince } = this
    const nodes = state().nodes.map(({ id }) => id)
    for (const node of awaySince.keys()) if (!nodes.includes(node)) awaySince.delete(node)
    for (const node of nodes) {
      if (isAlive(node)) awaySince.delete(node)
      else if (!awaySince.has(node)) awaySince.set(node, nowMs)
    }
    return nodes.filter((node) => {
      const sinceMs = awaySince.get(node)
      if (sinceMs === undefined || nowMs - sinceMs < afterMs) return false
      return drainOf(state(), node) === undefined && invitationOf(state(), node) === undefined
    })
  }

  private async replace(gone: readonly number[]): Promise<void> {
    const { isAlive, isFit, word: ask, state, propose, tell } = this.o
    const all = state().nodes.map(({ id }) => id)
    const living = all.filter(isAlive)
    if (2 * living.length <= all.length || !hasPlaceElsewhere(state(), gone, isFit)) return
    const word = await ask(living)
    let room = replacementsMax - this.filling(word)
    for (let group = 1; group <= state().shards; group += 1) {
      if (room <= 0 || !this.o.leads()) return
      // Each sees where the one before it went: else all would go to the same node.
      const move = replacementIn(state(), group, { gone, word, isFit })
      if (move === undefined) continue
      const before = state().placement[group - 1] ?? []
      const nodes = moved(state(), { ...move, reason: '' })
      const outcome = await propose({ type: 'PlaceShard', group, before, nodes }, proposeTimeoutMs)
      if (outcome !== 'done') continue
      room -= 1
      tell(move)
    }
  }

  /** Shards in which somebody who lives has no vote yet. */
  private filling(word: ReportedGroupStatus): number {
    const { state, isAlive } = this.o
    const groups = state().placement.map((_, position) => position + 1)
    return groups.filter((group) => !areVoting(state(), { group, word, isMeant: isAlive })).length
  }
}

/** A node that is gone holds something, and another one could: else nobody has to be asked. */
function hasPlaceElsewhere(state: Topology, gone: readonly number[], isFit: IsFit): boolean {
  return state.placement.some((nodes, position) => {
    const from = nodes.find((node) => gone.includes(node))
    const group = position + 1
    return from !== undefined && replacementFor(state, { group, from }, isFit) !== undefined
  })
}

/** TOPOLOGY-15. Undefined: none of the shard's nodes is gone, or nothing can be done now. */
export function replacementIn(
  state: Topology,
  group: number,
  known: {
    readonly gone: readonly number[]
    readonly word: ReportedGroupStatus
    readonly isFit: IsFit
  },
): Replacement | undefined {
  const { gone, word, isFit } = known
  const facts = word.get(group)
  const from = state.placement[group - 1]?.find((node) => gone.includes(node))
  if (from === undefined || facts === undefined || facts.isChanging) return undefined
  const isHeard = facts.members.some(({ node, heard }) => node === from && heard)
  const others = { group, word, isMeant: (node: number) => node !== from }
  if (isHeard || !hasMajority(facts) || !areVoting(state, others)) return undefined
  const to = replacementFor(state, { group, from }, isFit)
  return to === undefined ? undefined : { group, from, to }
}

/** Those who are wanted in the group, as far as they are meant, vote in it. */
function areVoting(
  state: Topology,
  asked: {
    readonly group: number
    readonly word: ReportedGroupStatus
    readonly isMeant: (node: number) => boolean
  },
): boolean {
  const { group, word, isMeant } = asked
  const voting = (word.get(group)?.members ?? []).filter(({ votes }) => votes)
  return (state.placement[group - 1] ?? []).filter(isMeant).every((node) => {
    const number = numberIn(state, group, node)
    return voting.some((member) => member.node === node && member.number === number)
  })
}

/** Whether a node may get replicas. */
export function isFitIn(
  state: Topology,
  isAlive: (node: NodeId) => boolean,
): (node: number) => boolean {
  return (node) =>
    isAlive(node as NodeId) &&
    drainOf(state, node) === undefined &&
    invitationOf(state, node) === undefined &&
    !hasLeftMetadataGroup(state, node)
}
