// Implements GetTaskLog, which returns the lines that a task's attempts have logged, and can
// long-poll for new lines.

import { Violations } from '#engine/kernel/violations'
import { logLineToWire } from '#engine/shard/step-output'
import { hasEnded, type LogLine, type TaskRecord, terminalStates } from '#machine'
import { apiLimits } from '#proto'
import type { ServiceContext } from '#engine/api/request/context'
import type { Methods } from '#engine/api/request/methods'
import { responseMarginMs } from '#engine/api/request/status'
import { checkSpan } from '#engine/api/request/validate'
import { foundToWire, locateTask, readTask } from '../calls/task-calls.ts'

/** The interval of polling for new lines. The shard ends a wait early only when the task ends. */
const pollIntervalMs = 250

/** The last task version and the last log line that the client has seen. */
interface Cursor {
  readonly version: number
  /**
   * The lease token of the line's attempt. It orders attempts, because it keeps growing even across
   * snoozes, redrives and replacements.
   */
  readonly token: number
  readonly line: number
}

type FoundLine = LogLine & { readonly attempt: number; readonly token: number }

export const taskLogMethods: Methods<'TaskService', ServiceContext> = {
  async GetTaskLog(context, request, call) {
    const v = new Violations()
    const { key } = locateTask(context, v, request)
    const seen = parseCursor(v, request.cursor)
    const range = { unset: 0, min: 0, max: apiLimits.waitMsMax }
    const waitMs = checkSpan(v, { field: 'wait', value: request.wait }, range)
    v.check()
    const { clock } = context
    const untilMs = clock.monotonicMs() + Math.min(waitMs, call.timeoutMs - responseMarginMs)
    let read = await readTask(context, request, call)
    while (read.task.version === seen.version && !hasEnded(read.task)) {
      const maxMs = Math.min(pollIntervalMs, untilMs - clock.monotonicMs())
      if (maxMs <= 0 || call.hasHungUp?.() === true) break
      read = await readTask(context, request, call, {
        wait: { key, states: terminalStates, maxMs },
      })
    }
    const { task } = read
    const lines = collectLogLines(task).filter(
      ({ token, number }) => token > seen.token || (token === seen.token && number > seen.line),
    )
    const { token, number } = lines.at(-1) ?? { token: seen.token, number: seen.line }
    return {
      lines: lines.map((line) => logLineToWire(line, line.attempt)),
      cursor: `${task.version}.${token}.${number}`,
      task: foundToWire(read, false),
      ended: hasEnded(task),
    }
  },
}

function parseCursor(v: Violations, text: string): Cursor {
  const match = /^(\d{1,15})\.(\d{1,16})\.(\d{1,15})$/.exec(text)
  if (match === null && text !== '') v.add('cursor', 'is not one that this method gave out')
  const [version = 0, token = 0, line = 0] = match?.slice(1).map(Number) ?? []
  return { version, token, line }
}

function collectLogLines(task: TaskRecord): FoundLine[] {
  const { attempts, lease } = task
  // A cancelled task keeps its lease until the handler stops (LEASE-7), but that attempt is already
  // in `attempts`. Do not list its lines twice.
  const recorded = lease === undefined || hasEnded(task) ? attempts : [...attempts, lease]
  const snoozed = task.extra?.snoozed
  const all = snoozed ? [...recorded, snoozed].sort((a, b) => a.token - b.token) : recorded
  return all.flatMap(({ attempt, token, output }) =>
    (output?.log ?? []).map((line) => ({ ...line, attempt, token })),
  )
}
