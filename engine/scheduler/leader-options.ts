// The dependencies that a node provides to a shard's leader scheduler.

import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { Holds } from '#engine/catalog/holds'
import type { ShardReplica } from '#engine/shard/replica'
import type { GroupHandle } from '#raft/host'
import type { ClockQuorum } from './clock-quorum.ts'
import type { ExecutorSession } from './executor-session.ts'
import type { ShardArchive } from './limits/archive-wait.ts'
import type { GrantLimits } from './limits/grant-limits.ts'
import type { ResourceQueues } from './limits/resource-queues.ts'
import type { Proposer } from './proposer.ts'
import type { ScheduleCache } from './schedules/schedule-times.ts'
import type { WorkStealingSource } from './work-stealing.ts'
import type { WorkerMatcher } from './worker-matcher.ts'

/** Slots of the node's executor, shared by its shards. */
export interface Slots {
  /** Takes up to `wanted` slots. */
  reserve(wanted: number): number
  release(count: number): void
}

export interface LeaderSchedulerOptions {
  readonly handle: GroupHandle
  readonly replica: ShardReplica
  readonly proposer: Proposer
  readonly session: ExecutorSession
  readonly clock: Clock
  readonly clocks: ClockQuorum
  readonly slots: Slots
  /** How many schedules the node's shards may step now. Absent: any number. */
  readonly scheduleSteps?: Slots
  /** The session that a node's process uses now; undefined: not known. */
  readonly currentSession: (node: NodeId) => number | undefined
  readonly schedules: ScheduleCache
  /** Whether all nodes know SCHEDULE-12; absent: they do. */
  readonly allowsOwedRuns?: () => boolean
  /** Absent: no workers are served. */
  readonly work?: WorkerMatcher
  /** Absent: other nodes cannot steal work. */
  readonly stealing?: WorkStealingSource
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  /** The pauses in force. */
  readonly holds: Pick<Holds, 'pausedScopeOf' | 'isHeld' | 'nextEndMs'>
  /** Rate and concurrency limits. */
  readonly limits: Omit<GrantLimits, 'waitReasonAt'>
  /** Circuit breakers of hosts; absent: none. */
  readonly hosts?: ResourceQueues
  /** Throttling of concurrency keys; absent: responses never throttle a key. */
  readonly keys?: ResourceQueues
  /** Absent: nothing is archived. */
  readonly archive?: ShardArchive
  /** How long a task of a queue waits until its priority counts one higher. */
  readonly agingMsOf: (namespace: string, queue: string) => number
  /** The feature level in force. If it is absent, the shard's level is never raised. */
  readonly clusterLevel?: () => number
  /** A longer gap between two steps is a stall (LEADER-11). If it is absent, no gap is one. */
  readonly stepGapMsMax?: number | undefined
  /** Runs the scheduler again at this time. */
  readonly wakeAt: (wallMs: number) => void
}
