// Converts tasks to and from the JSON in the rows of the transactional outbox table. Programs in
// any language may write these rows.
//   OUTBOX-4. A task's payload is copied from its row byte for byte. Parsing and serializing it
//       again would round a 64-bit id.

import {
  apiLimits,
  dueTimeMsMin,
  findDueTimeProblem,
  findTaskIdProblem,
  namePatterns,
} from '../../proto/limits.ts'
import { readTemporalDuration, stringifyExactJson } from '../../proto/index.ts'
import { wallMs } from '../base/clock.ts'
import { invalidArgument, SchedulerError } from '../base/errors.ts'
import { payloadOf } from '../base/field-codecs.ts'
import { isTimeObject, msOf, unwrapReading, wireTime } from '../base/wire-values.ts'
import type { TaskInput } from '../generated/types.ts'

/**
 * Checks for common mistakes that normally only the server detects. With the outbox, the server's
 * error would come after the caller's transaction has committed.
 */
export function checkLimits(task: TaskInput): void {
  const idProblem = task.taskId && findTaskIdProblem(task.taskId)
  if (idProblem) throw invalidArgument('taskId', idProblem)
  const names = [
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
  const timeProblem = findDueTimeProblem(msOf(wireTime(task.at, 'at')), wallMs())
  if (timeProblem) throw invalidArgument('at', timeProblem)
  if (payloadOf(task).payload.length > apiLimits.payloadBytesMax) {
    const fix = 'store it elsewhere, and send a reference'
    throw invalidArgument('payload', `is longer than 1 MiB: ${fix}`)
  }
}

export function serializeOutboxTask(task: TaskInput): string {
  const { payload, at, ...others } = task
  const timed = { ...others, at: isTimeObject(at) ? msOf(wireTime(at, 'at')) : at }
  const fields = JSON.parse(JSON.stringify(timed, writeDurationAsMs)) as object
  const isBytes = payload instanceof Uint8Array || payload instanceof ArrayBuffer
  // An object such as a Date serializes to a JSON string, which would be read back as plain text
  // without its quotes. Store it as bytes instead.
  const isQuoted =
    typeof payload === 'object' && !isBytes && stringifyExactJson(payload)?.[0] === '"'
  if (!isBytes && !isQuoted) return stringifyExactJson({ ...fields, payload }) as string
  const { payload: bytes, contentType } = payloadOf(task)
  const payloadBase64 = Buffer.from(bytes).toString('base64')
  return JSON.stringify({ ...fields, payloadBase64, contentType: contentType || undefined })
}

function writeDurationAsMs(this: Record<string, unknown>, key: string, json: unknown): unknown {
  // `json` is already the result of `toJSON`, which for a duration is text such as `PT1H`.
  const read = readTemporalDuration(this[key])
  return read === undefined ? json : unwrapReading(read, key)
}

/**
 * Moves a due time that the server would refuse as too old to the oldest that it accepts. The row's
 * transaction has committed, so a refusal could no longer reach the caller, and would lose the task.
 */
export function raiseDueTime(task: TaskInput): TaskInput {
  const isTooOld = findDueTimeProblem(msOf(wireTime(task.at, 'at')), wallMs()) !== undefined
  return isTooOld ? { ...task, at: dueTimeMsMin } : task
}

/**
 * Parses a row's JSON, and throws a SchedulerError if it is not a task. Only the payload is
 * validated here, because the client validates the other fields.
 */
export function parseOutboxTask(text: string): TaskInput {
  const stored = JSON.parse(text) as (TaskInput & { readonly payloadBase64?: unknown }) | null
  if (typeof stored !== 'object' || stored === null || Array.isArray(stored)) {
    throw invalidArgument('task', 'is no JSON object: give the fields of createTask')
  }
  const { payloadBase64, ...task } = stored
  // The row's transaction has committed, so a refusal of this zero would strand its task.
  if (task.retry?.maxAttempts === 0) {
    const { maxAttempts: _, ...inherited } = task.retry
    task.retry = inherited
  }
  if (payloadBase64 !== undefined) {
    if ((task.payload ?? null) === null) return { ...task, payload: decodeBase64(payloadBase64) }
    throw invalidArgument('payloadBase64', 'and payload are two payloads: give one')
  }
  if (task.payload === undefined || typeof task.payload === 'string') return task
  const payload = Buffer.from(extractPropertySource(text, 'payload'))
  return { contentType: 'application/json', ...task, payload }
}

function decodeBase64(base64: unknown): Buffer {
  // Allow whitespace, because PostgreSQL's encode() inserts line breaks. Reject other characters,
  // which Buffer.from would silently skip.
  if (typeof base64 === 'string' && /^[\w+/\s-]*(?:=\s*){0,2}$/.test(base64)) {
    return Buffer.from(base64, 'base64')
  }
  const what = base64 === null ? 'is null' : 'is not base64'
  throw invalidArgument('payloadBase64', `${what}: give encode(bytes, 'base64'), or leave it out`)
}

/**
 * Returns the source text of a property of a valid JSON object. If the name occurs twice, the last
 * one wins, as in JSON.parse.
 */
function extractPropertySource(json: string, name: string): string {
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

/**
 * Converts any error to a permanent refusal. A row may be malformed in ways that the client's
 * checks do not foresee.
 */
export function toRefusal(error: unknown): SchedulerError {
  if (error instanceof SchedulerError) return error
  return invalidArgument('task', `can not be read: ${(error as Error).message}`)
}
