// Loads timers from the due index on disk into the timing wheels, for a window of time ahead of the
// clock. All tasks of the window are loaded, except those of a capped account (BACKLOG-4). If it
// holds more removals than the budget allows, the rest are noted as "unread spans", and are loaded
// in pieces as they are needed. A start skips an old backlog (old-backlog.ts), and loads it while
// the shard serves its other queues.

import type { Clock } from '#base/clock'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { buildShare } from '#engine/dispatch/lanes/queue-assignment'
import {
  type CommandBatch,
  type DueRow,
  limits,
  type Machine,
  type MemoryAccount,
  type OldBacklog,
  positionAfter,
  qualifyQueue,
  type RemovalKind,
  trimSpans,
  UnreadOrder,
  type UnreadSpan,
} from '#machine'
import { keys, type ReadView, type Row, scanIndex } from '#storage'
import { decodeDueRow } from './codec/due-codec.ts'
import { findQueues, timersPerSearch } from './due-queues.ts'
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

type ScanRange = Parameters<ReadView['scan']>[0]

interface LoaderSource extends TaskSource {
  readonly due: DueTasks
  readonly removalsMax: () => number
  readonly clock: Clock
}

export class DueIndexLoader {
  /** Whether the start's load is over, and any further backlog is that of a capped queue. */
  hasReloaded = false
  private readonly source: LoaderSource
  private loading: Promise<void> | undefined
  private closed = false
  /** Wakes the entry that waits for more of an old backlog (ORDER-9). */
  private onProgress: (() => void) | undefined
  private removalsMax = 0
  private skipped: OldBacklog = { untilMs: 0, queues: [], earlyMs: [] }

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
    return isInLongFirstLoad(this.source.machine)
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

  /** Call this before the first load, and `loadBacklog` once that has begun. */
  skipBacklog(backlog: OldBacklog): void {
    this.skipped = backlog
    const { queues, orderLagMs } = backlog
    const { timers, order } = this.source.machine.paging
    timers.beginBacklog(queues)
    if (orderLagMs !== undefined) order.unread = new UnreadOrder(queues, orderLagMs)
  }

  /** Resolves when more of the backlog is loaded. Returns undefined if the entry need not wait. */
  awaitOrderFor(batch: CommandBatch): Promise<void> | undefined {
    const { machine } = this.source
    const { unread } = machine.paging.order
    if (unread?.isNeededBy(batch, machine) !== true) return undefined
    return new Promise((resolve) => (this.onProgress = resolve))
  }

  /**
   * Loads the timers that a start has skipped, or those of `reloading` accounts. The timers that
   * were set since `beginBacklog` are in memory.
   */
  async loadBacklog(
    backlog: OldBacklog,
    nextSlice: () => Promise<void>,
    reloading?: readonly MemoryAccount[],
  ): Promise<void> {
    const { store, group, machine, due } = this.source
    const { timers } = machine.paging
    await this.loading
    if (this.closed) return
    const range = keys.dueRange(group, { fromMs: 0, untilMs: backlog.untilMs })
    const earlyMs = new Set(backlog.earlyMs)
    // A reload reads whole queues, since a stored timer may name another lane than its task has.
    const only = reloading && new Set(reloading.map(({ queue }) => queue))
    // Without this, each reload would charge the coming tasks of the queue's other tenants again,
    // until those were capped too.
    const isInWheel = reloading && timers.createLookup()
    const add: Machine['addLoaded'] = (rows, queueIds) => {
      this.onProgress?.()
      for (const row of rows) {
        machine.paging.addOrdered(row)
        const queueId = row.extra?.queue ?? queueIds?.get(row.number)
        const queue = qualifyQueue(row.key, queueId ?? '')
        if (earlyMs.has(row.dueMs) || only?.has(queue) === false) continue
        if (row.kind === 'FIRE' && due.lanes.has(row.key))
          due.lanes.reconcile(row.key, buildShare(queue, row.extra))
        else if (isInWheel?.(row, queue) !== true) timers.loadOld(row, queueId)
      }
    }
    const wantsMore = async (): Promise<boolean> => {
      await nextSlice()
      return reloading?.some(({ state }) => state === 'reloading') ?? true
    }
    const view = store.view()
    try {
      await this.scan(view, [{ ...range, priority: 'ahead' }], add, wantsMore)
      if (this.closed) return
      timers.endBacklog()
      machine.paging.order.unread = undefined
      this.onProgress?.()
    } finally {
      await view.close()
    }
  }

  private async load(untilMs: number): Promise<void> {
    const { store, group, machine } = this.source
    const fromMs = Math.max(machine.loadedUntilMs, this.skipped.untilMs)
    const earlyMs = this.skipped.earlyMs.filter((ms) => ms >= machine.loadedUntilMs && ms < untilMs)
    const spans = [...earlyMs.map((ms) => ({ fromMs: ms, untilMs: ms + 1 })), { fromMs, untilMs }]
    const ranges = spans.map((span) => keys.dueRange(group, span))
    // Open the read view in the same turn in which the window grows. Any timer that is set later
    // goes to the wheel directly, so none is missed.
    machine.beginLoad(untilMs)
    const view = store.view()
    this.removalsMax = this.source.removalsMax()
    const unread = new Map<RemovalKind, UnreadSpan>()
    try {
      await this.scan(view, ranges, (rows, queueIds) => {
        const wanted = rows.filter((row) => !this.leaveUnread(row, unread))
        machine.addLoaded(wanted, queueIds)
      })
      if (this.closed) return
      for (const [kind, span] of unread) machine.paging.removals[kind].spans.push(span)
      machine.endLoad()
    } finally {
      this.loading = undefined
      await view.close()
    }
  }

  /** Reads timers, and looks up the queues that they do not name, since queues take turns. */
  private async scan(
    view: ReadView,
    ranges: readonly ScanRange[],
    add: Machine['addLoaded'],
    wantsMore?: () => Promise<boolean>,
  ): Promise<void> {
    const { store, group, machine, clock } = this.source
    const search = { view, group, clock, queues: machine.counts(), store }
    const unnamed: DueRow[] = []
    const addWithQueues = async (rows: DueRow[]): Promise<void> => {
      const queueIds = new Map<number, string>()
      await findQueues({ ...search, note: ({ number }, id) => queueIds.set(number, id) }, rows)
      if (!this.closed) add(rows, queueIds)
    }
    for await (const page of scanRanges(view, ranges)) {
      if (wantsMore !== undefined && !(await wantsMore())) return
      if (this.closed) return
      const rows = page.map(decodeDueRow)
      unnamed.push(...rows.filter(lacksQueue))
      add(rows.filter((row) => !lacksQueue(row)))
      if (unnamed.length >= timersPerSearch) await addWithQueues(unnamed.splice(0))
    }
    if (unnamed.length > 0) await addWithQueues(unnamed)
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

function isInLongFirstLoad({ loadedUntilMs, taskCount }: Machine): boolean {
  return loadedUntilMs === 0 && taskCount >= largeShardTasks
}

/** Returns whether many due tasks may not have been listed yet since the start. */
export function isLoadingTimers(machine: Machine): boolean {
  return isInLongFirstLoad(machine) || machine.paging.timers.isLoadingBacklog
}

async function* scanRanges(
  view: ReadView,
  ranges: readonly ScanRange[],
): AsyncGenerator<readonly Row[]> {
  for (const range of ranges) yield* scanIndex(view, range)
}

function lacksQueue({ kind, extra }: DueRow): boolean {
  return kind === 'FIRE' && extra === undefined
}
