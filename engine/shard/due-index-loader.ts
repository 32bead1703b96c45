// Loads timers from the due index on disk into the timing wheels, for a window of time ahead of the
// clock. If the window holds more tasks or removals than the memory budget allows, the rest are
// noted as "unread spans", and are loaded in pieces as room becomes free. Unread tasks that fall
// due before then go to the backlog index instead (backlog/backlog.ts).

import type { Clock } from '#base/clock'
import {
  type CommandBatch,
  type DuePosition,
  type DueRow,
  dueTaskBytes,
  estimateDueBytes,
  limits,
  mayWaitOnDisk,
  positionAfter,
  type RemovalKind,
  trimSpans,
  type UnreadSpan,
} from '#machine'
import { keys, scanIndex } from '#storage'
import type { BacklogIndex } from './backlog/backlog-index.ts'
import { decodeDueRow, isUnorderedFire } from './codec/due-codec.ts'
import type { TaskSource } from './state-rows.ts'

/** How far ahead of the clock the wheel is filled at least, and in which steps. */
export const windowAheadMs = 60_000
export const windowStepMs = 60_000
/** The number of rows that one piece of an unread span covers. */
const pieceRows = 2_048
/** A task is "recent" if it fell due within this time, while the node was down. */
const recentMs = 300_000
/** The first load of a smaller shard ends within a second. */
const largeShardTasks = 20_000
/** This many removals are kept loaded, so that entries rarely wait for them (WHEEL-8). */
const removalsAhead = 4 * limits.expiriesPerEntryMax
const removalKinds: readonly RemovalKind[] = ['RETENTION', 'RESERVATION']

type Allowances = Record<'overdue' | 'recent' | 'upcoming' | 'ordered' | RemovalKind, Allowance>

interface LoaderSource extends TaskSource {
  readonly index: BacklogIndex
  /** Returns the replica's own share of the budget. */
  readonly bytesMax: () => number
  /** Returns how many more bytes of tasks fit, if the replica borrows from the node's others. */
  readonly measureRoom: () => number
  readonly clock: Clock
}

export class DueIndexLoader {
  /** The size of the overdue tasks that a load keeps aside until it knows whether all fit. */
  loadingBytes = 0
  private readonly source: LoaderSource
  private loading: Promise<void> | undefined
  private closed = false

  constructor(source: LoaderSource) {
    this.source = source
    const { frontier, removalsFromMs } = source.index.stamp
    // The first load begins at the frontier, and would miss the overdue removals before it.
    for (const kind of source.index.exists ? removalKinds : []) {
      const span = { from: { dueMs: removalsFromMs[kind], number: 0 }, untilMs: frontier.dueMs + 1 }
      if (span.from.dueMs < span.untilMs) source.machine.paging.removals[kind].spans.push(span)
    }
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

  /** Returns times before which no task, and no reservation, is to be removed. */
  findFirstRemovalMs(): Record<RemovalKind, number> {
    const { paging, loadedUntilMs } = this.source.machine
    const { removalWheels, removals } = paging
    const unloadedMs = Math.max(loadedUntilMs, this.source.index.stamp.frontier.dueMs)
    const find = (kind: RemovalKind): number =>
      Math.min(removalWheels[kind].nextDueMs() ?? Infinity, removals[kind].fromMs, unloadedMs)
    return { RETENTION: find('RETENTION'), RESERVATION: find('RESERVATION') }
  }

  /** Returns the kind of unread timers for which there is room now, if any. */
  choosePiece(): 'FIRE' | RemovalKind | undefined {
    const { paging, clockMs, loadedUntilMs } = this.source.machine
    if (this.closed || loadedUntilMs === 0) return undefined
    const fromMs = paging.unreadTasks[0]?.from.dueMs ?? 0
    // After a long downtime the clock is about to jump. Overdue tasks that were loaded before that
    // would be queued, only to be sorted and evicted again.
    if (fromMs > clockMs && fromMs > this.source.clock.wallMs() - recentMs) {
      // A wheel that is full of later timers must not keep out those that come next.
      const isNext = fromMs < (paging.fireWheel.nextDueMs() ?? Infinity)
      if (isNext || paging.estimateWheelBytes() < this.source.bytesMax()) return 'FIRE'
    }
    return removalKinds.find((kind) => {
      const { spans, valid } = paging.removals[kind]
      return spans.length > 0 && valid.size < removalsAhead
    })
  }

  /** Loads the beginning of the first unread span. No flush may run at the same time. */
  async loadPiece(kind: 'FIRE' | RemovalKind): Promise<void> {
    const { store, group, machine } = this.source
    const spans = kind === 'FIRE' ? machine.paging.unreadTasks : machine.paging.removals[kind].spans
    if (spans[0] === undefined || this.closed) return
    const { from, untilMs } = spans[0]
    const range = { ...keys.dueRangeFrom(group, from, untilMs), limitRows: pieceRows }
    const rows: DueRow[] = []
    for await (const page of scanIndex(store, range)) rows.push(...page.map(decodeDueRow))
    for (const row of rows) {
      if (row.kind === kind && row.extra?.turn === undefined) machine.paging.addUnread(row)
    }
    const last = rows[pieceRows - 1]
    trimSpans(spans, last === undefined ? { dueMs: untilMs, number: 0 } : positionAfter(last))
  }

  private async load(untilMs: number): Promise<void> {
    const { store, group, machine, index } = this.source
    const isFirst = machine.loadedUntilMs === 0
    const from = isFirst ? index.stamp.frontier : { dueMs: machine.loadedUntilMs, number: 0 }
    // Open the read view in the same turn in which the window grows. Any timer that is set later
    // goes to the wheel directly, so none is missed.
    machine.beginLoad(untilMs)
    const view = store.view()
    const allowances = this.divideBudget()
    const { overdue, recent, upcoming, ordered } = allowances
    const nowMs = this.source.clock.wallMs()
    const recentFromMs = Math.max(machine.clockMs + 1, nowMs - recentMs)
    const overdueRows: DueRow[] = []
    let roomBytes = 0
    const fits = (row: DueRow): boolean => {
      if (row.kind === 'RETENTION' || row.kind === 'RESERVATION') {
        return allowances[row.kind].take(row, dueTaskBytes.light)
      }
      if (!mayWaitOnDisk(row)) return true
      const bytes = row.extra?.turn === undefined ? estimateDueBytes(row) : dueTaskBytes.heavy
      roomBytes -= bytes
      const canBorrow = roomBytes >= 0
      if (row.extra?.turn !== undefined) {
        // Only due tasks can be sorted, and one entry may both pass this task's time and grant.
        if (row.dueMs > machine.clockMs) return true
        // These tasks cannot start while any is unread, so the other overdue ones make room first.
        overdue.take(row, bytes, canBorrow)
        if (ordered.take(row, bytes, canBorrow)) return true
        machine.paging.noteUnreadOrder(row)
        return false
      }
      if (row.dueMs >= recentFromMs) {
        return (row.dueMs >= nowMs ? upcoming : recent).take(row, bytes, canBorrow)
      }
      if (overdue.take(row, bytes, canBorrow)) {
        overdueRows.push(row)
        this.loadingBytes += bytes
      }
      return false
    }
    const scan = async (first: DuePosition, endMs: number, isOverdue: boolean): Promise<void> => {
      // Most rows of a backlog are refused, and decoding them would take most of the time.
      const isWanted = (value: Uint8Array): boolean =>
        !isOverdue || overdue.unread.length === 0 || !isUnorderedFire(value)
      const range = keys.dueRangeFrom(group, first, endMs)
      for await (const page of scanIndex(view, range, isWanted)) {
        if (this.closed) return
        // At a start all replicas load at once, so the room changes from page to page.
        roomBytes = this.source.measureRoom()
        machine.addLoaded(page.map(decodeDueRow).filter(fits))
      }
    }
    const middle =
      from.dueMs < recentFromMs ? { dueMs: Math.min(recentFromMs, untilMs), number: 0 } : from
    try {
      if (isFirst && index.exists) {
        for await (const rows of index.readTimers(view)) this.add(rows)
      }
      if (middle !== from) await scan(from, middle.dueMs, true)
      if (!this.closed) await scan(middle, untilMs, false)
      if (this.closed) return
      // If the overdue tasks do not all fit, all are sorted. Queuing some first would be wasted.
      const [backlog] = overdue.unread
      if (backlog === undefined) machine.addLoaded(overdueRows)
      else [backlog.from, backlog.untilMs] = [overdueRows[0] ?? backlog.from, middle.dueMs]
      machine.paging.unreadTasks.push(...overdue.unread, ...recent.unread, ...upcoming.unread)
      for (const kind of removalKinds) {
        machine.paging.removals[kind].spans.push(...allowances[kind].unread)
      }
      machine.endLoad()
    } finally {
      this.loading = undefined
      this.loadingBytes = 0
      await view.close()
    }
  }

  private add(rows: readonly DueRow[]): void {
    if (!this.closed) this.source.machine.addLoaded(rows)
  }

  /** Recent and upcoming tasks have their own allowances, so that a backlog cannot delay them. */
  private divideBudget(): Allowances {
    const { paging } = this.source.machine
    const bytesMax = this.source.bytesMax()
    const taskBytes = Math.max(bytesMax - paging.estimateWheelBytes(), bytesMax / 4)
    const allowRemovals = (kind: RemovalKind): Allowance =>
      new Allowance(bytesMax - paging.removalWheels[kind].size * dueTaskBytes.light)
    return {
      overdue: new Allowance(taskBytes),
      recent: new Allowance(taskBytes),
      upcoming: new Allowance(taskBytes),
      ordered: new Allowance(taskBytes),
      RETENTION: allowRemovals('RETENTION'),
      RESERVATION: allowRemovals('RESERVATION'),
    }
  }
}

/** Accepts timers, in the order of the due index, until one neither fits nor can borrow room. */
class Allowance {
  /** The span of the timers that were refused, if there are any. */
  readonly unread: UnreadSpan[] = []
  private bytesLeft: number

  constructor(bytes: number) {
    this.bytesLeft = bytes
  }

  take(row: DuePosition, bytes: number, canBorrow = false): boolean {
    this.bytesLeft -= bytes
    if (this.bytesLeft >= 0 || (canBorrow && this.unread.length === 0)) return true
    const span = (this.unread[0] ??= { from: row, untilMs: 0 })
    span.untilMs = row.dueMs + 1
    return false
  }
}
