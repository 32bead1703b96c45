// A task filter in its three forms: the address of a page, a request, and schedctl's options. Pure.

import type { Query } from '../api.ts'
import { word } from '../format.ts'
import type { Message } from '../messages.ts'
import type { CommandOptions } from '../schedctl.ts'

export type Filter = Message<'TaskFilter'>
type Address = Readonly<Record<string, string>>

/** "No response" is the range below all statuses: JSON would write 0 to 0 as an empty range. */
const noStatusMax = 99

export const listIn = (text = ''): string[] => text.split(',').filter((part) => part !== '')

/** Without empty fields, which a bulk call refuses. */
export function filterIn(address: Address): Filter {
  const { states, queue, failure, status = '', kind } = address
  const fields = {
    states: listIn(states).map((state) => `TASK_STATE_${state}`),
    queues: listIn(queue),
    taskIdPrefix: address['id'],
    scheduleId: address['schedule'],
    parentId: address['parent'],
    target: address['target'],
    labelSelector: address['labels'],
    errorContains: address['error'],
    causeId: address['cause'],
    targetKinds: listIn(kind),
    failureKinds: listIn(failure).map((name) => `FAILURE_KIND_${name}`),
    httpStatuses:
      status === '' ? [] : [{ first: Number(status), last: Number(status) || noStatusMax }],
  }
  const given = Object.fromEntries(Object.entries(fields).filter(([, value]) => value?.length))
  return fields.parentId ? { ...given, includeDescendants: true } : given
}

/** The times that a range may mean, by their name in the address. */
export const timeFields = { created: 'createTime', due: 'scheduleTime', ended: 'endTime' } as const
type TimeField = (typeof timeFields)[keyof typeof timeFields]

export function timeFieldIn({ by = '' }: Address): TimeField {
  return by === 'due' || by === 'ended' ? timeFields[by] : timeFields.created
}

/** `since` and `until` are ISO times, or empty. */
export function within(
  filter: Filter,
  field: TimeField,
  { since, until }: { readonly since: string; readonly until: string },
): Filter {
  if (since === '' && until === '') return filter
  return { ...filter, [field]: { ...(since && { from: since }), ...(until && { until }) } }
}

/** For calls that take the filter as query parameters, which have room for one status. */
export function queryOf(filter: Filter): Query {
  const { createTime, scheduleTime, endTime, httpStatuses, ...others } = filter
  const status = httpStatuses?.[0]
  const fields = {
    ...others,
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

/** `--all` stands for the empty filter. */
export function optionsOf(filter: Filter): CommandOptions {
  const names = (values: readonly string[] | undefined, prefix: string): string | undefined =>
    values?.map((value) => word(value, prefix).replaceAll(' ', '_')).join()
  const options = {
    state: names(filter.states, 'TASK_STATE'),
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
