// Divides a restored shard among the shards of a cluster that has a multiple of their number. A
// shard is `hash mod count + 1`, so each new shard is a subset of one old shard, its "source": from
// 16 shards to 64, shard 3 becomes the shards 3, 19, 35 and 51.
//   SPLIT-1. Every record is in exactly the shard in which the new cluster looks for it, together
//       with its index entries.
//   SPLIT-2. A new shard inherits its source's clock, sessions, next number and log position, so
//       leases stay valid, and numbers and fencing tokens keep rising.
//
// Every row says whom it belongs to, so one pass without lookups suffices, in constant memory. The
// backlog index is no part of a shard's rows, and each replica builds it anew.

import { assert, defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { findHome } from '#engine/dispatch/coordinator/coordination'
import { encodeDueValue } from '#engine/shard/codec/due-codec'
import {
  decodeMeta,
  decodeReservation,
  encodeMeta,
  type StoredMeta,
} from '#engine/shard/codec/record-codec'
import { readIndexedKey } from '#engine/shard/end-index'
import { measurePayload } from '#engine/shard/payload-bytes'
import {
  namespaceOf,
  splitKey,
  TaskCounts,
  type TaskRecord,
  timerKinds,
  timerOfReservation,
} from '#machine'
import { shardOf } from '#proto'
import { dividePage, keys, type Row, type StateBatch, type StateStore, toEntryKey } from '#storage'
import { RestoreError } from './restore-point.ts'
import { decodeOrReportDamage } from './restored-tasks.ts'

export interface Split {
  readonly source: RaftGroupId
  readonly oldCount: number
  readonly newCount: number
  /** The new shards of which this node has a replica. The rows of the others are dropped. */
  readonly ownShards: readonly RaftGroupId[]
  /** Called with each task that this node keeps. */
  readonly onTask: (task: TaskRecord) => void
}

/** The sums in the meta row of a new shard. */
interface Totals {
  taskCount: number
  readonly counts: TaskCounts
  readonly payloadBytes: Map<string, number>
}

export function findSourceShard(shard: number, oldCount: number): RaftGroupId {
  return (((shard - 1) % oldCount) + 1) as RaftGroupId
}

export class ShardSplitter {
  readonly #split: Split
  readonly #totals = new Map<RaftGroupId, Totals>()
  #meta: StoredMeta | undefined
  #taskCount = 0

  constructor(split: Split) {
    this.#split = split
    for (const shard of split.ownShards) {
      if (findSourceShard(shard, split.oldCount) !== split.source) continue
      this.#totals.set(shard, { taskCount: 0, counts: new TaskCounts([]), payloadBytes: new Map() })
    }
  }

  /** Splits a source that is in the store already, because an archive was replayed onto it. */
  async splitStored(store: StateStore): Promise<void> {
    const range = { ...keys.raftGroupRange(this.#split.source), isWhole: true }
    // The scan sees a snapshot. Deleting everything first keeps it from deleting new rows.
    const view = store.view()
    try {
      await store.clear(range)
      for await (const rows of view.scan(range)) {
        const batch = store.batch()
        for (const row of rows) this.put(batch, row)
        await store.write(batch)
      }
    } finally {
      await view.close()
    }
    await this.finish(store)
  }

  /** Adds what becomes of one of the source's rows to the batch. */
  put(batch: StateBatch, row: Row): void {
    const parsed = keys.parseKey(row.key)
    switch (parsed?.type) {
      case 'meta':
        this.#meta = decodeMeta(row.value)
        return
      // Events are named by their shard and log index, which mean nothing in the new cluster.
      case 'events':
        return
      case 'task':
        return this.#putTask(batch, row, this.#route(parsed.key))
      case 'schedule':
      case 'outcomes':
        return this.#copy(batch, row, this.#route(parsed.key))
      case 'reservation':
        return this.#putReservation(batch, row)
      case 'page': {
        const type = keys.parseKey(toEntryKey(row.key, 0))?.type
        const pages = dividePage(row.value, (value) => this.#routeEntry(type, value))
        for (const [shard, value] of pages) this.#copy(batch, { key: row.key, value }, shard)
        return
      }
      default:
        return this.#copy(batch, row, this.#routeEntry(parsed?.type, row.value))
    }
  }

  /** Writes the meta rows of the new shards, after the last row (SPLIT-2). */
  async finish(store: StateStore): Promise<void> {
    const meta = defined(this.#meta, 'a shard has a meta row')
    assert(this.#taskCount === meta.shard.taskCount, 'SPLIT-1: every task was routed')
    const batch = store.batch()
    for (const [id, { taskCount, counts, payloadBytes: sums }] of this.#totals) {
      const shard = { ...meta.shard, taskCount, counts: counts.snapshot() }
      const payloadBytes = [...sums].filter(([, bytes]) => bytes > 0)
      batch.put(keys.metaKey(id), encodeMeta({ ...meta, shard, payloadBytes }))
    }
    await store.write(batch)
  }

  #putTask(batch: StateBatch, row: Row, shard: RaftGroupId): void {
    this.#taskCount += 1
    const totals = this.#totals.get(shard)
    if (totals === undefined) return
    const task = decodeOrReportDamage(this.#split.source, row.value)
    const namespace = namespaceOf(task.key)
    const { counts, payloadBytes } = totals
    totals.taskCount += 1
    counts.add(task, task.definition.queue, task.state)
    payloadBytes.set(namespace, (payloadBytes.get(namespace) ?? 0) + measurePayload(task))
    this.#split.onTask(task)
    this.#copy(batch, row, shard)
  }

  /**
   * A reservation follows its task. One without a task is the bucket of a slow rate limit, which
   * follows its namespace's coordinator. A timer does not name the task, so it is written anew.
   */
  #putReservation(batch: StateBatch, row: Row): void {
    const reservation = decodeReservation(row.value)
    const { key, task } = reservation
    const shard = task === '' ? findHome(namespaceOf(key), this.#split.newCount) : this.#route(task)
    this.#copy(batch, row, shard)
    const timer = timerOfReservation(reservation)
    if (timer === undefined || !this.#totals.has(shard)) return
    batch.put(keys.dueKey(shard, timer.dueMs, timer.number), encodeDueValue(timer))
  }

  /** Returns the shard of an index entry, or undefined for the timer of a reservation. */
  #routeEntry(type: keys.StateKey['type'] | undefined, value: Uint8Array): RaftGroupId | undefined {
    switch (type) {
      case 'due': {
        const { kind, key } = keys.decodeDueValue(value)
        return timerKinds[kind] === 'RESERVATION' ? undefined : this.#route(key)
      }
      case 'index':
        return this.#route(readIndexedKey(value))
      case 'dead':
      case 'lease':
        return this.#route(keys.decodeLeaseValue(value))
      default:
        throw new RestoreError(`shard ${this.#split.source} has a row that can not be split`)
    }
  }

  #route(key: string): RaftGroupId {
    const { source, oldCount, newCount } = this.#split
    const { namespace, id } = splitKey(key)
    const shard = shardOf(namespace, id, newCount) as RaftGroupId
    if (findSourceShard(shard, oldCount) === source) return shard
    throw new RestoreError(`${key} does not belong in shard ${source}, so that can not be split`)
  }

  #copy(batch: StateBatch, { key, value }: Row, shard: RaftGroupId | undefined): void {
    if (shard === undefined || !this.#totals.has(shard)) return
    batch.put(keys.liveKey(shard, keys.rowOfKey(key)), value)
  }
}
