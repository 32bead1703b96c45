// The fields of the task form that are one value of the request and one option of `task create`.

import { type Field, FieldError, type Values } from '../form.ts'
import { word } from '../format.ts'
import { numberIn } from './input.ts'

/** Its name is that of its option, in camel case. */
interface Setting extends Field {
  readonly api: string
  /** Never sees empty text. */
  readonly read: (text: string) => unknown
  readonly show: (value: never) => string
  /** The field without which this one has no effect. */
  readonly needs?: string
}

type Row = readonly [name: string, label: string, api: string, more?: Partial<Setting>]

export const isKind = (kind: string) => (values: Values) => values['kind'] === kind
export const ofWebhook = { isFor: isKind('webhook'), isHalf: true }
export const request = { section: 'Request', ...ofWebhook }
export const retries = { section: 'Retries and time limits', hint: 'as in the queue', isHalf: true }
export const keys = { section: 'Labels, priority and keys', isHalf: true }
export const afterwards = { section: 'Afterwards', isHalf: true }

/** The API writes a limit that is not set as 0. */
const text = {
  read: (typed: string) => typed,
  show: (value: string) => (value === '0s' ? '' : value),
}
const flag = {
  type: 'checkbox',
  read: () => true,
  show: (isOn: boolean) => (isOn ? 'true' : ''),
} as const

function number([name, label, api, more]: Row): Row {
  return [name, label, api, { read: (typed) => numberIn(name, typed), show: String, ...more }]
}

/** The first of the choices is the cluster's default. */
function oneOf(prefix: string, choices: readonly (readonly [string, string])[]): Partial<Setting> {
  const read = (value: string): string => word(value, prefix).replaceAll(' ', '-')
  const write = (name: string): string => `${prefix}_${name.toUpperCase().replaceAll('-', '_')}`
  const show = (value: string): string =>
    choices.some(([one]) => one === read(value)) ? read(value) : ''
  return { choices, read: write, show }
}

const shownWith = (name: string) => ({ isFor: (values: Values) => Boolean(values[name]?.trim()) })

const within = (look: Partial<Setting>, rows: readonly Row[]): Setting[] =>
  rows.map(([name, label, api, more]) => ({ name, label, api, ...text, ...look, ...more }))

const conflicts = [
  ['', 'Refuse the new task'],
  ['return-existing', 'Keep the existing task'],
  ['replace', 'Replace it, if not started'],
  ['debounce', 'Replace and postpone it'],
] as const
const jitterModes = [
  ['', 'Derived from the id'],
  ['random', 'Random'],
] as const

export const settings: readonly Setting[] = [
  ...within(request, [
    ['signWith', 'Signing secret', 'target.webhook.signingSecret', { hint: 'default' }],
    ['credential', 'Credential', 'target.webhook.credential', { hint: 'none' }],
    ['unsigned', 'Send unsigned', 'target.webhook.unsigned', flag],
    ['templatePayload', 'Fill in {{task_id}} and the like', 'target.webhook.templatePayload', flag],
    number([
      'responseBytes',
      'Bytes kept of a response',
      'target.webhook.responseBytesMax',
      { hint: '4096' },
    ]),
  ]),
  ...within(retries, [
    number(['maxAttempts', 'Attempts at most', 'retryPolicy.maxAttempts']),
    ['maxAge', 'Give up after', 'retryPolicy.maxAge'],
    ['minBackoff', 'First backoff', 'retryPolicy.minBackoff'],
    ['maxBackoff', 'Longest backoff', 'retryPolicy.maxBackoff'],
    number(['backoffMultiplier', 'Backoff factor', 'retryPolicy.backoffMultiplier']),
    number(['retryJitter', 'Random part of a backoff', 'retryPolicy.jitter', { hint: '0 to 1' }]),
    ['maxRetryAfter', 'Longest Retry-After', 'retryPolicy.maxRetryAfter'],
    ['ignoreRetryAfter', 'Ignore Retry-After', 'retryPolicy.ignoreRetryAfter', flag],
    ['attemptTimeout', 'Timeout of an attempt', 'attemptTimeout'],
    ['startDeadline', 'Expire if later than', 'startDeadline'],
    ['jitter', 'Jitter', 'jitter.max'],
    [
      'jitterMode',
      'Delay within the jitter',
      'jitter.mode',
      { ...oneOf('JITTER_MODE', jitterModes), ...shownWith('jitter') },
    ],
  ]),
  ...within(keys, [
    number(['priority', 'Priority', 'priority', { hint: '0 to 9; 9 is first' }]),
    ['concurrencyKey', 'Concurrency key', 'concurrencyKey'],
    ['fairnessKey', 'Fairness key', 'fairness.key'],
    number([
      'fairnessWeight',
      'Fairness weight',
      'fairness.weight',
      { hint: '1 to 100', needs: 'fairnessKey' },
    ]),
    ['orderingKey', 'Ordering key', 'orderingKey'],
    ['dedupeKey', 'Dedupe key', 'dedupe.key'],
  ]),
  ...within({ ...keys, ...shownWith('dedupeKey') }, [
    ['dedupeWindow', 'Reserve the key for', 'dedupe.window', { hint: 'until the task ends' }],
    [
      'onDuplicate',
      'If the key is taken',
      'dedupe.onConflict',
      oneOf('DEDUPE_CONFLICT', conflicts),
    ],
    [
      'dedupeMaxWait',
      'Postpone at most',
      'dedupe.maxWait',
      { isFor: ({ dedupeKey, onDuplicate }) => Boolean(dedupeKey) && onDuplicate === 'debounce' },
    ],
  ]),
  ...within(afterwards, [['retention', 'Deleted after', 'retention', { hint: retries.hint }]]),
]

/** The settings that are in sight and have a value. */
export function givenSettings(values: Values): (readonly [Setting, string])[] {
  const given = settings.filter(
    ({ name, isFor }) => isFor?.(values) !== false && values[name]?.trim(),
  )
  for (const { name, label, needs } of given) {
    if (needs === undefined || values[needs]?.trim()) continue
    const other = settings.find((one) => one.name === needs)?.label.toLowerCase()
    throw new FieldError(name, `${label}: it needs a ${other}.`)
  }
  return given.map((setting) => [setting, values[setting.name]?.trim() ?? ''])
}
