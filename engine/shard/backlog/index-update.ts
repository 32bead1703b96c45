// Computes what one flush changes in the backlog index, and adds that to the flush's batch.
//   BACKLOG-1. The index lists exactly the stored timers before the frontier, apart from removals.
//       It changes only in the same atomic write as their records.

import { assert, defined } from '#base/assert'
import { hash53 } from '#engine/kernel/hash'
import {
  type ChangeSet,
  comparePositions,
  type DuePosition,
  type DueRow,
  mayWaitOnDisk,
  positionAfter,
  qualifyOrderingKey,
  type RecordChange,
  siblingKey,
  type StoredTaskPart,
  type TaskRecord,
  timerOfTask,
} from '#machine'
import { backlogKey, keys, scanIndex, type StateBatch } from '#storage'
import { decodeDueRow, encodeDueValue } from '../codec/due-codec.ts'
import { decodeTask } from '../codec/record-codec.ts'
import {
  type BacklogIndex,
  encodeCounts,
  encodeLine,
  encodeListedTask,
  encodeSection,
  encodeStamp,
  type LineRow,
  type SectionRow,
  type Stamp,
  tables,
} from './backlog-index.ts'
import { buildRootKey, rewriteList } from './order-lists.ts'
import { computeExpiryMs, computePlace, type Place } from './placement.ts'

/** Records may be large, so only this many are read at once. */
const recordsPerRead = 128
/** This many tasks are handled in one turn of the event loop. */
const tasksPerTurn = 256

export interface IndexEntry {
  readonly timer: DueRow
  readonly place: Place
  readonly expiryMs: number | undefined
}

export interface ChangedLine extends LineRow {
  readonly section: number
  readonly isNew: boolean
}

/** The tasks that enter and leave the lines or an ordering key's list, by their numbers. */
interface Changes {
  readonly added: Map<number, IndexEntry>
  readonly removed: Map<number, IndexEntry>
}

export class IndexUpdate {
  /** The tasks that enter the lists of their ordering keys, or are no longer their heads. */
  readonly ordered: DueRow[] = []
  /** The tasks that enter lines, by their numbers. */
  readonly added: Map<number, IndexEntry> = new Map()
  /** The new rows of the lines that change. A line with a count of 0 is deleted. */
  readonly lines: Map<number, ChangedLine> = new Map()
  readonly #index: BacklogIndex
  readonly #ofLines: Changes = { added: this.added, removed: new Map() }
  readonly #ofOrderingKeys = new Map<string, Changes>()
  readonly #timers: { readonly timer: DueRow; readonly isAdded: boolean }[] = []
  readonly #counted: Parameters<BacklogIndex['counts']['adjust']>[] = []
  readonly #sections = new Map<number, SectionRow>()
  readonly #stamp: { -readonly [K in keyof Stamp]: Stamp[K] }

  constructor(index: BacklogIndex) {
    this.#index = index
    this.#stamp = { ...index.stamp }
  }

  /** Moves the frontier towards `untilMs`, past at most `limitRows` stored timers. */
  async advance(untilMs: number, limitRows: number): Promise<void> {
    const { store, group } = this.#index
    const range = { ...keys.dueRangeFrom(group, this.#stamp.frontier, untilMs), limitRows }
    const timers: DueRow[] = []
    for await (const rows of scanIndex(store, range)) timers.push(...rows.map(decodeDueRow))
    const last: DuePosition | undefined = timers[limitRows - 1]
    // The frontier stops between two milliseconds if it can, so that its counts can be used.
    const endMs = last?.dueMs ?? untilMs
    const isBurst = last !== undefined && endMs === timers[0]?.dueMs
    this.#stamp.frontier = isBurst ? positionAfter(last) : { dueMs: endMs, number: 0 }
    for (const timer of timers) if (timer.kind !== 'FIRE') this.#add(timer, undefined)
    const tasks = timers.filter((timer) => timer.kind === 'FIRE' && this.#covers(timer))
    await this.#readTasks(tasks, (task) => this.#add(timerOfTask(task), task))
  }

  async #readTasks(timers: readonly DueRow[], visit: (task: TaskRecord) => void): Promise<void> {
    const { store, group } = this.#index
    for (const some of split(timers, recordsPerRead)) {
      const rowKeys = some.map(({ key }) => keys.taskKey(group, key))
      const values = await store.getMany(rowKeys, 'soon')
      for (const [at, { key }] of some.entries()) {
        visit(decodeTask(defined(values[at], 'a stored timer has a task'), key))
      }
    }
  }

  /** Takes the times of the first removals, at the moment when the flush takes its changes. */
  noteFirstRemoval(dueMs: Stamp['removalsFromMs']): void {
    this.#stamp.removalsFromMs = dueMs
  }

  async encode(batch: StateBatch, set: ChangeSet, nextTurn: () => Promise<void>): Promise<void> {
    const { group } = this.#index
    for (const [at, some] of split(set.changes, 8 * tasksPerTurn).entries()) {
      if (at > 0) await nextTurn()
      for (const change of some) this.#noteChange(change)
    }
    for (const { timer, isAdded } of this.#timers) {
      const key = backlogKey(group, tables.timers, timer.dueMs, timer.number)
      write(batch, key, isAdded ? encodeDueValue(timer) : undefined)
    }
    for (const some of split([...this.#ofOrderingKeys], recordsPerRead)) {
      await this.#encodeOrder(batch, some)
    }
    await this.#encodeTasks(batch, [...this.#ofLines.removed.values()], -1)
    await this.#encodeTasks(batch, this.listAdded(), 1)
    for (const [at, some] of split([...this.lines], 2 * tasksPerTurn).entries()) {
      if (at > 0) await nextTurn()
      for (const [line, row] of some) {
        const key = backlogKey(group, tables.lines, line)
        write(batch, key, row.count > 0 ? encodeLine(row) : undefined)
      }
    }
    for (const [section, row] of this.#sections) {
      const key = backlogKey(group, tables.sections, section)
      write(batch, key, row.count > 0 ? encodeSection(row) : undefined)
    }
    const { counts } = this.#index
    for (const change of this.#counted) counts.adjust(...change)
    for (const queue of new Set(this.#counted.map(([name]) => name))) {
      write(batch, backlogKey(group, tables.counts, hash53(queue)), encodeCounts(counts, queue))
    }
    batch.put(backlogKey(group, tables.stamp), encodeStamp(this.#stamp, set.meta))
  }

  /** Lists the tasks that enter the index, oldest first. */
  listAdded(): IndexEntry[] {
    return [...this.added.values()].sort((a, b) => comparePositions(a.timer, b.timer))
  }

  /** Updates the part of the index that is in memory. Call it once the batch has been written. */
  commit(): void {
    this.#index.stamp = this.#stamp
    for (const [section, row] of this.#sections) {
      if (row.count > 0) this.#index.sections.set(section, row)
      else this.#index.sections.delete(section)
    }
  }

  #noteChange(change: RecordChange): void {
    const { removeDue, putDue, stored } = change
    const task = change.type === 'task' ? change.record : undefined
    // An update can move a task to another line without changing its timer.
    const kept = task !== undefined && putDue === undefined ? timerOfTask(task) : undefined
    const [before, after] = [removeDue ?? kept, putDue ?? kept]
    if (before !== undefined) this.#remove(before, stored)
    if (after !== undefined) this.#add(after, task)
    if (this.#stamp.orderedCount === 0) return
    // The end of an attempt queues the head of its key's list. Listing that head anew lets the
    // replica decide again whether it belongs into memory.
    const definition = (stored ?? task)?.definition
    if (definition) this.#changesOf(qualifyOrderingKey({ key: change.key, definition }))
  }

  #changesOf(among: string | undefined): Changes {
    if (among === undefined) return this.#ofLines
    const changes = this.#ofOrderingKeys.get(among) ?? { added: new Map(), removed: new Map() }
    this.#ofOrderingKeys.set(among, changes)
    return changes
  }

  /** Rewrites the lists of some ordering keys, and replaces their heads in the lines. */
  async #encodeOrder(batch: StateBatch, lists: [among: string, Changes][]): Promise<void> {
    const [index, stamp] = [this.#index, this.#stamp]
    const writer = { index, batch, takeId: (): number => stamp.nextRank++ }
    const rootKeys = lists.map(([among]) => buildRootKey(index.group, among))
    const roots = await index.store.getMany(rootKeys, 'soon')
    const unchanged: Record<keyof Changes, DueRow[]> = { added: [], removed: [] }
    const moveHead = (side: keyof Changes, changes: Changes, head: DueRow): void => {
      const entry = changes[side].get(head.number)
      if (entry === undefined) unchanged[side].push(head)
      else this.#ofLines[side].set(head.number, entry)
      stamp.orderingKeyCount += side === 'added' ? 1 : -1
    }
    for (const [at, [, changes]] of lists.entries()) {
      const [added, removed] = [listTimers(changes.added), listTimers(changes.removed)]
      const root = { key: rootKeys[at] as Uint8Array, value: roots[at] }
      if (root.value === undefined && added.length === 0) continue
      const [before, after] = await rewriteList(writer, root, { added, removed })
      if (before !== undefined) moveHead('removed', changes, before)
      if (after !== undefined) moveHead('added', changes, after)
      stamp.orderedCount += added.length - removed.length
      for (const timer of added) this.ordered.push(timer)
    }
    this.ordered.push(...unchanged.removed)
    for (const side of ['removed', 'added'] as const) {
      await this.#readTasks(unchanged[side], (task) => {
        this.#ofLines[side].set(task.number, buildEntry(timerOfTask(task), task))
      })
    }
  }

  #add(timer: DueRow, task: StoredTaskPart | undefined): void {
    if (!this.#covers(timer)) return
    this.#countDue(timer, task, 1)
    const { added } = this.#changesOf(timer.extra?.turn?.among)
    if (mayWaitOnDisk(timer)) added.set(timer.number, buildEntry(timer, task))
    else this.#timers.push({ timer, isAdded: true })
  }

  #remove(timer: DueRow, task: StoredTaskPart | undefined): void {
    if (!this.#covers(timer)) return
    this.#countDue(timer, task, -1)
    const { added, removed } = this.#changesOf(timer.extra?.turn?.among)
    if (!mayWaitOnDisk(timer)) this.#timers.push({ timer, isAdded: false })
    else if (!added.delete(timer.number)) removed.set(timer.number, buildEntry(timer, task))
  }

  #countDue({ kind, key, dueMs }: DueRow, task: StoredTaskPart | undefined, by: 1 | -1): void {
    if (kind !== 'FIRE' || task === undefined) return
    const queue = siblingKey(key, task.definition.queue)
    this.#counted.push([queue, dueMs, task.state === 'RETRYING', by])
  }

  #covers(timer: DueRow): boolean {
    if (timer.kind === 'RETENTION' || timer.kind === 'RESERVATION') return false
    return comparePositions(timer, this.#stamp.frontier) < 0
  }

  async #encodeTasks(batch: StateBatch, entries: IndexEntry[], by: 1 | -1): Promise<void> {
    const { group } = this.#index
    for (const some of split(entries, tasksPerTurn)) {
      const stored = await this.#index.readLines([...new Set(some.map(({ place }) => place.line))])
      for (const { timer, place, expiryMs } of some) {
        const { dueMs, number, key } = timer
        const rank = this.#count(place, stored.get(place.line), by)
        const value = by > 0 ? encodeListedTask(place.line, key) : undefined
        write(batch, backlogKey(group, tables.tasks, place.section, rank, dueMs, number), value)
        if (expiryMs === undefined) continue
        write(batch, backlogKey(group, tables.deadlines, expiryMs, number), value)
      }
    }
  }

  /** Counts a task in its line and section, and returns the line's rank. */
  #count(place: Place, stored: LineRow | undefined, by: 1 | -1): number {
    let line = this.lines.get(place.line)
    if (line === undefined) {
      const { rank, count } = stored ?? { rank: this.#stamp.nextRank++, count: 0 }
      line = { rank, count, section: place.section, isNew: stored === undefined }
      this.lines.set(place.line, line)
    }
    let section = this.#sections.get(place.section)
    if (section === undefined) {
      const row = this.#index.sections.get(place.section)
      section = { kind: place.kind, count: 0, lineCount: 0, target: place.target, ...row }
      this.#sections.set(place.section, section)
    }
    if (section.target !== place.target) section.target = 0
    if (line.count === 0 || line.count + by === 0) section.lineCount += by
    section.count += by
    line.count += by
    assert(line.count >= 0, 'BACKLOG-1: a task before the frontier is listed in its line')
    return line.rank
  }
}

function buildEntry(timer: DueRow, part: StoredTaskPart | undefined): IndexEntry {
  const task = defined(part, 'a FIRE timer belongs to a task')
  const place = computePlace(timer.key, task.definition)
  return { timer, place, expiryMs: computeExpiryMs(task, timer.dueMs) }
}

function listTimers(entries: Map<number, IndexEntry>): DueRow[] {
  return Array.from(entries.values(), ({ timer }) => timer)
}

function write(batch: StateBatch, key: Uint8Array, value: Uint8Array | undefined): void {
  if (value === undefined) batch.del(key)
  else batch.put(key, value)
}

function split<T>(items: readonly T[], size: number): T[][] {
  const length = Math.ceil(items.length / size)
  return Array.from({ length }, (_, at) => items.slice(at * size, (at + 1) * size))
}
