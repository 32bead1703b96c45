// A path is one way in which an attempt reaches the code that does its work. The table's rows see
// every path through these types.

import type { ClusterNode } from '#cli/local-cluster'
import type { SchedulerClient, TaskInput } from '#sdk'
import { EventLog } from '../../clients/conformance/event-log.ts'
import type { Outcome } from '../../clients/conformance/protocol.ts'

export type { Outcome }

/** `raw` speaks the workers' API itself, `library` through one of our clients. */
export type Kind = 'webhook' | 'broker' | 'raw' | 'library' | 'exec'

export interface Path {
  readonly name: string
  readonly kind: Kind
  /** For one row. */
  open(place: Place): Promise<Target>
}

export interface Place {
  readonly node: ClusterNode
  readonly admin: SchedulerClient
  readonly queue: string
  readonly seen: Seen
  readonly needs: WorkerNeeds
}

export interface WorkerNeeds {
  readonly concurrency: number
  readonly leaseTtlMs: number
  /** The row stops its worker, or depends on its settings, so no other row can share it. */
  readonly isOwn: boolean
  /** Nor its process. */
  readonly isKilled: boolean
}

export interface Target {
  readonly address: Pick<TaskInput, 'webhook' | 'message' | 'worker' | 'payload'>
  /** Starts a worker, also after a stop or a kill. Other targets are always there. */
  start?(): Promise<void>
  /** A graceful stop whose time is up at once. Resolves when the worker has stopped. */
  stop?(): Promise<void>
  /** As a crash: connections are cut, and nothing more is said. */
  kill(): Promise<void> | void
  close(): Promise<void> | void
}

/** One call of a handler. It goes on, whatever it is told, until `finish`. */
export interface Run {
  readonly taskId: string
  readonly attempt: number
  /** Undefined: the path does not say. */
  readonly isLast: boolean | undefined
  readonly finish: (outcome: Outcome) => Promise<unknown> | void
}

/** What has happened at a row's target. */
export class Seen {
  readonly runs = new EventLog<Run>()
  /** Requests to stop. A closed connection and a signal have no cause. */
  readonly stops = new EventLog<{ readonly run: Run; readonly cause?: string | undefined }>()
  /** What a worker has logged, or was warned of. */
  readonly said = new EventLog<string>()
}
