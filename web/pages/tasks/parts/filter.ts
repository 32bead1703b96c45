// Parses a task filter from a page's URL, and converts it to API parameters and schedctl options.

import { formatStateWords, parseStateWords } from '#proto/fields'
import type { Query } from '#web/api/api'
import type { Bounds } from '#web/controls/range'
import { formatEnum } from '#web/text/format'
import type { Message } from '#web/messages'
import type { CommandOptions } from '#web/text/schedctl'

export type Filter = Message<'TaskFilter'>
type UrlParameters = Readonly<Record<string, string>>

/**
 * "No response" has the status 0, and is sent as the range from 0 to 99. The range from 0 to 0
 * would be indistinguishable from an empty range in JSON.
 */
const noStatusMax = 99

export const splitCommaList = (text = ''): string[] => text.split(',').filter((part) => part !== '')

/**
 * Builds a filter from a page's URL parameters. Empty fields are omitted, because bulk calls reject
 * them.
 */
export function parseTaskFilter(address: UrlParameters): Filter {
  const { queue, failure, status = '', kind } = address
  const { states, retryingKinds } = parseStateWords(splitCommaList(address['states']))
  const fields = {
    states: states.map((state) => `TASK_STATE_${state}`),
    retryingKinds: retryingKinds.map((one) => `RETRYING_KIND_${one}`),
    queues: splitCommaList(queue),
    taskIdPrefix: address['id'],
    scheduleId: address['schedule'],
    parentId: address['parent'],
    target: address['target'],
    labelSelector: address['labels'],
    errorContains: address['error'],
    awaitedSignal: address['signal'],
    causeId: address['cause'],
    targetKinds: splitCommaList(kind),
    failureKinds: splitCommaList(failure).map((name) => `FAILURE_KIND_${name}`),
    httpStatuses:
      status === '' ? [] : [{ first: Number(status), last: Number(status) || noStatusMax }],
  }
  const given = Object.fromEntries(Object.entries(fields).filter(([, value]) => value?.length))
  const { payload: contains, field } = address
  const payload = { ...(contains && { contains }), ...(field && { fields: [field] }) }
  return {
    ...given,
    ...(fields.parentId && { includeDescendants: true }),
    ...((contains || field) && { payload }),
  }
}

/** The task fields to which a time range can apply, keyed by the URL's `by` parameter. */
export const timeFields = { created: 'createTime', due: 'scheduleTime', ended: 'endTime' } as const
type TimeField = (typeof timeFields)[keyof typeof timeFields]

export function readTimeField({ by = '' }: UrlParameters): TimeField {
  return by === 'due' || by === 'ended' ? timeFields[by] : timeFields.created
}

export function withTimeRange(filter: Filter, field: TimeField, bounds: Bounds): Filter {
  const { since, now } = bounds
  const until = field === 'scheduleTime' && now ? now : bounds.until
  if (since === '' && until === '') return filter
  return { ...filter, [field]: { ...(since && { from: since }), ...(until && { until }) } }
}

/**
 * Converts a filter to the query parameters of a GET call, which can carry only one HTTP status.
 */
export function toTaskQuery(filter: Filter): Query {
  const { createTime, scheduleTime, endTime, httpStatuses, payload, ...others } = filter
  const status = httpStatuses?.[0]
  const fields = {
    ...others,
    'payload.contains': payload?.contains,
    'payload.fields': payload?.fields,
    'createTime.from': createTime?.from,
    'createTime.until': createTime?.until,
    'scheduleTime.from': scheduleTime?.from,
    'scheduleTime.until': scheduleTime?.until,
    'endTime.from': endTime?.from,
    'endTime.until': endTime?.until,
    'httpStatuses.first': status && String(status.first ?? 0),
  }
  const given = Object.entries(fields).filter(([, value]) => value !== undefined)
  return Object.fromEntries(given.map(([name, value]) => [`filter.${name}`, value])) as Query
}

/** Converts a filter to schedctl options. An empty filter becomes `--all`. */
export function toTaskFilterOptions(filter: Filter): CommandOptions {
  const names = (values: readonly string[] | undefined, prefix: string): string | undefined =>
    values?.map((value) => formatEnum(value, prefix).replaceAll(' ', '_')).join()
  const options = {
    state:
      filter.states && formatStateWords(filter.states, filter.retryingKinds).join().toLowerCase(),
    queue: filter.queues?.join(),
    prefix: filter.taskIdPrefix,
    schedule: filter.scheduleId,
    parent: filter.parentId,
    selector: filter.labelSelector,
    target: filter.target,
    targetKind: filter.targetKinds?.join(),
    failure: names(filter.failureKinds, 'FAILURE_KIND'),
    status: filter.httpStatuses?.map(({ first = 0 }) => first || 'none').join(),
    error: filter.errorContains,
    payloadContains: filter.payload?.contains,
    payloadField: filter.payload?.fields,
    waitsFor: filter.awaitedSignal,
    cause: filter.causeId,
    dueFrom: filter.scheduleTime?.from,
    dueUntil: filter.scheduleTime?.until,
    createdFrom: filter.createTime?.from,
    createdUntil: filter.createTime?.until,
    endedFrom: filter.endTime?.from,
    endedUntil: filter.endTime?.until,
  }
  return { ...options, all: Object.values(options).every((value) => !value) }
}
