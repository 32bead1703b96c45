// The parts with which a shard's leader decides which due tasks start.

import type { Clock } from '#base/clock'
import type { ActivePauses } from '#engine/catalog/active-pauses'
import type { Slots } from '#engine/kernel/load/dispatch-window'
import type { ShardReplica } from '#engine/shard/replica'
import type { ExecutorSession } from './executors/executor-session.ts'
import type { NodeHandshakes } from './admissions/handshake-waits.ts'
import type { WaitingTasks } from './lines/waiting-tasks.ts'
import type { Overflow } from './memory/overflow.ts'
import type { LaneTurns } from './slots/lane-turns.ts'
import type { ShardArchive } from './pass/archive-wait.ts'
import type { ShardLimits } from './limits/shard-limits.ts'
import type { BreakerQueues } from './admissions/breaker-queues.ts'
import type { WorkStealingSource } from './executors/work-stealing.ts'
import type { WorkerMatcher } from './workers/worker-matcher.ts'

export interface DispatchOptions {
  readonly replica: ShardReplica
  readonly session: ExecutorSession
  readonly clock: Clock
  /** A lease needs room in the node's dispatch window, in its slow start and in its executor. */
  readonly slots: Slots
  /** The turns at `slots` that the node's shards share. */
  readonly slotTurns: LaneTurns
  /** Matches due tasks with pull workers. */
  readonly work: WorkerMatcher
  /** Hands due tasks to other nodes with free slots. */
  readonly stealing: WorkStealingSource
  /** The pauses in force. */
  readonly pauses: Pick<
    ActivePauses,
    'pausedScopeOf' | 'isPaused' | 'isPausedOnPurpose' | 'nextEndMs' | 'stopsSchedules'
  >
  /** The lines of the tasks that wait for a worker or a permit. */
  readonly waiting: WaitingTasks
  /** Holds back the tasks for whose lines the node has no memory. */
  readonly overflow: Overflow
  /** Rate and concurrency limits. */
  readonly limits: ShardLimits
  /** The hosts' connection limits and circuit breakers. */
  readonly hosts: BreakerQueues
  /**
   * Slows down the tasks of a concurrency key after a receiver has asked for fewer requests, for
   * example with HTTP 429.
   */
  readonly keys: BreakerQueues
  /** If this is absent, no task waits for a TLS handshake before it is leased. */
  readonly handshakes?: NodeHandshakes | undefined
  /** The log archive of continuous backup. */
  readonly archive: ShardArchive
  /** Returns how long a task in this queue must wait for its priority to rise by one. */
  readonly agingMsOf: (namespace: string, queue: string) => number
  /** Runs the scheduler soon. */
  readonly requestPass: () => void
  /** Runs the scheduler again at this time. */
  readonly wakeAt: (wallMs: number) => void
}
