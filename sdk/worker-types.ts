// The types of a worker's handlers and options.

import type { SchedulerClient } from './client.ts'
import type { SchedulerError } from './errors.ts'
import type { Task } from './generated/types.ts'
import type { SecurityOptions } from './security.ts'

/** A task that is to be run now. */
export interface WorkerTask<Payload = unknown> extends Omit<Task, 'payload'> {
  /** JSON as its value, `text/…` as a string, anything else as bytes, by `contentType`. */
  readonly payload: Payload
  /** The undecoded payload. */
  readonly payloadBytes: Uint8Array
}

/** The context of one attempt. */
export interface WorkerContext {
  /**
   * Stop when it fires: the task was cancelled, took too long, or may soon be another worker's. Its
   * reason is an {@link AttemptAborted}. Pass it on to whatever waits: `fetch(url, { signal })`.
   * A handler that has read this property and returns after it has fired has not succeeded, unless
   * the cause is `REPLACED`.
   */
  readonly signal: AbortSignal
  /** From 1. */
  readonly attemptNumber: number
  /** A failure ends the task. False promises no other attempt: the task may grow too old for it. */
  readonly lastAttempt: boolean
  /** The same for all attempts of a task; use it to deduplicate side effects. */
  readonly idempotencyKey: string
  /**
   * Rises with every attempt. A store that remembers the highest token it has seen can refuse late
   * writes from an attempt that was presumed dead.
   */
  readonly fencingToken: number
  /** The attempt's W3C trace context, if any. With OpenTelemetry set up it is active already. */
  readonly traceContext?: { readonly traceparent: string; readonly tracestate: string } | undefined
  /** Reports progress, up to 1 KiB: text, or anything else as JSON. Leases last without it. */
  readonly heartbeat: (progress: string | number | object) => void
  /** Replaces the attempt's progress. Cheap: at most one report a second is sent. */
  readonly progress: (progress: Progress) => void
  /** The attempt's log on the server, which keeps the last 200 lines. Never throws or blocks. */
  readonly log: Log
}

export interface Progress {
  readonly done?: number
  readonly total?: number
  /** Up to 1 KiB. */
  readonly message?: string
}

/** Written after the message as `key=value`. */
export type LogFields = Readonly<Record<string, unknown>> | Error

export type Log = Readonly<
  Record<'debug' | 'info' | 'warning' | 'error', (message: string, fields?: LogFields) => void>
>

/**
 * Runs one attempt. The return value (text, bytes, JSON or a `fetch` response) is the task's
 * result, truncated to 64 KiB; if it cannot be encoded, the task completes with a note. A thrown
 * error fails the attempt: see {@link RetryAfter}, {@link NonRetryableError} and {@link Snooze}.
 */
export type WorkerHandler<Payload = unknown, Result = unknown> = (
  task: WorkerTask<Payload>,
  context: WorkerContext,
) => Promise<Result> | Result

/** Handlers by name; `*` is the fallback. A sole handler also runs tasks that name none. */
export type WorkerHandlers<Payloads extends object> = {
  readonly [Name in keyof Payloads]: WorkerHandler<Payloads[Name]>
}

export interface FailedAttempt {
  readonly taskId: string
  readonly queue: string
  /** Empty if the task names none. */
  readonly handler: string
  readonly attemptNumber: number
  readonly lastAttempt: boolean
}

export interface WorkerSettings<Payloads extends object> {
  /** The queues to pull from, up to 100. Default: `default`. */
  readonly queues?: readonly string[]
  readonly handlers: WorkerHandlers<Payloads>
  /** Attempts at the same time, up to 10,000. Default 10. */
  readonly concurrency?: number
  /** Default: `default`, whatever the client's is; if they differ, Node prints a warning. */
  readonly namespace?: string
  /** Unique among live workers; leases survive a reconnect under it. Default: host:pid:random. */
  readonly workerId?: string
  /** Tasks are reassigned after this long without contact: 5 s to 10 min. Default 15,000. */
  readonly leaseTtlMs?: number
  /** For people and filters. */
  readonly labels?: Readonly<Record<string, string>>
  /**
   * Called for errors outside handlers (a lost node, a late result). The worker continues. Without
   * it, a handler that ignores its signal and an outcome that had to be changed are still logged.
   */
  readonly onError?: (error: SchedulerError) => void
  /**
   * Called with what a handler has thrown to fail its attempt, as for an error tracker. Default:
   * `console.error`, with the task, the handler and the stack.
   */
  readonly onHandlerError?: (error: unknown, attempt: FailedAttempt) => void
}

/** A worker connects through an existing client, or to its own endpoints. */
export type WorkerOptions<Payloads extends object = Record<string, unknown>> =
  WorkerSettings<Payloads> &
    (
      | { readonly client: SchedulerClient; readonly endpoints?: undefined }
      | ({
          readonly client?: undefined
          readonly endpoints: readonly string[]
        } & SecurityOptions)
    )

export interface StopOptions {
  /** Handlers that run longer are aborted, which uses up no attempt. Default 30,000. */
  readonly deadlineMs?: number
  /** How long aborted handlers may take to end. Default 1,000. */
  readonly graceMs?: number
}
