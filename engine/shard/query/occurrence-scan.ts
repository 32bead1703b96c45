// Lists a schedule's occurrence records, the newest first. Their keys sort by nominal time.

import {
  type Machine,
  occurrenceKey,
  parseOccurrenceKey,
  type ScheduleRecord,
  type TaskRecord,
} from '#machine'
import { keys } from '#storage'
import type { TaskSource } from './task-scan.ts'

/**
 * How many rows after `beforeMs` are scanned to find a range of skipped occurrences that spans it.
 */
const coverRowsMax = 500

export interface OccurrenceQuery {
  readonly scheduleKey: string
  /** Only occurrences with a nominal time before this are listed. */
  readonly beforeMs: number
  readonly limit: number
}

interface FoundOccurrences {
  /** The records, newest first. A range of skipped occurrences sorts by its last time. */
  readonly tasks: TaskRecord[]
  /** True if the limit was reached, so there may be older occurrences. */
  readonly isCut: boolean
}

export interface OccurrencePage {
  readonly tasks: readonly TaskRecord[]
  /** The schedule itself, unless it was deleted. */
  readonly schedules: readonly ScheduleRecord[]
  /** The `beforeMs` of the next page as a string, or undefined if this is the last page. */
  readonly nextAfterId: string | undefined
}

/** Reads one page of occurrences. It scans only the store, so the caller must flush first. */
export async function readOccurrencePage(
  source: TaskSource,
  query: OccurrenceQuery,
): Promise<OccurrencePage> {
  await source.rows?.load('schedule', [query.scheduleKey], 'urgent')
  const { tasks, isCut } = await scanOccurrences(source, query)
  const schedule = source.machine.readSchedule(query.scheduleKey)
  const nextAfterId = isCut ? String(tasks.at(-1)?.origin?.nominalMs ?? 0) : undefined
  return { tasks, schedules: schedule === undefined ? [] : [schedule], nextAfterId }
}

async function scanOccurrences(
  source: TaskSource,
  query: OccurrenceQuery,
): Promise<FoundOccurrences> {
  const { group, store } = source
  const { scheduleKey, beforeMs, limit } = query
  const tasks: TaskRecord[] = []
  const covering = await findSpanningSkip(source, query)
  if (covering !== undefined) tasks.push(covering)
  const from = keys.taskKey(group, `${scheduleKey}@`)
  const until = keys.taskKey(group, occurrenceKey(scheduleKey, beforeMs))
  // Only runs count towards the limit, because the next page begins at the last run of this one.
  // Any number of callbacks, and of tasks that are named after a run, may lie between two runs.
  let runCount = 0
  for await (const page of store.scan({ from, until, reverse: true, firstPageRows: limit })) {
    for (const row of page) {
      const task = readRun(source.machine, scheduleKey, row.key)
      if (task === undefined) continue
      tasks.push(task)
      runCount += 1
      if (runCount >= limit) return { tasks, isCut: true }
    }
  }
  return { tasks, isCut: false }
}

/** Finds the record of a skipped range that begins before `beforeMs` and ends at or after it. */
async function findSpanningSkip(
  source: TaskSource,
  { scheduleKey, beforeMs }: OccurrenceQuery,
): Promise<TaskRecord | undefined> {
  const { group, store } = source
  const from = keys.taskKey(group, occurrenceKey(scheduleKey, beforeMs))
  // 'A' follows '@', so this key is after the last occurrence.
  const until = keys.taskKey(group, `${scheduleKey}A`)
  for await (const page of store.scan({ from, until, limitRows: coverRowsMax })) {
    for (const row of page) {
      const task = readRun(source.machine, scheduleKey, row.key)
      const run = task?.origin?.run
      if (run === undefined || run.source === 'MANUAL' || run.source === 'BACKFILL') continue
      // Occurrences are decided in order, so only the first one can span the bound.
      const reachesOver = run.skipReason !== 'NONE' && run.times !== undefined
      return reachesOver && run.firstMissedMs < beforeMs ? task : undefined
    }
  }
  return undefined
}

function readRun(machine: Machine, scheduleKey: string, row: Uint8Array): TaskRecord | undefined {
  const parsed = keys.parseKey(row)
  if (parsed?.type !== 'task' || parseOccurrenceKey(parsed.key) === undefined) return undefined
  const task = machine.readTask(parsed.key)
  // A caller's task can have the key of an occurrence (ID-1).
  return task?.origin?.scheduleKey === scheduleKey ? task : undefined
}
