// Decides which features may be used during a rolling upgrade. Each build supports a feature level,
// and each newer command, field or behaviour needs a minimum level. A level is "in force" once
// every node supports it and the upgrade has been finalized.
//   TOPOLOGY-13. A command is proposed only if every node that takes part has a level that includes
//       it: an older node would stop at it or misinterpret it.
//   TOPOLOGY-17. Likewise, a shard's command or field is left out or refused below the level that
//       its layout declares (shard/codec/downgrade.ts).
//   TOPOLOGY-18. The features of a version wait until the upgrade to it is finalized; until then
//       all nodes can roll back.

import {
  latestLevel,
  metadataSince,
  minimumLevel,
  oldestLevel,
  shardsSince,
} from '#base/feature-levels'
import type { ResourceKind } from '#engine/catalog/resource-table'
import { SchedulerError } from '#engine/kernel/errors'
import type { NodeHealth } from './journal.ts'
import type { MetadataCommand } from './metadata-machine.ts'
import { drainOf, invitationOf, type Topology } from './topology.ts'

/** This build's level, under the name by which a node reports it to its peers. */
export const commandLevel = latestLevel
export { oldestLevel }

export type ShardFeature = keyof typeof shardsSince

export function allowsAt(level: number, feature: ShardFeature): boolean {
  return level >= shardsSince[feature]
}

/** A command, a resource kind, or a record of the metadata group that older nodes would misread. */
export type Known =
  | MetadataCommand['type']
  | ResourceKind
  | 'newNodeId'
  | 'catalogRows'
  | 'backupEvents'
  | 'auditedOperations'

/** A name in the table that is not `Known` would never be looked up, so the compiler refuses it. */
type Misspelt = Record<Exclude<keyof typeof metadataSince, Known>, never>
const knownSince: Readonly<Partial<Record<Known, number>> & Misspelt> = metadataSince

export interface KnownLevels {
  readonly state: Topology
  readonly health: Pick<NodeHealth, 'levels'>
  /** Returns the level in the node's last ping response to this process, if any. */
  readonly heard: (node: number) => number | undefined
  readonly isAlive: (node: number) => boolean
  /** Features above this level wait for finalization (TOPOLOGY-18). */
  readonly finalized: number
}

/** Returns the highest level that is in force. */
export function computeClusterLevel(known: KnownLevels): number {
  // The journal may still hold the level that a node had before the migration. If that node is down
  // when this one restarts, the cluster must not seem to need the migration again.
  const floor = known.finalized >= minimumLevel ? minimumLevel : oldestLevel
  let level = commandLevel
  while (level > floor && !isInForce(known, level)) level -= 1
  return level
}

/** Whether the feature may be used (TOPOLOGY-13, TOPOLOGY-18). */
export function isKnown(known: KnownLevels, type: Known): boolean {
  return isInForce(known, knownSince[type] ?? 0)
}

function isInForce(known: KnownLevels, level: number): boolean {
  return !isHeldBack(known, level) && nodesBelow(known, level).length === 0
}

function isHeldBack({ finalized }: KnownLevels, level: number): boolean {
  return level > finalized
}

/** Returns the nodes that may receive an entry that is proposed now, in ascending order. */
export function receivingNodes({
  state,
  isAlive,
}: Pick<KnownLevels, 'state' | 'isAlive'>): number[] {
  const mayReceive = (node: number): boolean =>
    // A node that has not joined yet starts from the existing state. A dead node that is being
    // removed receives nothing.
    invitationOf(state, node) === undefined &&
    (isAlive(node) || drainOf(state, node)?.leaves !== true)
  return state.nodes.map(({ id }) => id).filter(mayReceive)
}

/** Returns the nodes that might receive a feature of this level without supporting it. */
export function nodesBelow(known: KnownLevels, level: number): number[] {
  const { health, heard, finalized } = known
  if (level === 0) return []
  // A node that has never reported counts with the finalized level, since its peers refuse it if it
  // is older (version-in-force.ts). Otherwise a new cluster, or one that a node has just joined,
  // would behave like the oldest release until every node had answered a ping.
  const levelOf = (node: number): number =>
    heard(node) ?? health.levels?.find((each) => each.node === node)?.level ?? finalized
  return receivingNodes(known).filter((id) => levelOf(id) < level)
}

/** Throws unless the feature may be used (TOPOLOGY-13, TOPOLOGY-18). */
export function assertKnown(known: KnownLevels, type: Known): void {
  assertLevel(known, knownSince[type] ?? 0, type)
}

/** Throws unless the level is in force. `feature` names what needs it. */
export function assertLevel(known: KnownLevels, level: number, feature: string): void {
  const older = nodesBelow(known, level)
  if (older.length === 0) {
    if (!isHeldBack(known, level)) return
    throw new SchedulerError(
      'UPGRADE_NOT_FINALIZED',
      `${feature} is new in the version that the nodes run, and the upgrade is not finalized: ` +
        '"schedctl cluster finalize" enables it, and rules out a rollback',
    )
  }
  throw new SchedulerError(
    'NODE_TOO_OLD',
    `node ${older.join(', ')} has not reported support for ${feature}: start this version of ` +
      'schedd on all nodes first; "schedctl node remove --force" is for one that is gone for good',
  )
}
