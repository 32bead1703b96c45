// Options of a client and of a call, with their defaults.

import { guardCallback } from '../base/callbacks.ts'
import { invalidArgument } from '../base/errors.ts'
import { defaultRetryPolicy, resolveRetryPolicy, type RetryPolicy } from './call-retry-policy.ts'
import type { SecurityOptions } from './security.ts'
import { elsewhere, shape } from '../base/shape.ts'
import { createWarningEmitter, type Warning } from '../base/warnings.ts'
import { nested, onlyNames } from '../base/option-names.ts'

export interface SchedulerClientOptions extends SecurityOptions {
  /**
   * The addresses of some nodes. Each is the URL of an admin port, such as `http://10.0.0.1:7402`,
   * or the `host:port` of a gRPC port. The client discovers the other nodes from any of them. List
   * at least two, so that it can start while one is down.
   */
  readonly endpoints: readonly string[]
  /** The namespace for calls that do not specify one. Defaults to `default`. */
  readonly namespace?: string
  /**
   * The time limit for calls that do not specify one, including all retries and backoff. Defaults
   * to 10,000.
   */
  readonly deadlineMs?: number
  /**
   * How long to wait for a node's response before retrying on another node. The limit doubles after
   * each timeout. Defaults to 4,000.
   */
  readonly attemptTimeoutMs?: number
  /**
   * Whether tasks or schedules that are created in the same event-loop turn are sent in one
   * request. Defaults to true.
   */
  readonly autoBatch?: boolean
  /** Overrides the limits on batches. Omitted fields keep their defaults. */
  readonly batch?: Partial<BatchLimits>
  /** Overrides how failed calls are retried. Omitted fields keep their defaults. */
  readonly retry?: Partial<RetryPolicy>
  /**
   * Receives the warnings that the server returns with successful calls. By default, each distinct
   * warning is printed once as a Node.js warning.
   */
  readonly onWarning?: (warning: Warning) => void
}

export interface CallOptions {
  /**
   * The time limit for this call, including retries. It can be at most a day. Defaults to the
   * client's `deadlineMs`.
   */
  readonly deadlineMs?: number
  /** Aborting this signal makes the call reject with the code `CANCELLED`. */
  readonly signal?: AbortSignal
  /**
   * An id that makes a write safe to repeat: a second call with the same id has no further effect.
   * Set it if your own code retries the call. By default a new id is generated.
   */
  readonly requestId?: string
}

export interface BatchLimits {
  /** The maximum number of tasks in one batch. Defaults to 500. */
  readonly tasksMax: number
  /** The approximate maximum size of one batch, in bytes. Defaults to 768 KiB. */
  readonly bytesMax: number
  /**
   * The maximum number of full batches in flight to each node. Smaller batches count as a fraction.
   * Defaults to 4.
   */
  readonly inFlightMax: number
  /**
   * How long a batch may keep collecting items while an earlier batch is in flight, in
   * milliseconds. Defaults to 5 for tasks, and 50 for schedules.
   */
  readonly growMsMax: number
  /**
   * The maximum number of pending `createTask` calls. Further calls are rejected with `OVERLOADED`.
   * Defaults to 10,000.
   */
  readonly queuedTasksMax: number
}

export const defaultBatchLimits: BatchLimits = {
  tasksMax: 500,
  // By default, nginx refuses a request of more than 1 MiB.
  bytesMax: 768 * 1024,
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
 * The longest deadline that is accepted. Timers overflow at 2^31 ms. Also, from 99,999,999 ms on,
 * gRPC's timeout header may have nine digits, and a server that reads only eight would end the call
 * at once.
 */
export const deadlineMsMax = 24 * 3_600_000

export function checkedDeadlineMs(deadlineMs: number): number {
  if (deadlineMs > 0 && deadlineMs <= deadlineMsMax) return deadlineMs
  throw invalidArgument('deadlineMs', `must be above 0 and at most ${deadlineMsMax}`)
}

/** The client's options with the defaults filled in. */
export type ClientSettings = Readonly<ReturnType<typeof resolveClientSettings>>

export function resolveClientSettings(options: SchedulerClientOptions) {
  checkNames(options, '')
  return {
    namespace: options.namespace || 'default',
    deadlineMs: checkedDeadlineMs(options.deadlineMs ?? 10_000),
    attemptTimeoutMs: options.attemptTimeoutMs ?? 4_000,
    limits: { ...defaultBatchLimits, ...options.batch },
    scheduleGrowMsMax: options.batch?.growMsMax ?? scheduleGrowMsDefault,
    retry: resolveRetryPolicy(options.retry),
    onWarning: guardCallback('onWarning', options.onWarning ?? createWarningEmitter()),
  }
}

const tlsFields = onlyNames(
  'authority',
  'certificate',
  'key',
  'authorityFile',
  'certificateFile',
  'keyFile',
)

export const securityFields = { tls: nested(tlsFields), apiKey: elsewhere, credentials: elsewhere }

const checkNames = shape<SchedulerClientOptions>({
  ...securityFields,
  endpoints: elsewhere,
  namespace: elsewhere,
  deadlineMs: elsewhere,
  attemptTimeoutMs: elsewhere,
  autoBatch: elsewhere,
  batch: nested(onlyNames(...Object.keys(defaultBatchLimits))),
  retry: nested(onlyNames(...Object.keys(defaultRetryPolicy))),
  onWarning: elsewhere,
})
