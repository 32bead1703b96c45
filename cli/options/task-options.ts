// The options that define a task or a schedule's task template, and their conversion to a message
// and its update mask. Most are built from the field table in proto/fields.ts. This file adds the
// options and rules that the table cannot express.

import type { Callback, Target, Task } from '#proto'
import { fieldAt, offeredFields } from '#proto/fields'
import type { Options } from '../session/command.ts'
import { errorMessage, UsageError } from '../process/failure.ts'
import {
  type FieldOptions,
  missingOptionError,
  parseFieldOptions,
  type Purpose,
} from './field-options.ts'
import { parseDue, flags } from './request-options.ts'
import { tableOptions } from './table-options.ts'
import { msToSpan } from '../input/times.ts'
import { readPayload, snakeCase } from '../input/values.ts'

const fields = offeredFields('Task')
const fieldOptions = tableOptions(fields)

const otherOptions = {
  '--on-success <url>': 'webhook, or worker:HANDLER, to notify when the task is COMPLETED',
  '--on-failure <url>': 'like --on-success, for a task that is FAILED, EXPIRED or SKIPPED',
  '--callback-queue <queue>': "queue of the callbacks given here (default: the task's)",
  ...flags.due,
}

export const taskOptions = {
  ...tableOptions(fields.filter(({ isImmutable }) => !isImmutable)),
  ...otherOptions,
}

/** The options for the parent or a child of a group, which take no dedupe or ordering key. */
export const memberOptions = {
  ...tableOptions(fields.filter(({ path }) => !/^(dedupe|orderingKey)/.test(path))),
  ...otherOptions,
}

export const newTaskOptions = tableOptions(fields.filter(({ isImmutable }) => isImmutable))

interface Definition {
  /** The task, with only the fields that were given. */
  readonly task: Task
  readonly paths: string[]
}

export async function parseTaskOptions(
  options: Options<typeof taskOptions>,
  purpose: Purpose = {},
): Promise<Definition> {
  const { task, paths } = await parseTaskDefinition(fieldOptions, options, purpose)
  task.jitter &&= { mode: 'JITTER_MODE_STABLE', ...task.jitter }
  task.dedupe &&= { onConflict: 'DEDUPE_CONFLICT_REJECT', ...task.dedupe }
  const callbacks = [
    ...buildCallback(options.onSuccess, ['CALLBACK_EVENT_SUCCESS']),
    ...buildCallback(options.onFailure, ['CALLBACK_EVENT_DEAD_LETTER', 'CALLBACK_EVENT_MISSED']),
  ]
  task.callbacks = withQueue(callbacks, options.callbackQueue, '--on-failure')
  if (task.callbacks.length > 0) paths.push('callbacks')
  const due = parseDue(options)
  if (due === undefined) return { task, paths }
  if ('at' in due) task.scheduleTime = msToSpan(due.at.getTime())
  else task.delay = msToSpan(due.delayMs)
  return { task, paths: [...paths, 'at' in due ? 'schedule_time' : 'delay'] }
}

/** `to` is a URL, or `worker:` and a handler. */
export function buildCallback(to: string | undefined, events: Callback['events'] = []): Callback[] {
  if (to === undefined) return []
  const handler = /^worker:(.+)$/.exec(to)?.[1]
  return [
    { events, target: handler === undefined ? { webhook: { url: to } } : { worker: { handler } } },
  ]
}

/** Applies `--callback-queue`. If there is no callback, the error asks for the option `needed`. */
export function withQueue(
  callbacks: Callback[],
  queue: string | undefined,
  needed: string,
): Callback[] {
  if (queue === undefined) return callbacks
  if (callbacks.length === 0)
    throw missingOptionError('--callback-queue', needed, 'https://example.com/alarm')
  return callbacks.map((callback) => ({ ...callback, queue }))
}

interface HandledOptions {
  readonly url?: string
  readonly message?: string
  readonly worker?: string | true
  readonly data?: string
}

/** Parses the options that tasks and the task templates of schedules have in common. */
export async function parseTaskDefinition(
  table: FieldOptions,
  options: HandledOptions & object,
  purpose: Purpose,
): Promise<Definition> {
  assertOneTarget(options)
  const { message, paths } = parseFieldOptions(table, options, purpose)
  const task: Task = message
  const mask = paths.flatMap((path) => expandTargetPath(path, task.target ?? {}))
  task.target &&= normalizeTarget(task.target)
  if (options.data !== undefined) {
    const payload = await readPayload(options.data)
    // With an explicit content type, the bytes are sent unchanged.
    Object.assign(
      task,
      task.contentType === undefined ? await detectPayloadType(payload) : { payload },
    )
    mask.push('content_type')
  }
  return { task, paths: [...new Set(mask)] }
}

function assertOneTarget({ url, message, worker }: HandledOptions): void {
  const targets = { '--url': url, '--message': message, '--worker': worker }
  const given = Object.entries(targets).flatMap(([name, value]) => (value ? [name] : []))
  if (given.length < 2) return
  const what = `${given.join(' and ')} are ${given.length === 2 ? 'two' : 'three'} targets`
  throw new UsageError(what, 'a task has one', 'give one of them')
}

export function assertTarget(
  what: string,
  { url, message, worker }: HandledOptions & object,
): void {
  if ((url ?? message ?? worker) !== undefined) return
  throw new UsageError(
    `${what} needs a target`,
    'none of --url, --message and --worker was given',
    'add for example --url https://example.com/hook',
  )
}

/**
 * Keeps only the chosen kind of target. The field table stores --header in the webhook, so for a
 * broker the headers are moved to its message. Other webhook options are then refused.
 */
function normalizeTarget({ webhook, queue, worker }: Target): Target {
  if (!queue && !worker) return { webhook: webhook ?? null }
  const stray = Object.keys(webhook ?? {}).find((name) => !queue || name !== 'headers')
  if (stray !== undefined) {
    const [option] = fieldAt('WebhookTarget', stray).flag?.split(' ') ?? []
    const why = `${queue ? '--message' : '--worker'} is another target`
    throw new UsageError(`${option} applies only to webhooks`, why, 'drop one of them')
  }
  return queue
    ? { queue: { ...queue, headers: webhook?.headers ?? {} } }
    : { worker: worker ?? null }
}

/** Setting one of the two unsets the other. */
const signingPaths = ['target.webhook.signing_secret', 'target.webhook.unsigned']

/**
 * Adjusts a path of the update mask to the kind of target, so that an update keeps the parts of the
 * target that no option names.
 */
function expandTargetPath(path: string, { queue }: Target): string[] {
  if (path === 'target.worker') return ['target']
  if (signingPaths.includes(path)) return [path, ...signingPaths]
  if (!queue) return [path]
  if (path === 'target.queue') {
    return Object.entries(queue).flatMap(([name, part]: [string, unknown]) => {
      const own = `${path}.${snakeCase(name)}`
      if (typeof part === 'string') return [own]
      return Object.keys(part as object).map((field) => `${own}.${snakeCase(field)}`)
    })
  }
  return [path.replace(/^target\.webhook\./, 'target.queue.')]
}

/** Detects the content type: JSON, plain text, or none for binary data. */
async function detectPayloadType(
  bytes: Uint8Array,
): Promise<{ payload: Uint8Array; contentType: string | undefined }> {
  const untyped = { payload: bytes, contentType: undefined }
  if (bytes.length === 0) return untyped
  const { readText } = await import('#proto/text')
  const read = readText(bytes)
  if (!read.ok) {
    note('it is not UTF-8, and is sent as it is, without a type; to set one, give --content-type')
    return untyped
  }
  const hasControlCharacters = /[^\P{Cc}\t\n\r\f]/u.test(read.value)
  if (hasControlCharacters) return untyped
  // Encoding the text again drops a byte-order mark, which strict JSON parsers refuse.
  const payload = Buffer.from(read.value)
  if (payload.length < bytes.length - 3) note('it was UTF-16, and is sent as UTF-8')
  try {
    JSON.parse(read.value)
    return { payload, contentType: 'application/json' }
  } catch (error) {
    const why = errorMessage(error)
    // Check every line, because pasted JSON often follows a comment or a Markdown fence.
    if (/^[ \t]*[{[]/m.test(read.value)) note(`it looks like JSON, but is sent as text: ${why}`)
    return { payload, contentType: 'text/plain; charset=utf-8' }
  }
}

const note = (text: string): void => void process.stderr.write(`--data: ${text}\n`)
