// Pages through a shard's tasks, newest first. Task numbers ascend with creation, and the secondary
// index lists the tasks of each term (a queue, state, label and so on) by number. A filter that no
// narrower term covers reads the creation index, which lists all tasks. Until a shard has that
// index, such a filter is answered by sorting the records, and only if they are few.

import { countedStates, keyPrefix, type Machine, noSession, type VisibleTaskState } from '#machine'
import { hasCreationIndex } from '../creation-index.ts'
import { indexTermOf } from '../index-terms.ts'
import { chooseEndPeriod, readEndedEntries } from './ended-tasks.ts'
import type { TaskFilter } from './task-filter.ts'
import { type AccessPath, planTaskQuery } from './task-plan.ts'
import {
  type FoundTasks,
  scanTasks,
  TaskPage,
  type TaskQuery,
  type TaskSource,
} from './task-scan.ts'
import { searchTasks, type WaitForFlush } from './task-search.ts'
import { readEntriesBefore, type IndexEntry, numberCeiling } from './term-entries.ts'
import { loadEntries } from '../loaded-pages.ts'

/**
 * A task's creation time is its leader's wall clock, so times ascend with numbers except around a
 * change of leader. A time range is searched this much beyond its ends.
 */
export const clockSkewMsMax = 5_000
/** The number of index entries or records that are read at a time. */
const readSizeMax = 500

/** This query and its answer are sent between nodes. */
export interface NewestQuery extends Omit<TaskQuery, 'after'> {
  /** Only tasks with a lower number are returned. 0 starts from the newest task. */
  readonly before: number
}

export interface NewestTasks extends Pick<TaskPage, 'tasks'> {
  /** The start of the next page and the time that the search has reached, or null at the end. */
  readonly next: { readonly before: number; readonly createdAtMs: number } | null
  /** The creation index is not complete yet, and the tasks are too many to sort. */
  readonly isUnordered?: boolean
  /** The number of index entries read, matching or not. */
  readonly scanned?: number
}

/**
 * Reads the entries below a task number in descending order. It may return fewer than `limit`, but
 * returns none only at the end.
 */
type EntryReader = (before: number, limit: number) => Promise<IndexEntry[]>

export async function findNewest(
  source: TaskSource,
  query: NewestQuery,
  written: WaitForFlush,
): Promise<NewestTasks> {
  const { machine } = source
  const entries = await chooseEntryReader(source, query, written)
  if (entries === undefined) return { tasks: [], next: null, isUnordered: true }
  const { fromMs = 0, untilMs } = query.filter.createTime ?? {}
  const page = new TaskPage(machine, query)
  let before = query.before || (await seek(source, entries, untilMs))
  let createdAtMs = Number.MAX_SAFE_INTEGER
  const finish = (next: NewestTasks['next']): NewestTasks => ({
    tasks: page.tasks,
    next,
    scanned: page.scanned,
  })
  for (;;) {
    const found = await entries(before, Math.min(query.limit + page.scanned + 1, readSizeMax))
    if (found.length === 0) return finish(null)
    await loadEntries(source, found)
    for (const { key, number } of found) {
      if (page.isFull) return finish({ before, createdAtMs })
      page.scanned += 1
      before = number
      const task = key.startsWith(keyPrefix(query.namespace)) ? machine.readTask(key) : undefined
      // A key that was deleted and reused is another task.
      if (task?.number !== number) continue
      createdAtMs = task.createdAtMs
      if (createdAtMs < fromMs - clockSkewMsMax) return finish(null)
      page.addIfMatches(task)
    }
  }
}

/** Finds by binary search a task number from which on all tasks were created after `untilMs`. */
async function seek(source: TaskSource, entries: EntryReader, untilMs?: number): Promise<number> {
  if (untilMs === undefined) return numberCeiling
  const [newest] = await entries(numberCeiling, 1)
  let [low, high] = [0, (newest?.number ?? 0) + 1]
  while (high - low > 1) {
    const middle = Math.ceil((low + high) / 2)
    const [entry] = await entries(middle, 1)
    if (entry !== undefined) await loadEntries(source, [entry])
    const task = entry && source.machine.readTask(entry.key)
    const isLater =
      task?.number === entry?.number && (task?.createdAtMs ?? 0) >= untilMs + clockSkewMsMax
    if (isLater && entry !== undefined) high = entry.number
    else low = middle
  }
  return high
}

/**
 * Chooses how to read the candidate tasks. Every method uses a task number as its cursor, so the
 * choice may change between pages.
 */
async function chooseEntryReader(
  source: TaskSource,
  query: NewestQuery,
  written: WaitForFlush,
): Promise<EntryReader | undefined> {
  const { machine } = source
  // A new shard gets the creation index with its first flush.
  if (!hasCreationIndex(source)) await written(true)
  const plan = planByNumber(source, query.namespace, query.filter)
  const isFew = plan === undefined && countNamespaceTasks(machine, query.namespace) <= query.scanMax
  if (isFew || selectsIdOrDueRange(machine, query)) {
    // If the namespace has few tasks, scan its records. The due index would also return the timers
    // of all other namespaces.
    const sorted = await readAndSortEntries(query, (part) =>
      isFew ? scanTasks(source, part) : searchTasks(source, part, written),
    )
    if (sorted !== undefined) return createMergedReader(source, [], sorted)
  }
  if (plan === undefined) return undefined
  // Read the leases before the flush. Otherwise a task whose attempt ends during the flush would be
  // missed: it would have no lease, and not be indexed under its new state yet.
  const leases = plan.some(({ type }) => type === 'leases') ? leasedEntries(machine) : []
  await written(query.before === 0)
  const period = await chooseEndPeriod(source, query, plan)
  if (period !== undefined) {
    return (until, limit) =>
      readEndedEntries(source, period, { from: 0, until, limit, reverse: true })
  }
  const terms = plan.flatMap((path) => (path.type === 'term' ? [path.term] : []))
  return createMergedReader(source, terms, leases)
}

/**
 * Returns whether the filter selects a range of ids or due times, which may hold only a few tasks.
 */
export function selectsIdOrDueRange(
  { clockMs }: Machine,
  { namespace, filter }: Pick<TaskQuery, 'namespace' | 'filter'>,
): boolean {
  if (filter.idPrefix !== undefined || filter.scheduleId !== undefined) return true
  return planTaskQuery(namespace, filter, clockMs).some(({ type }) => type === 'due')
}

/**
 * Plans a read in order of task number. Returns undefined if the matching tasks may be pending, and
 * the shard has no creation index yet.
 */
function planByNumber(
  source: TaskSource,
  namespace: string,
  whole: TaskFilter,
): readonly AccessPath[] | undefined {
  const { idPrefix: _, scheduleId: __, ...filter } = whole
  const { machine } = source
  const plan = planTaskQuery(namespace, filter, machine.clockMs)
  if (plan.every(({ type }) => type === 'term' || type === 'leases')) return plan
  if (plan.some(({ type }) => type === 'workers')) {
    const { target: ___, ...others } = filter
    return planByNumber(source, namespace, others)
  }
  const everyTask = hasCreationIndex(source)
    ? [{ type: 'term', term: indexTermOf.created(namespace) } as const]
    : undefined
  if (countNamespaceTasks(machine, namespace, 'PENDING') > 0) return everyTask
  if (filter.states === undefined && everyTask !== undefined) return everyTask
  const states = (filter.states ?? countedStates).flatMap(toStoredStatesWithoutPending)
  return planTaskQuery(namespace, { states }, machine.clockMs)
}

/** Maps a visible state to its stored state, assuming that no task is stored as PENDING. */
function toStoredStatesWithoutPending(state: VisibleTaskState): VisibleTaskState[] {
  if (state === 'PENDING') return []
  return [state === 'READY' ? 'RETRYING' : state]
}

export function countNamespaceTasks(
  machine: Machine,
  namespace: string,
  state?: 'PENDING',
): number {
  return machine
    .counts()
    .filter((queue) => queue.namespace === namespace)
    .flatMap(({ counts }) => counts.filter((_, at) => !state || countedStates[at] === state))
    .reduce((sum, count) => sum + count, 0)
}

function leasedEntries(machine: Machine): IndexEntry[] {
  const leases = [noSession, ...machine.sessions.keys()].flatMap((id) => machine.leasesOf(id))
  return leases.sort(newestFirst)
}

/**
 * Returns all matching tasks, newest first, or undefined if that needs more than `scanMax` reads.
 */
async function readAndSortEntries(
  { namespace, filter, scanMax }: NewestQuery,
  find: (part: TaskQuery) => Promise<FoundTasks>,
): Promise<IndexEntry[] | undefined> {
  const entries: IndexEntry[] = []
  const size = Math.min(scanMax + 1, readSizeMax)
  const bounds = { scanMax: size, limit: size, bytesMax: Infinity }
  let after = ''
  for (let scanned = 0; scanned <= scanMax; scanned += size) {
    const { tasks, next } = await find({ namespace, filter, after, ...bounds })
    entries.push(...tasks.map(({ key, number }) => ({ key, number })))
    if (next === undefined) return entries.sort(newestFirst)
    after = next
  }
  return undefined
}

/** Creates a reader for the union of some index terms and a sorted list. */
function createMergedReader(
  source: TaskSource,
  terms: number[],
  sorted: readonly IndexEntry[],
): EntryReader {
  return async (before, limit) => {
    const ofTerms = await Promise.all(
      terms.map((term) => readEntriesBefore(source, term, { before, limit })),
    )
    const listed = sorted.filter(({ number }) => number < before).slice(0, limit)
    const unique = new Map([listed, ...ofTerms].flat().map((entry) => [entry.number, entry]))
    // Each source has returned its first `limit` entries, which include the first `limit` overall.
    return [...unique.values()].sort(newestFirst).slice(0, limit)
  }
}

function newestFirst(a: IndexEntry, b: IndexEntry): number {
  return b.number - a.number
}
