// A write-back cache over the stored records of one kind. It holds the changes since the last flush
// (dirty), the changes that are being flushed (frozen), and a bounded number of unchanged records
// (clean). All three are in one table, so a read is one lookup. A key can also be pinned. It is
// then exempt from eviction, across changes and flushes, until it is unpinned or its record is no
// longer worth caching. Each change also tracks the record's timer, which is a row of the due index
// on disk.
//   OVERLAY-1. A read sees dirty, then frozen, then clean, then stored records; the newest wins.
//   OVERLAY-2. A record that was created and removed between two flushes is never written.
//   OVERLAY-3. A dirty change's `removeDue` is the row that the due index holds once the current
//       flush has been written.
//   OVERLAY-4. What the cache holds or forgets changes no outcome.
//   OVERLAY-5. A flush writes records as they were when it began, however late it reaches them. If
//       a record changes meanwhile, the flush gets a copy of its earlier state.

import { assert } from '#base/assert'
import { type Linked, LinkedList } from '#base/linked-list'
import type { Change, DueRow } from '../machine.ts'
import { isSameRow } from '../tasks/task-rules.ts'

/** How an overlay handles one kind of record. */
export interface RecordKind<R, P, D extends DueRow | undefined, T extends string> {
  readonly type: T
  timerOf(record: R): D
  /** Returns the fields that the on-disk indexes use. They are captured before a record changes. */
  partOf(record: R): P
  /** Estimates the stored size of the record. */
  bytesOf(record: R): number
  readStored(key: string): R | undefined
  /**
   * Returns whether a flushed record should stay cached. If so, it also copies any bytes that the
   * record shares with its log entry.
   */
  keep(record: R): boolean
}

/** Bounds of the clean cache. */
export interface CleanBounds {
  readonly recordsMax: number
  readonly bytesMax: number
}

/**
 * A change that has not been flushed. Until the flush begins, `removeDue` (OVERLAY-3) and `putDue`
 * are both set, even if they are equal.
 */
interface Unwritten<R, P, T extends string> extends Change<R, P, T> {
  /** Whether the store holds a record under this key, counting the current flush. */
  readonly isStored: boolean
  /**
   * The size of the stored record. `stored` keeps its payload in memory, so the change counts as at
   * least this large even if it shrinks or removes the record.
   */
  readonly storedBytes: number
  bytes: number
}

/**
 * The in-memory state of one key. A slot is linked into the pinned list if it is pinned, and
 * otherwise into the clean list if it is unchanged.
 */
interface Slot<R, P, T extends string> extends Linked<Slot<R, P, T>> {
  readonly key: string
  /** The live record. It is undefined if it was removed, or if a pinned key has no record. */
  record: R | undefined
  dirty: Unwritten<R, P, T> | undefined
  frozen: Unwritten<R, P, T> | undefined
  /** The bytes that this slot adds to the total of the clean or pinned list. */
  heldBytes: number
  /** The read-ahead round in which the key was pinned, or 0 if it is not pinned. */
  round: number
}

/**
 * `R` is the record type, `P` its indexed fields, `D` its timer, and `T` the tag of its changes.
 */
export class Overlay<
  R extends { readonly key: string },
  P,
  D extends DueRow | undefined,
  T extends string,
> {
  readonly #slots = new Map<string, Slot<R, P, T>>()
  /** The dirty slots, in the order of their first change. */
  #dirty: Slot<R, P, T>[] = []
  #dirtyBytes = 0
  /** The slots that are being flushed, or undefined while no flush is under way. */
  #frozen: Slot<R, P, T>[] | undefined
  /** The unchanged, unpinned slots, oldest first. */
  readonly #clean = new LinkedList<Slot<R, P, T>>()
  #cleanBytes = 0
  /** The pinned slots, oldest first. */
  readonly #pinned = new LinkedList<Slot<R, P, T>>()
  #pinnedBytes = 0
  readonly #bounds: CleanBounds
  readonly #kind: RecordKind<R, P, D, T>

  constructor(kind: RecordKind<R, P, D, T>, bounds: CleanBounds) {
    this.#kind = kind
    this.#bounds = bounds
  }

  get dirtyCount(): number {
    return this.#dirty.length
  }

  get cleanCount(): number {
    return this.#clean.size
  }

  get dirtyBytes(): number {
    return this.#dirtyBytes
  }

  get pinnedBytes(): number {
    return this.#pinnedBytes
  }

  read(key: string): R | undefined {
    const slot = this.#slots.get(key)
    if (slot !== undefined) return slot.record
    const stored = this.#kind.readStored(key)
    if (stored !== undefined) this.#addToCache(this.#newSlot(key, stored), stored)
    return stored
  }

  /** Reads a record without caching it. A scan would otherwise evict the records that are due. */
  peek(key: string): R | undefined {
    const slot = this.#slots.get(key)
    return slot === undefined ? this.#kind.readStored(key) : slot.record
  }

  /** Reads from memory only. If it returns undefined, the store may still have the record. */
  readMemory(key: string): R | undefined {
    return this.#slots.get(key)?.record
  }

  isInMemory(key: string): boolean {
    return this.#slots.has(key)
  }

  /** Whether the record, or its removal, is newer than the store. */
  isChanged(key: string): boolean {
    const slot = this.#slots.get(key)
    return slot !== undefined && !isClean(slot)
  }

  /**
   * Reads a record and keeps it, or the fact that it is missing, in memory. Its size plus
   * `extraBytes` is added to `pinnedBytes`. Rounds start at 1 and must never decrease.
   */
  pin(key: string, round: number, extraBytes: number): R | undefined {
    const slot = this.#slots.get(key) ?? this.#newSlot(key, this.#kind.readStored(key))
    if (slot.round > 0) this.#removeFromPinned(slot)
    else if (this.#isCached(slot)) this.#removeFromCache(slot)
    const { record } = slot
    slot.round = round
    slot.heldBytes = extraBytes + (record === undefined ? 0 : this.#kind.bytesOf(record))
    this.#pinnedBytes += slot.heldBytes
    this.#pinned.push(slot)
    return record
  }

  unpin(key: string): void {
    const slot = this.#slots.get(key)
    assert(slot !== undefined && slot.round > 0, 'only a pinned key is unpinned', key)
    this.#removeFromPinned(slot)
    if (isClean(slot)) this.#drop(slot)
  }

  unpinBefore(round: number): void {
    const pinned = this.#pinned
    while (pinned.first !== undefined && pinned.first.round < round) this.unpin(pinned.first.key)
  }

  /** Inserts a record under a key that has none, and returns its timer. */
  insert(record: R): D {
    const { key } = record
    const found = this.#slots.get(key)
    assert(found?.record === undefined, 'an inserted key is absent', key)
    const slot = found ?? this.#newSlot(key, record)
    slot.record = record
    if (slot.dirty === undefined) return this.#markDirty(slot, record, false)
    slot.dirty.record = record
    return this.afterChange(record)
  }

  /** Marks a record as dirty, and returns its current timer. Call this before each change. */
  beforeChange(record: R): D {
    // The cache may have forgotten the record since the caller read it, or have read it again.
    const slot = this.#slots.get(record.key) ?? this.#newSlot(record.key, record)
    const { dirty, frozen } = slot
    if (dirty !== undefined) {
      assert(dirty.record === record, 'there is one live object per record', record.key)
      return dirty.putDue as D
    }
    if (frozen?.record === record) frozen.record = { ...record }
    if (this.#isCached(slot)) this.#removeFromCache(slot)
    slot.record = record
    return this.#markDirty(slot, record, true)
  }

  /**
   * Marks a slot as dirty. `isStored` says that the record, in its current state, is on disk or is
   * being flushed (OVERLAY-3).
   */
  #markDirty(slot: Slot<R, P, T>, record: R, isStored: boolean): D {
    const due = this.#kind.timerOf(record)
    const bytes = this.#kind.bytesOf(record)
    slot.dirty = {
      type: this.#kind.type,
      key: record.key,
      record,
      stored: isStored ? this.#kind.partOf(record) : undefined,
      removeDue: isStored ? due : undefined,
      putDue: due,
      isStored,
      storedBytes: isStored ? bytes : 0,
      bytes,
    }
    this.#dirty.push(slot)
    this.#dirtyBytes += bytes
    return due
  }

  /**
   * Updates the record's size and timer after a change. Returns the timer, which is the same object
   * as before if it is unchanged.
   */
  afterChange(record: R): D {
    const change = this.#slots.get(record.key)?.dirty
    assert(change !== undefined, 'a changed record is dirty', record.key)
    const bytes = Math.max(this.#kind.bytesOf(record), change.storedBytes)
    this.#dirtyBytes += bytes - change.bytes
    change.bytes = bytes
    const due = this.#kind.timerOf(record)
    if (!isSameRow(change.putDue, due)) change.putDue = due
    return change.putDue as D
  }

  remove(record: R): void {
    this.beforeChange(record)
    const slot = this.#slots.get(record.key)
    const change = slot?.dirty
    assert(slot !== undefined && change !== undefined, 'beforeChange marked it')
    this.#dirtyBytes -= change.bytes - change.storedBytes
    change.bytes = change.storedBytes
    change.record = undefined
    change.putDue = undefined
    slot.record = undefined
  }

  /** Freezes the dirty changes and returns them for a flush, in the order in which they began. */
  freeze(): Change<R, P, T>[] {
    assert(this.#frozen === undefined, 'flushes do not overlap')
    const changes: Change<R, P, T>[] = []
    this.#dirty.forEach((slot) => {
      const change = slot.dirty as Unwritten<R, P, T>
      slot.frozen = change
      slot.dirty = undefined
      // A record that was created and removed since the last flush needs no write (OVERLAY-2).
      if (change.record !== undefined || change.isStored) changes.push(change)
      if (!isSameRow(change.removeDue, change.putDue)) return
      change.removeDue = undefined
      change.putDue = undefined
    })
    this.#frozen = this.#dirty
    this.#dirty = []
    this.#dirtyBytes = 0
    return changes
  }

  /**
   * Confirms that the frozen changes are durable. Records that have not changed again become clean.
   */
  confirmFlush(): void {
    assert(this.#frozen !== undefined, 'a flush is under way')
    this.#frozen.forEach((slot) => {
      const { record, dirty } = slot
      slot.frozen = undefined
      if (dirty !== undefined) return
      if (slot.round > 0) {
        // An update may have made the record larger than the size that was reserved for its pin.
        const fits = record !== undefined && this.#kind.bytesOf(record) <= slot.heldBytes
        if (!fits || !this.#kind.keep(record)) this.unpin(slot.key)
        return
      }
      const isKept = record !== undefined && this.#hasRoomFor(record) && this.#kind.keep(record)
      if (isKept) this.#addToCache(slot, record)
      else this.#drop(slot)
    })
    this.#frozen = undefined
  }

  /** Every record that is newer than the store. */
  *changedRecords(): Generator<R> {
    for (const { record } of this.listChanged()) if (record !== undefined) yield record
  }

  /** All keys whose record, or removal, is newer than the store. */
  changed(): Map<string, R | undefined> {
    return new Map(this.listChanged().map(({ key, record }) => [key, record]))
  }

  listChanged(): readonly { readonly key: string; readonly record: R | undefined }[] {
    return this.#dirty.concat(this.#frozen?.filter(({ dirty }) => dirty === undefined) ?? [])
  }

  /** Returns every record in memory, for invariant checks. */
  inMemory(): R[] {
    const records: R[] = []
    for (const { record } of this.#slots.values()) if (record !== undefined) records.push(record)
    return records
  }

  checkInvariants(): void {
    let [dirtyBytes, cleanBytes, pinnedBytes] = [0, 0, 0]
    for (const slot of this.#slots.values()) {
      const { key, record, dirty, round } = slot
      const isCached = isClean(slot) && round === 0
      assert(isCached === this.#isCached(slot), 'a record is changed, pinned or cached', key)
      const bytes = record === undefined ? 0 : this.#kind.bytesOf(record)
      if (isCached) cleanBytes += bytes
      if (round > 0) pinnedBytes += slot.heldBytes
      if (dirty === undefined) continue
      dirtyBytes += Math.max(bytes, dirty.storedBytes)
      assert(dirty.record === record, 'OVERLAY-1: the newest wins', key)
      const due = record === undefined ? undefined : this.#kind.timerOf(record)
      assert(isSameRow(dirty.putDue, due), 'a change knows the timer of its record', key)
    }
    assert(dirtyBytes === this.#dirtyBytes, 'dirtyBytes is the sum of its entries')
    assert(cleanBytes === this.#cleanBytes, 'the cache knows its bytes')
    assert(pinnedBytes === this.#pinnedBytes, 'the pins know their bytes')
    assert(this.#clean.size <= this.#bounds.recordsMax, 'the cache is bounded')
  }

  #isCached(slot: Slot<R, P, T>): boolean {
    return slot.round === 0 && this.#clean.has(slot)
  }

  #newSlot(key: string, record: R | undefined): Slot<R, P, T> {
    const slot = {
      key,
      record,
      dirty: undefined,
      frozen: undefined,
      heldBytes: 0,
      round: 0,
      previous: undefined,
      next: undefined,
    }
    this.#slots.set(key, slot)
    return slot
  }

  /**
   * Deletes a slot and clears its record. A Map's discarded backing table may still point to the
   * slot, and V8's garbage collector would then promote the record to the old generation.
   */
  #drop(slot: Slot<R, P, T>): void {
    this.#slots.delete(slot.key)
    slot.record = undefined
  }

  /**
   * Returns whether the record fits without an eviction. A flushed record is cached only then,
   * because in a burst larger than the cache each record would just evict the one before it.
   */
  #hasRoomFor(record: R): boolean {
    const { recordsMax, bytesMax } = this.#bounds
    const bytes = this.#cleanBytes + this.#kind.bytesOf(record)
    return this.#clean.size < recordsMax && bytes <= bytesMax
  }

  #addToCache(slot: Slot<R, P, T>, record: R): void {
    while (this.#clean.first !== undefined && !this.#hasRoomFor(record)) {
      const oldest = this.#clean.first
      this.#removeFromCache(oldest)
      this.#drop(oldest)
    }
    slot.heldBytes = this.#kind.bytesOf(record)
    this.#cleanBytes += slot.heldBytes
    this.#clean.push(slot)
  }

  #removeFromCache(slot: Slot<R, P, T>): void {
    this.#clean.remove(slot)
    this.#cleanBytes -= slot.heldBytes
  }

  #removeFromPinned(slot: Slot<R, P, T>): void {
    this.#pinned.remove(slot)
    this.#pinnedBytes -= slot.heldBytes
    slot.round = 0
  }
}

function isClean({ dirty, frozen }: Slot<unknown, unknown, string>): boolean {
  return dirty === undefined && frozen === undefined
}
