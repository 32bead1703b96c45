// The options and results of the calls on queues.

import type { ChangeOptions, PageOptions } from '../calls/client-types.ts'
import type { Queue, TaskFilterOptions } from '../generated/types.ts'
import type { PauseOptions } from './schedule-types.ts'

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
