// Pages through a shard's tasks in key order, merging the store with unflushed changes.

import { assert } from '#base/assert'
import { idOf, joinKey, keyPrefix, type Machine, type TaskRecord } from '#machine'
import { apiLimits } from '#proto'
import { keys } from '#storage'
import { decodeTask } from '../codec/record-codec.ts'
import type { TaskSource } from '../state-rows.ts'
import { recordBytes } from './record-bytes.ts'
import { createTaskMatcher, type TaskFilter } from './task-filter.ts'
import { ReadBudget } from '../read-budget.ts'

export type { TaskSource }

export interface TaskQuery {
  readonly namespace: string
  readonly filter: TaskFilter
  /** The cursor that the previous page returned, or '' for the first page. */
  readonly after: string
  /** The maximum number of records to scan, matching or not. It bounds the work of one call. */
  readonly scanMax: number
  readonly limit: number
  /** The approximate size limit for the tasks found. The last task may exceed it. */
  readonly bytesMax?: number | undefined
}

export interface FoundTasks {
  readonly tasks: TaskRecord[]
  /** The cursor of the next page, or undefined if this is the last page. */
  readonly next: string | undefined
  /** The number of rows read, matching or not. */
  readonly scanned: number
}

/** The key prefix that all matches share. */
export function buildKeyPrefix({
  namespace,
  filter,
}: Pick<TaskQuery, 'namespace' | 'filter'>): string {
  const { scheduleId, idPrefix = '' } = filter
  const ofSchedule = scheduleId === undefined ? '' : `${scheduleId}@`
  // If the two prefixes contradict each other, the filter rejects every task anyway.
  const longer = ofSchedule.length > idPrefix.length ? ofSchedule : idPrefix
  return joinKey(namespace, longer)
}

/** Reads one page in key order. The cursor is the id of the last task scanned. */
export async function scanTasks(source: TaskSource, query: TaskQuery): Promise<FoundTasks> {
  const { machine, store, group } = source
  const prefix = buildKeyPrefix(query)
  const start = keyPrefix(query.namespace)
  const from = query.after === '' ? prefix : `${start}${query.after}`
  const isIn = (key: string): boolean =>
    key.startsWith(prefix) && (query.after === '' || key > from)
  // List the unflushed keys in the same turn in which the scan opens its view. A task that is
  // flushed during the scan is then in at least one of the two.
  const dirty = [...machine.dirtyTasks().keys()].filter(isIn).sort()
  const page = new TaskPage(machine, query)
  let last = ''
  let position = 0
  const take = (key: string, task: TaskRecord | undefined): void => {
    page.scanned += 1
    last = key
    if (task !== undefined) page.addIfMatches(task)
  }
  /** Takes the unflushed tasks up to and including `lastKey`, or all of them. Some may be gone. */
  const takeDirty = (lastKey?: string): void => {
    for (; position < dirty.length && !page.isFull; position += 1) {
      const key = dirty[position] as string
      if (lastKey !== undefined && key > lastKey) return
      take(key, machine.readTask(key))
    }
  }
  const range = keys.taskRange(group, query.after === '' ? { prefix } : { prefix, after: from })
  const bounds = { limitRows: query.scanMax, firstPageRows: query.limit }
  for await (const rows of store.scan({ ...range, ...bounds, priority: 'scan' })) {
    for (const row of rows) {
      const key = parseTaskKey(row.key)
      takeDirty(key)
      if (last !== key && !page.isFull) take(key, decodeTask(row.value))
      if (page.isFull) return { tasks: page.tasks, next: idOf(last), scanned: page.scanned }
    }
  }
  takeDirty()
  const hasMore = position < dirty.length || page.scanned >= query.scanMax
  return { tasks: page.tasks, next: hasMore ? idOf(last) : undefined, scanned: page.scanned }
}

/** Collects matching tasks until a bound of the query is reached. */
export class TaskPage {
  readonly tasks: TaskRecord[] = []
  /** The number of rows read, matching or not. The caller increments it. */
  scanned = 0
  private bytes = 0
  private readonly budget: ReadBudget
  private readonly machine: Machine
  private readonly query: Omit<TaskQuery, 'after'>
  private readonly matches: ReturnType<typeof createTaskMatcher>

  constructor(machine: Machine, query: Omit<TaskQuery, 'after'>) {
    this.machine = machine
    this.query = query
    // Searching a payload holds up the event loop several times longer than reading it.
    this.budget = new ReadBudget(query.filter.payload === undefined ? 1 : 1 / 8)
    this.matches = createTaskMatcher(query.filter, machine)
  }

  get isFull(): boolean {
    const { limit, scanMax, bytesMax = apiLimits.pageBytesMax } = this.query
    if (this.budget.isSpent) return true
    return this.tasks.length >= limit || this.scanned >= scanMax || this.bytes >= bytesMax
  }

  /** The bounds of a query that fills the rest of the page. */
  get room(): Pick<TaskQuery, 'limit' | 'scanMax' | 'bytesMax'> {
    const { limit, scanMax, bytesMax = apiLimits.pageBytesMax } = this.query
    return {
      limit: limit - this.tasks.length,
      scanMax: scanMax - this.scanned,
      bytesMax: bytesMax - this.bytes,
    }
  }

  addIfMatches(task: TaskRecord): boolean {
    const { machine } = this
    this.budget.charge(task)
    if (!this.matches(task, { state: machine.stateOf(task), nowMs: machine.clockMs })) return false
    this.tasks.push(task)
    this.bytes += recordBytes(task)
    return true
  }
}

function parseTaskKey(bytes: Uint8Array): string {
  const key = keys.parseKey(bytes)
  assert(key?.type === 'task', 'a row of the tasks has a task key')
  return key.key
}
