// The options that many commands take, and their conversion to request fields.

import { mayBeEmpty, type Options, repeatable } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { parsePairs } from '../input/name-value-pairs.ts'
import {
  momentToDate,
  parseOptionalDuration,
  type Moment,
  parseDuration,
  parseMoment,
  type Span,
  msToSpan,
  parseOptionalTime,
} from '../input/times.ts'
import {
  parseOptionalInteger,
  parseOptionalNumber,
  readPayload,
  snakeCase,
} from '../input/values.ts'
import { parseCountLimit, refuseZero } from './limits.ts'

export const flags = {
  requestId: { '--request-id <id>': 'request id of an earlier run, to retry it idempotently' },
  etag: { '--etag <etag>': 'proceed only if the resource still has this etag' },
  newKey: { '--new-key': 'renew the idempotency key, so that no receiver drops it as a repeat' },
  ifExists: { '--if-exists': 'succeed even if the resource does not exist' },
  validate: { '--dry-run': 'validate the request without changing anything' },
  wait: { '--wait': 'wait for the operation to finish' },
  reason: { '--reason <text>': 'reason to record with the change' },
  description: { '--description <text>': mayBeEmpty('free-form description') },
  selector: { '-l, --selector <labels>': 'filter by labels, for example team=a,!old' },
  allNamespaces: { '-A, --all-namespaces': 'include all namespaces' },
  limit: (count: string) => ({
    '--limit <count>': { help: 'maximum number of results; 0 for all', default: count },
  }),
  pauseEnd: {
    '--until <time>': 'resume automatically at this time',
    '--for <duration>': 'resume automatically after this duration',
  },
  due: {
    '--at <time>': 'due time: RFC 3339, or relative as for --in',
    '--in <duration>': 'delay from now, for example 10s or 1m30s',
  },
  rateLimit: {
    '--rate <per second>': 'maximum attempts started per second',
    '--burst <count>': 'maximum attempts started in one burst',
    '--concurrency <count>': 'maximum attempts in flight',
  },
  overrides: {
    '--data <text>': mayBeEmpty('override the payload: text, @file, or - for stdin'),
    '--content-type <type>': 'override the content type; default: kept if it fits --data',
    '--url <url>': 'override the webhook URL',
    '--label <key=value>': repeatable('add a label'),
  },
}

/**
 * Parses --until or --for. Returns when the pause ends (null for never), and a suffix that adds
 * this time to the confirmation message.
 */
export function parsePauseEnd(options: Options<typeof flags.pauseEnd>): {
  until: Span | null
  /** Describes the end, unless the response says that an earlier pause has stayed. */
  suffix: (warnings: readonly { readonly code: string }[]) => string
} {
  if (options.until !== undefined && options.for !== undefined) {
    throw new UsageError('give --until or --for, not both', 'both set the end', 'drop one')
  }
  const forMs = parseOptionalDuration(options.for, '--for')
  if (forMs === 0) {
    throw new UsageError('--for: must be longer than 0', 'it would end at once', 'use --for 30m')
  }
  const end =
    forMs === undefined ? parseOptionalTime(options.until, '--until') : new Date(Date.now() + forMs)
  if (end === undefined) return { until: null, suffix: () => '' }
  return {
    until: msToSpan(end.getTime()),
    suffix: (warnings) =>
      warnings.some(({ code }) => code === 'PAUSE_KEPT')
        ? ' as before'
        : ` until ${end.toISOString()}`,
  }
}

export function parseDue({ at, in: delay }: Options<typeof flags.due>): Moment | undefined {
  if (at !== undefined && delay !== undefined) {
    throw new UsageError('give --at or --in, not both', 'both set the due time', 'drop one')
  }
  if (at !== undefined) return parseMoment(at, '--at')
  if (delay === undefined) return undefined
  return { delayMs: parseDuration(delay.replace(/^(in +|\+)/, ''), '--in') }
}

/** Parses --at or --in into a timestamp, for requests that accept only an absolute time. */
export function parseDueTimestamp(options: Options<typeof flags.due>): Span | null {
  const due = parseDue(options)
  return due === undefined ? null : msToSpan(momentToDate(due).getTime())
}

/** Parses --rate, --burst and --concurrency. Returns null if none of them was given. */
export function parseRateLimit({ rate, burst, concurrency }: Options<typeof flags.rateLimit>) {
  if ((rate ?? burst ?? concurrency) === undefined) return null
  return {
    maxDispatchesPerSecond: refuseZero(parseOptionalNumber(rate, '--rate'), '--rate') ?? 0,
    maxBurstSize: parseOptionalInteger(burst, '--burst') ?? 0,
    maxConcurrentDispatches: parseCountLimit(concurrency, '--concurrency'),
  }
}

export async function parseOverrides(options: Options<typeof flags.overrides>) {
  const { data, contentType = '', url, label } = options
  return {
    payload: data === undefined ? new Uint8Array(0) : await readPayload(data),
    overridePayload: data !== undefined,
    contentType,
    labels: parsePairs(label, '--label') ?? {},
    target: url === undefined ? null : { webhook: { url } },
  }
}

/** Refuses an update that names no field. */
export function assertChanges(fields: readonly string[], example: string): void {
  if (fields.length > 0) return
  throw new UsageError('nothing to change', 'no field was given', `add for example ${example}`)
}

/** The update mask for the fields that are set in `message`. */
export function listMaskPaths(message: object): string[] {
  return Object.keys(message).map(snakeCase)
}
