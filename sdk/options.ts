// Options of a client and of a call, with their defaults.

import { invalidArgument } from './errors.ts'
import { policyOf, type RetryPolicy } from './call-retry-policy.ts'
import type { SecurityOptions } from './security.ts'
import { elsewhere, shape } from './shape.ts'
import { createWarningEmitter, type Warning } from './warnings.ts'

export interface SchedulerClientOptions extends SecurityOptions {
  /** `host:port` of some nodes; one is enough to find the others, two survive its loss. */
  readonly endpoints: readonly string[]
  /** Used by calls that give none. Default `default`. */
  readonly namespace?: string
  /** Used by calls that give none; includes retries and backoff. Default 10,000. */
  readonly deadlineMs?: number
  /** After this long without a response, retries elsewhere with twice the time. Default 4,000. */
  readonly attemptTimeoutMs?: number
  /** Sends the tasks, or schedules, created in one event-loop turn together. Default true. */
  readonly autoBatch?: boolean
  readonly batch?: Partial<BatchLimits>
  readonly retry?: Partial<RetryPolicy>
  /** Gets the warnings of calls that succeed. Default: Node prints each text once. */
  readonly onWarning?: (warning: Warning) => void
}

export interface CallOptions {
  /** For the whole call, at most a day. Default: the client's. */
  readonly deadlineMs?: number
  /** Ends the call; it rejects with the code `CANCELLED`. */
  readonly signal?: AbortSignal
  /** The idempotency key of a write: a repeated call has no second effect. Default: a new one. */
  readonly requestId?: string
}

export interface BatchLimits {
  /** Tasks in one batch. Default 500. */
  readonly tasksMax: number
  /** Rough bytes of one batch. Default 2 MiB. */
  readonly bytesMax: number
  /** Full batches in flight per node; small batches count as a fraction. Default 4. */
  readonly inFlightMax: number
  /**
   * The longest time that a batch keeps growing behind one in flight. The default is 5 for tasks,
   * and 50 for schedules.
   */
  readonly growMsMax: number
  /** Pending `createTask` calls; more are refused with `OVERLOADED`. Default 10,000. */
  readonly queuedTasksMax: number
}

export const defaultBatchLimits: BatchLimits = {
  tasksMax: 500,
  bytesMax: 2 * 1024 * 1024,
  inFlightMax: 4,
  growMsMax: 5,
  queuedTasksMax: 10_000,
}

/**
 * A batch of schedules touches many shards, and takes several times as long as one of tasks. If
 * the next one stopped growing much sooner, concurrent callers would drift into ever smaller
 * batches, each with log entries of its own.
 */
const scheduleGrowMsDefault = 50

/**
 * Longer ones are refused. Timers overflow at 2^31 ms, and from 99,999,999 ms on the header that
 * carries a deadline may have nine digits, of which servers read eight: the call ends at once.
 */
export const deadlineMsMax = 24 * 3_600_000

export function checkedDeadlineMs(deadlineMs: number): number {
  if (deadlineMs > 0 && deadlineMs <= deadlineMsMax) return deadlineMs
  throw invalidArgument('deadlineMs', `must be above 0 and at most ${deadlineMsMax}`)
}

/** The client's options with the defaults filled in. */
export type ClientSettings = Readonly<ReturnType<typeof settingsOf>>

export function settingsOf(options: SchedulerClientOptions) {
  checkNames(options, '')
  return {
    namespace: options.namespace || 'default',
    deadlineMs: checkedDeadlineMs(options.deadlineMs ?? 10_000),
    attemptTimeoutMs: options.attemptTimeoutMs ?? 4_000,
    limits: { ...defaultBatchLimits, ...options.batch },
    scheduleGrowMsMax: options.batch?.growMsMax ?? scheduleGrowMsDefault,
    retry: policyOf(options.retry),
    onWarning: options.onWarning ?? createWarningEmitter(),
  }
}

export const securityFields = { tls: elsewhere, apiKey: elsewhere, credentials: elsewhere }

const checkNames = shape<SchedulerClientOptions>({
  ...securityFields,
  endpoints: elsewhere,
  namespace: elsewhere,
  deadlineMs: elsewhere,
  attemptTimeoutMs: elsewhere,
  autoBatch: elsewhere,
  batch: elsewhere,
  retry: elsewhere,
  onWarning: elsewhere,
})
