// The messages between a worker and its job processes. Each is a value in V8's serialization, after
// its length.
//
// They travel over two pipes of their own, and not over the channel of `fork`. The application may
// use that channel itself, and Node buffers its messages while a handler blocks the event loop.

import { deserialize, serialize } from 'node:v8'
import type { ThrownDescription } from '../base/thrown-values.ts'
import type { LogLevel } from '../generated/types.ts'
import type { AbortCause, ReportedOutcome } from '../worker/worker-outcomes.ts'
import type { Assignment } from '../worker/worker-stream.ts'
import type { FailedAttempt, Progress } from '../worker/worker-types.ts'

/** This environment variable makes a process a job process. It holds a `ProcessRole` as JSON. */
export const roleVariable = 'SCHEDD_NODE_JOB_PROCESS'
/**
 * This one holds the path of the entry script. The programs and threads that a job process starts
 * before it is ready inherit it, which keeps them from starting job processes again (PROCESS-6).
 */
export const startingEntryVariable = 'SCHEDD_NODE_STARTING_ENTRY'
/** The file descriptors of the pipes in a job process. */
export const fromWorkerFd = 3
export const toWorkerFd = 4

/**
 * What a worker expects of its job process. After a deploy, the two may have different versions of
 * this package, so `application`, `entry`, `code` and the message `ready` must keep their form.
 */
export interface ProcessRole {
  readonly application: string
  /** The path of the script that the process runs. */
  readonly entry: string
  /** Identifies the code that the worker has loaded. */
  readonly code: string
  /** The handlers of the worker's pool. */
  readonly handlers: readonly string[]
  /** Whether even a sole handler refuses tasks that name none. */
  readonly needsName: boolean
  /** Whether the worker has an `onHandlerError`, which the entry module may lack. */
  readonly wantsErrors: boolean
  /** Whether the worker has a `maxMemory`. Measuring takes a sixth of an empty job's CPU time. */
  readonly wantsMemory: boolean
}

export type ToProcess =
  /** This comes just before each `run`, and the process answers it with `accepted` (PROCESS-5). */
  | { readonly type: 'offer' }
  /** This carries one task, or the tasks of one batch. */
  | { readonly type: 'run'; readonly assignments: readonly Assignment[] }
  | { readonly type: 'abort'; readonly attempt: string; readonly cause: AbortCause }
  | { readonly type: 'stopping' }
  | { readonly type: 'exit' }

/**
 * These messages name their attempt, because a timer that an earlier job has left behind may still
 * be logging. Its lines must not end up with the next job.
 */
export type AttemptMessage = { readonly attempt: string } & (
  | { readonly type: 'log'; readonly level: LogLevel; readonly text: string }
  | { readonly type: 'progress'; readonly progress: Progress; readonly isUrgent: boolean }
  | { readonly type: 'stepBegan' | 'stepEnded'; readonly step: string }
  | { readonly type: 'error'; readonly error: ThrownDescription; readonly of: FailedAttempt }
  | { readonly type: 'outcome'; readonly outcome: ReportedOutcome; readonly memoryBytes: number }
)

export type ToWorker =
  | AttemptMessage
  | { readonly type: 'ready'; readonly code: string }
  | { readonly type: 'accepted' }
  | { readonly type: 'warning'; readonly subject: string; readonly text: string }
  /** The process is about to end with this error, unless the application handles it. */
  | { readonly type: 'uncaught'; readonly error: ThrownDescription }
  | { readonly type: 'portTaken'; readonly text: string }
  /** The start-up code has called `cluster.fork()`, and the process is about to end for that. */
  | { readonly type: 'forked' }

const lengthBytes = 4

export function packMessage(message: ToProcess | ToWorker): Buffer {
  const body = serialize(message)
  const packed = Buffer.allocUnsafe(lengthBytes + body.length)
  packed.writeUInt32BE(body.length)
  body.copy(packed, lengthBytes)
  return packed
}

/** Returns a listener for a pipe's chunks, which calls `receive` with each complete message. */
export function unpackMessages<Message>(
  receive: (message: Message) => void,
): (chunk: Buffer) => void {
  let pending: Buffer = Buffer.alloc(0)
  return (chunk) => {
    pending = pending.length === 0 ? chunk : Buffer.concat([pending, chunk])
    while (pending.length >= lengthBytes) {
      const end = lengthBytes + pending.readUInt32BE()
      if (pending.length < end) return
      const body = pending.subarray(lengthBytes, end)
      pending = pending.subarray(end)
      receive(deserialize(body) as Message)
    }
  }
}
