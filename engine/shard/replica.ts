// A shard's replica: applies entries to the pure machine, keeps the timing wheel filled, and
// installs snapshots. flusher.ts writes its changes to the store. Leaders and followers run it
// alike; everything that only a leader does is in engine/leader and engine/dispatch.
//   LANES-1. Only a leader moves due timers to the ready lanes (the queues of due tasks) as it
//       applies entries. A follower leaves them in the wheel until its next flush, when most of
//       their tasks have started.

import { assert } from '#base/assert'
import type { RaftGroupId, LogIndex, Term } from '#base/brand'
import type { Clock } from '#base/clock'
import { estimateProgress, type TransferProgress } from '#base/transfer-progress'
import { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import {
  type CommandBatch,
  emptyShardMeta,
  type Machine,
  type MachineEvent,
  type MemoryAccount,
  type OldBacklog,
  type RecordChange,
  type RevokedLease,
  type TaskRecord,
  type TaskTransition,
} from '#machine'
import type { Entry, Membership, SnapshotMeta } from '#raft/core'
import type { RaftGroupHandle } from '#raft/host'
import type { SnapshotAnswer, SnapshotCut, SnapshotStream, StateMachine } from '#raft/host/ports'
import { keys, stagedChunks, type StateStore, undoLargeWrite } from '#storage'
import { type BacklogBudget, computeCacheBounds, unlimitedBudget } from './backlog-budget.ts'
import { decodeMeta, decodeTask, type StateFormat, type StoredMeta } from './codec/record-codec.ts'
import { StateHashRing } from './state-hash-ring.ts'
import { DueIndexLoader, isLoadingTimers } from './due-index-loader.ts'
import { EndedRuns } from './ended-runs.ts'
import { EntryCoder } from './entry-coder.ts'
import { EntryLoader } from './entry-loader.ts'
import { EntrySummary } from './entry-summary.ts'
import { EventLog } from './event-log.ts'
import { FlushScheduler } from './flush-scheduler.ts'
import { Flusher } from './flusher.ts'
import { findOldBacklog, hasLargeBacklog } from './old-backlog.ts'
import { type NamespaceBytes, updatePayloadBytes } from './payload-bytes.ts'
import { QueueRateTracker } from './queue-rates.ts'
import { RowCache } from './row-cache.ts'
import { installStream, stageStream } from './shard-snapshot.ts'
import type { TaskTracer } from './task-tracer.ts'

/**
 * The number of due timers that a leader moves to the ready lanes after each applied entry. A few
 * tell its scheduler that a pass is needed, which fetches the rest (dispatch/lane-filler.ts).
 */
const collectPerEntryMax = 32
/** A leader counts as sorting while more due tasks than this have yet to reach their lines. */
const unsortedTasksMax = 500

export interface ReplicaOptions {
  readonly group: RaftGroupId
  readonly store: StateStore
  readonly clock: Clock
  /** The membership that the Raft group was created with. */
  readonly bootstrap: Membership
  readonly onFatal: (error: unknown) => void
  /**
   * The shards of a node share `background` and `flushScheduler`. By default a replica creates its
   * own.
   */
  readonly background?: BackgroundScheduler
  readonly flushScheduler?: FlushScheduler
  readonly tracer?: TaskTracer | undefined
  /** Returns the newest state format that a finalized upgrade allows. The default is 1. */
  readonly stateFormat?: () => StateFormat
  /** Whoever sets this must call `pageOnce`. By default there is no limit. */
  readonly backlogBudget?: () => BacklogBudget
  /** Returns whether a finalized upgrade allows staging a snapshot as chunks. */
  readonly stagesChunks?: () => boolean
}

export interface ApplyListener {
  /** Called with the leases that an entry has revoked. */
  revoked(leases: readonly RevokedLease[]): void
  /** Called with the keys of watched tasks that have changed. */
  touched(keys: readonly string[]): void
  /** Called after every entry, before the next entry can change any record. */
  applied(entry: Entry, summary: EntrySummary, events: readonly MachineEvent[]): void
  /** Called with the changes of a flush as soon as they have been written. */
  flushed(changes: readonly RecordChange[]): void
}

export class ShardReplica implements StateMachine {
  readonly group: RaftGroupId
  private readonly store: StateStore
  private readonly clock: Clock
  private readonly onFatal: (error: unknown) => void
  private readonly flushScheduler: FlushScheduler
  readonly background: BackgroundScheduler
  readonly flusher: Flusher
  private readonly tracer: TaskTracer | undefined
  private readonly stateFormat: () => StateFormat
  private readonly backlogBudget: () => BacklogBudget
  private readonly stagesChunks: (() => boolean) | undefined
  /** The progress of the snapshot that is being installed. */
  installProgress: TransferProgress | undefined
  /**
   * The last term in which this process was the leader. Only a term's leader traces its entries.
   */
  ledTerm: Term | undefined
  private current!: Machine
  /** The machine's queues of due tasks. A snapshot replaces both. */
  due!: DueTasks
  private rowCache!: RowCache
  private entryLoader!: EntryLoader
  window!: DueIndexLoader
  handle: RaftGroupHandle | undefined
  private resume: () => void = () => {}
  private eventLog!: EventLog
  private onApplied: () => void = () => {}
  private readonly listeners: Partial<ApplyListener>[] = []
  private stopped = false
  private term = 0 as Term
  /** The state hashes after the latest entries, by which replicas are compared. */
  readonly stateHashes: StateHashRing = new StateHashRing()
  /** The rates at which each queue's attempts start and fail. Installing a snapshot keeps them. */
  readonly rates: QueueRateTracker
  readonly endedRuns: EndedRuns = new EndedRuns()
  /** The encoder of log entries. It may use the packed form from state format 3 on. */
  readonly entries: EntryCoder = new EntryCoder(() => this.stateFormat() >= 3)

  private constructor(options: ReplicaOptions) {
    this.group = options.group
    this.store = options.store
    this.clock = options.clock
    this.rates = new QueueRateTracker(options.clock.wallMs())
    this.onFatal = options.onFatal
    this.tracer = options.tracer
    this.stagesChunks = options.stagesChunks
    this.stateFormat = options.stateFormat ?? (() => 1)
    this.backlogBudget = options.backlogBudget ?? (() => unlimitedBudget)
    this.flushScheduler = options.flushScheduler ?? new FlushScheduler()
    this.background = options.background ?? new BackgroundScheduler(this.clock, this.onFatal)
    const { group, store, background, flushScheduler, stateFormat } = this
    this.flusher = new Flusher(this, {
      group,
      store,
      background,
      flushScheduler,
      stateFormat,
      onFlushed: (changes) => {
        for (const listener of this.listeners) listener.flushed?.(changes)
      },
      onFailure: this.fail,
    })
  }

  static async open(options: ReplicaOptions): Promise<ShardReplica> {
    const replica = new ShardReplica(options)
    await undoLargeWrite(options.store, options.group)
    await replica.restore(options.bootstrap)
    return replica
  }

  get events(): EventLog {
    return this.eventLog
  }

  get machine(): Machine {
    return this.current
  }

  get rows(): RowCache {
    return this.rowCache
  }

  get appliedIndex(): LogIndex {
    return this.current.appliedIndex as LogIndex
  }

  get appliedTerm(): Term {
    return this.term
  }

  /** The flushed state: where the log replay starts, and with which membership. */
  get durable(): StoredMeta {
    return this.flusher.stored
  }

  /** Builds the machine. Records stay in the store; only leases and sessions are loaded. */
  private async restore(bootstrap: Membership): Promise<void> {
    const bytes = this.store.get(keys.metaKey(this.group))
    this.flusher.stored =
      bytes === undefined ? { shard: emptyShardMeta, membership: bootstrap } : decodeMeta(bytes)
    this.term = this.durable.shard.appliedTerm as Term
    await this.countPayloadBytes()
    const { store, group } = this
    const onArrival = (): void => this.onApplied()
    const bounds = computeCacheBounds(this.backlogBudget())
    this.rowCache = new RowCache({ store, group, meta: this.durable.shard, onArrival, bounds })
    this.current = this.rowCache.machine
    this.due = new DueTasks(this.rowCache.machine)
    this.entryLoader = new EntryLoader(this.rowCache, this.entries, this.resumeSoon)
    this.entries.onEncoded = (batch) => this.entryLoader.anticipate(batch)
    for await (const page of this.store.scan(keys.leaseRange(this.group))) {
      for (const row of page) {
        const key = keys.decodeLeaseValue(row.value)
        const task = this.store.get(keys.taskKey(this.group, key))
        assert(task !== undefined, 'a stored lease has a task', () => key)
        this.current.restoreHolder(decodeTask(task))
      }
    }
    const { appliedIndex } = this.durable.shard
    // A restored state can be compared at once, without waiting for the next entry.
    if (appliedIndex > 0) this.stateHashes.note(appliedIndex, this.current.stateHash)
    this.eventLog = await EventLog.open(this.store, this.group, appliedIndex)
    const removalsMax = (): number => this.backlogBudget().removalsMax
    const { machine, due, clock } = this
    this.window = new DueIndexLoader({ store, group, machine, due, clock, removalsMax })
    const { oldBacklog } = this.durable
    if (oldBacklog !== undefined) this.window.skipBacklog(oldBacklog)
    const loading = this.loadAhead()
    this.treatFailureAsFatal(oldBacklog ? this.loadBacklog(oldBacklog) : loading)
  }

  private async loadBacklog(
    backlog: OldBacklog,
    window = this.window,
    reloading?: readonly MemoryAccount[],
  ): Promise<void> {
    await window.loadBacklog(backlog, () => this.background.nextUrgentSlice(), reloading)
    this.onApplied()
  }

  /** Starts to load the timers of the capped accounts that have room again (BACKLOG-4). */
  reloadCapped(): void {
    const { window } = this
    const { timers } = this.current.paging
    // While a snapshot is being installed, `window` may belong to the outgoing machine.
    if (isLoadingTimers(this.current) || this.handle?.appliedMeta() === undefined) return
    const accounts = timers.accounts.beginReload()
    if (accounts.length === 0) return
    const backlog = { untilMs: timers.boundMs, queues: [], earlyMs: [] }
    timers.beginBacklog([])
    window.hasReloaded = true
    // The latest of those timers reach the due index only with a flush.
    this.treatFailureAsFatal(
      this.waitUntilFlushed().then(() => this.loadBacklog(backlog, window, accounts)),
    )
  }

  /** A state that an older build restored has no payload sums, so its tasks are scanned once. */
  private async countPayloadBytes(): Promise<void> {
    if (this.durable.shard.taskCount === 0 || this.durable.payloadBytes !== undefined) return
    let payloadBytes: NamespaceBytes = []
    for await (const page of this.store.scan(keys.taskRange(this.group))) {
      const changes = page.map(({ value }) => toInsertChange(decodeTask(value)))
      payloadBytes = updatePayloadBytes(payloadBytes, changes)
    }
    this.flusher.stored = { ...this.durable, payloadBytes }
  }

  bind(handle: RaftGroupHandle, onApplied: () => void): void {
    this.handle = handle
    this.onApplied = onApplied
  }

  /** Listeners are called synchronously while entries are applied. */
  listen(listener: Partial<ApplyListener>): void {
    this.listeners.push(listener)
  }

  attach(resume: () => void): void {
    this.resume = resume
  }

  apply(entries: readonly Entry[], results: unknown[]): number {
    let taken = 0
    for (const entry of entries) {
      if (this.flusher.policy.isOverBudget) {
        this.flushScheduler.onceFreed(this.resumeSoon)
        break
      }
      if (this.entryLoader.holdsBack(entries, taken, this.handle?.isLeader === true)) break
      const batch = this.entries.decode(entry)
      const loading = this.loadTimersFor(batch)
      if (loading !== undefined) {
        this.entries.putBack(entry, batch)
        this.treatFailureAsFatal(loading.then(() => this.resume()))
        break
      }
      const { index, term } = entry
      const transitions: TaskTransition[] | undefined =
        this.tracer && term === this.ledTerm ? [] : undefined
      results.push(this.current.apply({ index, term }, batch, transitions))
      if (transitions !== undefined) this.tracer?.record(transitions, this.clock.wallMs())
      this.stateHashes.note(entry.index, this.current.stateHash)
      const revoked = this.current.revoked()
      if (revoked.length > 0) for (const listener of this.listeners) listener.revoked?.(revoked)
      const events = this.current.takeEvents()
      const summary = new EntrySummary(batch.atMs, this.current.takeMeasurements(), events)
      this.eventLog.append(entry.index, events)
      this.flusher.policy.recordApplied(this.current, entry.payload.length, events)
      this.endedRuns.note(events, term === this.ledTerm ? 'leader' : 'follower')
      this.rates.note(summary)
      for (const listener of this.listeners) listener.applied?.(entry, summary, events)
      this.term = entry.term
      if (this.handle?.isLeader === true) this.due.collectDue(collectPerEntryMax)
      taken += 1
    }
    const touched = this.current.takeTouched()
    if (touched.length > 0) for (const listener of this.listeners) listener.touched?.(touched)
    this.onApplied()
    if (this.flusher.policy.isUrgent(this.current)) {
      // Flush in a later turn, because the Raft host has to record the applied index first.
      this.clock.soon(() => this.flusher.flushIfUrgent())
    }
    return taken
  }

  /** Starts to load timers that the entry needs. Returns undefined if it can be applied now. */
  private loadTimersFor(batch: CommandBatch): Promise<void> | undefined {
    const { machine, window } = this
    const needed = machine.loadNeeded(batch)
    if (needed !== undefined) return window.ensure(needed)
    if (window.findShortage(batch) === undefined) return window.awaitOrderFor(batch)
    const load = async (): Promise<void> => {
      const kind = window.findShortage(batch)
      if (kind !== undefined) await window.loadPiece(kind)
    }
    return this.flusher.awaitUrgently(this.flusher.excludeFlushes(load))
  }

  /** Whether an entry that advances the clock would hold up the log for long. */
  get isSearchingTimers(): boolean {
    return this.window.isSearching
  }

  get hasLargeBacklog(): boolean {
    return hasLargeBacklog(this.due, this.backlogBudget().oldTasksMin)
  }

  findOldBacklog(): OldBacklog | undefined {
    return findOldBacklog(this.due, {
      previous: this.durable.oldBacklog,
      nowMs: this.clock.wallMs(),
      tasksMin: this.backlogBudget().oldTasksMin,
    })
  }

  /** Whether some queues would have to wait for the disk if this replica were the leader. */
  get isLoading(): boolean {
    // A capped queue goes on while it is reloaded, and all replicas reload at about the same time.
    return isLoadingTimers(this.current) && !this.window.hasReloaded
  }

  /** Whether many due tasks have yet to be loaded, or to reach their lines. */
  get isSorting(): boolean {
    const count = this.due.uncollectedCount() + this.due.countUnreadJobs()
    return (
      isLoadingTimers(this.current) || (this.handle?.isLeader === true && count > unsortedTasksMax)
    )
  }

  /** Loads some unread removals. Returns undefined if none are needed. */
  pageOnce(): Promise<void> | undefined {
    const { window } = this
    if (this.handle?.appliedMeta() === undefined) return undefined
    const kind = window.choosePiece()
    if (kind === undefined) return undefined
    return this.flusher.excludeFlushes(() => window.loadPiece(kind)).then(() => this.onApplied())
  }

  /** Resumes in a later turn, so that the flush that has freed the memory can finish first. */
  private readonly resumeSoon = (): void => {
    this.clock.soon(() => {
      if (!this.stopped && this.handle?.appliedMeta() !== undefined) this.resume()
    })
  }

  /** Returns whether an entry could remove this many tasks without waiting for the disk. */
  prepareRemovals(clockMs: number, count: number): boolean {
    return this.entryLoader.prepareRemovals(clockMs, count, this.onApplied)
  }

  /** Loads the next window of the timing wheel, if the current one is about to run out. */
  loadAhead(): Promise<void> | undefined {
    return this.window.keepAhead(Math.max(this.current.clockMs, this.clock.wallMs()))
  }

  flush(): Promise<void> {
    return this.flusher.flush()
  }

  waitUntilFlushed(): Promise<void> {
    return this.flusher.waitUntilFlushed()
  }

  cutSnapshot(): Promise<SnapshotCut | undefined> {
    return this.flusher.cutSnapshot()
  }

  stageSnapshot(stream: SnapshotStream): Promise<SnapshotAnswer> {
    return stageStream(this.store, this.group, stream, this.stagesChunks?.())
  }

  stagedChunks(name: string): number {
    return stagedChunks(this.store, this.group, name)
  }

  async installSnapshot(meta: SnapshotMeta): Promise<void> {
    this.window.close()
    this.rowCache.close()
    await this.flusher.discard()
    const startedMs = this.clock.monotonicMs()
    await installStream(this.store, this.group, meta, (copied, total) => {
      this.installProgress = estimateProgress(copied, total, this.clock.monotonicMs() - startedMs)
    })
    this.installProgress = undefined
    // The entries that the snapshot covers were never counted here, so the statistics start now.
    this.rates.activity.sinceMs = this.clock.wallMs()
    await this.restore(meta.membership)
    assert(this.appliedIndex === meta.index, 'the installed state is the announced one')
    this.onApplied()
  }

  private treatFailureAsFatal(promise: Promise<void> | undefined): void {
    promise?.catch(this.fail)
  }

  private readonly fail = (error: unknown): void => {
    if (!this.stopped) this.onFatal(error)
  }

  async stop(): Promise<void> {
    await this.flusher.stop()
    this.stopped = true
    this.window.close()
    this.rowCache.close()
    await this.flusher.discard()
  }
}

function toInsertChange(record: TaskRecord): RecordChange {
  const { key } = record
  const none = { stored: undefined, removeDue: undefined, putDue: undefined }
  return { type: 'task', key, record, ...none }
}
