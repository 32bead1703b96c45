// Counts the tasks that match a filter, by visible state: from the machine's counters where they
// suffice, otherwise by a bounded search.

import { countedStates, joinKey, type TaskRecord, type VisibleTaskState } from '#machine'
import type { DueCounter } from './due-counter.ts'
import { countNamespaceTasks, findNewest, selectsIdOrDueRange } from './newest-tasks.ts'
import type { TaskFilter } from './task-filter.ts'
import { waitingStates } from './task-plan.ts'
import type { TaskSource } from './task-scan.ts'
import { searchTasks } from './task-search.ts'

/** The maximum number of records that one count scans. */
export const countScanMax = 50_000
const pageLimit = 1_000

export interface TaskCountQuery {
  readonly namespace: string
  readonly filter: TaskFilter
}

export interface CountedTasks {
  readonly byState: Readonly<Record<string, number>>
  /** How many of the RETRYING tasks have not failed. */
  readonly snoozed?: number
  /** Counting stopped at a limit, so the true counts may be higher. */
  readonly lowerBound: boolean
}

export async function countTasks(
  source: TaskSource,
  query: TaskCountQuery,
  written: () => Promise<void>,
  dueCounter: DueCounter,
): Promise<CountedTasks> {
  const { states, queues: _, ...others } = query.filter
  const isCounted = Object.values(others).every((value) => value === undefined)
  if (isCounted) {
    const needsDue = states?.some((state) => waitingStates.includes(state)) ?? true
    if (needsDue) await dueCounter.catchUp(source)
    return countFromCounters(source, query)
  }
  // A plain search begins at the oldest task. In a large namespace it would hit its limit long
  // before a recent range of creation times, so such a filter is counted in order of creation.
  const seeksRange =
    others.createTime !== undefined &&
    countNamespaceTasks(source.machine, query.namespace) > countScanMax
  if (!seeksRange) return await countBySearch(source, query, written)
  // If the filter also has a range of ids or due times, try that first. It may hold far fewer
  // tasks.
  const isNarrow = selectsIdOrDueRange(source.machine, query)
  const searched = isNarrow ? await countBySearch(source, query, written) : undefined
  if (searched?.lowerBound === false) return searched
  const inRange = await countByCreation(source, query, written)
  return inRange ?? searched ?? (await countBySearch(source, query, written))
}

function countFromCounters({ machine }: TaskSource, query: TaskCountQuery): CountedTasks {
  const { states, queues } = query.filter
  const counts = new Map<VisibleTaskState, number>()
  const add = (state: VisibleTaskState, count: number): void => {
    counts.set(state, (counts.get(state) ?? 0) + count)
  }
  let snoozed = 0
  for (const { namespace, queue, counts: ofQueue } of machine.counts()) {
    if (namespace !== query.namespace || queues?.includes(queue) === false) continue
    for (const [position, state] of countedStates.entries()) add(state, ofQueue[position] ?? 0)
    const { pending, retrying } = machine.dueCounts.read(joinKey(namespace, queue))
    add('PENDING', -pending)
    add('RETRYING', -retrying)
    add('READY', pending + retrying)
    // The due counts do not tell snoozes from retries. Assuming snoozes hides no failure.
    snoozed += Math.max(0, machine.countSnoozed(namespace, queue) - retrying)
  }
  const byState: Record<string, number> = {}
  for (const [state, count] of counts) {
    if (count > 0 && states?.includes(state) !== false) byState[state] = count
  }
  return { byState, snoozed, lowerBound: false }
}

async function countBySearch(
  source: TaskSource,
  { namespace, filter }: TaskCountQuery,
  written: () => Promise<void>,
): Promise<CountedTasks> {
  const counts: Tally = { byState: {}, snoozed: 0 }
  let after = ''
  for (let looked = 0; looked < countScanMax; looked += pageLimit) {
    const page = { namespace, filter, after, scanMax: pageLimit, limit: pageLimit }
    const { tasks, next } = await searchTasks(source, page, written)
    tally(counts, source, tasks)
    if (next === undefined) return { ...counts, lowerBound: false }
    after = next
  }
  return { ...counts, lowerBound: true }
}

/** Counts in order of creation. Returns undefined if the shard has no creation index yet. */
async function countByCreation(
  source: TaskSource,
  { namespace, filter }: TaskCountQuery,
  written: () => Promise<void>,
): Promise<CountedTasks | undefined> {
  const counts: Tally = { byState: {}, snoozed: 0 }
  const bounds = { scanMax: pageLimit, limit: pageLimit }
  let before = 0
  for (let looked = 0; looked < countScanMax; looked += pageLimit) {
    const page = await findNewest(source, { namespace, filter, before, ...bounds }, written)
    if (page.isUnordered) return undefined
    tally(counts, source, page.tasks)
    if (page.next === null) return { ...counts, lowerBound: false }
    before = page.next.before
  }
  return { ...counts, lowerBound: true }
}

interface Tally {
  readonly byState: Record<string, number>
  snoozed: number
}

function tally(counts: Tally, { machine }: TaskSource, tasks: readonly TaskRecord[]): void {
  for (const task of tasks) {
    const state = machine.stateOf(task)
    counts.byState[state] = (counts.byState[state] ?? 0) + 1
    if (state === 'RETRYING' && task.extra?.snoozeKind !== undefined) counts.snoozed += 1
  }
}
