// The options that define a task or a schedule's task template, and their conversion to SDK fields.

import { readText } from '#proto/read'
import type { TaskChanges, Webhook } from '#sdk'
import { clearable, mayBeEmpty, type Options, repeatable } from './command.ts'
import { errorMessage, UsageError } from './failure.ts'
import { messageHelp, messageOf } from './message-option.ts'
import { mapOf, namesIn, setOf } from './pairs.ts'
import { durationOf } from './times.ts'
import { countOf, numberOf, payloadOf, withoutUndefined } from './values.ts'

export const methodNames = ['POST', 'PUT', 'PATCH', 'GET', 'DELETE', 'HEAD'] as const

export const taskOptions = {
  '--url <url>': 'webhook to call',
  '--message <destination>': messageHelp,
  '--worker [handler]': 'deliver to a worker that pulls from the queue',
  '--method <method>': `HTTP method: ${methodNames.join(', ')}`,
  '--header <name=value>': repeatable('request header, also as "Name: value"'),
  '--sign-with <secret>': clearable('secret that signs the request (see "schedctl secret")'),
  '--unsigned': 'send the request unsigned, even if the namespace has a secret',
  '--credential <name>': clearable('credential for the request (see "schedctl credential")'),
  '--data <text>': mayBeEmpty('payload: text, @file, or - for stdin'),
  '--content-type <type>': clearable('content type of the payload'),
  '--template-payload': 'replace {{task_id}}, {{attempt}}, {{schedule_id}} and {{scheduled_time}}',
  '--response-bytes <count>': 'how much of a response to keep (default: 4096); -1: nothing',
  '--queue <queue>': 'queue of the task',
  '--concurrency-key <key>': clearable('tasks with one key share limits and pauses ("queue key")'),
  '--fairness-key <key>': "keys share the queue's capacity, regardless of their backlog",
  '--fairness-weight <1-100>': 'share of the fairness key (default: 1)',
  '--priority <0-9>': '9 is the most urgent',
  '--label <key=value>': repeatable('label for filtering'),
  '--metadata <key=value>': repeatable('metadata to store'),
  '--max-attempts <count>': 'maximum attempts, including the first; -1: limited by --max-age only',
  '--max-age <duration>': 'stop retrying this long after the due time',
  '--min-backoff <duration>': 'delay after the first failed attempt',
  '--max-backoff <duration>': 'longest delay between attempts',
  '--backoff-multiplier <factor>': 'growth factor of the delay between attempts',
  '--retry-jitter <0-1>': 'random part of the delay between attempts (default: 0.2)',
  '--max-retry-after <duration>': 'longest delay that a response may ask for (default: 1h)',
  '--ignore-retry-after': 'ignore the delay that a response asks for',
  '--attempt-timeout <duration>': 'fail an attempt that takes longer than this',
  '--start-deadline <duration>': 'expire the task if it has not started this long after it is due',
  '--at-most-once': 'never retry an attempt that may have been delivered',
}

type TaskOptions = Options<typeof taskOptions>

/** Only the fields that were given. */
export async function taskFieldsOf(options: TaskOptions): Promise<TaskChanges> {
  assertOneTarget(options)
  const bytes = options.data === undefined ? undefined : await payloadOf(options.data)
  // With an explicit content type, the bytes are sent unchanged.
  const given = { payload: bytes, contentType: options.contentType }
  const { payload, contentType } =
    bytes === undefined || options.contentType !== undefined ? given : typedPayload(bytes)
  const webhook = webhookOf(options)
  const headers = setOf(options.header, '--header')
  const message = options.message === undefined ? undefined : messageOf(options.message, headers)
  const worker = workerOf(options)
  const retry = retryOf(options)
  const fields = {
    webhook,
    message,
    worker,
    payload,
    contentType,
    queue: options.queue,
    concurrencyKey: options.concurrencyKey,
    fairness: fairnessOf(options),
    priority: countOf(options.priority, '--priority', { min: 0, max: 9 }),
    labels: setOf(options.label, '--label'),
    metadata: setOf(options.metadata, '--metadata'),
    retry,
    attemptTimeoutMs: durationOf(options.attemptTimeout, '--attempt-timeout'),
    startDeadlineMs: durationOf(options.startDeadline, '--start-deadline'),
    deliveryGuarantee: options.atMostOnce === true ? ('AT_MOST_ONCE' as const) : undefined,
  }
  return withoutUndefined(fields)
}

export const needsOption = (option: string, other: string, example: string): UsageError =>
  new UsageError(`${option} needs ${other}`, 'it has no effect alone', `add ${other} ${example}`)

function assertOneTarget({ url, message, worker }: TaskOptions): void {
  const targets = { '--url': url, '--message': message, '--worker': worker }
  const given = Object.entries(targets).flatMap(([name, value]) => (value ? [name] : []))
  if (given.length < 2) return
  const what = `${given.join(' and ')} are ${given.length === 2 ? 'two' : 'three'} targets`
  throw new UsageError(what, 'a task has one', 'give one of them')
}

function workerOf({ worker }: TaskOptions): TaskChanges['worker'] {
  if (worker === undefined) return undefined
  return worker === true ? {} : { handler: worker }
}

/** A new task or schedule needs a target, and has no pairs to remove. */
export function assertNew(what: string, options: PairOptions): void {
  for (const [option, name] of Object.values(pairsOfPaths)) {
    mapOf(options[option] as readonly string[] | undefined, name)
  }
  const { url, message, worker } = options
  if ((url ?? message ?? worker) !== undefined) return
  throw new UsageError(
    `${what} needs a target`,
    'none of --url, --message and --worker was given',
    'add for example --url https://example.com/hook',
  )
}

/** An update may omit the URL, which then stays unchanged. */
function webhookOf(options: TaskOptions): Webhook | undefined {
  const { url, method, header, signWith: signingSecret, credential, message, worker } = options
  const { unsigned, templatePayload, responseBytes } = options
  const named = message === undefined ? worker && '--worker' : '--message'
  if (named !== undefined) {
    // Broker messages have headers too.
    const headers = message === undefined ? header : undefined
    const parts = {
      method,
      header: headers,
      'sign-with': signingSecret,
      credential,
      unsigned,
      'template-payload': templatePayload,
      'response-bytes': responseBytes,
    }
    const given = Object.entries(parts).find(([, value]) => value !== undefined)
    if (given === undefined) return undefined
    const what = `--${given[0]} applies only to webhooks`
    throw new UsageError(what, `${named} is another target`, 'drop one of them')
  }
  const upper = method?.toUpperCase() as Webhook['method']
  const headers = setOf(header, '--header')
  const responseBytesMax = countOf(responseBytes, '--response-bytes', { min: -1 })
  const webhook = withoutUndefined({
    url,
    method: upper,
    headers,
    signingSecret,
    credential,
    unsigned,
    templatePayload,
    responseBytesMax,
  })
  return Object.keys(webhook).length === 0 ? undefined : (webhook as Webhook)
}

function fairnessOf({ fairnessKey: key, fairnessWeight }: TaskOptions): TaskChanges['fairness'] {
  const weight = countOf(fairnessWeight, '--fairness-weight')
  if (key !== undefined) return { key, ...withoutUndefined({ weight }) }
  if (weight === undefined) return undefined
  throw needsOption('--fairness-weight', '--fairness-key', 'tenant-1')
}

function retryOf(options: TaskOptions): TaskChanges['retry'] {
  const retry = withoutUndefined({
    maxAttempts: triesOf(options.maxAttempts),
    maxAgeMs: durationOf(options.maxAge, '--max-age'),
    minBackoffMs: durationOf(options.minBackoff, '--min-backoff'),
    maxBackoffMs: durationOf(options.maxBackoff, '--max-backoff'),
    backoffMultiplier: numberOf(options.backoffMultiplier, '--backoff-multiplier'),
    jitter: numberOf(options.retryJitter, '--retry-jitter'),
    maxRetryAfterMs: durationOf(options.maxRetryAfter, '--max-retry-after'),
    ignoreRetryAfter: options.ignoreRetryAfter,
  })
  return Object.keys(retry).length === 0 ? undefined : retry
}

/** 0 is refused: it looks like "never", but selects the queue's policy, which retries for days. */
function triesOf(text: string | undefined): number | undefined {
  const tries = countOf(text, '--max-attempts', { min: -1 })
  if (tries !== 0) return tries
  throw new UsageError(
    `--max-attempts: "${text}" is not a valid number of attempts`,
    'the first attempt counts too',
    'use 1 for a single attempt, or -1 to retry until --max-age',
  )
}

/** The `name=value` options, keyed by the suffix of their field path. */
const pairsOfPaths: Readonly<Record<string, readonly [keyof PairOptions, string]>> = {
  'task_template.labels': ['taskLabel', '--task-label'],
  'task_template.metadata': ['taskMetadata', '--task-metadata'],
  'target.webhook.headers': ['header', '--header'],
  'target.queue.headers': ['header', '--header'],
  labels: ['label', '--label'],
  metadata: ['metadata', '--metadata'],
}

interface PairOptions extends TaskOptions {
  readonly taskLabel?: readonly string[]
  readonly taskMetadata?: readonly string[]
}

/** Narrows an update mask to the labels, metadata and headers that the options name. */
export function onlyNamed(paths: readonly string[], options: PairOptions): string[] {
  return paths.flatMap((path) => {
    const pairs = Object.entries(pairsOfPaths).find(([end]) => path.endsWith(end))
    if (pairs === undefined) return [path]
    const [option, name] = pairs[1]
    return namesIn(options[option] as readonly string[], name).map((one) => `${path}.${one}`)
  })
}

/** Detects the content type: JSON, plain text, or none for binary data. */
function typedPayload(bytes: Uint8Array): { payload: Uint8Array; contentType: string | undefined } {
  const untyped = { payload: bytes, contentType: undefined }
  if (bytes.length === 0) return untyped
  const read = readText(bytes)
  const isBinary = !read.ok || /[^\P{Cc}\t\n\r\f]/u.test(read.value)
  if (isBinary) {
    if (isLatin1(bytes)) note(`it is text, but not UTF-8; it is sent as it is, without a type`)
    return untyped
  }
  // Without a byte-order mark, which strict readers of JSON refuse.
  const payload = Buffer.from(read.value)
  if (payload.length < bytes.length - 3) note('it was UTF-16, and is sent as UTF-8')
  try {
    JSON.parse(read.value)
    return { payload, contentType: 'application/json' }
  } catch (error) {
    const why = errorMessage(error)
    // On any line: pasted JSON often follows a comment or a Markdown fence.
    if (/^[ \t]*[{[]/m.test(read.value)) note(`it looks like JSON, but is sent as text: ${why}`)
    return { payload, contentType: 'text/plain; charset=utf-8' }
  }
}

const note = (text: string): void => void process.stderr.write(`--data: ${text}\n`)

/** Heuristic: printable ASCII with a minority of high bytes. */
const isLatin1 = (bytes: Uint8Array): boolean =>
  bytes.every((byte) => byte >= 0x20 || [0x09, 0x0a, 0x0d].includes(byte)) &&
  bytes.filter((byte) => byte >= 0x80).length * 4 < bytes.length
