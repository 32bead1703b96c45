// An in-memory stand-in for a shard's state store, for tests. It holds the flushed records and
// their indexes. Records are copied on the way in and out, as encoding would do, because the state
// machine mutates its own. A shallow copy is enough, since nested values are replaced and never
// mutated.

import { assert } from '#base/assert'
import { compareText, sortedTextKeys } from '#base/order'
import type { ChangeSet, DeadRow, DueRow, RecordChange, RecordReader } from '../machine.ts'
import {
  emptyShardMeta,
  type ReservationRecord,
  type ShardMeta,
  type TaskRecord,
} from '../records/records.ts'
import type { OutcomeList } from '../records/outcome-records.ts'
import type { ScheduleRecord } from '../records/schedule-records.ts'
import { buildDeadLetterRow } from '../tasks/task-rules.ts'

export class MemoryRecords implements RecordReader {
  readonly #tasks = new Map<string, TaskRecord>()
  readonly #schedules = new Map<string, ScheduleRecord>()
  readonly #reservations = new Map<string, ReservationRecord>()
  readonly #outcomeLists = new Map<string, OutcomeList>()
  readonly #due = new Map<string, DueRow>()
  readonly #dead = new Map<string, DeadRow>()
  meta: ShardMeta = emptyShardMeta

  readTask(key: string): TaskRecord | undefined {
    return copyRecord(this.#tasks.get(key))
  }

  readSchedule(key: string): ScheduleRecord | undefined {
    return copyRecord(this.#schedules.get(key))
  }

  readReservation(key: string): ReservationRecord | undefined {
    return copyRecord(this.#reservations.get(key))
  }

  readOutcomeList(key: string): OutcomeList | undefined {
    return copyRecord(this.#outcomeLists.get(key))
  }

  /** Returns all lists of outcomes, sorted by key. */
  outcomeLists(): OutcomeList[] {
    return sortedTextKeys(this.#outcomeLists).map((key) => this.readOutcomeList(key) as OutcomeList)
  }

  /** Returns all reservations, sorted by key. */
  reservations(): ReservationRecord[] {
    const reservations = [...this.#reservations.values()].sort((a, b) => compareText(a.key, b.key))
    return reservations.map((reservation) => ({ ...reservation }))
  }

  /** Returns the rows of the dead-letter index, sorted by task key. */
  deadRows(): DeadRow[] {
    return sortedTextKeys(this.#dead).map((key) => this.#dead.get(key) as DeadRow)
  }

  /** Returns all tasks, sorted by key. */
  tasks(): TaskRecord[] {
    const tasks = [...this.#tasks.values()].sort((a, b) => compareText(a.key, b.key))
    return tasks.map((task) => ({ ...task }))
  }

  schedules(): ScheduleRecord[] {
    const schedules = [...this.#schedules.values()].sort((a, b) => compareText(a.key, b.key))
    return schedules.map((schedule) => ({ ...schedule }))
  }

  /** Rows due in [fromMs, untilMs), in the order of the index. */
  dueRows(fromMs: number, untilMs: number): DueRow[] {
    const rows = [...this.#due.values()].filter((row) => row.dueMs >= fromMs && row.dueMs < untilMs)
    return rows.sort((a, b) => a.dueMs - b.dueMs || a.number - b.number)
  }

  /** Applies one atomic flush, and asserts that each change is consistent with what is stored. */
  write(set: ChangeSet): void {
    const changed = new Set(set.changes.map(({ type, key }) => `${type} ${key}`))
    assert(changed.size === set.changes.length, 'a record has one change')
    for (const change of set.changes) {
      this.#writeRow(change)
      if (change.type === 'task') this.#writeDead(change)
      this.#writeRecord(change)
    }
    this.meta = set.meta
  }

  #writeRow({ removeDue, putDue }: RecordChange): void {
    if (removeDue !== undefined) {
      const stored = this.#due.get(formatRowKey(removeDue))
      assert(stored?.kind === removeDue.kind, 'a removed row is stored', () => removeDue)
      this.#due.delete(formatRowKey(removeDue))
    }
    if (putDue === undefined) return
    assert(!this.#due.has(formatRowKey(putDue)), 'a new row is not stored yet', () => putDue)
    this.#due.set(formatRowKey(putDue), { ...putDue })
  }

  #writeDead({ key, stored, record }: Extract<RecordChange, { type: 'task' }>): void {
    const removed = buildDeadLetterRow(key, stored)
    if (removed !== undefined) {
      const row = this.#dead.get(key)
      assert(row?.endedAtMs === removed.endedAtMs, 'a removed row is stored', () => removed)
      assert(row.queue === removed.queue, 'a removed row is stored', () => removed)
      this.#dead.delete(key)
    }
    const put = buildDeadLetterRow(key, record)
    assert(!this.#dead.has(key), 'a new row is not stored yet', () => key)
    if (put !== undefined) this.#dead.set(key, put)
  }

  #writeRecord(change: RecordChange): void {
    const { key } = change
    if (change.type === 'outcomes') {
      assert(change.record !== undefined || this.#outcomeLists.has(key), 'a removed list is stored')
      if (change.record === undefined) this.#outcomeLists.delete(key)
      else this.#outcomeLists.set(key, { ...change.record })
      return
    }
    if (change.type === 'reservation') {
      assert(
        change.record !== undefined || this.#reservations.has(key),
        'a removed reservation is stored',
      )
      if (change.record === undefined) this.#reservations.delete(key)
      else this.#reservations.set(key, { ...change.record })
      return
    }
    if (change.type === 'task') {
      assert(change.record !== undefined || this.#tasks.has(key), 'a removed task is stored')
      if (change.record === undefined) this.#tasks.delete(key)
      else this.#tasks.set(key, { ...change.record })
      return
    }
    assert(change.record !== undefined || this.#schedules.has(key), 'a removed schedule is stored')
    if (change.record === undefined) this.#schedules.delete(key)
    else this.#schedules.set(key, { ...change.record })
  }
}

function formatRowKey(row: DueRow): string {
  return `${row.dueMs}/${row.number}`
}

function copyRecord<R extends object>(record: R | undefined): R | undefined {
  return record === undefined ? undefined : { ...record }
}
