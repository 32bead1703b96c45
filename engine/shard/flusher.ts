// Writes a replica's changed records to the state store, behind the entries that changed them.
// Snapshots and backfills pass through here too, because they must not overlap with a flush.
//   STORAGE-3. A flush is one atomic, synced write of records, timers, applied index and state
//       hash, so the state and the applied index cannot disagree after a crash.
//   FORMAT-1. A replica writes a newer state format only once no node can roll back to an older
//       build, or after it has installed such a state, and never returns to an older format.

import { assert } from '#base/assert'
import type { RaftGroupId, LogIndex, Term } from '#base/brand'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import type { Machine, RecordChange } from '#machine'
import type { Membership, SnapshotMeta } from '#raft/core'
import type { RaftGroupHandle } from '#raft/host'
import type { SnapshotCut } from '#raft/host/ports'
import { keys, type StateBatch, type StateStore } from '#storage'
import { encodeMeta, type StateFormat, type StoredMeta } from './codec/record-codec.ts'
import { backfillInto, chooseNextFormat } from './creation-index.ts'
import type { EventLog } from './event-log.ts'
import { FlushPolicy } from './flush-policy.ts'
import type { FlushScheduler } from './flush-scheduler.ts'
import { updatePayloadBytes } from './payload-bytes.ts'
import type { RowCache } from './row-cache.ts'
import { openShardSnapshot } from './shard-snapshot.ts'
import { encodeChanges } from './state-rows.ts'

/** The number of due timers that a follower examines in one turn of the event loop. */
const collectPerTurnMax = 2_000

/** The parts of the replica that a flush reads. Installing a snapshot replaces most of them. */
interface Replica {
  readonly handle: RaftGroupHandle | undefined
  readonly appliedTerm: Term
  readonly machine: Machine
  readonly due: DueTasks
  readonly rows: RowCache
  readonly events: EventLog
  findOldBacklog(): StoredMeta['oldBacklog']
}

interface FlusherOptions {
  readonly group: RaftGroupId
  readonly store: StateStore
  readonly background: BackgroundScheduler
  readonly flushScheduler: FlushScheduler
  readonly stateFormat: () => StateFormat
  readonly onFlushed: (changes: readonly RecordChange[]) => void
  readonly onFailure: (error: unknown) => void
}

interface EncodedFlush {
  readonly batch: StateBatch
  readonly stored: StoredMeta
  readonly applied: SnapshotMeta
  readonly changes: readonly RecordChange[]
}

export class Flusher {
  readonly policy: FlushPolicy
  /** Describes the flushed state. The replica sets it when it restores a state. */
  stored!: StoredMeta
  flushCount = 0
  readonly #replica: Replica
  readonly #options: FlusherOptions
  #flushing: Promise<void> | undefined
  #isFlushingUrgently = false
  #stopped = false

  constructor(replica: Replica, options: FlusherOptions) {
    this.#replica = replica
    this.#options = options
    this.policy = new FlushPolicy(options.background.clock, options.flushScheduler)
  }

  get wantsFlush(): boolean {
    return this.#flushing === undefined && this.policy.isWanted(this.#replica.machine)
  }

  flushIfUrgent(): void {
    if (this.#isFlushingUrgently || this.#stopped || !this.policy.isUrgent(this.#replica.machine))
      return
    this.#isFlushingUrgently = true
    this.flush()
      .finally(() => (this.#isFlushingUrgently = false))
      .catch(this.#options.onFailure)
  }

  /** Writes the changes and the applied index atomically, as fast as possible. */
  async flush(onDurable?: () => void): Promise<void> {
    await this.awaitUrgently(this.flushInBackground(onDurable))
  }

  /** Flushes at the pace of background work. A shard's flushes never overlap. */
  async flushInBackground(onDurable: () => void = () => {}): Promise<void> {
    while (this.#flushing !== undefined) await this.#flushing
    const { handle } = this.#replica
    if (handle === undefined || this.#stopped) return
    this.#flushing = this.#flushNow(handle, onDurable).finally(() => {
      this.#flushing = undefined
    })
    await this.#flushing
  }

  readonly #nextSlice = (): Promise<void> =>
    this.#options.background.nextSlice(() => this.#options.flushScheduler.urgentCount > 0)

  /** Waits for a flush. Meanwhile no peak slows any of the node's flushes. */
  async awaitUrgently(flushing: Promise<void>): Promise<void> {
    this.#options.flushScheduler.urgentCount += 1
    try {
      await flushing
    } finally {
      this.#options.flushScheduler.urgentCount -= 1
    }
  }

  /**
   * Resolves when everything applied so far is on disk, including the records of a flush in
   * progress, which are no longer dirty but not yet written.
   */
  async waitUntilFlushed(): Promise<void> {
    while (this.#flushing !== undefined) await this.awaitUrgently(this.#flushing)
    if (this.#replica.machine.dirtyCount > 0) await this.flush()
  }

  /** Calls `act` when the store holds exactly `durable`, unless a snapshot is being installed. */
  async betweenFlushes(act: () => void): Promise<void> {
    while (this.#flushing !== undefined) await this.awaitUrgently(this.#flushing)
    if (this.#replica.handle?.appliedMeta() !== undefined) act()
  }

  /** Adds one batch of older tasks to the creation index. No flush can run at the same time. */
  async backfill(): Promise<void> {
    while (this.#flushing !== undefined) await this.#flushing
    if (this.#stopped || this.#replica.handle?.appliedMeta() === undefined) return
    this.#flushing = this.#backfillNow().finally(() => {
      this.#flushing = undefined
    })
    await this.#flushing
  }

  async #backfillNow(): Promise<void> {
    const { group, store } = this.#options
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
    if (this.stored.shard.appliedTerm !== this.#replica.appliedTerm) await this.waitUntilFlushed()
  }

  async #flushNow(handle: RaftGroupHandle, onDurable: () => void): Promise<void> {
    const turn = this.#options.flushScheduler.begin()
    if (turn !== undefined) await turn
    const { machine, due } = this.#replica
    const flush = await this.#encodeFlush(handle).finally(() => this.#options.flushScheduler.end())
    if (flush === undefined) return
    const { batch, stored, applied, changes } = flush
    // A timer is recognized as stale only while its record is in memory, which ends with this
    // flush. Without this pass a follower would keep a timer for every task that ever ran.
    while (!handle.isLeader && due.collectDue(collectPerTurnMax) === collectPerTurnMax) {
      await this.#nextSlice()
    }
    await this.#options.store.write(batch)
    this.policy.release()
    if (machine !== this.#replica.machine) return
    this.#options.onFlushed(changes)
    this.#replica.rows.confirmFlush(flush.changes)
    this.#replica.events.flushed()
    this.stored = stored
    this.flushCount += 1
    handle.flushed(applied)
    onDurable()
  }

  /** Encodes the unflushed changes as a batch. Returns undefined if nothing may be written now. */
  async #encodeFlush(handle: RaftGroupHandle): Promise<EncodedFlush | undefined> {
    const machine = this.#replica.machine
    const applied = handle.appliedMeta()
    // A snapshot is being installed: the outgoing machine's changes must not overwrite it.
    if (applied === undefined) return undefined
    const set = machine.takeChanges()
    assert(applied.index === set.meta.appliedIndex, 'a flush is cut between rounds', () => ({
      raft: applied.index,
      machine: set.meta.appliedIndex,
    }))
    const oldBacklog = this.#replica.findOldBacklog()
    const stored: StoredMeta = {
      ...(oldBacklog && { oldBacklog }),
      shard: { ...set.meta, appliedTerm: applied.term },
      membership: applied.membership,
      payloadBytes: updatePayloadBytes(this.stored.payloadBytes ?? [], set.changes),
      ...chooseNextFormat(this.stored, this.#options.stateFormat()),
    }
    const batch = this.#options.store.batch()
    this.#replica.events.flushInto(batch, set.meta.appliedIndex, stored.format)
    this.policy.reset()
    const { group, store } = this.#options
    const nextSlice = this.#nextSlice
    await encodeChanges(batch, set, { group, store, stored, nextSlice })
    return { batch, stored, applied, changes: set.changes }
  }

  async cutSnapshot(): Promise<SnapshotCut | undefined> {
    let cut: SnapshotCut | undefined
    if (this.#replica.handle?.hasBacklog === true) await this.#replica.handle.catchUp()
    await this.flush(() => {
      // In the turn in which the flush ended no other write of this shard is under way: the view
      // shows exactly the state that `stored` describes.
      const { shard, membership } = this.stored
      const meta: SnapshotMeta = {
        index: shard.appliedIndex as LogIndex,
        term: shard.appliedTerm as Term,
        membership: asMembership(membership),
      }
      cut = openShardSnapshot({ store: this.#options.store, group: this.#options.group, meta })
    })
    // `cut` is still undefined if a snapshot from another leader is being installed here.
    return cut
  }

  /** Runs `act` while no flush does. */
  async excludeFlushes(act: () => Promise<void>): Promise<void> {
    while (this.#flushing !== undefined) await this.awaitUrgently(this.#flushing)
    this.#flushing = act().finally(() => (this.#flushing = undefined))
    await this.#flushing
  }

  /** Forgets the unflushed changes, once the flush in progress has ended. */
  async discard(): Promise<void> {
    while (this.#flushing !== undefined) await this.awaitUrgently(this.#flushing)
    this.policy.reset()
    this.policy.release()
  }

  /** Flushes a last time, so that the next start replays nothing. */
  async stop(): Promise<void> {
    await this.flush()
    this.#stopped = true
  }
}

export function asMembership(stored: StoredMeta['membership']): Membership {
  return stored as Membership
}
