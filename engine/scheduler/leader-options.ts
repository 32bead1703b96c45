// The dependencies that a node provides to a shard's leader scheduler.

import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { Holds } from '#engine/catalog/holds'
import type { Slots } from '#engine/kernel/load/dispatch-window'
import type { ShardReplica } from '#engine/shard/replica'
import type { RaftGroupHandle } from '#raft/host'
import type { AuditOptions } from './auditor.ts'
import type { ClockQuorum } from './clock-quorum.ts'
import type { ExecutorSession } from './executor-session.ts'
import type { NodeHandshakes } from './limits/handshake-waits.ts'
import type { LaneTurns } from './limits/lane-turns.ts'
import type { ShardArchive } from './limits/archive-wait.ts'
import type { ShardLimits } from './limits/shard-limits.ts'
import type { ResourceQueues } from './limits/resource-queues.ts'
import type { Proposer } from './proposer.ts'
import type { ScheduleCache } from './schedules/schedule-times.ts'
import type { WorkStealingSource } from './work-stealing.ts'
import type { WorkerMatcher } from './worker-matcher.ts'

export interface LeaderSchedulerOptions extends AuditOptions {
  readonly handle: RaftGroupHandle
  readonly replica: ShardReplica
  readonly proposer: Proposer
  readonly session: ExecutorSession
  readonly clock: Clock
  readonly clocks: ClockQuorum
  /** A lease needs room in the node's dispatch window, in its slow start and in its executor. */
  readonly slots: Slots
  /** The turns at `slots` that the node's shards share. */
  readonly slotTurns: LaneTurns
  /** Limits how many schedules the node's shards advance at once. */
  readonly scheduleSteps: Slots
  /** Returns the executor session of a node's current process, or undefined if it is not known. */
  readonly currentSession: (node: NodeId) => number | undefined
  readonly schedules: ScheduleCache
  /** Returns whether all nodes support queuing a schedule's piled-up runs (SCHEDULE-12). */
  readonly allowsOwedRuns: () => boolean
  /** Matches due tasks with pull workers. */
  readonly work: WorkerMatcher
  /** Hands due tasks to other nodes with free slots. */
  readonly stealing: WorkStealingSource
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  /** The pauses in force. */
  readonly holds: Pick<Holds, 'pausedScopeOf' | 'isHeld' | 'nextEndMs' | 'stopsSchedules'>
  /** Rate and concurrency limits. */
  readonly limits: ShardLimits
  /** The hosts' connection limits and circuit breakers. */
  readonly hosts: ResourceQueues
  /**
   * Slows down the tasks of a concurrency key after a receiver has asked for fewer requests, for
   * example with HTTP 429.
   */
  readonly keys: ResourceQueues
  /** If this is absent, no task waits for a TLS handshake before it is leased. */
  readonly handshakes?: NodeHandshakes | undefined
  /** The log archive of continuous backup. */
  readonly archive: ShardArchive
  /** Returns how long a task in this queue must wait for its priority to rise by one. */
  readonly agingMsOf: (namespace: string, queue: string) => number
  /** Returns the cluster's feature level. */
  readonly clusterLevel: () => number
  /**
   * A longer gap between two scheduler steps is treated as a stall of the leader, which does not
   * count against sessions (LEADER-11).
   */
  readonly stepGapMsMax: number
  /** Runs the scheduler again at this time. */
  readonly wakeAt: (wallMs: number) => void
}
