// Defines the summary row by which schedules are listed and counted, and filters and orders such
// rows.

import { labelsMatch, type Selector } from '#engine/kernel/label-selector'
import { idOf, lifeOf, type ScheduleRecord } from '#machine'
import { decodeSchedule } from '../codec/schedule-spec.ts'
import { decodeSpec } from '../codec/task-spec.ts'
import { targetOf } from './failure-cause.ts'

type Labels = Readonly<Record<string, string>>

export interface ScheduleRow {
  readonly key: string
  readonly state: 'ACTIVE' | 'PAUSED' | 'COMPLETED'
  readonly failuresInRow: number
  readonly createdAtMs: number
  readonly updatedAtMs: number
  readonly queue: string
  /**
   * `target` and `labels` are costly to decode, so they are reused while `number` and `version`
   * stay the same.
   */
  readonly target: string
  readonly labels: Labels
  readonly number: number
  readonly version: number
}

/** A filter for schedules, which is sent between nodes. An absent field matches everything. */
export interface RowFilter {
  readonly states?: readonly string[]
  readonly idPrefix?: string
  /** A substring of the id, which must be given in lower case. */
  readonly idContains?: string
  readonly queues?: readonly string[]
  readonly target?: string
  readonly labels?: Selector
  readonly failuresMin?: number
}

export type RowOrder = 'schedule_id' | 'create_time' | 'update_time' | 'failing_first'

/**
 * Builds a schedule's row. `before` is the key's previous row, whose decoded fields may be reused.
 */
export function buildScheduleRow(schedule: ScheduleRecord, before?: ScheduleRow): ScheduleRow {
  const { number, version } = schedule
  const same = before?.number === number && before.version === version ? before : undefined
  const target = same?.target ?? decodeTarget(schedule)
  return toRow(schedule, target, same?.labels ?? decodeLabels(schedule))
}

/** Tests a schedule that has no row, and decodes only what the filter asks about. */
export function scheduleMatches(filter: RowFilter, schedule: ScheduleRecord): boolean {
  const target = filter.target === undefined ? '' : decodeTarget(schedule)
  const labels = filter.labels === undefined ? {} : decodeLabels(schedule)
  return rowMatches(filter, toRow(schedule, target, labels))
}

const decodeTarget = ({ template }: ScheduleRecord): string => targetOf(decodeSpec(template.spec))
const decodeLabels = ({ spec }: ScheduleRecord): Labels => decodeSchedule(spec).message.labels

function toRow(schedule: ScheduleRecord, target: string, labels: Labels): ScheduleRow {
  const { key, number, version, template, createdAtMs, updatedAtMs } = schedule
  const { isExhausted, failuresInRow } = lifeOf(schedule)
  return {
    key,
    state: isExhausted ? 'COMPLETED' : schedule.paused ? 'PAUSED' : 'ACTIVE',
    failuresInRow,
    createdAtMs,
    updatedAtMs,
    queue: template.queue,
    target,
    labels,
    number,
    version,
  }
}

export function rowMatches(filter: RowFilter, row: ScheduleRow): boolean {
  const { states, queues, target, failuresMin = 0, idPrefix, idContains, labels } = filter
  return (
    states?.includes(row.state) !== false &&
    queues?.includes(row.queue) !== false &&
    (target === undefined || target === row.target) &&
    row.failuresInRow >= failuresMin &&
    (idPrefix === undefined || idOf(row.key).startsWith(idPrefix)) &&
    (idContains === undefined || idOf(row.key).toLowerCase().includes(idContains)) &&
    (labels === undefined || labelsMatch(labels, row.labels))
  )
}

/** A number that is larger than any count of failures. */
const failuresCeiling = 1e9

/** Rows are ordered by this number, then by key. */
export function computeRank(order: RowOrder, row: ScheduleRow): number {
  if (order === 'schedule_id') return 0
  if (order === 'create_time') return row.createdAtMs
  if (order === 'update_time') return row.updatedAtMs
  // Ignore the failures of a completed schedule, which would otherwise stay on top forever.
  return failuresCeiling - (row.state === 'COMPLETED' ? 0 : row.failuresInRow)
}
