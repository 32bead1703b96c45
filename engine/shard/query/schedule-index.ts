// Keeps a summary row for each of a shard's schedules in memory, so that searching or counting
// 100,000 schedules does not decode them all. The first query loads the rows, flushes keep them
// current, and they are dropped after a while without queries.

import type { Clock } from '#base/clock'
import { compareText } from '#base/order'
import { keyPrefix, type Machine, type RecordChange, type ScheduleRecord } from '#machine'
import { keys } from '#storage'
import { decodeSchedule } from '../codec/record-codec.ts'
import { countThatFits, scheduleBytes } from './record-bytes.ts'
import {
  computeRank,
  type RowFilter,
  rowMatches,
  buildScheduleRow,
  type RowOrder,
  type ScheduleRow,
} from './schedule-rows.ts'
import type { TaskSource } from './task-scan.ts'

const unusedMsMax = 15 * 60_000

export interface Position {
  readonly rank: number
  readonly key: string
}

/** This query and its answer are sent between nodes. */
export interface ScheduleSearch {
  /** The namespace to search, or '' for all. */
  readonly namespace: string
  readonly filter: RowFilter
  readonly order: RowOrder
  readonly descending: boolean
  /** The position after which the page begins, or null for the first page. */
  readonly after: Position | null
  /** The page size. With 0, the schedules are only counted. */
  readonly limit: number
}

export interface ScheduleCounts {
  count: number
  activeCount: number
  pausedCount: number
  failingCount: number
}

export interface FoundSchedules {
  readonly schedules: readonly ScheduleRecord[]
  /** The position of each schedule. */
  readonly positions: readonly Position[]
  /** The last position that was looked at, if there are more after it. */
  readonly cutAt: Position | null
  /** The counts of all matching schedules, and not only of this page. */
  readonly counts: ScheduleCounts
}

interface Rows {
  /**
   * The state machine that the rows belong to. Installing a snapshot replaces the machine and the
   * stored records without a flush, which invalidates the rows.
   */
  readonly machine: Machine
  /** An undefined row marks a schedule that was deleted while the store was being read. */
  readonly byKey: Map<string, ScheduleRow | undefined>
  reading: Promise<void> | undefined
}

export class ScheduleIndex {
  private readonly clock: Clock
  private rows: Rows | undefined
  private usedAtMs = 0

  constructor(clock: Clock) {
    this.clock = clock
  }

  applyFlushedChanges(changes: readonly RecordChange[]): void {
    if (this.clock.monotonicMs() - this.usedAtMs > unusedMsMax) this.rows = undefined
    if (this.rows === undefined) return
    const { byKey, reading } = this.rows
    for (const { type, key, record } of changes) {
      if (type !== 'schedule') continue
      if (record === undefined && reading === undefined) byKey.delete(key)
      else byKey.set(key, record && buildScheduleRow(record, byKey.get(key)))
    }
  }

  /** Searches the schedules as of the last flush. */
  async search(source: TaskSource, query: ScheduleSearch): Promise<FoundSchedules> {
    const { counts, first } = select(await this.loadRows(source), query)
    const pageKeys = first.slice(0, query.limit).map(({ key }) => key)
    await source.rows?.load('schedule', pageKeys, 'scan')
    const found = first.slice(0, query.limit).flatMap((position) => {
      const schedule = source.machine.readSchedule(position.key)
      return schedule === undefined ? [] : [{ position, schedule }]
    })
    const count = countThatFits(found, query.limit, ({ schedule }) => scheduleBytes(schedule))
    const page = found.slice(0, count)
    const lastOfMore = first.length > query.limit ? first[query.limit - 1] : undefined
    return {
      schedules: page.map(({ schedule }) => schedule),
      positions: page.map(({ position }) => position),
      cutAt: (count < found.length ? page.at(-1)?.position : lastOfMore) ?? null,
      counts,
    }
  }

  private async loadRows(source: TaskSource): Promise<Iterable<ScheduleRow | undefined>> {
    this.usedAtMs = this.clock.monotonicMs()
    if (this.rows?.machine !== source.machine) {
      const fresh: Rows = { machine: source.machine, byKey: new Map(), reading: undefined }
      this.rows = fresh
      fresh.reading = this.read(source, fresh)
    }
    const { rows } = this
    await rows.reading
    return rows.byKey.values()
  }

  private async read({ store, group }: TaskSource, rows: Rows): Promise<void> {
    try {
      const range = keys.scheduleRange(group, { prefix: '' })
      for await (const page of store.scan({ ...range, priority: 'scan' })) {
        const schedules = page.map(({ value }) => decodeSchedule(value))
        // Keep any row that a flush has set meanwhile, because it is newer than the scan's view.
        const missing = schedules.filter(({ key }) => !rows.byKey.has(key))
        for (const schedule of missing) rows.byKey.set(schedule.key, buildScheduleRow(schedule))
      }
      rows.reading = undefined
    } catch (error) {
      if (this.rows === rows) this.rows = undefined
      throw error
    }
  }
}

export function comparePositions(descending: boolean): (a: Position, b: Position) => number {
  return (a, b) => (descending ? -1 : 1) * (a.rank - b.rank || compareText(a.key, b.key))
}

/**
 * Counts the matches and returns the first positions, at least `limit + 1` if there are that many.
 */
function select(
  rows: Iterable<ScheduleRow | undefined>,
  { namespace, filter, order, descending, after, limit }: ScheduleSearch,
): { readonly counts: ScheduleCounts; readonly first: readonly Position[] } {
  const counts = { count: 0, activeCount: 0, pausedCount: 0, failingCount: 0 }
  const prefix = namespace === '' ? '' : keyPrefix(namespace)
  const compare = comparePositions(descending)
  let first: Position[] = []
  /**
   * Rows after this position cannot be on the page. Sorting all rows would take ten times as long.
   */
  let bound: Position | undefined
  for (const row of rows) {
    if (row === undefined || !row.key.startsWith(prefix) || !rowMatches(filter, row)) continue
    counts.count += 1
    if (row.state === 'ACTIVE') counts.activeCount += 1
    if (row.state === 'PAUSED') counts.pausedCount += 1
    if (row.failuresInRow > 0) counts.failingCount += 1
    const position = { rank: computeRank(order, row), key: row.key }
    const isOutside =
      (after && compare(position, after) <= 0) || (bound && compare(position, bound) > 0)
    if (limit === 0 || isOutside || first.push(position) <= 4 * limit) continue
    first = first.sort(compare).slice(0, limit + 1)
    bound = first.at(-1)
  }
  return { counts, first: first.sort(compare) }
}
