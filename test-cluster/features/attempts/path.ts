// A path is one way in which an attempt reaches the user's code, such as a webhook or a Python
// worker. Every path implements these types, so that the same test cases (the rows of table.ts) can
// run on all of them.

import type { ClusterNode } from '#cli/local-cluster'
import type { SchedulerClient, TaskInput } from '#sdk'
import { EventLog } from '#test-cluster/interfaces/conformance/event-log'
import type { Outcome } from '#test-cluster/interfaces/conformance/protocol'

export type { Outcome }

/** A `raw` worker calls the worker API directly. A `library` worker uses one of our clients. */
export type Kind = 'webhook' | 'broker' | 'raw' | 'library' | 'exec'

export interface Path {
  readonly name: string
  readonly kind: Kind
  /** Sets up the target for one row. */
  open(place: RowContext): Promise<Target>
}

export interface RowContext {
  readonly node: ClusterNode
  readonly admin: SchedulerClient
  readonly queue: string
  readonly seen: TargetEvents
  readonly needs: WorkerNeeds
}

export interface WorkerNeeds {
  readonly concurrency: number
  readonly leaseTtlMs: number
  /** True if the row stops its worker or depends on its settings, so that it cannot share it. */
  readonly isOwn: boolean
  /** True if the row kills the worker, so that it cannot share the worker's process either. */
  readonly isKilled: boolean
}

export interface Target {
  readonly address: Pick<TaskInput, 'webhook' | 'message' | 'worker' | 'payload'>
  /** Starts a worker, or restarts it after a stop or a kill. Other targets need no start. */
  start?(): Promise<void>
  /** Stops the worker gracefully, with a timeout that expires immediately, and waits for it. */
  stop?(): Promise<void>
  /** Simulates a crash: connections are cut and nothing more is reported. */
  kill(): Promise<void> | void
  close(): Promise<void> | void
}

/** One call of a handler. It keeps running until `finish`, even if it is asked to stop. */
export interface Run {
  readonly taskId: string
  readonly attempt: number
  /** Whether this is the task's last attempt, or undefined if the path does not report that. */
  readonly isLast: boolean | undefined
  readonly finish: (outcome: Outcome) => Promise<unknown> | void
}

/** Records the events at a row's target. */
export class TargetEvents {
  readonly runs = new EventLog<Run>()
  /** Requests to stop. A closed connection and a signal have no cause. */
  readonly stops = new EventLog<{ readonly run: Run; readonly cause?: string | undefined }>()
  /** The worker's log lines and the warnings that it received. */
  readonly logLines = new EventLog<string>()
}
