// FinalizeUpgrade ends a rolling upgrade: it enables the new version's features
// (cluster/metadata/feature-levels.ts) and rules out a downgrade.

import type { NodeId } from '#base/brand'
import { type ClusterVersion, putClusterVersion } from '#engine/catalog/cluster-version'
import { ownVersion, versionInForce } from '#engine/cluster/metadata/version-in-force'
import { SchedulerError } from '#engine/kernel/errors'
import { byVersion, isOlder } from '#engine/kernel/version'
import { invalid, Violations } from '#engine/kernel/violations'
import type { ResourceContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { checkText } from '../request/policy-input.ts'
import { commitChanges } from '../request/resource-calls.ts'
import { checkRequestId } from '../request/validate.ts'
import type { ApiNode } from './api-node.ts'

/** The maximum length of the requested version. */
const versionCharsMax = 64
const versionForm = /^\d+(?:\.\d+){2}\S*$/

/** The version that a node runs; undefined if the node is unreachable. */
export interface RunningVersion {
  readonly node: number
  readonly runs: ClusterVersion | undefined
}

interface Versions {
  readonly running: () => readonly RunningVersion[]
  readonly inForce: () => ClusterVersion
}

type UpgradeContext = ResourceContext & Versions

export const upgradeMethods: Methods<'ClusterService', UpgradeContext> = {
  async FinalizeUpgrade(context, { version: requested, requestId }, call) {
    const v = new Violations()
    checkText({ v, field: 'version' }, requested, versionCharsMax)
    if (requested !== '' && !versionForm.test(requested)) {
      v.add('version', 'must be a version, for example 0.2.0')
    }
    checkRequestId(v, requestId)
    v.check()
    await commitChanges(context, { call, requestId, method: 'FinalizeUpgrade' }, () => {
      const before = context.inForce()
      // Compare the feature level too, because a development build has the version number of the
      // previous release.
      if (before.version === requested && before.level >= ownVersion.level) return []
      const next = findCommonVersion(context.running(), requested)
      const isNewer = before.level < next.level || isOlder(before.version, next.version)
      return isNewer ? [putClusterVersion(context.store.table, next)] : []
    })
    return { clusterVersion: context.inForce().version }
  },
}

/**
 * Returns the version that all nodes support. Throws if a node is unreachable or older than the
 * requested version.
 */
function findCommonVersion(nodes: readonly RunningVersion[], requested: string): ClusterVersion {
  const silent = nodes.filter(({ runs }) => runs === undefined).map(({ node }) => node)
  if (silent.length > 0) {
    throw new SchedulerError(
      'NODE_TOO_OLD',
      `node ${silent.join(', ')} is unreachable, so its version is unknown: start it first; ` +
        '"schedctl node remove --force" is for one that is gone for good',
    )
  }
  const all = nodes.flatMap(({ runs }) => runs ?? [])
  const versions = sortedVersions(all)
  const [version = ''] = versions
  // The default is the newest running version: an upgrade ends when all nodes run it.
  const goal = requested || (versions.at(-1) ?? '')
  const older = nodes.filter(({ runs }) => runs !== undefined && isOlder(runs.version, goal))
  if (older.length > 0) {
    throw new SchedulerError(
      'NODE_TOO_OLD',
      `older than ${goal}: node ${older.map(({ node }) => node).join(', ')}; start that version ` +
        'there first',
    )
  }
  if (requested !== '' && requested !== version) {
    throw invalid('version', `must be ${version}, which all nodes run; or leave it empty`)
  }
  return { version, level: Math.min(...all.map(({ level }) => level)) }
}

const sortedVersions = (all: ClusterVersion[]) => all.map(({ version }) => version).sort(byVersion)

export function createVersionReader(node: ApiNode): Versions {
  return {
    running: () => listRunningVersions(node),
    inForce: () => versionInForce(node.topology, node.resources.table),
  }
}

/** Returns the last known version of each node that might have to apply a new command. */
function listRunningVersions(node: ApiNode): RunningVersion[] {
  return node.metadata.members.map((id) => {
    if (id === node.self) return { node: id, runs: ownVersion }
    const peer = node.isAlive(id) ? node.peers.get(id as NodeId) : undefined
    const runs = peer && { version: peer.version, level: peer.commandLevel }
    return { node: id, runs }
  })
}
