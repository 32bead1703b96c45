// The dependencies that a node provides to a shard's leader scheduler.

import type { DispatchOptions } from '#engine/dispatch/dispatch-options'
import type { NodeId } from '#base/brand'
import type { Slots } from '#engine/kernel/load/dispatch-window'
import type { RaftGroupHandle } from '#raft/host'
import type { AuditOptions } from '#engine/dispatch/pass/auditor'
import type { ClockQuorum } from './clock-quorum.ts'
import type { Proposer } from './proposer.ts'
import type { ScheduleCache } from './schedules/schedule-times.ts'
import type { RetentionView } from './schedules/stored-retention.ts'

export interface LeaderSchedulerOptions extends DispatchOptions, AuditOptions {
  readonly handle: RaftGroupHandle
  readonly proposer: Proposer
  readonly clocks: ClockQuorum
  /** Limits how many schedules the node's shards advance at once. */
  readonly scheduleSteps: Slots
  /** Returns the executor session of a node's current process, or undefined if it is not known. */
  readonly currentSession: (node: NodeId) => number | undefined
  readonly schedules: ScheduleCache
  readonly queues?: RetentionView
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  /** Returns the cluster's feature level. */
  readonly clusterLevel: () => number
  /** The leader starts no work until its shard has this feature level (MIGRATION-4). */
  readonly minimumLevel: number
  /**
   * A longer gap between two scheduler passes is treated as a stall of the leader, which does not
   * count against sessions (LEADER-11).
   */
  readonly passGapMsMax: number
}
