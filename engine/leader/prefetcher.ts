// Decodes tasks and schedules shortly before they are due, which leaves the CPU to deliveries when
// many are due at once. Their rows are usually in memory by then (shard/due-row-reader.ts). Each
// record is pinned, which keeps it in the machine's cache. For a schedule, the prefetcher also
// prepares the next step: the decision which run to create and when the schedule is due again.
// Followers do not prefetch, because only a shard's leader starts tasks.
//   AHEAD-3. Pinning stops at the node's memory budget, and every pin is eventually released.
//       Records that were not pinned are read when they are due.

import type { Clock } from '#base/clock'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { BackgroundJob, BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { loadLimits } from '#engine/kernel/load/load-limits'
import type { RowCache } from '#engine/shard/row-cache'
import { type DueRow, type Machine, occurrenceKey } from '#machine'
import type { PreparedSteps } from './schedules/prepared-steps.ts'

export const prefetchLimits = {
  /** How far ahead to read. It must be less than the period that the timing wheel has loaded. */
  aheadMs: 40_000,
  /** The interval between rounds. Each reads the timers that have newly come within `aheadMs`. */
  roundMs: 5_000,
  /** A record that still waits after this many rounds, as in a paused queue, is unpinned. */
  pinnedRoundsMax: 36,
  /** The maximum number of timers per time slice. It ends a slice even on a frozen test clock. */
  sliceTimersMax: 500,
  /** The memory budget for pinned records. A node with a small heap uses `heapShare` of it. */
  bytesMax: 256 << 20,
  heapShare: 1 / 16,
  /** A round that leaves this much more pinned than the one before is followed by a collection. */
  collectAfterBytes: 32 << 20,
} as const

export interface PrefetchedShard {
  readonly machine: Machine
  readonly due: DueTasks
  readonly rows?: RowCache
  readonly isLeader: boolean
}

/** Learns what has been read ahead (upcoming-hosts.ts). */
export interface PrefetchObserver {
  add(due: DueTasks, timer: DueRow): void
  endRound(led: ReadonlySet<Machine>, nowMs: number): void
}

export interface PrefetcherOptions {
  readonly clock: Clock
  /** Returns the shards whose records may be read now. */
  readonly shards: () => readonly PrefetchedShard[]
  readonly steps: PreparedSteps
  readonly bytesMax: number
  readonly background: BackgroundScheduler
  readonly observer?: PrefetchObserver | undefined
  readonly collectGarbage?: (() => void) | undefined
}

interface Progress {
  readonly untilMs: number
  /** The timers before `untilMs` that remain to be read. */
  timers: Iterator<DueRow, void> | undefined
  /** The timers that were put aside because their rows were on disk. The next slice pins them. */
  readonly loading: DueRow[]
}

export class Prefetcher implements BackgroundJob {
  readonly name = 'read ahead'
  readonly everyMs: number = prefetchLimits.roundMs
  private readonly options: PrefetcherOptions
  /** Progress is keyed by state machine, so it restarts when a snapshot replaces the machine. */
  private readonly progress = new WeakMap<Machine, Progress>()
  private round = 0
  private lastPinnedBytes = 0

  constructor(options: PrefetcherOptions) {
    this.options = options
  }

  get pinnedBytes(): number {
    return this.options.shards().reduce((sum, one) => sum + one.machine.ahead.pinnedBytes(), 0)
  }

  async run(): Promise<void> {
    const { clock, shards, background } = this.options
    const { aheadMs, pinnedRoundsMax } = prefetchLimits
    this.round += 1
    const nowMs = clock.wallMs()
    for (const { machine, isLeader } of shards()) {
      machine.ahead.unpinBefore(this.round - pinnedRoundsMax)
      const before = this.progress.get(machine)
      if (!isLeader || before?.timers !== undefined) continue
      // If the last round has got further than this one will, a fast clock has been put right.
      const isContinued = before !== undefined && before.untilMs <= nowMs + aheadMs
      const fromMs = isContinued ? Math.max(before.untilMs, nowMs) : nowMs
      const untilMs = Math.min(nowMs + aheadMs, machine.loadedUntilMs)
      this.progress.set(machine, {
        untilMs,
        timers: machine.ahead.timers(fromMs, untilMs),
        loading: [],
      })
    }
    while (!background.isStopped) {
      const hasMore = this.runSlice()
      const loads = shards().flatMap(
        ({ machine, rows }) => rows?.loadAhead(this.progress.get(machine)?.loading ?? []) ?? [],
      )
      if (loads.length > 0) await Promise.all(loads)
      else if (!hasMore) break
      await background.nextUrgentSlice()
    }
    if (background.isStopped) return
    const led = shards().flatMap(({ machine, isLeader }) => (isLeader ? [machine] : []))
    this.options.observer?.endRound(new Set(led), clock.wallMs())
    if (!background.load.isPeak) this.collectIfGrown()
  }

  /**
   * V8 plans its next full collection by the heap that the last one left. The records of a peak use
   * up that room, so the collection would come in the peak's first seconds, and hold up its calls.
   */
  private collectIfGrown(): void {
    const { pinnedBytes } = this
    if (pinnedBytes - this.lastPinnedBytes >= prefetchLimits.collectAfterBytes)
      this.options.collectGarbage?.()
    this.lastPinnedBytes = pinnedBytes
  }

  /** Pins records for one time slice. Returns true if work and memory budget both remain. */
  private runSlice(): boolean {
    const { clock, shards, steps, bytesMax } = this.options
    const [nowMs, endMs] = [clock.wallMs(), clock.monotonicMs() + loadLimits.sliceMs]
    let timersLeft: number = prefetchLimits.sliceTimersMax
    let roomBytes = bytesMax - this.pinnedBytes
    for (const { machine, due, rows, isLeader } of shards()) {
      const progress = this.progress.get(machine)
      if (!isLeader || progress === undefined) continue
      let loadedCount = progress.loading.length
      while (progress.timers !== undefined || loadedCount > 0) {
        if (roomBytes <= 0) return false
        if ((timersLeft -= 1) < 0 || clock.monotonicMs() >= endMs) return true
        const isLoaded = (loadedCount -= 1) >= 0
        const timer = isLoaded ? progress.loading.shift() : progress.timers?.next().value
        if (timer === undefined) progress.timers = undefined
        // Skip timers that are already due. The scheduler reads those, in its own order.
        if (timer === undefined || timer.dueMs <= nowMs) continue
        if (!isLoaded && rows?.isCold === true && isOnDisk(rows, timer)) {
          progress.loading.push(timer)
          continue
        }
        roomBytes += machine.ahead.pinnedBytes()
        const schedule = machine.ahead.pin(timer, this.round)
        roomBytes -= machine.ahead.pinnedBytes()
        if (schedule !== undefined) steps.prepare(schedule)
        this.options.observer?.add(due, timer)
      }
    }
    return false
  }
}

function isOnDisk(rows: RowCache, { kind, key, dueMs }: DueRow): boolean {
  if (kind === 'FIRE') return rows.wouldBlock('task', key)
  return rows.wouldBlock('schedule', key) || rows.wouldBlock('task', occurrenceKey(key, dueMs))
}
