// Records in memory above the facts on disk, for one kind of record.
// Owns: what changed since the last flush (dirty), what a flush under way writes (frozen), and a
// bounded cache of records that equal their facts (clean).  Does not: change records (state.ts) or
// write them.
//   OVERLAY-1. A read sees dirty, then frozen, then clean, then the facts; the newest wins.
//   OVERLAY-2. A record that was created and removed between two flushes is never written.
//   OVERLAY-3. `storedDue` is the row that the index holds once the flush under way has been
//       written.
//   OVERLAY-4. What the cache holds or forgets changes no outcome.
//   OVERLAY-5. A flush writes records as they were when it began, however late it comes to them:
//       one that changes meanwhile leaves a copy behind.

import { assert } from '#base/assert'
import { SlotMap } from '#base/slot-map'
import type { DueRow } from './machine.ts'
import { isSameRow } from './tasks.ts'

/** What every record lets an overlay know. */
export interface RecordKind<R, P, D extends DueRow | undefined, T extends string> {
  readonly type: T
  timerOf(record: R): D
  /** What the shell has to know of a stored record when it changes; captured before it does. */
  partOf(record: R): P
  /** Rough bytes of the record when it is written. */
  bytesOf(record: R): number
  readFact(key: string): R | undefined
  /**
   * Prepares a record that was written for staying in memory: it lets go of the log entry that it
   * came in. False: it is read again when it is needed.
   */
  keep(record: R): boolean
}

/** How many clean records of a kind stay in memory, and of how many bytes. */
export interface CleanBounds {
  readonly recordsMax: number
  readonly bytesMax: number
}

/** What a flush has to do for one key. */
export interface OverlayChange<R, P, T extends string> {
  readonly type: T
  readonly key: string
  /** Undefined: remove. It is replaced by a copy when the live one changes (OVERLAY-5). */
  record: R | undefined
  /** `partOf` of the record that is stored now; undefined: none is. */
  readonly stored: P | undefined
  removeDue: DueRow | undefined
  putDue: DueRow | undefined
}

/**
 * The same before it is flushed: `removeDue` is the row that the index holds (OVERLAY-3), `putDue`
 * the record's timer, the same or not.
 */
interface Unwritten<R, P, T extends string> extends OverlayChange<R, P, T> {
  /** Whether the facts hold a record under this key, the flush under way included. */
  readonly isStored: boolean
  bytes: number
}

/** `P`: what the shell needs to know of a stored record that changes; `D`: the record's timer. */
export class Overlay<
  R extends { readonly key: string },
  P,
  D extends DueRow | undefined,
  T extends string,
> {
  #dirty = new SlotMap<string, Unwritten<R, P, T>>()
  #dirtyBytes = 0
  /** Empty while no flush is under way. */
  #frozen = new SlotMap<string, Unwritten<R, P, T>>()
  #isFlushing = false
  /** Two generations: when the young one is full the old one is forgotten. */
  #cleanYoung = new SlotMap<string, R>()
  #cleanOld = new SlotMap<string, R>()
  #youngBytes = 0
  readonly #bounds: CleanBounds
  readonly #kind: RecordKind<R, P, D, T>

  constructor(kind: RecordKind<R, P, D, T>, bounds: CleanBounds) {
    this.#kind = kind
    this.#bounds = bounds
  }

  get dirtyCount(): number {
    return this.#dirty.size
  }

  get dirtyBytes(): number {
    return this.#dirtyBytes
  }

  read(key: string): R | undefined {
    if (this.isChanged(key)) return this.#changed(key)
    const clean = this.#readClean(key)
    if (clean !== undefined) return clean
    const fact = this.#kind.readFact(key)
    if (fact !== undefined) this.#keepClean(fact)
    return fact
  }

  /** What memory knows. `undefined`: it knows no record, but the facts may. */
  readMemory(key: string): R | undefined {
    return this.isChanged(key) ? this.#changed(key) : this.#readClean(key)
  }

  /** The record, or its absence, is newer than the facts. */
  isChanged(key: string): boolean {
    return this.#dirty.has(key) || this.#frozen.has(key)
  }

  /** A new record under a key that `read` does not find. Returns its timer. */
  insert(record: R): D {
    const { key } = record
    const removed = this.#dirty.get(key)
    assert(removed?.record === undefined, 'an inserted key is absent', () => key)
    const due = this.#kind.timerOf(record)
    if (removed === undefined) this.#mark(record, { due, isStored: false })
    else {
      removed.record = record
      removed.putDue = due
      removed.bytes = this.#kind.bytesOf(record)
      this.#dirtyBytes += removed.bytes
    }
    return due
  }

  /** To be called before each change. Returns the timer that the record has. */
  beforeChange(record: R): D {
    const { key } = record
    const change = this.#dirty.get(key)
    if (change !== undefined) {
      assert(change.record === record, 'there is one live object per record', () => key)
      return change.putDue as D
    }
    const frozen = this.#frozen.get(key)
    if (frozen?.record === record) frozen.record = { ...record }
    const due = this.#kind.timerOf(record)
    this.#mark(record, { due, isStored: true })
    this.#forgetClean(key)
    return due
  }

  /** A stored record lies on disk as it is now, or is on its way there (OVERLAY-3). */
  #mark(record: R, { due, isStored }: { readonly due: D; readonly isStored: boolean }): void {
    const bytes = this.#kind.bytesOf(record)
    this.#dirty.set(record.key, {
      type: this.#kind.type,
      key: record.key,
      record,
      stored: isStored ? this.#kind.partOf(record) : undefined,
      removeDue: isStored ? due : undefined,
      putDue: due,
      isStored,
      bytes,
    })
    this.#dirtyBytes += bytes
  }

  /** After a change. Returns the timer: the same object as before if nothing of it has changed. */
  afterChange(record: R): D {
    const change = this.#dirty.get(record.key)
    assert(change !== undefined, 'a changed record is dirty', () => record.key)
    const bytes = this.#kind.bytesOf(record)
    this.#dirtyBytes += bytes - change.bytes
    change.bytes = bytes
    const due = this.#kind.timerOf(record)
    if (!isSameRow(change.putDue, due)) change.putDue = due
    return change.putDue as D
  }

  remove(record: R): void {
    this.beforeChange(record)
    const change = this.#dirty.get(record.key)
    assert(change !== undefined, 'beforeChange marked it')
    this.#dirtyBytes -= change.bytes
    change.bytes = 0
    change.record = undefined
    change.putDue = undefined
    if (!change.isStored) this.#dirty.delete(record.key)
  }

  /** Freezes what is dirty and says what a flush has to write; in no particular order. */
  freeze(): OverlayChange<R, P, T>[] {
    assert(!this.#isFlushing, 'flushes do not overlap')
    this.#isFlushing = true
    const changes = [...this.#dirty.values()]
    for (const change of changes) {
      if (!isSameRow(change.removeDue, change.putDue)) continue
      change.removeDue = undefined
      change.putDue = undefined
    }
    const empty = this.#frozen
    this.#frozen = this.#dirty
    this.#dirty = empty
    this.#dirtyBytes = 0
    return changes
  }

  /** The frozen generation is durable: what did not change since equals its fact. */
  written(): void {
    assert(this.#isFlushing, 'a flush is under way')
    this.#isFlushing = false
    for (const { key, record } of this.#frozen.values()) {
      if (record === undefined || this.#dirty.has(key)) continue
      if (this.#kind.keep(record)) this.#keepClean(record)
    }
    this.#frozen.clear()
  }

  /** Every record that is newer than its fact. */
  *changedRecords(): Generator<R> {
    for (const { record } of this.#dirty.values()) if (record !== undefined) yield record
    for (const [key, { record }] of this.#frozen) {
      if (record !== undefined && !this.#dirty.has(key)) yield record
    }
  }

  /** All keys whose record, or absence, is newer than the facts. */
  changed(): Map<string, R | undefined> {
    const merged = new Map<string, R | undefined>()
    for (const [key, { record }] of this.#frozen) merged.set(key, record)
    for (const [key, { record }] of this.#dirty) merged.set(key, record)
    return merged
  }

  /** Every record in memory: for checks. */
  inMemory(): R[] {
    return [...this.changedRecords(), ...this.#cleanYoung.values(), ...this.#cleanOld.values()]
  }

  checkInvariants(): void {
    let bytes = 0
    for (const [key, change] of this.#dirty) {
      const { record, isStored, putDue } = change
      bytes += change.bytes
      const expected = record === undefined ? 0 : this.#kind.bytesOf(record)
      assert(change.bytes === expected, 'a change knows its bytes', () => key)
      assert(record !== undefined || isStored, 'OVERLAY-2: only stored records are removed')
      const due = record === undefined ? undefined : this.#kind.timerOf(record)
      assert(isSameRow(putDue, due), 'a change knows the timer of its record', () => key)
      assert(this.#readClean(key) === undefined, 'a dirty record is not clean', () => key)
    }
    assert(bytes === this.#dirtyBytes, 'dirtyBytes is the sum of its entries')
    const cleanCount = this.#cleanYoung.size + this.#cleanOld.size
    assert(cleanCount <= this.#bounds.recordsMax, 'the cache is bounded')
    let youngBytes = 0
    for (const record of this.#cleanYoung.values()) youngBytes += this.#kind.bytesOf(record)
    assert(youngBytes === this.#youngBytes, 'the cache knows its bytes')
  }

  #changed(key: string): R | undefined {
    const change = this.#dirty.get(key) ?? this.#frozen.get(key)
    return change?.record
  }

  #readClean(key: string): R | undefined {
    return this.#cleanYoung.get(key) ?? this.#cleanOld.get(key)
  }

  #keepClean(record: R): void {
    const { recordsMax, bytesMax } = this.#bounds
    const bytes = this.#kind.bytesOf(record)
    const isFull = this.#youngBytes + bytes > bytesMax / 2
    if (isFull || this.#cleanYoung.size >= recordsMax >> 1) {
      const forgotten = this.#cleanOld
      forgotten.clear()
      this.#cleanOld = this.#cleanYoung
      this.#cleanYoung = forgotten
      this.#youngBytes = 0
    }
    this.#cleanYoung.set(record.key, record)
    this.#youngBytes += bytes
  }

  #forgetClean(key: string): void {
    const young = this.#cleanYoung.get(key)
    if (young !== undefined) this.#youngBytes -= this.#kind.bytesOf(young)
    this.#cleanYoung.delete(key)
    this.#cleanOld.delete(key)
  }
}
