// Finds the tasks that ended in a period through the end index (../end-index.ts), in the order of
// their numbers, and decides whether that is cheaper than the query's usual plan.

import { keys, scanIndex } from '#storage'
import { hasEndIndex } from '../creation-index.ts'
import { computeEndTerm, hourMs, readEndedKey, readEndSecond, toHourStartMs } from '../end-index.ts'
import { indexTermOf } from '../index-terms.ts'
import type { AccessPath } from './task-plan.ts'
import { buildKeyPrefix, type TaskQuery, type TaskSource } from './task-scan.ts'
import type { IndexEntry } from './term-entries.ts'

// Costs are estimated in bytes of index entries whose tasks have to be read.
/** The cost of one page of a search. */
const pageBytes = 16 << 10
/** Each page looks into every hour of the period. This many hours cost as much as its tasks. */
const hoursPerPage = 100
/** Reading a task costs about as much as skipping this many entries. */
const entriesPerTask = 20

type Selection = Pick<TaskQuery, 'namespace' | 'filter'>

/** A filter's period, narrowed to the hours from its first entry to its last. It may be empty. */
export interface EndPeriod {
  readonly fromMs: number
  readonly untilMs: number
  readonly firstTerm: number
  readonly lastTerm: number
}

/** The task numbers in `[from, until)`, of which the lowest or highest `limit` are wanted. */
interface NumberRange {
  readonly from: number
  readonly until: number
  readonly limit: number
  readonly reverse: boolean
}

/** Returns undefined if the filter has no period, or the shard has no end index yet. */
export async function findEndPeriod(
  source: TaskSource,
  { namespace, filter }: Selection,
): Promise<EndPeriod | undefined> {
  if (filter.endTime === undefined || !hasEndIndex(source)) return undefined
  const { fromMs = 0, untilMs = Infinity } = filter.endTime
  const terms = [computeEndTerm(namespace, fromMs), computeEndTerm(namespace, untilMs - 1)] as const
  const range = buildRange(source, ...terms)
  const findOutermostTerm = async (reverse: boolean): Promise<number | undefined> => {
    for await (const [row] of scanIndex(source.store, { ...range, reverse, limitRows: 1 })) {
      if (row !== undefined) return keys.tryParseIndexEntry(row.key)?.term
    }
    return undefined
  }
  const [firstTerm, lastTerm] = await Promise.all([false, true].map(findOutermostTerm))
  if (firstTerm === undefined || lastTerm === undefined) {
    return { fromMs: 0, untilMs: 0, firstTerm: 1, lastTerm: 0 }
  }
  return {
    fromMs: Math.max(fromMs, toHourStartMs(firstTerm)),
    untilMs: Math.min(untilMs, toHourStartMs(lastTerm) + hourMs),
    firstTerm,
    lastTerm,
  }
}

/**
 * Returns the filter's period if the end index is likely to be cheaper than `plan`. No fixed order
 * of the indexes would do: one customer's tasks are fewer than a week's, and one minute's tasks are
 * fewer than a queue's.
 */
export async function chooseEndPeriod(
  source: TaskSource,
  selection: Selection,
  plan: readonly AccessPath[],
): Promise<EndPeriod | undefined> {
  // A list by due time interprets the cursors of its plan.
  if (plan.some(({ type }) => type === 'due')) return undefined
  const period = await findEndPeriod(source, selection)
  if (period === undefined || period.lastTerm < period.firstTerm) return period
  const { fromMs, untilMs, firstTerm, lastTerm } = period
  const hours = lastTerm - firstTerm + 1
  const share = Math.max((untilMs - fromMs) / (hours * hourMs), 1 / entriesPerTask)
  const bytes = share * (await source.store.sizeOf(buildRange(source, firstTerm, lastTerm)))
  let planCost = pageBytes
  for (const path of plan) planCost += await estimateCost(source, selection, path)
  return (pageBytes + bytes) * Math.ceil(hours / hoursPerPage) <= planCost ? period : undefined
}

async function estimateCost(
  { store, group }: TaskSource,
  selection: Selection,
  path: AccessPath,
): Promise<number> {
  if (path.type === 'leases') return 0
  const { idPrefix, scheduleId } = selection.filter
  if (path.type === 'keys' && (idPrefix ?? scheduleId) !== undefined) {
    const prefix = buildKeyPrefix(selection)
    return (await store.sizeOf(keys.taskRange(group, { prefix }))) / entriesPerTask
  }
  const term = path.type === 'term' ? path.term : indexTermOf.created(selection.namespace)
  return await store.sizeOf(keys.indexTermRange(group, term))
}

function buildRange({ group }: TaskSource, firstTerm: number, lastTerm: number): keys.KeyRange {
  const { from } = keys.indexTermRange(group, firstTerm)
  return { from, until: keys.indexTermRange(group, lastTerm).until }
}

/**
 * Merges the entries of the period's hours. Most tasks end in about the order of their creation, so
 * the first hour that has any fills the result. The other hours are then searched only for numbers
 * that would displace one of those.
 */
export async function readEndedEntries(
  source: TaskSource,
  period: EndPeriod,
  wanted: NumberRange,
): Promise<IndexEntry[]> {
  const { firstTerm, lastTerm } = period
  const { limit, reverse } = wanted
  let range = wanted
  let best: IndexEntry[] = []
  for (let hour = 0; hour <= lastTerm - firstTerm; hour += 1) {
    const found = await readHour(
      source,
      period,
      reverse ? lastTerm - hour : firstTerm + hour,
      range,
    )
    if (found.length === 0) continue
    // A task that is redriven and ends again between two reads appears in two hours.
    best = [...new Map([...best, ...found].map((entry) => [entry.number, entry])).values()]
      .sort((a, b) => (reverse ? b.number - a.number : a.number - b.number))
      .slice(0, limit)
    const last = best[limit - 1]?.number
    if (last !== undefined) range = reverse ? { ...range, from: last } : { ...range, until: last }
  }
  return best
}

async function readHour(
  { store, group }: TaskSource,
  { fromMs, untilMs }: EndPeriod,
  term: number,
  { from, until, limit, reverse }: NumberRange,
): Promise<IndexEntry[]> {
  const startMs = toHourStartMs(term)
  const isInPeriod = (value: Uint8Array): boolean => {
    const secondStartMs = startMs + 1000 * readEndSecond(value)
    return secondStartMs + 1000 > fromMs && secondStartMs < untilMs
  }
  const isWholeHour = fromMs <= startMs && untilMs >= startMs + hourMs
  const range = {
    from: keys.indexEntryKey(group, term, from),
    until: keys.indexEntryKey(group, term, until),
    limitRows: limit,
    reverse,
    priority: 'scan' as const,
  }
  const entries: IndexEntry[] = []
  for await (const rows of scanIndex(store, range, isWholeHour ? undefined : isInPeriod)) {
    for (const { key, value } of rows) {
      const number = keys.tryParseIndexEntry(key)?.number
      if (number !== undefined) entries.push({ number, key: readEndedKey(value) })
    }
  }
  return entries
}
