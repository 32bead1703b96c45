// Loads timers from the due index on disk into the timing wheels, for a window of time ahead of the
// clock. All tasks of the window are loaded. If it holds more removals than the budget allows, the
// rest are noted as "unread spans", and are loaded in pieces as they are needed.

import type { Clock } from '#base/clock'
import {
  type CommandBatch,
  type DueRow,
  limits,
  positionAfter,
  type RemovalKind,
  trimSpans,
  type UnreadSpan,
} from '#machine'
import { keys, scanIndex } from '#storage'
import { decodeDueRow } from './codec/due-codec.ts'
import { findQueues, type QueueSearch, timersPerSearch } from './due-queues.ts'
import type { TaskSource } from './state-rows.ts'

/** How far ahead of the clock the wheel is filled at least, and in which steps. */
export const windowAheadMs = 60_000
export const windowStepMs = 60_000
/** The number of rows that one piece of an unread span covers. */
const pieceRows = 2_048
/** The first load of a smaller shard ends within a second. */
const largeShardTasks = 20_000
/** This many removals are kept loaded, so that entries rarely wait for them (WHEEL-8). */
const removalsAhead = 4 * limits.expiriesPerEntryMax
const removalKinds: readonly RemovalKind[] = ['RETENTION', 'RESERVATION']

interface LoaderSource extends TaskSource {
  readonly removalsMax: () => number
  readonly clock: Clock
}

export class DueIndexLoader {
  private readonly source: LoaderSource
  private loading: Promise<void> | undefined
  private closed = false
  private removalsMax = 0

  constructor(source: LoaderSource) {
    this.source = source
  }

  /** Starts a load if the window is about to run out. Returns the load in progress. */
  keepAhead(nowMs: number): Promise<void> | undefined {
    if (this.loading !== undefined || this.closed) return this.loading
    if (this.source.machine.loadedUntilMs >= nowMs + windowAheadMs) return undefined
    this.loading = this.load(nowMs + windowAheadMs + windowStepMs)
    return this.loading
  }

  /** Resolves once everything due before `untilMs` is in the wheel or in an unread span. */
  async ensure(untilMs: number): Promise<void> {
    while (!this.closed && this.source.machine.loadedUntilMs < untilMs) {
      this.loading ??= this.load(untilMs + windowStepMs)
      await this.loading
    }
    await this.loading
  }

  /** True during the first load of a large shard, which may have to pass over a whole backlog. */
  get isSearching(): boolean {
    const { loadedUntilMs, taskCount } = this.source.machine
    return loadedUntilMs === 0 && taskCount >= largeShardTasks
  }

  /** Returns the kind of removals of which more must be loaded before this entry (WHEEL-8). */
  findShortage(batch: CommandBatch): RemovalKind | undefined {
    const { paging, clockMs } = this.source.machine
    for (const kind of removalKinds)
      if (paging.removals[kind].isShortFor(batch, clockMs)) return kind
    return undefined
  }

  close(): void {
    this.closed = true
  }

  /** Returns the kind of unread timers for which there is room now, if any. */
  choosePiece(): RemovalKind | undefined {
    const { paging, loadedUntilMs } = this.source.machine
    if (this.closed || loadedUntilMs === 0) return undefined
    return removalKinds.find((kind) => {
      const { spans, valid } = paging.removals[kind]
      return spans.length > 0 && valid.size < removalsAhead
    })
  }

  /** Loads the beginning of the first unread span. No flush may run at the same time. */
  async loadPiece(kind: RemovalKind): Promise<void> {
    const { store, group, machine } = this.source
    const { spans } = machine.paging.removals[kind]
    if (spans[0] === undefined || this.closed) return
    const { from, untilMs } = spans[0]
    const range = { ...keys.dueRangeFrom(group, from, untilMs), limitRows: pieceRows }
    const rows: DueRow[] = []
    for await (const page of scanIndex(store, range)) rows.push(...page.map(decodeDueRow))
    for (const row of rows) {
      if (row.kind === kind) machine.paging.addUnread(row)
    }
    const last = rows[pieceRows - 1]
    trimSpans(spans, last === undefined ? { dueMs: untilMs, number: 0 } : positionAfter(last))
  }

  private async load(untilMs: number): Promise<void> {
    const { store, group, machine, clock } = this.source
    const range = keys.dueRange(group, { fromMs: machine.loadedUntilMs, untilMs })
    // Open the read view in the same turn in which the window grows. Any timer that is set later
    // goes to the wheel directly, so none is missed.
    machine.beginLoad(untilMs)
    const view = store.view()
    const search = { view, group, clock, queues: machine.counts(), store }
    this.removalsMax = this.source.removalsMax()
    const unread = new Map<RemovalKind, UnreadSpan>()
    const unnamed: DueRow[] = []
    try {
      for await (const page of scanIndex(view, range)) {
        if (this.closed) return
        const rows = page.map(decodeDueRow).filter((row) => !this.leaveUnread(row, unread))
        unnamed.push(...rows.filter(lacksQueue))
        machine.addLoaded(rows.filter((row) => !lacksQueue(row)))
        if (unnamed.length >= timersPerSearch) await this.addWithQueues(search, unnamed.splice(0))
      }
      if (unnamed.length > 0) await this.addWithQueues(search, unnamed)
      if (this.closed) return
      for (const [kind, span] of unread) machine.paging.removals[kind].spans.push(span)
      machine.endLoad()
    } finally {
      this.loading = undefined
      await view.close()
    }
  }

  /** Adds timers that do not name their queues. Queues take turns before any record is read. */
  private async addWithQueues(search: Omit<QueueSearch, 'note'>, rows: DueRow[]): Promise<void> {
    const { machine } = this.source
    const queueIds = new Map<number, string>()
    await findQueues({ ...search, note: ({ number }, id) => queueIds.set(number, id) }, rows)
    if (!this.closed) machine.addLoaded(rows, queueIds)
  }

  /** Returns true for a removal that exceeds the budget, and for all that follow it in the load. */
  private leaveUnread(row: DueRow, unread: Map<RemovalKind, UnreadSpan>): boolean {
    const { kind } = row
    if (kind !== 'RETENTION' && kind !== 'RESERVATION') return false
    const { machine } = this.source
    if (!unread.has(kind) && machine.paging.removalWheels[kind].size < this.removalsMax)
      return false
    unread.set(kind, { from: unread.get(kind)?.from ?? row, untilMs: row.dueMs + 1 })
    return true
  }
}

function lacksQueue({ kind, extra }: DueRow): boolean {
  return kind === 'FIRE' && extra === undefined
}
