// Pages through a shard's dead letters, the newest first, using their own index.

import { findSuperseder, keyPrefix, listLineage, type Machine, type TaskRecord } from '#machine'
import { keys, scanIndex } from '#storage'
import { deadQueueHash } from '../dead-letter-index.ts'
import { TaskPage, type TaskQuery, type TaskSource } from './task-scan.ts'
import type { WaitForFlush } from './task-search.ts'
import { decodeTaskKey, withTasksLoaded } from '../loaded-pages.ts'

/** A position among a shard's dead letters: later ends come first, then lower numbers. */
export interface DeadCursor {
  readonly endedMs: number
  readonly number: number
}

export interface DeadLetterQuery extends Omit<TaskQuery, 'after'> {
  /** The queue to list, or '' for all queues. */
  readonly queue: string
  /** The inclusive start of the page. If undefined, it starts at the newest dead letter. */
  readonly from: DeadCursor | undefined
}

export interface FoundDeadLetters {
  readonly tasks: TaskRecord[]
  /** The start of the next page, or undefined if this is the last page. */
  readonly next: DeadCursor | undefined
}

export async function findDeadLetters(
  source: TaskSource,
  query: DeadLetterQuery,
  written: WaitForFlush,
): Promise<FoundDeadLetters> {
  const { machine, store, group } = source
  const { namespace, queue, from, scanMax } = query
  const { fromMs = 0, untilMs } = query.filter.endTime ?? {}
  // Only the first page needs the latest changes to be flushed. Dead letters that are added
  // afterwards are newer, and belong on no later page.
  await written(from === undefined)
  const page = new TaskPage(machine, query)
  const range = keys.deadRange(
    group,
    deadQueueHash(namespace, queue),
    from ?? buildStartCursor(untilMs),
  )
  const pages = scanIndex(store, { ...range, limitRows: scanMax + 1 })
  for await (const rows of withTasksLoaded(source, pages, decodeTaskKey)) {
    for (const row of rows) {
      const key = keys.parseKey(row.key)
      if (key?.type !== 'dead') continue
      const { endedMs, number } = key
      if (endedMs < fromMs) return { tasks: page.tasks, next: undefined }
      if (page.isFull) return { tasks: page.tasks, next: { endedMs, number } }
      page.scanned += 1
      const task = machine.readTask(keys.decodeLeaseValue(row.value))
      // Check the record. The task may have been redriven or removed since the row was written, and
      // another queue or namespace may have the same hash.
      if (task?.state !== 'FAILED' || task.number !== number) continue
      if (task.endedAtMs !== endedMs) continue
      if (!task.key.startsWith(keyPrefix(namespace))) continue
      if (queue === '' || task.definition.queue === queue) page.addIfMatches(task)
    }
  }
  return { tasks: page.tasks, next: undefined }
}

export const readRelatives = (machine: Machine) => ({
  read: (key: string) => machine.peekTask(key),
})

/** Returns whether a task of the dead letter's own lineage has done its work (RERUN-4). */
export function isSettled(machine: Machine, task: TaskRecord): boolean {
  if (task.extra?.lineage === undefined) return false
  return findSuperseder(task, listLineage(readRelatives(machine), task))?.outcome === 'SUCCEEDED'
}

/** Builds the cursor of the newest position before `untilMs`. The index stores times in 48 bits. */
function buildStartCursor(untilMs: number | undefined): DeadCursor | undefined {
  if (untilMs === undefined || untilMs >= 2 ** 48) return undefined
  return { endedMs: Math.max(0, Math.ceil(untilMs) - 1), number: 0 }
}
