// Brings the machine's counts of due tasks up to the shard's clock (COUNT-2). It scans only the
// part of the due index that the clock has passed since the last scan. A task is thus visited once
// however long it waits, and usually not at all if it starts on time. After a downtime that part
// can hold millions of removals, so a scan rests in a peak unless a caller needs its result.

import type { Clock } from '#base/clock'
import type { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { qualifyQueue, type TaskRecord, timerKinds } from '#machine'
import { keys, scannedRowMs, visitDueEntries } from '#storage'
import { isLoadingTimers } from '../due-index-loader.ts'
import { type DueTimer, findQueues, type QueueSearch, timersPerSearch } from '../due-queues.ts'
import type { TaskSource } from './task-scan.ts'

/** One read is decoded in one turn of the event loop. This is a few thousand timers. */
const bytesPerRead = 64 << 10
/**
 * A read of this size takes about a millisecond, and waits for a slice. All shards are counted at
 * once, and in a peak their reads would otherwise fill the same turns and hold up calls.
 */
const slicedBytesMin = 16 << 10
const fireKind = timerKinds.indexOf('FIRE')

type Pacing = Pick<BackgroundScheduler, 'beginScan' | 'nextUrgentSlice'>

export class DueCounter {
  readonly #clock: Clock
  #scanning: Promise<void> | undefined
  readonly #pacing: Pacing | undefined
  /** The callers that cannot do with an incomplete count. */
  #callerCount = 0
  #endRest: (() => void) | undefined

  constructor(clock: Clock, pacing?: Pacing) {
    this.#clock = clock
    this.#pacing = pacing
  }

  /**
   * Resolves when `machine.dueCounts` includes every task that was due at the time of the call.
   * Read the counts in the same turn of the event loop, since the next scan may have begun.
   */
  catchUp(source: TaskSource): Promise<void> {
    const leave = (): void => void (this.#callerCount -= 1)
    const covering = this.#cover(source)
    this.#callerCount += 1
    this.#endRest?.()
    covering.then(leave, leave)
    return covering
  }

  async #cover(source: TaskSource): Promise<void> {
    const { machine } = source
    const askedMs = machine.clockMs
    let isCovered = false
    // A scan that is under way may have begun at an earlier clock. The callers that have waited for
    // it then share the next one.
    while (!isCovered) {
      // A rewind of the clock replaces the counts.
      const { dueCounts } = machine
      const clockMs = Math.min(askedMs, machine.clockMs)
      if (this.#scanning === undefined && dueCounts.untilMs <= clockMs) {
        this.#scanning = this.#scan(source).finally(() => (this.#scanning = undefined))
      }
      isCovered = dueCounts.untilMs > clockMs
      await this.#scanning
    }
  }

  /** Waits for `catchUp` for a limited time. Returns false if the scan is still going on. */
  catchUpWithin(source: TaskSource, waitMs: number): Promise<boolean> {
    // A second scan of a backlog would slow down its load, for which tasks are waiting.
    if (isLoadingTimers(source.machine)) return Promise.resolve(false)
    return new Promise((resolve, reject) => {
      const timer = this.#clock.after(waitMs, () => resolve(false))
      this.#cover(source)
        .finally(() => timer.cancel())
        .then(() => resolve(true), reject)
    })
  }

  #awaitRest(rest: Promise<void> | undefined): Promise<void> | undefined {
    return rest && Promise.race([rest, new Promise<void>((end) => (this.#endRest = end))])
  }

  async #scan({ machine, store, group, rows: cache }: TaskSource): Promise<void> {
    const { dueCounts } = machine
    const span = { fromMs: dueCounts.untilMs, untilMs: machine.clockMs + 1 }
    // The view and the unflushed tasks are taken in the turn in which the bound moves. Together
    // they are the state at that moment, and the machine accounts for every later change.
    const view = store.view()
    const unflushed = machine.listDirtyTasks()
    dueCounts.untilMs = span.untilMs
    dueCounts.changedInScan = new Set()
    for (const { record: task } of unflushed) {
      if (task !== undefined && task.nextAttemptAtMs >= span.fromMs) dueCounts.track(task, 1)
    }
    // In a peak very many tasks are unflushed, and most scans find no timer to look up among them.
    let unflushedKeys: Set<string> | undefined
    const batch: DueTimer[] = []
    const collect = (dueMs: number, number: number, value: Uint8Array): void => {
      const { kind, key } = keys.decodeDueValue(value)
      if (kind !== fireKind) return
      unflushedKeys ??= new Set(unflushed.map((task) => task.key))
      if (!unflushedKeys.has(key)) batch.push({ key, number, dueMs })
    }
    const readMemory = ({ key, number }: DueTimer): TaskRecord | undefined =>
      dueCounts.isUnchangedInScan(number) && cache?.isAtHand('task', key) === true
        ? machine.peekTask(key)
        : undefined
    const search: QueueSearch = {
      view,
      group,
      store,
      readMemory,
      clock: this.#clock,
      queues: machine.counts(),
      findsRetries: true,
      note: ({ key, dueMs }, id, isRetry) =>
        dueCounts.adjust(qualifyQueue(key, id), dueMs, isRetry, 1),
    }
    const countBatch = (): Promise<void> => findQueues(search, batch.splice(0))
    // Counting a backlog must not hold up the first load of its timers.
    const isLoading = machine.loadedUntilMs === 0 || machine.paging.timers.isLoadingBacklog
    const priority = isLoading ? 'scan' : 'urgent'
    const range = { ...keys.dueRange(group, span), bytesPerRead, priority } as const
    const rest = this.#pacing?.beginScan()
    try {
      for await (const rows of view.scan(range)) {
        const byteCount = rows.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
        if (byteCount >= slicedBytesMin) await this.#pacing?.nextUrgentSlice()
        for (const row of rows) visitDueEntries(row, collect)
        if (batch.length >= timersPerSearch) await countBatch()
        if (this.#callerCount === 0) await this.#awaitRest(rest?.(rows.length * scannedRowMs))
      }
      await countBatch()
    } catch (error) {
      dueCounts.clear()
      throw error
    } finally {
      dueCounts.changedInScan = undefined
      await view.close()
    }
  }
}
