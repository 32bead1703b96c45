// The types of a worker's handlers and options.

import type { SchedulerClient } from '../client.ts'
import type { SchedulerError } from '../base/errors.ts'
import type { Task } from '../generated/types.ts'
import type { SecurityOptions } from '../calls/security.ts'

/** The task that a handler receives. */
export interface WorkerTask<Payload = unknown> extends Omit<Task, 'payload'> {
  /**
   * The payload, decoded according to `contentType`. JSON is parsed, `text/…` becomes a string, and
   * anything else stays bytes.
   */
  readonly payload: Payload
  /** The undecoded payload. */
  readonly payloadBytes: Uint8Array
}

/** The context of one attempt. */
export interface WorkerContext {
  /**
   * This signal is aborted when the handler should stop, for example because the task was
   * cancelled, has timed out, or may soon be given to another worker. Its reason is an {@link
   * AttemptAborted}. Pass it to anything that waits, as in `fetch(url, { signal })`.
   *
   * If a handler has read this property and returns after the abort, the attempt does not count as
   * a success, unless the cause is `REPLACED`.
   */
  readonly signal: AbortSignal
  /**
   * This signal is aborted as soon as the worker begins to shut down. The handler may still run
   * until the stop timeout. A long one can save its place and call `stopping.throwIfAborted()`,
   * which hands the task to another worker without using up an attempt. If it returns instead, the
   * task is completed.
   */
  readonly stopping: AbortSignal
  /** The number of this attempt, starting at 1. */
  readonly attemptNumber: number
  /**
   * Whether a failure of this attempt fails the task. False does not guarantee a retry, because the
   * task may reach its maximum age first.
   */
  readonly lastAttempt: boolean
  /** A key that is the same for all attempts of a task. Use it to deduplicate side effects. */
  readonly idempotencyKey: string
  /**
   * A number that increases with every attempt. A store that remembers the highest token it has
   * seen can reject late writes from an attempt that was presumed dead.
   */
  readonly fencingToken: number
  /**
   * The attempt's W3C trace context, if any. If OpenTelemetry is set up, it is already the active
   * context.
   */
  readonly traceContext?: { readonly traceparent: string; readonly tracestate: string } | undefined
  /**
   * Reports progress as text or JSON of up to 1 KiB. Calling it is optional, because the worker
   * renews its leases automatically.
   */
  readonly heartbeat: (progress: string | number | object) => void
  /**
   * Replaces the attempt's progress. You can call it often, because at most one report per second
   * is sent.
   */
  readonly progress: (progress: Progress) => void
  /**
   * Writes to the attempt's log on the server, which keeps the last 200 lines. It never throws or
   * blocks.
   */
  readonly log: Log
}

export interface Progress {
  readonly done?: number
  readonly total?: number
  /** A description of the current step, truncated to 1 KiB. */
  readonly message?: string
}

/** Extra fields for a log line, which are appended to the message as `key=value`. */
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

/**
 * The handlers by name. `*` handles tasks that no other entry matches. If there is only one
 * handler, it also runs tasks that do not name a handler.
 */
export type WorkerHandlers<Payloads extends object> = {
  readonly [Name in keyof Payloads]: WorkerHandler<Payloads[Name]>
}

export interface FailedAttempt {
  readonly taskId: string
  readonly queue: string
  /** The handler name in the task, or '' if it has none. */
  readonly handler: string
  readonly attemptNumber: number
  readonly lastAttempt: boolean
}

export interface WorkerSettings<Payloads extends object> {
  /** The queues to pull tasks from, at most 100. Defaults to the queue `default`. */
  readonly queues?: readonly string[]
  readonly handlers: WorkerHandlers<Payloads>
  /** The maximum number of tasks that this worker runs at once, up to 10,000. Defaults to 10. */
  readonly concurrency?: number
  /**
   * The namespace to pull tasks from. Defaults to `default`. It is required if the client uses
   * another namespace.
   */
  readonly namespace?: string
  /**
   * The worker's id, which must be unique among running workers. A worker that reconnects with the
   * same id keeps its leases. Defaults to `host:pid:random`. Only with the default are the tasks
   * that get lost in a broken connection known not to have begun, so that they lose no attempt.
   */
  readonly workerId?: string
  /**
   * How long the worker may be out of contact before its tasks are given to other workers, from 5
   * seconds to 10 minutes. Defaults to 15,000.
   */
  readonly leaseTtlMs?: number
  /**
   * Makes the worker stop once it has had no task for this long, from 1 second to 24 hours. An
   * outage begins that time again. `whenStopped()` tells you of the stop. By default the worker
   * keeps waiting.
   */
  readonly idleTimeoutMs?: number
  /** Labels that are shown in the list of workers, and by which that list can be filtered. */
  readonly labels?: Readonly<Record<string, string>>
  /**
   * Called for errors outside handlers, such as a lost connection or a result that came too late.
   * The worker keeps running. An outage is reported once, and again only if its cause changes. By
   * default a plain worker logs only what affects a task, such as a lost lease, a blocked event
   * loop or a handler that ignores its signal. An application logs all errors.
   */
  readonly onError?: (error: SchedulerError) => void
  /**
   * Called with the error when a handler fails, for example to send it to an error tracker. By
   * default the task, the handler and the stack are logged with `console.error`.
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

export interface WorkerHealth {
  /**
   * A worker is `ready` while a node has accepted it. It is `stuck` if all its slots are held by
   * handlers that have ignored their signal, which only a restart of the process cures.
   */
  readonly status: 'starting' | 'ready' | 'disconnected' | 'stopping' | 'stuck'
  /** The number of handlers that are running. */
  readonly running: number
  readonly concurrency: number
  /** Says in a sentence why the worker takes no tasks. It is absent while the worker is `ready`. */
  readonly reason?: string
}

export interface StopOptions {
  /**
   * How long to wait for running handlers before aborting them. An attempt that is aborted this way
   * does not count towards the retry limit. Defaults to 30,000.
   */
  readonly deadlineMs?: number
  /** How long to wait for aborted handlers to return. Defaults to 1,000. */
  readonly graceMs?: number
}
