// Task search: executes a query plan (task-plan.ts) page by page, with bounded work per page.
// A task that changes state between two pages may be missed or repeated; any other appears once.

import { SchedulerError } from '#engine/kernel/errors'
import { invalid } from '#engine/kernel/violations'
import { keyPrefix, noSession } from '#machine'
import { keys, type Row, scanIndex } from '#storage'
import { decodeDueRow } from '../codec/due-codec.ts'
import { hasCreationIndex } from '../creation-index.ts'
import { indexTermOf } from '../index-terms.ts'
import { chooseEndPeriod, type EndPeriod, findEndPeriod, readEndedEntries } from './ended-tasks.ts'
import { type AccessPath, planTaskQuery } from './task-plan.ts'
import {
  type FoundTasks,
  scanTasks,
  TaskPage,
  type TaskQuery,
  type TaskSource,
} from './task-scan.ts'
import { numberCeiling } from './term-entries.ts'
import { decodeTaskKey, loadEntries, withTasksLoaded } from '../loaded-pages.ts'

/**
 * Waits until the indexes, which cover only flushed records, are recent enough. For a first page,
 * everything applied must be on disk. For a later page, it is enough to have everything that an
 * earlier page from a previous leader may have reflected.
 */
export type WaitForFlush = (isFirst: boolean) => Promise<void>

/** The maximum number of index entries that are read at a time. */
const readSizeMax = 500
/** In the cursor of a search by end time, this precedes a task number. No task id begins so. */
const endedCursorPrefix = '/ended/'

/**
 * Reads one page of matching tasks. A cursor has the form `path~row`: the position in the plan, and
 * the last row read on that path.
 */
export async function searchTasks(
  source: TaskSource,
  query: TaskQuery,
  written: WaitForFlush,
): Promise<FoundTasks> {
  const plan = planTaskQuery(query.namespace, query.filter, source.machine.clockMs)
  if (query.filter.endTime !== undefined) {
    const found = await searchByEnd(source, query, plan, written)
    if (found !== undefined) return found
  }
  if (plan[0]?.type === 'keys') return await scanTasks(source, query)
  await written(query.after === '')
  if (query.filter.keepsKeyOrder === true) requireCreationIndex(source, query)
  const [, firstPath = '0', firstRow = ''] = /^(.*?)~(.*)$/.exec(query.after) ?? []
  const search = new IndexSearch(source, query)
  const { tasks } = search.page
  for (let at = Number(firstPath), after = firstRow; at < plan.length; at += 1, after = '') {
    const last = await search.walk(plan[at] as AccessPath, after)
    if (last !== undefined) return { tasks, next: `${at}~${last}`, scanned: search.page.scanned }
  }
  return { tasks, next: undefined, scanned: search.page.scanned }
}

/** A backfill of the creation index may still be under way, and a list would then lack tasks. */
function requireCreationIndex(source: TaskSource, query: TaskQuery): void {
  if (hasCreationIndex(source)) return
  if (source.machine.counts().some(({ namespace }) => namespace === query.namespace)) {
    throw new SchedulerError('OVERLOADED', 'the index of creation times is still being built')
  }
}

/**
 * Reads one page through the end index, or returns undefined if the search follows `plan` instead.
 * The first page decides that, and its cursor binds the later ones.
 */
async function searchByEnd(
  source: TaskSource,
  query: TaskQuery,
  plan: readonly AccessPath[],
  written: WaitForFlush,
): Promise<FoundTasks | undefined> {
  const isFirst = query.after === ''
  if (!isFirst && !query.after.startsWith(endedCursorPrefix)) return undefined
  const after = query.after.slice(endedCursorPrefix.length)
  if (!/^\d{0,15}$/.test(after)) throw invalid('page_token', 'is damaged; start again without it')
  await written(isFirst)
  const period = await (isFirst
    ? chooseEndPeriod(source, query, plan)
    : findEndPeriod(source, query))
  if (period === undefined && isFirst) return undefined
  const search = new IndexSearch(source, query)
  let last: string | undefined
  if (period === undefined) {
    // A new leader may still be building its end index. The creation index has the same order.
    requireCreationIndex(source, query)
    last = await search.walk({ type: 'term', term: indexTermOf.created(query.namespace) }, after)
  } else last = await search.walkEnded(period, after)
  const { tasks, scanned } = search.page
  return { tasks, scanned, next: last === undefined ? undefined : `${endedCursorPrefix}${last}` }
}

type DuePath = Extract<AccessPath, { type: 'due' }>
type TermPath = Extract<AccessPath, { type: 'term' }>

class IndexSearch {
  readonly page: TaskPage
  private readonly seen = new Set<string>()
  private readonly source: TaskSource
  private readonly query: TaskQuery
  private readonly prefix: string

  constructor(source: TaskSource, query: TaskQuery) {
    this.page = new TaskPage(source.machine, query)
    this.source = source
    this.query = query
    this.prefix = keyPrefix(query.namespace)
  }

  /**
   * The number of rows to read next. It starts at the page size, grows with each read, and is never
   * 0.
   */
  private get readSize(): number {
    return Math.min(Math.max(1, this.query.limit) + 2 * this.page.scanned, readSizeMax)
  }

  /**
   * Reads one path. Returns the row at which the page became full, or undefined at the path's end.
   */
  async walk(path: AccessPath, after: string): Promise<string | undefined> {
    switch (path.type) {
      case 'term':
        return await this.walkTerm(path, after)
      case 'leases':
        return this.walkLeases(after)
      case 'due':
        return await this.walkDue(path, after)
      case 'workers':
        return await this.walkWorkers(after)
      case 'keys':
        throw new Error('a scan of keys is a plan of its own')
    }
  }

  async walkEnded(period: EndPeriod, after: string): Promise<string | undefined> {
    let from = after === '' ? 0 : Number(after) + 1
    for (;;) {
      const range = { from, until: numberCeiling, limit: this.readSize, reverse: false }
      const entries = await readEndedEntries(this.source, period, range)
      await loadEntries(this.source, entries)
      for (const { key, number } of entries) {
        from = number + 1
        this.take(key, number)
        if (this.page.isFull) return String(number)
      }
      if (entries.length < range.limit) return undefined
    }
  }

  private async walkTerm(path: TermPath, after: string): Promise<string | undefined> {
    const { store, group } = this.source
    let from = after === '' ? 0 : Number(after) + 1
    for (;;) {
      const range = keys.indexTermRange(group, path.term, from)
      const limitRows = this.readSize
      let rows = 0
      const fills = (row: Row): boolean => {
        const key = keys.tryParseIndexEntry(row.key)
        if (key === undefined) return false
        rows += 1
        from = key.number + 1
        this.take(keys.decodeLeaseValue(row.value), key.number, path)
        return this.page.isFull
      }
      const pages = scanIndex(store, { ...range, limitRows, priority: 'scan' })
      for await (const page of withTasksLoaded(this.source, pages, decodeTaskKey)) {
        if (page.some(fills)) return String(from - 1)
      }
      if (rows < limitRows) return undefined
    }
  }

  private walkLeases(after: string): string | undefined {
    const { machine } = this.source
    const leases = [noSession, ...machine.sessions.keys()].flatMap((id) => machine.leasesOf(id))
    leases.sort((a, b) => a.number - b.number)
    for (const { key, number } of leases) {
      if (after !== '' && number <= Number(after)) continue
      this.take(key, number)
      if (this.page.isFull) return String(number)
    }
    return undefined
  }

  private async walkDue(path: DuePath, after: string): Promise<string | undefined> {
    const { store, group } = this.source
    let row = after === '' ? undefined : parseDueCursor(after)
    for (;;) {
      const { fromMs, untilMs } = path
      const range =
        row === undefined
          ? keys.dueRange(group, { fromMs, untilMs })
          : keys.dueRangeAfter(group, row, untilMs)
      const limitRows = this.readSize
      let rows = 0
      const fills = (stored: Row): boolean => {
        rows += 1
        const { dueMs, number, kind, key } = decodeDueRow(stored)
        row = { dueMs, number }
        if (kind === 'FIRE') this.take(key, number, path)
        else this.page.scanned += 1
        return this.page.isFull
      }
      const pages = scanIndex(store, { ...range, limitRows, priority: 'scan' })
      for await (const page of withTasksLoaded(this.source, pages, this.findWaitingKey)) {
        if (page.some(fills) && row !== undefined) return `${row.dueMs}.${row.number}`
      }
      if (rows < limitRows) return undefined
    }
  }

  private readonly findWaitingKey = (row: Row): string | undefined => {
    const { kind, key } = decodeDueRow(row)
    return kind === 'FIRE' && key.startsWith(this.prefix) ? key : undefined
  }

  private async walkWorkers(after: string): Promise<string | undefined> {
    const { source, query, page } = this
    const filter = { ...query.filter, targetKinds: ['worker'] }
    const { tasks, next, scanned } = await scanTasks(source, {
      ...query,
      ...page.room,
      filter,
      after,
    })
    page.tasks.push(...tasks)
    page.scanned += scanned
    return next
  }

  /**
   * Adds an indexed task if it matches. `number` is compared in case the key was deleted and
   * reused.
   */
  private take(key: string, number: number, path?: DuePath | TermPath): void {
    this.page.scanned += 1
    if (!key.startsWith(this.prefix) || this.seen.has(key)) return
    const { machine } = this.source
    // Bypass the cache for a range of due times, which may hold thousands of tasks that do not
    // match. Most tasks under an index term do match.
    const task = path?.type === 'due' ? machine.peekTask(key) : machine.readTask(key)
    if (task === undefined || task.number !== number || task.state === path?.leavesOut) return
    if (this.page.addIfMatches(task)) this.seen.add(key)
  }
}

function parseDueCursor(cursor: string): { readonly dueMs: number; readonly number: number } {
  const [dueMs = 0, number = 0] = cursor.split('.').map(Number)
  return { dueMs, number }
}
