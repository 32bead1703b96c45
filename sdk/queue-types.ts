// The SDK's types for queues and their keys. Times are Dates, durations are milliseconds.

import type { ChangeOptions, PageOptions } from './client-types.ts'
import type { PauseOptions, SchedulePause } from './schedule-types.ts'
import type { TaskFilterOptions } from './task-filter.ts'
import type { JitterInput, RetryInput, RetryPolicyOfTask, TaskState } from './task-types.ts'
import type { ResourceFields } from './wire-values.ts'

/** A cluster-wide limit. A field that is omitted or 0 is unlimited. */
export interface Limit {
  /** Attempts; 0.5 is one every two seconds. */
  readonly perSecond?: number
  /** Attempts that may start at once after an idle period. Default: one second's worth. */
  readonly burst?: number
  /** Concurrent attempts. */
  readonly concurrency?: number
}

export interface Retention {
  readonly maxAgeMs?: number
  readonly maxCount?: number
  /** Overrides `maxAgeMs` for some states. */
  readonly maxAgeMsByState?: Readonly<Partial<Record<TaskState, number>>>
}

export interface DeadLetterSettings {
  readonly retentionMs?: number
  readonly maxCount?: number
  /** The behaviour once `maxCount` is reached. Default DROP_OLDEST. */
  readonly onFull?: 'DROP_OLDEST' | 'STOP_DISPATCH'
  /** FAILED tasks are kept like others, and are not listed as dead letters. */
  readonly disabled?: boolean
}

/** Defaults for the queue's tasks, and the limits that they share. */
export interface QueueSettings {
  readonly description?: string
  readonly labels?: Readonly<Record<string, string>>
  readonly limit?: Limit
  /** The limit of each concurrency key that has no override. */
  readonly keyLimit?: Limit
  readonly retry?: RetryInput
  readonly attemptTimeoutMs?: number
  readonly startDeadlineMs?: number
  readonly jitter?: JitterInput
  readonly retention?: Retention
  readonly deadLetters?: DeadLetterSettings
  /** The time to ramp up to the full rate after an idle period. */
  readonly slowStartMs?: number
  /** The maximum of unfinished tasks; more are refused. */
  readonly maxTasks?: number
  /** A waiting task gains one priority level after this time. */
  readonly priorityAgingMs?: number
  /** A task that has been due for longer raises the event TASK_OVERDUE. */
  readonly overdueAfterMs?: number
}

export interface QueueInput extends QueueSettings {
  readonly queueId: string
  /** Default: the client's. */
  readonly namespace?: string
}

export interface Queue extends ResourceFields {
  readonly queueId: string
  readonly labels: Readonly<Record<string, string>>
  readonly state: 'RUNNING' | 'PAUSED' | 'DRAINING'
  readonly pause: SchedulePause | undefined
  /** Set while the queue refuses new tasks: why and since when. */
  readonly drain: SchedulePause | undefined
  readonly limit: Limit | undefined
  readonly keyLimit: Limit | undefined
  readonly retry: RetryPolicyOfTask | undefined
  readonly attemptTimeoutMs: number | undefined
  readonly startDeadlineMs: number | undefined
  readonly jitter: JitterInput | undefined
  readonly retention: Retention | undefined
  readonly deadLetters: DeadLetterSettings | undefined
  readonly slowStartMs: number | undefined
  /** 0: no bound. */
  readonly maxTasks: number
  readonly priorityAgingMs: number | undefined
  readonly overdueAfterMs: number | undefined
}

export interface QueueStats {
  readonly pendingCount: number
  readonly readyCount: number
  readonly inFlightCount: number
  readonly retryingCount: number
  readonly deadLetterCount: number
  readonly oldestReadyTime: Date | undefined
  /** Attempts per second, over the last minute. */
  readonly dispatchRate: number
  readonly failureRate: number
  readonly latencyMsP50: number | undefined
  readonly latencyMsP99: number | undefined
  /** Why ready tasks wait: `QUEUE_PAUSED`, `KEY_RATE`, `NO_WORKER`, … */
  readonly blockedBy: readonly string[]
  readonly workerCount: number
  readonly workerCredits: number
}

/** A concurrency key: its tasks are limited and paused together. */
export interface QueueKey {
  readonly key: string
  readonly limit: Limit | undefined
  readonly weight: number
  readonly pause: SchedulePause | undefined
  readonly readyCount: number
  readonly inFlightCount: number
  readonly pendingCount: number
  readonly throttledUntil: Date | undefined
}

export interface ListQueuesOptions extends PageOptions {
  readonly labelSelector?: string
  readonly prefix?: string
  readonly states?: readonly Queue['state'][]
}

export interface QueueChangeOptions extends ChangeOptions {}

export interface DrainQueueOptions extends QueueChangeOptions {
  readonly reason?: string
}

export interface DrainedQueue {
  readonly queue: Queue
  /** Up to 5 of the schedules that still send runs to the queue. */
  readonly scheduleIds: readonly string[]
}

export interface PauseQueueOptions extends PauseOptions {}

/** Selects dead letters, of one queue or of all. */
export interface DeadLetterFilter extends TaskFilterOptions {
  readonly queue?: string
}
