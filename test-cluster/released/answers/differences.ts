// Compares the API responses recorded from an earlier release with those that the current code
// gives for the same data. It also lists the accepted differences, each with its reason.

import type { IsNewField } from './released-fields.ts'
import type { Json, JsonObject } from '../rest.ts'

interface MayDiffer {
  readonly place: RegExp
  /** If set, the difference is accepted only if the recorded value, as JSON, matches. */
  readonly was?: RegExp
  readonly reason: string
}

const mayDiffer: readonly MayDiffer[] = [
  {
    place: /\.(dispatchRate|failureRate|latencyP50|latencyP99)$/,
    reason: 'of the last seconds',
  },
  { place: /\.(writesPerSecond|dispatchesPerSecond)$/, reason: 'of the last seconds' },
  {
    place: /\.retention$/,
    was: /^"604800s"$/,
    reason: 'tasks had shown the default retention as if somebody had set it',
  },
  { place: /\.currentRateLimit$/, reason: 'grows slowly after a start' },
  { place: /\.tzdataVersion$/, reason: 'of the Node that runs' },
  { place: /\.lastUsedTime$/, reason: 'asking with a key is using it' },
  { place: /\.stats\.workerCount$/, reason: 'a node knows of a worker only once it has polled' },
  { place: /\.leaseExpireTime$/, reason: 'a new leader gives each lease its full time again' },
  {
    place: /operations\[\d+\]\.updateTime$/,
    was: /^"2027-03-29T08:15:40\.203Z"$/,
    reason: 'the waiting backfill of 0.12.0 stores its progress again when a node continues it',
  },
  // The occurrences that did run are also compared in the list of tasks.
  {
    place: /\/occurrences.*\.(endTime|expireTime)$/,
    reason: 'times that did not run are told as of now',
  },
  {
    place: /auditEvents\[\d+\]\.change$/,
    was: /made-up-value/,
    reason: 'the audit log had shown the value of a credential, and hides it now',
  },
  {
    place: /\/resources\.resources\[\d+\](\.keys|\.\w+\.(state|pause|drain))?$/,
    was: /^null$/,
    reason: 'exports had left out connections, keys, pauses and drains',
  },
  {
    place: /\/queues\?.*\.queues\[\d+\]\.stats$/,
    was: /^null$/,
    reason: 'a full list of queues had left out their numbers',
  },
  {
    place: /\.specSummary$/,
    was: /cron \\"|every hour at minute 0/,
    reason: 'summaries had quoted some cron expressions, and say all in plain words now',
  },
  {
    place: /\.inFlightAttempt\.(startTime|deadlineTime)$/,
    reason: "they had been the worker's first report and the lease's end, not those of the attempt",
  },
  {
    place: /\.error\.stack$/,
    was: /^null$/,
    reason: 'full answers had left out the stack that a worker reported',
  },
  {
    place: /\.attempts\[\d+\]\.(target|idempotencyKey)$/,
    was: /^null$/,
    reason: 'these fields are new in attempts, although other messages had their names',
  },
  {
    place: /\.byState\[\d+\]\.snoozedCount$/,
    was: /^null$/,
    reason: "this field is new in the counts of tasks, although a queue's statistics had its name",
  },
]

interface Comparison {
  /** The path of the compared value. It is absent for the whole response. */
  readonly place?: string
  readonly isNewField: IsNewField
}

/** Returns one line for each difference that is not accepted. */
export function differences(recorded: Json, now: Json, at: Comparison): readonly string[] {
  const { place = '' } = at
  if (Array.isArray(recorded) && Array.isArray(now)) {
    return compareLists(normalizeOrder(recorded, place), normalizeOrder(now, place), at)
  }
  if (isObject(recorded) && isObject(now)) return compareObjects(recorded, now, at)
  if (recorded === now) return []
  const isAllowed = mayDiffer.some(
    (one) => one.place.test(place) && (one.was?.test(JSON.stringify(recorded)) ?? true),
  )
  if (isAllowed) return []
  return [`${place}: was ${formatValue(recorded)}, is ${formatValue(now)}`]
}

/** Sorts operations by id. Earlier releases listed them that way, and now the newest is first. */
function normalizeOrder(list: readonly Json[], place: string): readonly Json[] {
  if (!place.endsWith('operations.operations')) return list
  const idOf = (one: Json): string => JSON.stringify(isObject(one) ? one['operationId'] : one)
  return list.toSorted((a, b) => idOf(a).localeCompare(idOf(b)))
}

function compareLists(
  recorded: readonly Json[],
  now: readonly Json[],
  { place = '', isNewField }: Comparison,
): string[] {
  const length = Math.max(recorded.length, now.length)
  return Array.from({ length }, (_, at) =>
    differences(recorded[at] ?? null, now[at] ?? null, { place: `${place}[${at}]`, isNewField }),
  ).flat()
}

function compareObjects(
  recorded: JsonObject,
  now: JsonObject,
  { place = '', isNewField }: Comparison,
): string[] {
  const found: string[] = []
  for (const name of new Set([...Object.keys(recorded), ...Object.keys(now)])) {
    const [was, is] = [recorded[name] ?? null, now[name] ?? null]
    if (was === null && (isNewField(place, name) || isEmptyList(is))) continue
    found.push(...differences(was, is, { place: `${place}.${name}`, isNewField }))
  }
  return found
}

/** Earlier releases omitted empty lists. */
const isEmptyList = (value: Json): boolean => Array.isArray(value) && value.length === 0

const isObject = (value: Json): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const formatValue = (value: Json): string => {
  const text = JSON.stringify(value)
  return text.length > 200 ? `${text.slice(0, 200)}…` : text
}
