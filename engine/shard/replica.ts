// A shard's replica: applies entries to the pure machine, flushes behind them (write-behind), keeps
// the timing wheel filled, and cuts and installs snapshots. Leaders and followers run it alike;
// everything that only a leader does is in engine/scheduler.
//   STORAGE-3. A flush is one atomic, synced write of records, timers, applied index and state
//       hash, so the state and the applied index cannot disagree after a crash.
//   FORMAT-1. A replica writes a newer state format only once no node can roll back to an older
//       build, or after it has installed such a state, and never returns to an older format.
//   LANES-1. Only a leader moves due timers to the ready lanes (the queues of due tasks) as it
//       applies entries. A follower leaves them in the wheel until its next flush, when most of
//       their tasks have started.

import { assert } from '#base/assert'
import type { RaftGroupId, LogIndex, Term } from '#base/brand'
import { type Clock, nextTurn } from '#base/clock'
import { estimateProgress, type TransferProgress } from '#base/transfer-progress'
import { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import {
  type CommandBatch,
  emptyShardMeta,
  type Machine,
  type MachineEvent,
  type RecordChange,
  type RevokedLease,
  type TaskRecord,
  type TaskTransition,
} from '#machine'
import type { Entry, Membership, SnapshotMeta } from '#raft/core'
import type { RaftGroupHandle } from '#raft/host'
import type { SnapshotAnswer, SnapshotCut, SnapshotStream, StateMachine } from '#raft/host/ports'
import { keys, stagedChunks, type StateBatch, type StateStore, undoLargeWrite } from '#storage'
import { Backlog, type BacklogBudget, unlimitedBudget } from './backlog/backlog.ts'
import { BacklogIndex } from './backlog/backlog-index.ts'
import type { IndexUpdate } from './backlog/index-update.ts'
import {
  decodeMeta,
  decodeTask,
  encodeMeta,
  type StateFormat,
  type StoredMeta,
} from './codec/record-codec.ts'
import { backfillInto, chooseNextFormat } from './creation-index.ts'
import { StateHashRing } from './state-hash-ring.ts'
import { DueIndexLoader } from './due-index-loader.ts'
import { EndedRuns } from './ended-runs.ts'
import { EntryCoder } from './entry-coder.ts'
import { EntryLoader } from './entry-loader.ts'
import { EntrySummary } from './entry-summary.ts'
import { EventLog } from './event-log.ts'
import { FlushPolicy } from './flush-policy.ts'
import { FlushScheduler } from './flush-scheduler.ts'
import { type NamespaceBytes, updatePayloadBytes } from './payload-bytes.ts'
import { QueueRateTracker } from './queue-rates.ts'
import { RowCache } from './row-cache.ts'
import { installStream, openShardSnapshot, stageStream } from './shard-snapshot.ts'
import { encodeChanges } from './state-rows.ts'
import type { TaskTracer } from './task-tracer.ts'

/** The number of due timers that a leader moves to the ready lanes after each applied entry. */
const collectPerEntryMax = 500
/** The number of due timers that a follower examines in one turn of the event loop. */
const collectPerTurnMax = 2_000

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
  /** Whoever sets this must call `backlog.tick` and `pageOnce`. By default there is no limit. */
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

interface EncodedFlush {
  readonly batch: StateBatch
  readonly stored: StoredMeta
  readonly applied: SnapshotMeta
  readonly changes: readonly RecordChange[]
}

export class ShardReplica implements StateMachine {
  readonly group: RaftGroupId
  private readonly store: StateStore
  private readonly clock: Clock
  private readonly onFatal: (error: unknown) => void
  private readonly flushScheduler: FlushScheduler
  readonly background: BackgroundScheduler
  readonly flushPolicy: FlushPolicy
  private readonly tracer: TaskTracer | undefined
  private readonly stateFormat: () => StateFormat
  private readonly backlogBudget: () => BacklogBudget
  backlog!: Backlog
  private readonly stagesChunks: (() => boolean) | undefined
  /** The progress of the snapshot that is being installed. */
  installProgress: TransferProgress | undefined
  /**
   * The last term in which this process was the leader. Only a term's leader traces its entries.
   */
  ledTerm: Term | undefined
  private current!: Machine
  private rowCache!: RowCache
  private entryLoader!: EntryLoader
  private window!: DueIndexLoader
  private stored!: StoredMeta
  private handle: RaftGroupHandle | undefined
  private resume: () => void = () => {}
  private eventLog!: EventLog
  private onApplied: () => void = () => {}
  private readonly listeners: Partial<ApplyListener>[] = []
  private flushing: Promise<void> | undefined
  private isFlushingFull = false
  private stopped = false
  private term = 0 as Term
  flushCount = 0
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
    // Flushes also wait while a follower has a backlog of unapplied entries, because the job that
    // applies that backlog flushes at its own pace.
    const isPostponed = (): boolean => this.isPostponed || this.handle?.hasBacklog === true
    this.flushPolicy = new FlushPolicy(this.clock, this.flushScheduler, isPostponed)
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
    return this.stored
  }

  /** Builds the machine. Records stay in the store; only leases and sessions are loaded. */
  private async restore(bootstrap: Membership): Promise<void> {
    const bytes = this.store.get(keys.metaKey(this.group))
    this.stored =
      bytes === undefined ? { shard: emptyShardMeta, membership: bootstrap } : decodeMeta(bytes)
    this.term = this.stored.shard.appliedTerm as Term
    await this.countPayloadBytes()
    const index = await BacklogIndex.open(this.store, this.group, this.stored.shard)
    const { store, group } = this
    const onArrival = (): void => this.onApplied()
    this.rowCache = new RowCache({ store, group, meta: this.stored.shard, onArrival })
    this.current = this.rowCache.machine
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
    const { appliedIndex } = this.stored.shard
    // A restored state can be compared at once, without waiting for the next entry.
    if (appliedIndex > 0) this.stateHashes.note(appliedIndex, this.current.stateHash)
    this.eventLog = await EventLog.open(this.store, this.group, appliedIndex)
    this.startPaging(index)
  }

  private startPaging(index: BacklogIndex): void {
    const { store, group, clock, onFatal, machine, rows, backlogBudget: budget } = this
    const bytesMax = (): number => budget().bytesMax
    this.window = new DueIndexLoader({ store, group, machine, index, clock, bytesMax })
    this.backlog = new Backlog({
      index,
      machine,
      clock,
      budget,
      onFatal,
      loadTasks: (taskKeys) => rows.loadTasks(taskKeys, 'soon'),
      isLeader: () => this.handle?.isLeader === true,
      onQueued: () => this.onApplied(),
    })
    this.treatFailureAsFatal(this.loadAhead())
  }

  /** A state that an older build restored has no payload sums, so its tasks are scanned once. */
  private async countPayloadBytes(): Promise<void> {
    if (this.stored.shard.taskCount === 0 || this.stored.payloadBytes !== undefined) return
    let payloadBytes: NamespaceBytes = []
    for await (const page of this.store.scan(keys.taskRange(this.group))) {
      const changes = page.map(({ value }) => toInsertChange(decodeTask(value)))
      payloadBytes = updatePayloadBytes(payloadBytes, changes)
    }
    this.stored = { ...this.stored, payloadBytes }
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
      if (this.flushPolicy.isOverBudget) {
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
      const summary = new EntrySummary(batch.atMs, this.current.measurements(), events)
      this.eventLog.append(entry.index, events)
      if (term === this.ledTerm) this.background.noteLateStarts(summary.lateStartCount)
      this.flushPolicy.recordApplied(this.current, entry.payload.length, events)
      this.endedRuns.note(events, term === this.ledTerm ? 'leader' : 'follower')
      this.rates.note(summary)
      for (const listener of this.listeners) listener.applied?.(entry, summary, events)
      this.term = entry.term
      if (this.handle?.isLeader === true) this.current.collectDue(collectPerEntryMax)
      taken += 1
    }
    const touched = this.current.takeTouched()
    if (touched.length > 0) for (const listener of this.listeners) listener.touched?.(touched)
    this.backlog.follow()
    this.onApplied()
    if (this.flushPolicy.isFull(this.current)) {
      // Flush in a later turn, because the Raft host has to record the applied index first.
      this.clock.soon(() => this.flushIfFull())
    }
    return taken
  }

  /** Starts to load timers that the entry needs. Returns undefined if it can be applied now. */
  private loadTimersFor(batch: CommandBatch): Promise<void> | undefined {
    const { machine, window } = this
    const needed = machine.loadNeeded(batch)
    if (needed !== undefined) return window.ensure(needed)
    if (machine.paging.lacksOrderFor(batch)) {
      const loaded = window.ensure(machine.clockMs + 1).then(() => nextTurn(this.clock))
      return loaded.then(() => this.backlog.demandSorting()).then(() => this.flush())
    }
    if (window.findShortage(batch) === undefined) return undefined
    const load = async (): Promise<void> => {
      const kind = window.findShortage(batch)
      if (kind !== undefined) await window.loadPiece(kind)
    }
    return this.awaitUrgently(this.excludeFlushes(load))
  }

  /** Whether an entry that advances the clock would hold up the log for long. */
  get isSearchingTimers(): boolean {
    return this.window.isSearching
  }

  /** Loads some unread timers or sorts some due tasks. Returns undefined if neither is needed. */
  pageOnce(): Promise<void> | undefined {
    const { window } = this
    if (this.handle?.appliedMeta() === undefined) return undefined
    const kind = window.choosePiece()
    if (kind === undefined) return this.backlog.isSorting ? this.flush() : undefined
    return this.excludeFlushes(() => window.loadPiece(kind)).then(() => this.onApplied())
  }

  private async excludeFlushes(act: () => Promise<void>): Promise<void> {
    while (this.flushing !== undefined) await this.flushing
    this.flushing = act().finally(() => (this.flushing = undefined))
    await this.flushing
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

  /**
   * Whether the node is postponing this shard's background work because many tasks are late. That
   * covers flushes, removals and, on a follower, applying entries.
   */
  get isPostponed(): boolean {
    return this.background.postpones(`shard ${this.group}`)
  }

  /** Whether the node itself is the reason that many tasks are late (PEAK-4). */
  get isOverloaded(): boolean {
    return this.background.isOverloaded
  }

  get wantsFlush(): boolean {
    return this.flushing === undefined && this.flushPolicy.isWanted(this.current)
  }

  private flushIfFull(): void {
    if (this.isFlushingFull || this.stopped || !this.flushPolicy.isFull(this.current)) return
    this.isFlushingFull = true
    this.treatFailureAsFatal(this.flush().finally(() => (this.isFlushingFull = false)))
  }

  /** Writes the changes and the applied index atomically, as fast as possible. */
  async flush(onDurable?: () => void): Promise<void> {
    await this.awaitUrgently(this.flushInBackground(onDurable))
  }

  /** Flushes at the pace of background work. A shard's flushes never overlap. */
  async flushInBackground(onDurable: () => void = () => {}): Promise<void> {
    while (this.flushing !== undefined) await this.flushing
    if (this.handle === undefined || this.stopped) return
    this.flushing = this.flushNow(this.handle, onDurable).finally(() => {
      this.flushing = undefined
    })
    await this.flushing
  }

  /** Waits for a flush. Meanwhile all of the node's flushes run without pausing between slices. */
  private async awaitUrgently(flushing: Promise<void>): Promise<void> {
    this.flushScheduler.urgentCount += 1
    try {
      await flushing
    } finally {
      this.flushScheduler.urgentCount -= 1
    }
  }

  /**
   * Resolves when everything applied so far is on disk, including the records of a flush in
   * progress, which are no longer dirty but not yet written.
   */
  async waitUntilFlushed(): Promise<void> {
    while (this.flushing !== undefined) await this.awaitUrgently(this.flushing)
    if (this.current.dirtyCount > 0) await this.flush()
  }

  /** Calls `act` when the store holds exactly `durable`, unless a snapshot is being installed. */
  async betweenFlushes(act: () => void): Promise<void> {
    while (this.flushing !== undefined) await this.flushing
    if (this.handle?.appliedMeta() !== undefined) act()
  }

  /** Adds one batch of older tasks to the creation index. No flush can run at the same time. */
  async backfill(): Promise<void> {
    while (this.flushing !== undefined) await this.flushing
    if (this.stopped || this.handle?.appliedMeta() === undefined) return
    this.flushing = this.backfillNow().finally(() => {
      this.flushing = undefined
    })
    await this.flushing
  }

  private async backfillNow(): Promise<void> {
    const { group, store } = this
    const batch = store.batch()
    const stored = await backfillInto(batch, { group, store }, this.stored)
    batch.put(keys.metaKey(group), encodeMeta(stored))
    await store.write(batch)
    this.stored = stored
  }

  /**
   * Resolves when the entries of all earlier terms are flushed. Their leaders may have served the
   * first page of a query, and later pages must not see an older state.
   */
  async flushEarlierTerms(): Promise<void> {
    if (this.stored.shard.appliedTerm !== this.term) await this.waitUntilFlushed()
  }

  private async flushNow(handle: RaftGroupHandle, onDurable: () => void): Promise<void> {
    const preparing = this.backlog.prepareUpdate()
    const update = preparing && (await preparing)
    const turn = this.flushScheduler.begin()
    if (turn !== undefined) await turn
    const machine = this.current
    const flush = await this.encodeFlush(handle, update).finally(() => this.flushScheduler.end())
    if (flush === undefined) return
    const { batch, stored, applied, changes } = flush
    // This waits for reads, so it comes after the flush has let the node's next one begin.
    if (update !== undefined) {
      await update.encode(batch, { meta: stored.shard, changes }, () => nextTurn(this.clock))
    }
    // A timer is recognized as stale only while its record is in memory, which ends with this
    // flush. Without this pass a follower would keep a timer for every task that ever ran.
    const collects = (): boolean => !handle.isLeader || (update?.added.size ?? 0) > 0
    while (collects() && machine.collectDue(collectPerTurnMax) === collectPerTurnMax) {
      await nextTurn(this.clock)
    }
    await this.store.write(batch)
    this.flushPolicy.release()
    if (machine !== this.current) return
    for (const listener of this.listeners) listener.flushed?.(flush.changes)
    if (update !== undefined) this.backlog.commit(update)
    this.rowCache.confirmFlush(flush.changes)
    this.eventLog.flushed()
    this.stored = stored
    this.flushCount += 1
    handle.flushed(applied)
    onDurable()
  }

  /** Encodes the unflushed changes as a batch. Returns undefined if nothing may be written now. */
  private async encodeFlush(
    handle: RaftGroupHandle,
    update: IndexUpdate | undefined,
  ): Promise<EncodedFlush | undefined> {
    const machine = this.current
    const applied = handle.appliedMeta()
    // A snapshot is being installed: the outgoing machine's changes must not overwrite it.
    if (applied === undefined) return undefined
    const set = machine.takeChanges()
    update?.noteFirstRemoval(this.window.findFirstRemovalMs())
    assert(applied.index === set.meta.appliedIndex, 'a flush is cut between rounds', () => ({
      raft: applied.index,
      machine: set.meta.appliedIndex,
    }))
    const stored: StoredMeta = {
      shard: { ...set.meta, appliedTerm: applied.term },
      membership: applied.membership,
      payloadBytes: updatePayloadBytes(this.stored.payloadBytes ?? [], set.changes),
      ...chooseNextFormat(this.stored, this.stateFormat()),
    }
    const batch = this.store.batch()
    this.eventLog.flushInto(batch, set.meta.appliedIndex, stored.format)
    const deferredCount = this.flushPolicy.reset()
    const { group, store } = this
    const nextSlice = (rowCount: number): Promise<void> => {
      if (this.flushScheduler.isBehindAfter(rowCount)) return Promise.resolve()
      return this.flushScheduler.urgentCount > 0
        ? nextTurn(this.clock)
        : this.background.nextSlice()
    }
    await encodeChanges(batch, set, { group, store, stored, nextSlice, deferredCount })
    return { batch, stored, applied, changes: set.changes }
  }

  async cutSnapshot(): Promise<SnapshotCut | undefined> {
    let cut: SnapshotCut | undefined
    if (this.handle?.hasBacklog === true) await this.handle.catchUp()
    await this.flush(() => {
      // In the turn in which the flush ended no other write of this shard is under way: the view
      // shows exactly the state that `stored` describes.
      const { shard, membership } = this.stored
      const meta: SnapshotMeta = {
        index: shard.appliedIndex as LogIndex,
        term: shard.appliedTerm as Term,
        membership: asMembership(membership),
      }
      cut = openShardSnapshot({ store: this.store, group: this.group, meta })
    })
    // `cut` is still undefined if a snapshot from another leader is being installed here.
    return cut
  }

  stageSnapshot(stream: SnapshotStream): Promise<SnapshotAnswer> {
    return stageStream(this.store, this.group, stream, this.stagesChunks?.())
  }

  stagedChunks(name: string): number {
    return stagedChunks(this.store, this.group, name)
  }

  async installSnapshot(meta: SnapshotMeta): Promise<void> {
    this.window.close()
    this.backlog.close()
    this.rowCache.close()
    while (this.flushing !== undefined) await this.awaitUrgently(this.flushing)
    const startedMs = this.clock.monotonicMs()
    await installStream(this.store, this.group, meta, (copied, total) => {
      this.installProgress = estimateProgress(copied, total, this.clock.monotonicMs() - startedMs)
    })
    this.installProgress = undefined
    // The entries that the snapshot covers were never counted here, so the statistics start now.
    this.rates.activity.sinceMs = this.clock.wallMs()
    this.flushPolicy.reset()
    this.flushPolicy.release()
    await this.restore(meta.membership)
    assert(this.appliedIndex === meta.index, 'the installed state is the announced one')
    this.onApplied()
  }

  private treatFailureAsFatal(promise: Promise<void> | undefined): void {
    promise?.catch((error: unknown) => {
      if (!this.stopped) this.onFatal(error)
    })
  }

  /** Flushes a last time, so that the next start replays nothing. */
  async stop(): Promise<void> {
    await this.flush()
    this.stopped = true
    this.flushPolicy.reset()
    this.flushPolicy.release()
    this.window.close()
    this.backlog.close()
    this.rowCache.close()
    while (this.flushing !== undefined) await this.flushing
  }
}

function toInsertChange(record: TaskRecord): RecordChange {
  const { key } = record
  const none = { stored: undefined, removeDue: undefined, putDue: undefined }
  return { type: 'task', key, record, ...none }
}

export function asMembership(stored: StoredMeta['membership']): Membership {
  return stored as Membership
}
