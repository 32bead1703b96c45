// `schedctl task logs` prints the log of a task's handler. With --follow it also prints new lines.

import { stripVTControlCharacters } from 'node:util'
import type { MessageOutputs } from '#proto'
import { command } from '../session/command.ts'
import { enumName, formatAttemptProgress } from '../views/task-kinds.ts'
import { toProtoJsonList, type Kind, type Output } from '../output/output.ts'
import type { Session } from '../session/session.ts'
import { msToSpan } from '../input/times.ts'

type LogLine = MessageOutputs['LogLine']

/** The duration of one long poll, which is well below the default timeout of a call. */
const pollMs = 3_000

const lineKind: Kind = { name: 'line', plural: 'lines', idField: 'lineNumber', columns: [] }
const colours = { DEBUG: 'dim', WARNING: 'yellow', ERROR: 'red' } as const

export const taskLogsCommand = command({
  usage: 'logs <id>',
  summary: "show what a task's handler has logged",
  options: { '-f, --follow': 'also show new lines and progress, until the task ends' },
  examples: ['task logs order-1'],
  async run(session, { follow }, taskId) {
    if (follow) return await followLog(session, taskId)
    const { call, out, namespace } = session
    const { lines } = await call('GetTaskLog', { namespace, taskId })
    if (out.isTable && lines.length > 0) return printLines(out, lines, undefined)
    const pages = [await toProtoJsonList('LogLine', lines)]
    await out.list(lineKind, pages, `task ${taskId} has logged nothing`)
  },
})

async function followLog({ call, out, namespace, signal }: Session, taskId: string): Promise<void> {
  const request = { namespace, taskId, cursor: '', wait: msToSpan(pollMs) }
  let last: LogLine | undefined
  let shown = ''
  try {
    for (;;) {
      const { lines, cursor, task, ended } = await call('GetTaskLog', request)
      request.cursor = cursor
      if (out.isTable) printLines(out, lines, last)
      else await out.printStreamPart(lineKind, await toProtoJsonList('LogLine', lines), [])
      last = lines.at(-1) ?? last
      const progress = formatAttemptProgress(task?.inFlightAttempt ?? {})
      const status = enumName('TASK_STATE_', task?.state) + (progress && `: ${progress}`)
      if (status !== shown) out.note(`task ${taskId} is ${stripControlCharacters(status)}`)
      shown = status
      if (ended) return
    }
  } catch (error) {
    // Ctrl-C is the normal way to stop following, and not an error.
    if (!signal.aborted) throw error
  }
}

function printLines(out: Output, lines: readonly LogLine[], last: LogLine | undefined): void {
  for (const [at, line] of lines.entries()) {
    const before = lines[at - 1] ?? last
    const { attemptNumber, lineNumber, time, message } = line
    const isSame = before?.attemptNumber === attemptNumber && before.lineNumber < lineNumber
    const dropped = lineNumber - 1 - (isSame ? before.lineNumber : 0)
    if (dropped > 0) out.note(`(${dropped} lines of attempt ${attemptNumber} are not kept)`)
    const atMs = Number(time?.seconds) * 1_000 + (time?.nanos ?? 0) / 1e6
    const name = enumName('LOG_LEVEL_', line.level)
    const colour = colours[name as keyof typeof colours]
    const level = colour === undefined ? name.padEnd(7) : out.show.colour(colour, name.padEnd(7))
    const text = stripControlCharacters(message).replaceAll('\n', '\n    ')
    out.line(`${new Date(atMs).toISOString()}  #${attemptNumber}  ${level}  ${text}`)
  }
}

/**
 * Removes control characters. A handler may log untrusted input, which must not be able to send
 * escape sequences to the user's terminal.
 */
function stripControlCharacters(text: string): string {
  return stripVTControlCharacters(text).replaceAll(/[^\P{Cc}\t\n]/gu, '')
}
