// The end of an upgrade: the cluster may use what the new version can do, and can not go back.
// Owns: the checks, the record, the answer.  Does not: hold back what is new until then
// (cluster/metadata/feature-levels.ts).

import type { NodeId } from '#base/brand'
import {
  type ClusterVersion,
  clusterVersionOf,
  putClusterVersion,
} from '#engine/catalog/cluster-version'
import { commandLevel } from '#engine/cluster/metadata/feature-levels'
import { SchedulerError } from '#engine/kernel/errors'
import { version as ownVersion } from '#engine/kernel/version'
import { Violations } from '#engine/kernel/violations'
import type { SchedNode } from '#engine/node/node'
import type { MessageOutputs } from '#proto'
import { checkText } from '../request/policy-input.ts'
import { change, type ResourceContext } from '../request/resource-calls.ts'
import type { CallContext, Handler } from '../request/status.ts'
import { checkRequestId } from '../request/validate.ts'

/** Characters of a version that is asked for. */
const versionCharsMax = 64
const versionForm = /^\d+(?:\.\d+){2}\S*$/

/** What a node runs; undefined: it is not heard. */
export interface Running {
  readonly node: number
  readonly runs: ClusterVersion | undefined
}

export function upgradeHandlers(options: {
  readonly resources: ResourceContext
  readonly running: () => readonly Running[]
}): Readonly<Record<string, Handler>> {
  const { resources, running } = options
  const { table } = resources.door
  const finalize = async (
    { version: asked, requestId }: MessageOutputs['FinalizeUpgradeRequest'],
    call: CallContext,
  ): Promise<object> => {
    const v = new Violations()
    checkText({ v, field: 'version' }, asked, versionCharsMax)
    if (asked !== '' && !versionForm.test(asked)) {
      v.add('version', 'must be a version, for example 0.2.0')
    }
    checkRequestId(v, requestId)
    v.check()
    await change(resources, { call, requestId, method: 'FinalizeUpgrade' }, () => {
      const before = clusterVersionOf(table)
      // Builds between two releases have the version of the one before.
      if (before?.version === asked && before.level >= commandLevel) return []
      const next = agreed(running(), asked)
      const isNews = before === undefined || before.level < next.level
      return isNews || isOlder(before.version, next.version) ? [putClusterVersion(table, next)] : []
    })
    return { clusterVersion: clusterVersionOf(table)?.version ?? '' }
  }
  return { 'ClusterService/FinalizeUpgrade': finalize }
}

/** What all nodes can do. Throws if one is not heard, or older than what was asked for. */
function agreed(nodes: readonly Running[], asked: string): ClusterVersion {
  const silent = nodes.filter(({ runs }) => runs === undefined).map(({ node }) => node)
  if (silent.length > 0) {
    throw new SchedulerError(
      'NODE_TOO_OLD',
      `node ${silent.join(', ')} is not heard, so nobody knows what it runs: start it first; ` +
        '"schedctl node remove --force" is for one that is gone for good',
    )
  }
  const all = nodes.flatMap(({ runs }) => runs ?? [])
  const version = lowestOf(all)
  // Without a version the newest that a node runs is meant: an upgrade ends when all do.
  const meant = asked === '' ? newestOf(all) : asked
  const older = nodes.filter(({ runs }) => runs !== undefined && isOlder(runs.version, meant))
  if (older.length > 0) {
    throw new SchedulerError(
      'NODE_TOO_OLD',
      `older than ${meant}: node ${older.map(({ node }) => node).join(', ')}; start that version ` +
        `there first, or name ${version}, which all nodes can do`,
    )
  }
  if (asked !== '' && asked !== version) {
    const v = new Violations()
    v.add('version', `must be ${version}, which all nodes can do; or leave it empty`)
    throw v.toError()
  }
  return { version, level: Math.min(...all.map(({ level }) => level)) }
}

function lowestOf(all: readonly ClusterVersion[]): string {
  return all.map(({ version }) => version).reduce((a, b) => (isOlder(b, a) ? b : a))
}

function newestOf(all: readonly ClusterVersion[]): string {
  return all.map(({ version }) => version).reduce((a, b) => (isOlder(a, b) ? b : a))
}

function isOlder(a: string, b: string): boolean {
  return a.localeCompare(b, 'en', { numeric: true }) < 0
}

const own: ClusterVersion = { version: ownVersion, level: commandLevel }

/** What each node runs that may meet a new command, as far as this one has heard. */
export function runningIn(node: SchedNode): Running[] {
  return node.part.members.map((id) => {
    if (id === node.self) return { node: id, runs: own }
    const peer = node.isAlive(id as NodeId) ? node.peers.get(id as NodeId) : undefined
    const runs = peer && { version: peer.version, level: peer.commandLevel }
    return { node: id, runs }
  })
}

/** What every node agrees to be able to do: what was finalized, else the lowest that is heard. */
export function versionInForce(node: SchedNode): string {
  const finalized = clusterVersionOf(node.resources.table)
  // The directory may not know this node yet, or any.
  const all = [own, ...runningIn(node).flatMap(({ runs }) => runs ?? [])]
  return finalized?.version ?? lowestOf(all)
}
