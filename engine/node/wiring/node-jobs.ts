// Lists the background jobs of a node. Jobs that are due at the same tick start in this order.

import {
  type MembershipDriver,
  reconcileEveryMs,
} from '#engine/cluster/membership/membership-driver'
import type { Propose } from '#engine/cluster/metadata/metadata-machine'
import { createRecoveryReportJob } from '#engine/cluster/recovery/recovery-order'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { LeaderWork } from './metadata-wiring.ts'
import { createNewTablesJob } from '../health/scrub.ts'
import type { ReplicaManager } from '../replicas/replica-manager.ts'
import { createRestoreReportJob } from './restored-start.ts'
import type { NodeParts } from '../replicas/shard-set.ts'
import type { SpaceReclaimer } from '../replicas/space-reclaimer.ts'

interface Node extends NodeParts {
  readonly reclaimer: SpaceReclaimer
  readonly replicas: ReplicaManager
  readonly members: MembershipDriver
  readonly propose: Propose
  readonly isReady: boolean
  announceIfReady(): Promise<void>
}

export function listNodeJobs(node: Node, leaderWork: LeaderWork): BackgroundJob[] {
  const { store, metadata, shards } = node
  const reconcileMembers = (): void =>
    node.members.reconcile([metadata.handle, ...shards.handles()])
  return [
    {
      // A store failure must stop the node even if the code that ran into it caught the error and
      // continued (STORAGE-8).
      name: 'stop if the store has failed',
      isEnabled: () => store.failure !== undefined,
      run: () => node.onFatal(store.failure),
    },
    ...metadata.backgroundJobs(),
    ...leaderWork.jobs,
    ...node.replicas.backgroundJobs(),
    createRecoveryReportJob(node),
    createRestoreReportJob(node),
    ...node.archiver.backgroundJobs(),
    {
      name: 'reconcile memberships',
      everyMs: reconcileEveryMs,
      run: reconcileMembers,
    },
    {
      // A move has several steps, and each would otherwise wait for the next of those checks.
      name: 'advance moves',
      isEnabled: () => (metadata.state.leaving?.length ?? 0) > 0,
      run: reconcileMembers,
    },
    ...shards.backgroundJobs(),
    ...shards.history.backgroundJobs(node.background),
    ...node.diskSpace.backgroundJobs(),
    ...node.withdrawal.backgroundJobs(),
    ...node.reclaimer.backgroundJobs(),
    ...node.scrubber.backgroundJobs(),
    createNewTablesJob(store),
    { name: 'forget unreachable hosts', everyMs: 1_000, run: () => shards.egress.prune() },
    { name: 'drop abandoned relays', everyMs: 1_000, run: () => shards.relays.prune() },
    ...node.health.backgroundJobs(),
    ...node.health.memory.backgroundJobs(node.environment.measureMemory),
    ...node.leaderships.backgroundJobs(),
    {
      name: 'announce readiness',
      isEnabled: () => !node.isReady,
      run: () => node.announceIfReady(),
    },
  ]
}
