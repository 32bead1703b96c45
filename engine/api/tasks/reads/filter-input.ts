// Validates the TaskFilter of a request and turns it into the shards' filter.

import { parseSelector } from '#engine/kernel/label-selector'
import { timestampMs } from '#engine/kernel/wire-time'
import { causeIdPattern } from '#engine/shard/query/failure-cause'
import type { PayloadFilter } from '#engine/shard/query/payload-filter'
import type { TaskFilter, TimeBounds } from '#engine/shard/query/task-filter'
import { apiLimits, type MessageOutputs, snakeCase } from '#proto'
import { type FieldPath, subfield } from '#engine/api/request/policy-input'

type WireFilter = MessageOutputs['TaskFilter']
type WireRange = MessageOutputs['TimeRange']

export const timeFields = [
  'scheduleTime',
  'createTime',
  'endTime',
  'nominalTime',
  'nextAttemptTime',
] as const

export function parseTaskFilter(given: FieldPath, wire: WireFilter | null | undefined): TaskFilter {
  if (wire === null || wire === undefined) return {}
  const { v, field } = given
  const at = (name: string): string => `${field}.${name}`
  const filter: Record<string, unknown> = {}
  const set = (name: keyof TaskFilter, value: unknown): void => {
    if (value !== undefined) filter[name] = value
  }
  const list = (name: string, values: readonly string[], prefix: string): string[] | undefined => {
    if (values.length > apiLimits.filterValueCountMax) {
      v.add(at(name), `has more than ${apiLimits.filterValueCountMax} values`)
    }
    if (values.length === 0) return undefined
    for (const value of values) {
      // An enum value that the schema does not know arrives as a number.
      const isKnown = typeof value === 'string' && value.startsWith(prefix)
      if (!isKnown || value.endsWith('_UNSPECIFIED')) {
        v.add(at(name), `${value} is not a value to filter by`)
      }
    }
    return values.map((value: string | number) => String(value).replace(prefix, ''))
  }
  set('states', list('states', wire.states, 'TASK_STATE_'))
  set('retryingKinds', list('retrying_kinds', wire.retryingKinds, 'RETRYING_KIND_'))
  if (wire.retryingKinds.length > 0 && !wire.states.includes('TASK_STATE_RETRYING')) {
    v.add(at('retrying_kinds'), 'narrows the state RETRYING: add that to states')
  }
  set('queues', list('queues', wire.queues, ''))
  set('triggerSources', list('trigger_sources', wire.triggerSources, 'TRIGGER_SOURCE_'))
  set('failureKinds', list('failure_kinds', wire.failureKinds, 'FAILURE_KIND_'))
  set('skipReasons', list('skip_reasons', wire.skipReasons, 'SKIP_REASON_'))
  set('targetKinds', list('target_kinds', wire.targetKinds, ''))
  set('endReasons', list('dead_letter_reasons', wire.deadLetterReasons, 'DEAD_LETTER_REASON_'))
  const selector = parseSelector(v, at('label_selector'), wire.labelSelector)
  if (selector.length > 0) set('labels', selector)
  set('awaitedSignal', wire.awaitedSignal || undefined)
  set('scheduleId', wire.scheduleId || undefined)
  set('parentId', wire.parentId || undefined)
  if (wire.includeDescendants && !wire.parentId) v.add(at('include_descendants'), 'needs parent_id')
  set('includesDescendants', wire.includeDescendants || undefined)
  set('idPrefix', wire.taskIdPrefix || undefined)
  checkTargetFilter(subfield(given, 'target'), wire.target)
  set('target', wire.target || undefined)
  set('concurrencyKey', wire.concurrencyKey || undefined)
  set('orderingKey', wire.orderingKey || undefined)
  for (const name of timeFields)
    set(name, parseTimeRange(subfield(given, snakeCase(name)), wire[name]))
  if (wire.errorContains.length > apiLimits.errorContainsCharsMax) {
    v.add(at('error_contains'), `must have at most ${apiLimits.errorContainsCharsMax} characters`)
  }
  set('errorContains', wire.errorContains || undefined)
  if (wire.causeId !== '' && !causeIdPattern.test(wire.causeId)) {
    v.add(at('cause_id'), 'is not the id of a cause; "schedctl task failures" lists them')
  }
  set('causeId', wire.causeId || undefined)
  const statuses = wire.httpStatuses.map(({ first, last }) => [first, last || first])
  if (statuses.length > 0) set('statuses', statuses)
  if (wire.minAttemptCount > 0) set('attemptCountMin', wire.minAttemptCount)
  set('overdueByMs', timestampMs(wire.overdueBy))
  if (wire.payload) set('payload', parsePayloadFilter(subfield(given, 'payload'), wire.payload))
  return filter
}

/** The errors do not quote the conditions, which are as confidential as the payloads. */
function parsePayloadFilter(
  { v, field }: FieldPath,
  { contains, fields }: MessageOutputs['PayloadFilter'],
): PayloadFilter {
  const { payloadFilterCharsMax: charsMax, payloadFilterFieldCountMax: countMax } = apiLimits
  if (contains.trim() === '' && fields.length === 0) {
    v.add(field, 'is empty: give a text or a field, or leave it out')
  }
  if (fields.length > countMax) v.add(`${field}.fields`, `has more than ${countMax} conditions`)
  if ([contains, ...fields].some(({ length }) => length > charsMax)) {
    v.add(field, `must have at most ${charsMax} characters in each condition`)
  }
  const conditions = fields.map((text, position) => {
    // Operators such as `!=` and `==`, and paths such as `$.a` or `a[0]`, are refused. Taken
    // literally they would match nothing, and the user would conclude that no task is affected.
    const [, path = '', value = ''] = /^(?!\$?\.)([^=!<>[\]]+)(?<!\s)=(?!=)(.+)$/s.exec(text) ?? []
    if (path === '')
      v.add(
        `${field}.fields[${position}]`,
        'must be path=value, as in customer.id=42 or items.0.sku=a',
      )
    return { path, value }
  })
  return { contains, fields: conditions }
}

/** Rejects a URL in a target filter. Webhooks are matched by host, so a URL would match nothing. */
export function checkTargetFilter({ v, field }: FieldPath, target: string): void {
  if (!/^https?:\/\//i.test(target)) return
  const host = URL.parse(target)?.host || 'example.com'
  v.add(field, `is a URL, but webhooks are matched by host: write ${host}`)
}

function parseTimeRange({ v, field }: FieldPath, range: WireRange | null): TimeBounds | undefined {
  if (range === null) return undefined
  const fromMs = timestampMs(range.from)
  const untilMs = timestampMs(range.until)
  if (fromMs !== undefined && untilMs !== undefined && fromMs >= untilMs) {
    v.add(field, 'is empty: from must be before until')
  }
  return {
    ...(fromMs === undefined ? {} : { fromMs }),
    ...(untilMs === undefined ? {} : { untilMs }),
  }
}
