// The parts of the schedule form that most people leave alone: policies, retries and labels.

import { FieldError } from '../field-error.ts'
import type { Field, Values } from '../form-fields.ts'
import {
  choice,
  type Codec,
  duration,
  durationText,
  pairs,
  type Part,
  plain,
  type Schedule,
  setting,
} from './setting-parts.ts'

type Row = readonly [path: string, codec: Codec, name: string, label: string, more?: Partial<Field>]

const within = (section: string, rows: readonly Row[]): Part[] =>
  rows.map(([path, codec, name, label, more]) =>
    setting(path, codec, { name, label, section, isHalf: true, ...more }),
  )

export const overlapChoices = [
  ['skip', 'Skip the new run'],
  ['buffer-one', 'Let the newest wait'],
  ['buffer-all', 'Let all wait'],
  ['cancel-other', 'Ask the old run to end'],
  ['terminate-other', 'End the old run at once'],
  ['allow-all', 'Run both'],
] as const

export const catchupChoices = [
  ['once', 'Run the newest'],
  ['all', 'Run all'],
  ['skip', 'Run none'],
] as const

const jitterModes = choice('JITTER_MODE')
const timing = 'Overlap, missed runs and jitter'

const jitterPart: Part = {
  fields: [
    { name: 'jitter', label: 'Jitter', hint: '5m', api: 'jitter', section: timing, isHalf: true },
    {
      name: 'jitter-mode',
      label: 'Delay within the jitter',
      section: timing,
      isHalf: true,
      choices: [
        ['stable', 'The same every time'],
        ['random', 'New every time'],
      ],
    },
  ],
  read: ({ jitter }) => ({
    jitter: durationText(jitter?.max),
    'jitter-mode': jitterModes.read(jitter?.mode) || 'stable',
  }),
  write: ({ jitter: max = '', 'jitter-mode': mode = 'stable' }) => ({
    jitter: max.trim() === '' ? undefined : { max, mode: jitterModes.write(mode) },
  }),
  options: ({ jitter = '', 'jitter-mode': mode }) =>
    jitter.trim() === '' ? { jitter: '' } : { jitter, 'jitter-mode': mode },
}

const failures = 'Retries and failures'
const alarmEvents = { 'on-failures': 'CONSECUTIVE_FAILURES', 'on-recovery': 'RECOVERY' } as const
const alarm = { api: 'callbacks', section: failures, hint: 'https://example.com/alarm' }

/** The form shows the first webhook of each event. */
const callbackOf = ({ callbacks = [] }: Schedule, event: string) =>
  callbacks.find(
    ({ events = [], target }) =>
      target?.webhook !== undefined && events.some((one) => one === `CALLBACK_EVENT_${event}`),
  )

/** The callbacks, and the events of callbacks, that the form has no field for. */
function unshownCallbacks(schedule: Schedule): NonNullable<Schedule['callbacks']> {
  return (schedule.callbacks ?? []).flatMap((callback) => {
    const shown = Object.values(alarmEvents)
      .filter((event) => callbackOf(schedule, event) === callback)
      .map((event) => `CALLBACK_EVENT_${event}`)
    const events = (callback.events ?? []).filter((event) => !shown.includes(event))
    return events.length === 0 ? [] : [{ ...callback, events }]
  })
}

/** Whether there is more to its callbacks than the URLs that the form and schedctl know. */
export function hasRichCallbacks(schedule: Schedule): boolean {
  const hasOptions = schedule.callbacks?.some(({ includePayload, target }) => {
    const { headers = {}, credential, signingSecret, unsigned, method } = target?.webhook ?? {}
    const isPost = (method ?? 'HTTP_METHOD_POST') === 'HTTP_METHOD_POST'
    const options = [includePayload, credential, signingSecret, unsigned, ...Object.keys(headers)]
    return !isPost || options.some(Boolean)
  })
  return hasOptions === true || unshownCallbacks(schedule).length > 0
}

const alarmPart: Part = {
  fields: [
    { name: 'on-failures', label: 'Call after failures in a row', ...alarm, isHalf: true },
    {
      name: 'on-failures-count',
      label: 'After how many',
      hint: '2',
      section: failures,
      api: 'callbacks.consecutiveFailures',
      isHalf: true,
    },
    { name: 'on-recovery', label: 'Call once a run succeeds again', ...alarm },
  ],
  read: (schedule) => {
    const [failing, recovered] = Object.values(alarmEvents).map((one) => callbackOf(schedule, one))
    return {
      'on-failures': failing?.target?.webhook?.url ?? '',
      'on-failures-count': String((failing ?? recovered)?.consecutiveFailures ?? ''),
      'on-recovery': recovered?.target?.webhook?.url ?? '',
    }
  },
  write: (values, before) => {
    const consecutiveFailures = values['on-failures-count'] || 2
    const own = Object.entries(alarmEvents).flatMap(([name, event]) => {
      const url = values[name]?.trim() ?? ''
      const old = callbackOf(before, event)
      const target = { webhook: { ...old?.target?.webhook, url } }
      return url === ''
        ? []
        : { ...old, events: [`CALLBACK_EVENT_${event}`], consecutiveFailures, target }
    })
    return { callbacks: [...own, ...unshownCallbacks(before)] }
  },
  options: ({ 'on-failures': url = '', 'on-failures-count': count, 'on-recovery': recovery }) => {
    if (url !== '')
      return {
        'on-failures': url,
        'on-failures-count': count || undefined,
        'on-recovery': recovery || undefined,
      }
    return recovery ? { 'on-recovery': recovery } : { 'on-failures': '' }
  },
}

const atMostOnce: Codec = {
  read: (value: string) => (value === 'DELIVERY_GUARANTEE_AT_MOST_ONCE' ? 'true' : ''),
  write: () => 'DELIVERY_GUARANTEE_AT_MOST_ONCE',
  option: () => true,
}

/** One part, because schedctl replaces the key and the weight together. */
const fairnessPart: Part = {
  fields: [
    {
      name: 'fairness-key',
      label: 'Fairness key',
      api: 'fairness.key',
      section: 'Request',
      isHalf: true,
    },
    {
      name: 'fairness-weight',
      label: 'Fairness weight',
      api: 'fairness.weight',
      hint: '1 to 100',
      section: 'Request',
      isHalf: true,
    },
  ],
  read: ({ taskTemplate }) => ({
    'fairness-key': taskTemplate?.fairness?.key ?? '',
    'fairness-weight': taskTemplate?.fairness?.key
      ? String(taskTemplate.fairness.weight ?? '')
      : '',
  }),
  write: (values, before) => ({ 'taskTemplate.fairness': fairnessIn(values, before) }),
  options: ({ 'fairness-key': key = '', 'fairness-weight': weight = '' }) => ({
    'fairness-key': key.trim(),
    'fairness-weight': (key.trim() && weight.trim()) || undefined,
  }),
}

function fairnessIn(values: Values, { taskTemplate }: Schedule): object | undefined {
  const [key = '', weight = ''] = [
    values['fairness-key']?.trim(),
    values['fairness-weight']?.trim(),
  ]
  if (key !== '') return { key, weight: weight || undefined }
  // Removing the key removes its weight.
  if (weight === '' || taskTemplate?.fairness?.key) return undefined
  throw new FieldError('fairness-weight', 'Fairness weight: it needs a fairness key.')
}

const flag: Codec = {
  read: (isOn: boolean) => (isOn ? 'true' : ''),
  write: () => true,
  option: () => true,
}
/** Unlike most numbers, it is set when it is 0. */
const share: Codec = { read: String, write: (text) => text }

const task = 'taskTemplate'
const retry = 'taskTemplate.retryPolicy'
const ofQueue = { hint: "the queue's" }
const pairList = { isLong: true, hint: 'team=billing' }

export const policyParts: readonly Part[] = [
  ...within('Request', [
    [`${task}.contentType`, plain, 'content-type', 'Content type', { hint: 'detected' }],
    [`${task}.priority`, plain, 'priority', 'Priority', { hint: '0 to 9' }],
    [`${task}.concurrencyKey`, plain, 'concurrency-key', 'Concurrency key'],
  ]),
  fairnessPart,
  ...within(timing, [
    [
      'overlapPolicy',
      choice('OVERLAP_POLICY'),
      'overlap',
      'If the last run is not over',
      { choices: overlapChoices },
    ],
    ['maxConcurrentRuns', plain, 'max-concurrent', 'Runs at once before that', { hint: '1' }],
    [
      'bufferLimit',
      plain,
      'buffer',
      'Runs that may wait',
      { hint: '1000', isHalf: false, isFor: ({ overlap }) => overlap === 'buffer-all' },
    ],
    ['catchup.mode', choice('CATCHUP_MODE'), 'catchup', 'Missed runs', { choices: catchupChoices }],
    ['catchup.misfireGrace', duration, 'catchup-grace', 'Missed after', { hint: '1m' }],
    ['catchup.window', duration, 'catchup-window', 'Catch up as far back as', { hint: '1d' }],
    ['catchup.maxCatchupRuns', plain, 'catchup-max', 'Catch up at most', { hint: '100' }],
  ]),
  jitterPart,
  ...within(failures, [
    [`${retry}.maxAttempts`, plain, 'max-attempts', 'Attempts at most', ofQueue],
    [`${retry}.maxAge`, duration, 'max-age', 'Stop retrying after', ofQueue],
    [`${retry}.minBackoff`, duration, 'min-backoff', 'First backoff', ofQueue],
    [`${retry}.maxBackoff`, duration, 'max-backoff', 'Longest backoff', ofQueue],
    [`${retry}.backoffMultiplier`, plain, 'backoff-multiplier', 'Backoff grows by', ofQueue],
    [`${retry}.jitter`, share, 'retry-jitter', 'Random part of a backoff', { hint: '0 to 1' }],
    [`${retry}.maxRetryAfter`, duration, 'max-retry-after', 'Longest Retry-After', ofQueue],
    [
      `${retry}.ignoreRetryAfter`,
      flag,
      'ignore-retry-after',
      'Ignore Retry-After',
      { type: 'checkbox' },
    ],
    [`${task}.attemptTimeout`, duration, 'attempt-timeout', 'Attempt timeout', ofQueue],
    [`${task}.startDeadline`, duration, 'start-deadline', 'Expire if not started within', ofQueue],
    [
      `${task}.deliveryGuarantee`,
      atMostOnce,
      'at-most-once',
      'Never repeat an attempt',
      { type: 'checkbox' },
    ],
    [
      'pausePolicy.afterConsecutiveFailures',
      plain,
      'pause-after-failures',
      'Pause after failures in a row',
      { hint: 'never' },
    ],
    ['pausePolicy.resumeAfter', duration, 'resume-after', 'Then resume after', { hint: 'by hand' }],
  ]),
  alarmPart,
  ...within('Description, labels and end', [
    ['description', plain, 'description', 'Description', { isHalf: false }],
    ['labels', pairs, 'label', 'Labels', pairList],
    ['metadata', pairs, 'metadata', 'Metadata', pairList],
    [`${task}.labels`, pairs, 'task-label', 'Labels of its tasks only', pairList],
    [`${task}.metadata`, pairs, 'task-metadata', 'Metadata of its tasks', pairList],
    ['maxRuns', plain, 'max-runs', 'End after this many runs', { hint: 'never' }],
    [
      'completion.deleteAfter',
      duration,
      'delete-after',
      'Deleted after its end',
      { hint: 'never' },
    ],
    ['retention.maxAge', duration, 'retention', 'Runs are deleted after', ofQueue],
  ]),
]
