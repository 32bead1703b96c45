// Which commands which build knows, so that nodes can be upgraded one by one.
// Owns: the levels, and who lacks one.  Does not: hear nodes (cluster/peer-registry.ts), or write
// down what they said (failure-detector.ts).
//   TOPOLOGY-13. A command is proposed only when every node has said that it knows it: an older one
//       would
//        stop at it, or make something else of it.
//   TOPOLOGY-17. The same holds for what is new in the commands of shards: while a node does not
//       know it,
//        it is left out (shard/codec/downgrade.ts).
//   TOPOLOGY-18. Once an upgrade was finalized, what a later version brings waits until that one
//       is, too:
//        until then all nodes can go back to the version before.

import type { ResourceField } from '#engine/catalog/resource-store'
import type { ResourceKind } from '#engine/catalog/resource-table'
import { SchedulerError } from '#engine/kernel/errors'
import type { NodeSigns } from './journal.ts'
import type { MetadataCommand } from './metadata-machine.ts'
import { invitationOf } from './moves.ts'
import { drainOf, type Topology } from './topology.ts'

/** Of this build. It is raised with each command, or field of one, that older ones do not know. */
export const commandLevel = 7

/**
 * Since when the commands of shards say all that those of this build do. Schedules have local days
 * since 7 (shard/codec/schedule-spec.ts): before this is raised, those need a level of their own.
 */
const shardNewsSince = 7

/** A command, a kind of resource that one is about, or a field that older nodes would lose. */
export type Known = MetadataCommand['type'] | ResourceKind | ResourceField

/** Since when each is known; those that are not here always were. */
const knownSince: Readonly<Partial<Record<Known, number>>> = {
  ics_url: 7,
  clusterVersion: 6,
  clusterPause: 5,
  apiKey: 4,
  apiKeyUse: 4,
  subject: 4,
  AddNode: 1,
  DismissNode: 1,
  RemoveNode: 1,
  // Since 2 it writes down with whom a group began.
  PlaceShard: 2,
  ReplicaLeft: 1,
  ReplicaGone: 1,
  SetReplicationFactor: 2,
  // RecoverGroup is not here: whoever is left was asked for it before, and so knows it.
}

/** What a node said last. Builds that say nothing are of level 0. */
export interface NodeLevel {
  readonly node: number
  readonly level: number
}

export interface KnownLevels {
  readonly state: Topology
  readonly signs: Pick<NodeSigns, 'levels'>
  /** By this process; undefined: it has not heard the node. */
  readonly heard: (node: number) => number | undefined
  readonly isAlive: (node: number) => boolean
  /** What is newer waits for its finalization (TOPOLOGY-18); undefined: nothing does. */
  readonly finalized: number | undefined
}

/** Nodes that may meet the command and not know it; ascending. */
export function nodesWithout(known: KnownLevels, type: Known): number[] {
  return nodesBelow(known, knownSince[type] ?? 0)
}

/** Whether no node is left that would make something else of what is new (TOPOLOGY-17). */
export function knowShardNews(known: KnownLevels): boolean {
  return !isHeldBack(known, shardNewsSince) && nodesBelow(known, shardNewsSince).length === 0
}

function isHeldBack({ finalized }: KnownLevels, level: number): boolean {
  return finalized !== undefined && level > finalized
}

/** Nodes that may meet what is proposed now; ascending. */
export function nodesMeeting({ state, isAlive }: Pick<KnownLevels, 'state' | 'isAlive'>): number[] {
  const mayMeetIt = (node: number): boolean =>
    // One that has not come yet begins with what is there; one that is gone for good meets nothing.
    invitationOf(state, node) === undefined &&
    (isAlive(node) || drainOf(state, node)?.leaves !== true)
  return state.nodes.map(({ id }) => id).filter(mayMeetIt)
}

function nodesBelow(known: KnownLevels, level: number): number[] {
  const { signs, heard } = known
  if (level === 0) return []
  const levelOf = (node: number): number =>
    heard(node) ?? signs.levels?.find((each) => each.node === node)?.level ?? 0
  return nodesMeeting(known).filter((id) => levelOf(id) < level)
}

/**
 * Throws if a node may not know the command (TOPOLOGY-13), or if it waits for its finalization
 * (TOPOLOGY-18).
 */
export function assertKnown(known: KnownLevels, type: Known): void {
  const older = nodesWithout(known, type)
  if (older.length === 0) {
    if (!isHeldBack(known, knownSince[type] ?? 0)) return
    throw new SchedulerError(
      'UPGRADE_NOT_FINALIZED',
      `${type} is new in the version that the nodes run, and waits: "schedctl cluster finalize" ` +
        'lets the cluster use what is new; it can not go back to the version before then',
    )
  }
  throw new SchedulerError(
    'NODE_TOO_OLD',
    `node ${older.join(', ')} has not said that it knows ${type}: start this version of schedd ` +
      'on all nodes first; "schedctl node remove --force" is for one that is gone for good',
  )
}
