// The layout of the backlog index, and the functions that read it. index-update.ts writes it.
//
//   table     | key                                     | value
//   stamp     |                                         | the state that the index belongs to
//   sections  | section                                 | its kind, and numbers of tasks and lines
//   lines     | line                                    | its rank, and its number of tasks
//   tasks     | section, rank, due time, task's number  | line, task's key
//   deadlines | time of expiry, task's number           | line, task's key
//   timers    | due time, record's number               | as in the due index
//   counts    | hash of a queue                         | its name, and its due counts
//
// order-lists.ts describes the two tables for ordering keys.
// A line's rank says when it came into being, so a section lists its lines in order of arrival.
// `timers` has the few timers before the frontier that must be in memory, such as a due schedule's.
// With it, a start need not search the backlog for them.
//   BACKLOG-2. An index is used only with the state that its stamp names. After a snapshot, or a
//       build that did not maintain it, it is discarded and built again from the due index.

import type { RaftGroupId } from '#base/brand'
import {
  DueCounts,
  type DuePosition,
  type DueRow,
  firstPosition,
  type RemovalKind,
  type SectionKind,
  type ShardMeta,
} from '#machine'
import {
  backlogKey,
  backlogRange,
  keys,
  parseBacklogKey,
  type ReadView,
  type StateStore,
} from '#storage'
import { decodeDueRow } from '../codec/due-codec.ts'
import { packr } from '../codec/layout.ts'
import { indexVersion } from './placement.ts'

/** The stamp sorts first, so it is the first row to go when an index is cleared. */
export const tables = {
  stamp: 0,
  sections: 1,
  lines: 2,
  tasks: 3,
  deadlines: 4,
  timers: 5,
  counts: 6,
  orderRoots: 7,
  orderPages: 8,
} as const

export interface Stamp {
  readonly frontier: DuePosition
  /** The next rank of a line, or id of a page. */
  readonly nextRank: number
  /** No stored task, or reservation, is to be removed before these times. */
  readonly removalsFromMs: Readonly<Record<RemovalKind, number>>
  /** The numbers of the listed tasks that have ordering keys, and of those keys. */
  readonly orderedCount: number
  readonly orderingKeyCount: number
}

export interface SectionRow {
  readonly kind: SectionKind
  count: number
  lineCount: number
  /** The target of all its tasks, or 0 if they have had several. */
  target: number
}

export interface LineRow {
  readonly rank: number
  count: number
}

/** A row of `tasks` or `deadlines`. */
export interface ListedTask extends DuePosition {
  readonly key: string
}

export interface FoundLine {
  readonly rank: number
  /** All of its tasks, if the search has happened to read them. */
  tasks: ListedTask[] | undefined
}

/** The table and the leading fields that the rows of one list have in common. */
export type ListPrefix = readonly [table: number, ...fields: number[]]

const endOfList = Number.MAX_SAFE_INTEGER
/** One read finds many short lines, and wastes little on a long one. */
const rowsPerSearch = 128

export class BacklogIndex {
  readonly store: StateStore
  readonly group: RaftGroupId
  stamp: Stamp = {
    frontier: firstPosition,
    nextRank: 0,
    removalsFromMs: { RETENTION: 0, RESERVATION: 0 },
    orderedCount: 0,
    orderingKeyCount: 0,
  }
  /** True while the store has rows of an index that cannot be used (BACKLOG-2). */
  isOutdated = false
  readonly sections: Map<number, SectionRow> = new Map()
  /** The tasks before the frontier, by queue and due time. */
  readonly counts: DueCounts = new DueCounts()

  private constructor(store: StateStore, group: RaftGroupId) {
    this.store = store
    this.group = group
  }

  static async open(store: StateStore, group: RaftGroupId, meta: ShardMeta): Promise<BacklogIndex> {
    const index = new BacklogIndex(store, group)
    const bytes = store.get(backlogKey(group, tables.stamp))
    const [state, stamp] = bytes ? packr.unpack(bytes) : []
    index.isOutdated = bytes !== undefined && state !== identifyState(meta)
    if (state !== identifyState(meta)) return index
    index.stamp = JSON.parse(stamp)
    for await (const rows of store.scan(index.rangeOf([tables.sections]))) {
      for (const { key, value } of rows) {
        const [count, lineCount, target, queue, priority, handler] = packr.unpack(value)
        const kind = { queue, priority, handler: handler ?? undefined }
        index.sections.set(parseBacklogKey(key)[0] ?? 0, { kind, count, lineCount, target })
      }
    }
    for await (const rows of store.scan(index.rangeOf([tables.counts]))) {
      for (const [queue, saved] of rows.map(({ value }) => packr.unpack(value))) {
        index.counts.restore(queue, saved)
      }
    }
    return index
  }

  /** False until the shard first has more due tasks than fit into memory. */
  get exists(): boolean {
    return this.stamp.frontier !== firstPosition
  }

  /** The number of tasks that are listed only under their ordering keys, and not in lines. */
  get behindHeadsCount(): number {
    return this.stamp.orderedCount - this.stamp.orderingKeyCount
  }

  /** Deletes all rows, unless it is stopped. Meanwhile, the stamp matches no state. */
  async clear(isStopped: () => boolean): Promise<void> {
    const { store, group } = this
    const stampKey = backlogKey(group, tables.stamp)
    const range = { ...backlogRange(group), from: backlogKey(group, tables.sections) }
    for await (const rows of store.scan({ ...range, isWhole: true })) {
      if (isStopped()) return
      const batch = store.batch()
      batch.put(stampKey, packr.pack([]))
      for (const { key } of rows) batch.del(key)
      await store.write(batch)
    }
    this.isOutdated = false
  }

  async *readTimers(view: ReadView): AsyncGenerator<DueRow[]> {
    for await (const rows of view.scan(this.rangeOf([tables.timers]))) {
      yield rows.map(({ key, value }) => {
        const [dueMs = 0, number = 0] = parseBacklogKey(key)
        return decodeDueRow({ key: keys.dueKey(this.group, dueMs, number), value })
      })
    }
  }

  async readTasks(list: ListPrefix, from: DuePosition, limitRows: number): Promise<ListedTask[]> {
    const range = { ...this.rangeOf(list, from.dueMs, from.number), limitRows }
    const tasks: ListedTask[] = []
    for await (const rows of this.store.scan(range)) {
      for (const { key, value } of rows) {
        const [dueMs = 0, number = 0] = parseBacklogKey(key).slice(-2)
        tasks.push({ dueMs, number, key: packr.unpack(value)[1] })
      }
    }
    return tasks
  }

  /** Finds a section's next few lines from a rank on. */
  async findLines(section: number, fromRank: number): Promise<Map<number, FoundLine>> {
    const range = { ...this.rangeOf([tables.tasks, section], fromRank), limitRows: rowsPerSearch }
    const lines = new Map<number, FoundLine>()
    for await (const rows of this.store.scan(range)) {
      for (const { key, value } of rows) {
        const [, rank = 0, dueMs = 0, number = 0] = parseBacklogKey(key)
        const [id, taskKey] = packr.unpack(value)
        if (!lines.has(id)) lines.set(id, { rank, tasks: [] })
        lines.get(id)?.tasks?.push({ dueMs, number, key: taskKey })
      }
    }
    // The read may have ended within the last line.
    const last = [...lines.values()].at(-1)
    if (last !== undefined) last.tasks = undefined
    return lines
  }

  async readLines(lines: readonly number[]): Promise<Map<number, LineRow>> {
    const rowKeys = lines.map((line) => backlogKey(this.group, tables.lines, line))
    const values = await this.store.getMany(rowKeys, 'soon')
    const found = new Map<number, LineRow>()
    for (const [at, line] of lines.entries()) {
      const value = values[at]
      if (value === undefined) continue
      const [rank, count] = packr.unpack(value)
      found.set(line, { rank, count })
    }
    return found
  }

  /** Whether the index lists any task of this line. This reads the store synchronously. */
  hasLine(line: number): boolean {
    return this.store.get(backlogKey(this.group, tables.lines, line)) !== undefined
  }

  private rangeOf(prefix: ListPrefix, ...from: number[]): keys.KeyRange {
    const { group } = this
    return {
      from: backlogKey(group, ...prefix, ...from),
      until: backlogKey(group, ...prefix, endOfList),
    }
  }
}

export function encodeStamp(stamp: Stamp, meta: ShardMeta): Uint8Array {
  return packr.pack([identifyState(meta), JSON.stringify(stamp)])
}

export function encodeSection({ kind, count, lineCount, target }: SectionRow): Uint8Array {
  return packr.pack([count, lineCount, target, kind.queue, kind.priority, kind.handler])
}

export function encodeCounts(counts: DueCounts, queue: string): Uint8Array | undefined {
  const saved = counts.save(queue)
  return saved && packr.pack([queue, saved])
}

export function encodeLine({ rank, count }: LineRow): Uint8Array {
  return packr.pack([rank, count])
}

export function encodeListedTask(line: number, key: string): Uint8Array {
  return packr.pack([line, key])
}

function identifyState({ appliedIndex, stateHashHigh, stateHashLow }: ShardMeta): string {
  return [indexVersion, appliedIndex, stateHashHigh, stateHashLow].join()
}
