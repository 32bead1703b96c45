// All reads of stored tasks that the load forecast makes. They use the due index (the stored
// timers, ordered by time), the index of tasks by queue, and the task records. Each read is charged
// to a `Pacer`, so that long scans yield to the event loop.

import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { indexTermOf } from '#engine/shard/index-terms'
import { readFromView } from '#engine/shard/loaded-pages'
import { siblingKey, splitKey, timerKinds } from '#machine'
import { keys, type ReadView, scanIndex, scannedRowMs, visitDueEntries } from '#storage'
import { type Pacer, workCosts } from './pacer.ts'
import type { Span } from '#engine/kernel/time-span'

export interface ScanContext {
  readonly view: Omit<ReadView, 'close'>
  readonly group: RaftGroupId
  readonly pacer: Pacer
}

export interface DueTask {
  readonly key: string
  readonly number: number
  readonly dueMs: number
}

/**
 * Reads are kept small, because each is decoded in one turn of the event loop and stays in memory
 * until its rows are counted.
 */
const bytesPerRead = 32 << 10
const priority = 'scan'
const fireKind = timerKinds.indexOf('FIRE')

/**
 * Visits the waiting tasks that are due in the span. After each read it calls `afterRead`, and
 * stops if that returns false.
 */
export async function visitDueTasks(
  { view, group, pacer }: ScanContext,
  span: Span,
  visit: (task: DueTask) => void,
  afterRead: () => Promise<boolean>,
): Promise<void> {
  const visitEntry = (dueMs: number, number: number, value: Uint8Array): void => {
    const { kind, key } = keys.decodeDueValue(value)
    if (kind === fireKind) visit({ key, number, dueMs })
  }
  const rest = pacer.beginScan()
  for await (const rows of view.scan({ ...keys.dueRange(group, span), bytesPerRead, priority })) {
    for (const row of rows) {
      const entryCount = visitDueEntries(row, visitEntry)
      if (pacer.spend(workCosts.row + entryCount * workCosts.entry)) await pacer.waitForNextSlice()
    }
    if (!(await afterRead())) return
    await rest(rows.length * scannedRowMs)
  }
}

/** Returns whether the span has at most `timerCount` timers. It stops reading once it has more. */
export async function hasAtMostTimers(
  { view, group, pacer }: ScanContext,
  span: Span,
  timerCount: number,
): Promise<boolean> {
  let left = timerCount
  for await (const rows of view.scan({ ...keys.dueRange(group, span), bytesPerRead, priority })) {
    for (const row of rows) left -= visitDueEntries(row, () => {})
    if (pacer.spend(rows.length * workCosts.row)) await pacer.waitForNextSlice()
    if (left < 0) return false
  }
  return true
}

/** Returns a map from task number to `namespace/queue` for all tasks in these queues. */
export async function readQueueMembers(
  { view, group, pacer }: ScanContext,
  queues: readonly string[],
): Promise<Map<number, string>> {
  const members = new Map<number, string>()
  for (const queue of queues) {
    const { namespace, id } = splitKey(queue)
    const range = keys.indexTermRange(group, indexTermOf.queue(namespace, id))
    for await (const rows of scanIndex(view, { ...range, priority })) {
      for (const { key } of rows) {
        members.set(defined(keys.tryParseIndexEntry(key), 'a term has index entries').number, queue)
      }
      if (pacer.spend(rows.length * workCosts.row)) await pacer.waitForNextSlice()
    }
  }
  return members
}

/**
 * Returns whether any task in these namespaces waits for other tasks. It reads at most one index
 * entry per namespace.
 */
export async function hasBlockedTasks(
  { view, group, pacer }: ScanContext,
  namespaces: Iterable<string>,
): Promise<boolean> {
  for (const namespace of namespaces) {
    const range = keys.indexTermRange(group, indexTermOf.blocked(namespace))
    for await (const rows of scanIndex(view, { ...range, limitRows: 1 })) {
      if (rows.length > 0) return true
    }
    if (pacer.spend(workCosts.taskRecord)) await pacer.waitForNextSlice()
  }
  return false
}

/** Reads the records of these tasks, and calls `visit` with each task's `namespace/queue`. */
export async function visitTaskQueues(
  { view, group, pacer }: ScanContext,
  tasks: readonly DueTask[],
  visit: (task: DueTask, queue: string) => void,
): Promise<void> {
  for await (const [task, record] of readFromView(view, group, tasks)) {
    const { queue } = defined(record, 'a row of the due index has a task').definition
    visit(task, siblingKey(task.key, queue))
    if (pacer.spend(workCosts.taskRecord)) await pacer.waitForNextSlice()
  }
}
