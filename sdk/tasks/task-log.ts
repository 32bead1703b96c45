// Reads and follows what a task's handler has logged.

import type { Calls } from '../calls/calls.ts'
import type { NamespaceOptions } from '../calls/client-types.ts'
import { answered } from '../base/errors.ts'
import { logLineOf, taskOf } from '../generated/from-wire.ts'
import type { LogLine, Task } from '../generated/types.ts'
import { retryThroughOutages } from '../calls/call-retry-state.ts'
import { wireDuration } from '../base/wire-values.ts'
import { checkOptions } from '../base/option-names.ts'
import { elsewhere } from '../base/shape.ts'
import { namespaceFields } from '../calls/call-fields.ts'

export interface TaskLogOptions extends NamespaceOptions {
  /**
   * The `cursor` of an earlier result, to get only the lines after it. By default all lines are
   * returned.
   */
  readonly cursor?: string
}

export interface TaskLog {
  /** The log lines, oldest first. */
  readonly lines: readonly LogLine[]
  readonly cursor: string
  /** The task's current state. Its `inFlightAttempt` contains the reported progress. */
  readonly task: Task
  /** Whether the task has ended, so that no more lines will follow. */
  readonly ended: boolean
}

/** The length of one long poll, which stays below the default timeout of a call's attempt. */
const pollMs = 3_000

export async function readTaskLog(
  calls: Calls,
  taskId: string,
  options: TaskLogOptions,
  waitMs = 0,
): Promise<TaskLog> {
  checkOptions(options, { cursor: elsewhere, ...namespaceFields })
  const wait = wireDuration(waitMs, 'waitMs')
  const request = { ...calls.scope(options), taskId, cursor: options.cursor ?? '', wait }
  const { lines, cursor, task, ended } = await calls.call('GetTaskLog', request, options)
  return { lines: lines.map(logLineOf), cursor, task: taskOf(answered(task, 'GetTaskLog')), ended }
}

export async function* followTaskLog(
  calls: Calls,
  taskId: string,
  options: TaskLogOptions,
): AsyncGenerator<TaskLog, void, undefined> {
  for (let cursor = options.cursor ?? '', ended = false; !ended;) {
    const read = (): Promise<TaskLog> => readTaskLog(calls, taskId, { ...options, cursor }, pollMs)
    const log = await retryThroughOutages(read, { signal: options.signal })
    if (log.cursor !== cursor || log.ended) yield log
    ;({ cursor, ended } = log)
  }
}
