// The dependencies that a node provides to a shard's leader scheduler.

import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { Holds } from '#engine/catalog/holds'
import type { ShardReplica } from '#engine/shard/replica'
import type { RaftGroupHandle } from '#raft/host'
import type { ClockQuorum } from './clock-quorum.ts'
import type { ExecutorSession } from './executor-session.ts'
import type { LaneTurns } from './limits/lane-turns.ts'
import type { ShardArchive } from './limits/archive-wait.ts'
import type { ShardLimits } from './limits/shard-limits.ts'
import type { ResourceQueues } from './limits/resource-queues.ts'
import type { Proposer } from './proposer.ts'
import type { ScheduleCache } from './schedules/schedule-times.ts'
import type { WorkStealingSource } from './work-stealing.ts'
import type { WorkerMatcher } from './worker-matcher.ts'

/** A pool of capacity that the node's shards share, such as the executor's slots for attempts. */
export interface Slots {
  /** Takes up to `wanted` slots, and returns how many it got. */
  reserve(wanted: number): number
  release(count: number): void
}

export interface LeaderSchedulerOptions {
  readonly handle: RaftGroupHandle
  readonly replica: ShardReplica
  readonly proposer: Proposer
  readonly session: ExecutorSession
  readonly clock: Clock
  readonly clocks: ClockQuorum
  readonly slots: Slots
  /** The turns at `slots` that the node's shards share. By default the shard has its own. */
  readonly slotTurns?: LaneTurns
  /** Limits how many schedules the node's shards advance at once. By default there is no limit. */
  readonly scheduleSteps?: Slots
  /** Returns the executor session of a node's current process, or undefined if it is not known. */
  readonly currentSession: (node: NodeId) => number | undefined
  readonly schedules: ScheduleCache
  /**
   * Returns whether all nodes support queuing a schedule's piled-up runs (SCHEDULE-12). The
   * default is true.
   */
  readonly allowsOwedRuns?: () => boolean
  /** Matches due tasks with pull workers. If it is absent, no workers are served. */
  readonly work?: WorkerMatcher
  /** Hands due tasks to other nodes with free slots. If it is absent, they cannot steal work. */
  readonly stealing?: WorkStealingSource
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  /** The pauses in force. */
  readonly holds: Pick<Holds, 'pausedScopeOf' | 'isHeld' | 'nextEndMs'>
  /** Rate and concurrency limits. */
  readonly limits: ShardLimits
  /** The hosts' connection limits and circuit breakers. If this is absent, there are none. */
  readonly hosts?: ResourceQueues
  /**
   * Slows down the tasks of a concurrency key after a receiver has asked for fewer requests, for
   * example with HTTP 429. If this option is absent, such a response does not affect the key.
   */
  readonly keys?: ResourceQueues
  /** The log archive of continuous backup. If it is absent, no task waits for the archive. */
  readonly archive?: ShardArchive
  /** Returns how long a task in this queue must wait for its priority to rise by one. */
  readonly agingMsOf: (namespace: string, queue: string) => number
  /** Returns the cluster's feature level. If this is absent, the shard's level is never raised. */
  readonly clusterLevel?: () => number
  /**
   * A longer gap between two scheduler steps is treated as a stall of the leader, which does not
   * count against sessions (LEADER-11). By default no gap is a stall.
   */
  readonly stepGapMsMax?: number | undefined
  /** Runs the scheduler again at this time. */
  readonly wakeAt: (wallMs: number) => void
}
