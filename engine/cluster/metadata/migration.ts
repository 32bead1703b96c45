// Raises the data of an older release to `minimumLevel`, below which this build does no work.
//
// Nothing is rewritten. The migration is one entry in the metadata log, which records 0.12.0 as the
// version in force, just as finalizing that release would have done. Each shard's leader then
// raises its shard (engine/leader/level-plan.ts). Until that entry commits, a node is "migrating":
// its replicas take part in Raft, but it refuses applications and hands over its leaderships.
//   MIGRATION-1. A migrating node starts no work, and writes nothing that the cluster's own release
//       cannot read. So whoever started it by mistake can put the old release back.
//   MIGRATION-2. The entry is proposed only once every node runs a version after `minimumVersion`.
//       While a node runs 0.12.0 itself, its operator may still want to roll back, so only
//       `cluster finalize` may end that possibility.
//   MIGRATION-3. The migration enables nothing above `minimumLevel`.

import { putClusterVersion } from '#engine/catalog/cluster-version'
import { type BackgroundJob, retryAtNextRun } from '#engine/kernel/background/scheduler'
import { SchedulerError } from '#engine/kernel/errors'
import { isOlder, version } from '#engine/kernel/version'
import type { MetadataClient } from './metadata-client.ts'
import { minimumVersion, versionInForce } from './version-in-force.ts'

const commitTimeoutMs = 5_000
/** The nodes of a cluster start some seconds apart, which is no reason for a warning. */
const warnAfterMs = 5_000
const warnEveryMs = 60_000

/** A node whose data still counts, and what this node has heard from it. */
export interface Member {
  readonly node: number
  /** It is undefined if the node does not answer. */
  readonly version: string | undefined
}

interface MigrationOptions {
  readonly client: MetadataClient
  /** Whether this node leads the metadata group. */
  readonly leads: () => boolean
  readonly listMembers: () => readonly Member[]
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class Migration {
  readonly #options: MigrationOptions
  /** A cluster's version never goes back, so the metadata need not be read for every call. */
  #isDone = false

  constructor(options: MigrationOptions) {
    this.#options = options
  }

  /** It is false while this node knows no topology, because a new cluster needs no migration. */
  get isPending(): boolean {
    if (this.#isDone) return false
    const { topology, table } = this.#options.client
    if (topology.clusterName === '') return false
    this.#isDone = versionInForce(topology, table).level >= minimumVersion.level
    return !this.#isDone
  }

  /** Says why this node does no work, and what the operator can do about it. */
  explain(): string {
    const { client, listMembers } = this.#options
    const used = versionInForce(client.topology, client.table).version
    const advice = adviseOperator(listMembers())
    return `it serves nothing until the data of ${used} has been migrated: ${advice}`
  }

  /** Builds an error after which every released client tries again, also at other nodes. */
  buildRefusal(self: number): SchedulerError {
    return new SchedulerError('NO_LEADER', `node ${self}: ${this.explain()}`, { retryAfterMs: 200 })
  }

  backgroundJobs(): BackgroundJob[] {
    const { leads, listMembers, warn } = this.#options
    return [
      {
        name: 'migrate the data of an older release',
        isEnabled: () => this.isPending && leads() && listMembers().every(isUpgraded),
        run: () => this.#commit().catch(retryAtNextRun),
      },
      {
        name: 'say what the migration waits for',
        firstAfterMs: warnAfterMs,
        everyMs: warnEveryMs,
        isEnabled: () => this.isPending,
        run: () => warn(`this node is not ready: ${this.explain()}`, {}),
      },
    ]
  }

  async #commit(): Promise<void> {
    const { client, listMembers } = this.#options
    // A new leader may not have applied the entry that finalized an upgrade, or added a node.
    await client.refresh(commitTimeoutMs)
    if (!this.isPending || !listMembers().every(isUpgraded)) return
    const changes = [putClusterVersion(client.table, minimumVersion)]
    await client.change({ changes, requestHash: 0, atMs: client.wallMs() }, commitTimeoutMs)
  }
}

function isUpgraded(member: Member): boolean {
  return member.version !== undefined && isOlder(minimumVersion.version, member.version)
}

/** Names the step that lets the migration commit, and the way back. */
export function adviseOperator(members: readonly Member[]): string {
  const select = (matches: (its: string | undefined) => boolean): string =>
    members.flatMap((member) => (matches(member.version) ? member.node : [])).join(', ')
  const tooOld = select((its) => its !== undefined && isOlder(its, minimumVersion.version))
  const silent = select((its) => its === undefined)
  const unfinalized = select((its) => its === minimumVersion.version)
  const steps = [
    tooOld && `stop node ${tooOld}, and start ${version} there`,
    silent && `start node ${silent}`,
    // The version of a refused node is remembered after it has died.
    (tooOld || silent) && 'run "schedctl node remove --force" for each node that is gone for good',
    unfinalized && `run "schedctl cluster finalize --to ${minimumVersion.version}"`,
  ].filter((step) => step !== '')
  if (steps.length === 0) return 'that happens by itself once the metadata group has a leader'
  return `${steps.join('; ')}. Until then, you can also put the earlier version back`
}
