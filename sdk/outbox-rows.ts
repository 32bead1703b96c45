// The form of a task in a row of the outbox: JSON, which programs in any language may write.
//   OUTBOX-4. A task's payload has the bytes that its row has. Parsing it and writing it again
//       would round a 64-bit id.

import { apiLimits, namePatterns } from '../proto/limits.ts'
import { invalidArgument, SchedulerError } from './errors.ts'
import { payloadOf } from './field-codecs.ts'
import type { TaskInput } from './generated/types.ts'

/** The usual mistakes that `createTask` leaves to the server, whose refusal would come too late. */
export function checkLimits(task: TaskInput): void {
  const names = [
    ['taskId', task.taskId, namePatterns.taskId],
    ['queue', task.queue, namePatterns.queueId],
    ['worker.handler', task.worker?.handler, namePatterns.handler],
  ] as const
  for (const [field, name, pattern] of names) {
    if (name && !pattern.test(name)) throw invalidArgument(field, `must match ${pattern.source}`)
  }
  const { priority = 0, ifExists = 'FAIL' } = task
  if (ifExists !== 'FAIL' && !task.taskId) throw invalidArgument('ifExists', 'needs a taskId')
  if (priority < 0 || priority > apiLimits.priorityMax) {
    throw invalidArgument('priority', `must be 0 to ${apiLimits.priorityMax}`)
  }
  if (task.at !== undefined && task.delayMs !== undefined) {
    throw invalidArgument('delayMs', 'and at are two times: give one')
  }
  if (payloadOf(task).payload.length > apiLimits.payloadBytesMax) {
    const fix = 'store it elsewhere, and send a reference'
    throw invalidArgument('payload', `is longer than 1 MiB: ${fix}`)
  }
}

export function storedTask(task: TaskInput): string {
  const { payload, at, ...others } = task
  const fields = { ...others, at: at instanceof Date ? at.getTime() : at }
  const isBytes = payload instanceof Uint8Array || payload instanceof ArrayBuffer
  // A Date is a string in JSON, and would be read back as text without its quotes.
  const isQuoted = typeof payload === 'object' && !isBytes && JSON.stringify(payload)[0] === '"'
  if (!isBytes && !isQuoted) return JSON.stringify({ ...fields, payload })
  const { payload: bytes, contentType } = payloadOf(task)
  const payloadBase64 = Buffer.from(bytes).toString('base64')
  return JSON.stringify({ ...fields, payloadBase64, contentType: contentType || undefined })
}

/** Throws a SchedulerError. Fields other than the payload are left for the client to check. */
export function taskOfStored(text: string): TaskInput {
  const stored = JSON.parse(text) as (TaskInput & { readonly payloadBase64?: unknown }) | null
  if (typeof stored !== 'object' || stored === null || Array.isArray(stored)) {
    throw invalidArgument('task', 'is no JSON object: give the fields of createTask')
  }
  const { payloadBase64, ...task } = stored
  if (payloadBase64 !== undefined) {
    if ((task.payload ?? null) === null) return { ...task, payload: bytesOf(payloadBase64) }
    throw invalidArgument('payloadBase64', 'and payload are two payloads: give one')
  }
  if (task.payload === undefined || typeof task.payload === 'string') return task
  const payload = Buffer.from(memberText(text, 'payload'))
  return { contentType: 'application/json', ...task, payload }
}

function bytesOf(base64: unknown): Buffer {
  // PostgreSQL's encode() breaks lines. Buffer.from would pass over any other character too.
  if (typeof base64 === 'string' && /^[\w+/\s-]*(?:=\s*){0,2}$/.test(base64)) {
    return Buffer.from(base64, 'base64')
  }
  const what = base64 === null ? 'is null' : 'is not base64'
  throw invalidArgument('payloadBase64', `${what}: give encode(bytes, 'base64'), or leave it out`)
}

/** The source of a member of a valid JSON object. As in JSON.parse, the last of its name counts. */
function memberText(json: string, name: string): string {
  let found = ''
  let key = '""'
  let depth = 0
  let valueAt: number | undefined
  for (const { 0: token, index } of json.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{},:]/g)) {
    if (depth === 1 && valueAt === undefined) {
      if (token === ':') valueAt = index + 1
      else key = token
    } else if (depth === 1 && (token === ',' || token === '}')) {
      if (JSON.parse(key) === name) found = json.slice(valueAt, index).trim()
      valueAt = undefined
    } else if (token === '{' || token === '[') depth += 1
    else if (token === '}' || token === ']') depth -= 1
  }
  return found
}

/** A row may be malformed in ways that the client's checks do not foresee. */
export function refusalOf(error: unknown): SchedulerError {
  if (error instanceof SchedulerError) return error
  return invalidArgument('task', `can not be read: ${(error as Error).message}`)
}
