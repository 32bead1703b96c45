// Formats times, durations, counts, payloads, targets and schedules for display.

import type { Message, Task } from '../messages.ts'

const secondMs = 1_000
const minuteMs = 60 * secondMs
const hourMs = 60 * minuteMs
const dayMs = 24 * hourMs

/** Formats a duration with at most two units, rounded down, such as `3 h 20 min`. */
export function formatSpan(ms: number): string {
  if (ms < secondMs) return `${Math.round(ms)} ms`
  if (ms < 10 * secondMs) return `${(ms / secondMs).toFixed(1).replace('.0', '')} s`
  if (ms < minuteMs) return `${Math.floor(ms / secondMs)} s`
  if (ms < hourMs) return formatTwoUnits(ms, [minuteMs, 'min'], [secondMs, 's'])
  if (ms < dayMs) return formatTwoUnits(ms, [hourMs, 'h'], [minuteMs, 'min'])
  return formatTwoUnits(ms, [dayMs, 'd'], [hourMs, 'h'])
}

type Unit = readonly [ms: number, name: string]

function formatTwoUnits(ms: number, [large, largeName]: Unit, [small, smallName]: Unit): string {
  const rest = Math.floor((ms % large) / small)
  const whole = `${Math.floor(ms / large)} ${largeName}`
  return rest === 0 ? whole : `${whole} ${rest} ${smallName}`
}

/**
 * Formats a relative time, such as `in 12 s` or `3 min ago`. It is deliberately coarse, because the
 * page is redrawn only when it polls.
 */
export function fromNow(time: string, nowMs: number): string {
  const ms = Date.parse(time) - nowMs
  if (Math.abs(ms) < secondMs) return 'now'
  const unitMs = Math.abs(ms) < 2 * minuteMs ? secondMs : minuteMs
  const text = formatSpan(Math.floor(Math.abs(ms) / unitMs) * unitMs)
  return ms > 0 ? `in ${text}` : `${text} ago`
}

/** Parses a duration in the API's format, such as `1.5s`. */
export function durationMs(text: string | undefined): number {
  return Math.round(Number.parseFloat(text ?? '0') * secondMs)
}

/** Formats a number like `12,345`. It accepts strings, which ProtoJSON uses for 64-bit integers. */
export function count(value: string | number | undefined): string {
  return Number(value ?? 0).toLocaleString('en')
}

/** Formats a limit or a rate. Unlike `count`, it never rounds a small one such as 0.0003 to 0. */
export function formatRate(value: string | number | undefined): string {
  const number = Number(value ?? 0)
  return number < 1 ? number.toLocaleString('en', { maximumSignificantDigits: 3 }) : count(number)
}

/** Formats a number compactly, such as `1.3M`. */
export function shortCount(value: string | number | undefined): string {
  const number = Number(value ?? 0)
  if (number < 10_000) return count(number)
  return number.toLocaleString('en', { notation: 'compact', maximumFractionDigits: 1 })
}

export function bytes(value: string | number | undefined): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
  let number = Number(value ?? 0)
  let unit = 0
  for (; number >= 1_024 && unit < units.length - 1; unit += 1) number /= 1_024
  return `${number < 10 && unit > 0 ? number.toFixed(1) : Math.round(number)} ${units[unit]}`
}

/**
 * Formats an enum value without its prefix, so that `TASK_STATE_READY` becomes `ready`. Returns ''
 * for an unset value.
 */
export function formatEnum(value: string | undefined, prefix: string): string {
  if (value === undefined || value.endsWith('_UNSPECIFIED')) return ''
  return value.replace(`${prefix}_`, '').toLowerCase().replaceAll('_', ' ')
}

/** Decodes base64: JSON is indented, other text is unchanged, and binary data shows its size. */
export function payload(base64: string | undefined): string {
  if (base64 === undefined || base64 === '') return ''
  const raw = Uint8Array.fromBase64(base64)
  let text: string
  try {
    text = new TextDecoder('utf-8', { fatal: true }).decode(raw)
  } catch {
    return `${bytes(raw.length)} of binary data`
  }
  try {
    JSON.parse(text)
  } catch {
    return text
  }
  return indentJson(text)
}

/**
 * Indents valid JSON token by token. Parsing and printing it would show what the receiver does not
 * get: 10.5 for 10.50, null for 1e400, and another number for a 64-bit id.
 */
function indentJson(json: string): string {
  let depth = 0
  const newLine = (change: number): string => `\n${'  '.repeat((depth += change))}`
  return json.replaceAll(/"(?:[^"\\]|\\.)*"|\[\s*\]|\{\s*\}|[[\]{},:]|\s+/g, (token) => {
    if (token.startsWith('"')) return JSON.stringify(JSON.parse(token))
    if (token === '{' || token === '[') return token + newLine(1)
    if (token === '}' || token === ']') return newLine(-1) + token
    if (token === ',') return token + newLine(0)
    return token === ':' ? ': ' : token.replaceAll(/\s/g, '')
  })
}

export function toBase64(text: string): string {
  return new TextEncoder().encode(text).toBase64()
}

const skipTexts: Readonly<Record<string, string>> = {
  overlap: 'the previous run had not finished',
  paused: 'the schedule, its queue or its namespace was paused',
  'catchup window': 'missed, and outside the catch-up window',
  'catchup limit': 'missed, and over the catch-up limit',
  'catchup policy': 'missed, and skipped by the catch-up policy',
  'buffer full': 'too many runs were waiting',
  calendar: 'a calendar or an exclusion leaves it out',
  'dst gap': 'the clocks skipped this time',
  quota: 'a quota of the namespace was used up',
  'schedule ended': 'the schedule had ended',
}

export function skipText(reason: Task['skipReason']): string {
  const name = formatEnum(reason, 'SKIP_REASON')
  return skipTexts[name] ?? name
}

export function specText(spec: Message<'ScheduleSpec'> | undefined): string {
  const { cron = [], intervals = [], rrules = [], times = [], timeZone = '' } = spec ?? {}
  const parts = [
    ...cron,
    ...intervals.map(({ every }) => `every ${formatSpan(durationMs(every))}`),
    ...rrules,
    ...(times.length === 0 ? [] : [times.length === 1 ? 'once' : `${times.length} times`]),
  ]
  const zone = timeZone === '' || cron.length + rrules.length === 0 ? '' : ` (${timeZone})`
  return parts.join(', ') + zone
}

export function targetText(target: Message<'Target'> | undefined): string {
  const { webhook, queue, worker } = target ?? {}
  if (webhook !== undefined) return (webhook.url ?? '').replace(/^https?:\/\//, '')
  if (worker !== undefined) return `worker ${worker.handler ?? ''}`.trim()
  if (queue === undefined) return ''
  const { rabbitmq, nats, redisStream, kafka, sqs } = queue
  const destination =
    rabbitmq?.routingKey ?? nats?.subject ?? redisStream?.key ?? kafka?.topic ?? sqs?.queueUrl ?? ''
  return `${queue.connection ?? ''} ${destination}`.trim()
}

/** Describes how far a backup or a snapshot has come. Returns '' if it has not begun. */
export function describeTransfer(transfer: Message<'TransferProgress'> | undefined): string {
  if (transfer?.doneBytes === undefined) return ''
  const { doneBytes, totalBytes, timeLeft, installing } = transfer
  const total = totalBytes === undefined ? '' : ` of about ${bytes(totalBytes)}`
  const left = durationMs(timeLeft) > 0 ? `, ${formatSpan(durationMs(timeLeft))} left` : ''
  return `${bytes(doneBytes)}${total} ${installing ? 'installed' : 'copied'}${left}`
}
