// Adds the faults of a disk to the in-memory state store, so that it fails as the real store does
// (STORAGE-1, STORAGE-5, STORAGE-6, STORAGE-8, STORAGE-23). Writes take time and finish in order.
// After a crash, the write that was in flight is either complete or absent. A corrupt value is
// detected when it is read, or at the next start. virtual-disk.ts chooses the delays and faults.

import type { RaftGroupId } from '#base/brand'
import { compareBytes } from '#base/order'
import type { Prng } from '#base/prng'
import type { DamagedRaftGroup } from '#raft/host/ports'
import type { ReadView, Row, StateBatch, StateStore } from '#storage'
import { ownerOf } from '../../storage/state/keys.ts'
import { MemoryStateStore, SortedRows } from '../../storage/state/memory-state-store.ts'
import { StateDamageError } from '../../storage/disk/state-errors.ts'

/** The rows on a virtual machine's disk. They survive a restart of the node. */
export class StateRows extends SortedRows {
  /** The corrupt rows. Overwriting a key creates a new row, which is intact. */
  private readonly rotten = new Set<Row>()
  private readonly damaged = new Map<RaftGroupId, string>()
  private earlier: readonly Row[] = []
  /** A read has found damage, so the next start checks every row. */
  isSuspect = false
  /** While this is pending, a view's scans that read ahead wait, as if they had far to go. */
  longScanEnd: Promise<void> | undefined
  /** The number of rows that have been written or removed. */
  changeCount = 0
  /** The number of single-row reads. */
  readCount = 0
  /** The number of rows that reads of any kind have returned, including scans. */
  returnedCount = 0
  /** The sum of the scans' `firstPageRows`. LevelDB reads only these at first; we read whole pages. */
  firstPageRowCount = 0

  override apply(batch: StateBatch): void {
    this.changeCount += batch.size
    super.apply(batch)
  }

  clear(): void {
    this.replace([])
    this.isSuspect = false
    this.rotten.clear()
    this.damaged.clear()
    this.earlier = []
  }

  isRotten(row: Row): boolean {
    return this.rotten.size > 0 && this.rotten.has(row)
  }

  get hasRot(): boolean {
    return this.rotten.size > 0 && this.current.some((row) => this.rotten.has(row))
  }

  /** Lists, in ascending order, the damaged Raft groups that have not been erased yet. */
  get damagedRaftGroups(): readonly DamagedRaftGroup[] {
    return [...this.damaged]
      .map(([group, reason]) => ({ group, reason }))
      .sort((a, b) => a.group - b.group)
  }

  forgetDamage(raftGroup: RaftGroupId): void {
    this.damaged.delete(raftGroup)
  }

  /**
   * Corrupts a random row of a Raft group and describes it. The node's own metadata is spared,
   * because a real node has a second copy of it.
   */
  rot(prng: Prng): string | undefined {
    const rows = this.current.filter(({ key }) => ownerOf(key) !== undefined)
    if (rows.length === 0) return undefined
    const row = prng.pick(rows)
    this.rotten.add(row)
    return `a value of group ${ownerOf(row.key)}`
  }

  /** Checks every row as a start does, and drops the Raft groups that have a corrupt one. */
  moveToQuarantine(): void {
    for (const { key } of this.current.filter((row) => this.rotten.has(row))) {
      this.damaged.set(ownerOf(key) as RaftGroupId, 'a value is not what was written')
    }
    const isIntact = ({ key }: Row): boolean => {
      const raftGroup = ownerOf(key)
      return raftGroup === undefined || !this.damaged.has(raftGroup)
    }
    if (this.rotten.size > 0) this.replace(this.current.filter(isIntact))
    this.rotten.clear()
    this.isSuspect = false
  }

  /** Returns a function that brings back exactly the current rows. */
  takeImage(): () => void {
    const rows = [...this.current]
    return () => this.replace(rows)
  }

  /** Saves the current rows for a later `fallBack`. */
  remember(): void {
    this.earlier = [...this.current]
  }

  /** Loses all writes since `remember`, except for those to the node's own metadata. */
  fallBack(): boolean {
    if (this.earlier.length === 0) return false
    const own = this.current.filter(({ key }) => ownerOf(key) === undefined)
    const old = this.earlier.filter(({ key }) => ownerOf(key) !== undefined)
    this.replace([...old, ...own].sort((a, b) => compareBytes(a.key, b.key)))
    return true
  }
}

export interface FaultyStateOptions {
  readonly rows: StateRows
  /** Takes as long as a synced write, and rejects if the disk fails. */
  readonly sync: () => Promise<void>
  /** Takes as long as a read from the disk. If it is given, the store is cold. */
  readonly seek?: (() => Promise<void>) | undefined
}

export class FaultyStateStore extends MemoryStateStore {
  private readonly disk: StateRows
  private readonly sync: () => Promise<void>
  private readonly seek: FaultyStateOptions['seek']
  private lastWrite: Promise<void> = Promise.resolve()
  private inFlight: StateBatch | undefined

  constructor({ rows, sync, seek }: FaultyStateOptions) {
    super(rows)
    this.disk = rows
    this.damagedRaftGroups = rows.damagedRaftGroups
    this.sync = sync
    this.seek = seek
    this.isCold = seek !== undefined
  }

  override get(key: Uint8Array): Uint8Array | undefined {
    this.disk.readCount += 1
    return super.get(key)
  }

  /** Reads first and waits afterwards, so that a write can outdate the values on their way. */
  override async getMany(keys: readonly Uint8Array[]): ReturnType<StateStore['getMany']> {
    const values = await super.getMany(keys)
    if (keys.length > 0) await this.seek?.()
    return values
  }

  override scan(range: Parameters<StateStore['scan']>[0]): ReturnType<StateStore['scan']> {
    this.disk.firstPageRowCount += range.firstPageRows ?? 0
    return super.scan(range)
  }

  override view(): ReadView {
    const view = super.view()
    const { longScanEnd } = this.disk
    if (longScanEnd === undefined) return view
    return {
      ...view,
      async *scan(range) {
        if (range.priority === 'ahead') await longScanEnd
        yield* view.scan(range)
      },
    }
  }

  override write(batch: StateBatch): Promise<void> {
    const result = this.lastWrite.then(() => this.writeNow(batch))
    this.lastWrite = result.catch(() => {})
    return result
  }

  private async writeNow(batch: StateBatch): Promise<void> {
    this.throwIfFailed()
    this.inFlight = batch
    try {
      await this.sync()
    } catch (error) {
      this.failure ??= error as NonNullable<StateStore['failure']>
      throw error
    }
    this.inFlight = undefined
    this.disk.apply(batch)
  }

  /** Simulates a crash. If `keep` is true, the write in flight has reached the disk. */
  crash(keep: boolean): void {
    if (keep && this.inFlight !== undefined) this.disk.apply(this.inFlight)
    this.inFlight = undefined
  }

  protected override checkRow(row: Row): void {
    this.disk.returnedCount += 1
    if (!this.disk.isRotten(row)) return
    this.disk.isSuspect = true
    this.failure ??= new StateDamageError('a value is not what was written', { key: row.key })
    throw this.failure
  }

  override async eraseRaftGroup(raftGroup: RaftGroupId): Promise<void> {
    await super.eraseRaftGroup(raftGroup)
    this.disk.forgetDamage(raftGroup)
  }

  override async close(): Promise<void> {
    await this.lastWrite
  }
}
