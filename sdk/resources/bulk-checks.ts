// Run-time validation of the filters and options of bulk calls. It is strict, because silently
// ignoring a filter field would make the call change more than the user intended.

import { invalidArgument } from '../base/errors.ts'
import type {
  PayloadFilter,
  ScheduleFilterOptions,
  TaskFilterOptions,
  TimeRange,
} from '../generated/types.ts'
import type { DeadLetterFilter } from './queue-types.ts'
import type { BulkScheduleOptions } from './schedule-types.ts'
import {
  type Check,
  elsewhere,
  type Fields,
  flag,
  listOf,
  shape,
  text,
  whole,
} from '../base/shape.ts'
import { bulkBound, bulkRate } from '../base/zero-limits.ts'

const isEmpty = (value: unknown): boolean =>
  String(value).trim() === '' || value === undefined || value === null || value === 0

/**
 * Builds the validator for a filter. Besides checking types, it rejects empty values, which
 * probably come from unset variables. Only `{}` matches everything.
 */
function bulkFilter<T extends object>(fields: Fields<T>): (filter: T) => void {
  const checkShape = shape<T>(fields)
  return (filter) => {
    checkShape(filter, 'filter')
    const parts = Object.entries(filter)
    if (parts.length > 0 && parts.every(([, value]) => isEmpty(value))) {
      const names = parts.map(([name]) => name).join(', ')
      throw invalidArgument(names, 'says nothing: give a value, or {} as the filter to mean all')
    }
    refuseBlanks(filter, 'filter')
  }
}

/** Rejects empty fields. The number 0 is accepted, because it was set deliberately. */
function refuseBlanks(parts: object, field: string): void {
  for (const [name, value] of Object.entries(parts)) {
    if (value !== 0 && isEmpty(value)) {
      throw invalidArgument(`${field}.${name}`, 'is empty: give a value, or leave it out')
    }
  }
}

const checkEnds = shape<TimeRange>({ from: elsewhere, until: elsewhere })

const range: Check = (value, field) => {
  checkEnds(value, field)
  if (Object.values(value ?? {}).every(isEmpty)) {
    throw invalidArgument(field, 'says nothing: give from or until, or leave it out')
  }
  refuseBlanks(value ?? {}, field)
}

const checkPayloadShape = shape<PayloadFilter>({ contains: text, fields: listOf(text) })

const payload: Check = (value, field) => {
  checkPayloadShape(value, field)
  refuseBlanks(value ?? {}, field)
}

const shared = {
  states: listOf(text),
  queues: listOf(text),
  labelSelector: text,
  target: text,
  overdueByMs: elsewhere,
}

export const checkScheduleFilter = bulkFilter<ScheduleFilterOptions>({
  ...shared,
  scheduleIdPrefix: text,
  scheduleIdContains: text,
  minConsecutiveFailures: whole,
  nextRunFrom: elsewhere,
  nextRunUntil: elsewhere,
})

const taskFields: Fields<TaskFilterOptions> = {
  ...shared,
  scheduleId: text,
  parentId: text,
  includeDescendants: flag,
  taskIdPrefix: text,
  triggerSources: listOf(text),
  scheduleTime: range,
  createTime: range,
  endTime: range,
  nominalTime: range,
  nextAttemptTime: range,
  targetKinds: listOf(text),
  errorContains: text,
  causeId: text,
  failureKinds: listOf(text),
  httpStatuses: listOf(elsewhere),
  deadLetterReasons: listOf(text),
  skipReasons: listOf(text),
  retryingKinds: listOf(text),
  awaitedSignal: text,
  attemptCountMin: whole,
  concurrencyKey: text,
  orderingKey: text,
  payload,
}

export const checkTaskFilter: (filter: TaskFilterOptions) => void = bulkFilter(taskFields)
export const checkDeadLetterFilter = bulkFilter<DeadLetterFilter>({ ...taskFields, queue: text })

const optionFields: Fields<BulkScheduleOptions> = {
  dryRun: flag,
  maxAffected: bulkBound,
  perSecond: bulkRate,
  reason: text,
  namespace: text,
  requestId: text,
  deadlineMs: elsewhere,
  signal: elsewhere,
}

/** The checks of the options that only one method takes. */
export type OwnOptions = Readonly<Record<string, Check>>

export function checkBulkOptions(options: BulkScheduleOptions, own: OwnOptions): void {
  shape<BulkScheduleOptions>({ ...optionFields, ...own })(options, 'options')
}

export const repairFields: OwnOptions = { force: flag, skipCompensated: flag }
