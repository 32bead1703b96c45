// WAL garbage collection: deletes sealed segments, and copies live entries out of the oldest.
//
// Segments are deleted oldest first, when no Raft group has a live entry in them. One Raft group
// that never releases its entries would keep all of them. So once there are more than
// `sealedSegmentsMax` and at least half of the log is garbage, the live entries of the oldest are
// appended again, a few with every write (round). The log thus never exceeds the larger of
// `sealedSegmentsMax` segments and twice the live data, plus two segments. No more bytes are copied
// than are freed.

import { join } from 'node:path'
import type { Entry } from '#raft/core'
import type { FilePort, OpenFile } from '../disk/files.ts'
import { WalDamageError } from './wal-errors.ts'
import { decodeBody, segmentHeaderBytes, segmentName } from './wal-format.ts'
import { runAt, type WalLedger } from './wal-ledger.ts'
import type { WalPart } from './wal-parts.ts'
import { SegmentReader } from './wal-reader.ts'
import type { RecoveredSegment } from './wal-scan.ts'

/** Bytes that one round may read from an old segment, and bytes that it may copy. */
const scanBytesPerRound = 1024 * 1024
const copyBytesPerRound = 256 * 1024

interface Cursor {
  readonly segment: RecoveredSegment
  readonly path: string
  readonly file: OpenFile
  readonly reader: SegmentReader
  offset: number
}

interface ReclaimOptions {
  readonly files: FilePort
  readonly directory: string
  readonly sealedSegmentsMax: number
}

export class WalReclaimer {
  readonly #options: ReclaimOptions
  readonly #ledger: WalLedger
  /** The full segments in ascending order, without gaps. The active one is not among them. */
  readonly #sealed: RecoveredSegment[]
  #cursor: Cursor | undefined
  /** Copying is reconsidered only after a segment was sealed or copied, not every round. */
  #mayCopy = true
  #removal: Promise<void> = Promise.resolve()
  #failure: { readonly cause: unknown } | undefined

  constructor(options: ReclaimOptions, ledger: WalLedger, sealed: readonly RecoveredSegment[]) {
    this.#options = options
    this.#ledger = ledger
    this.#sealed = [...sealed]
  }

  /** A failed deletion: the log is intact, but the disk is failing. */
  get failure(): { readonly cause: unknown } | undefined {
    return this.#failure
  }

  addSealed(segment: RecoveredSegment): void {
    this.#sealed.push(segment)
    this.#mayCopy = true
  }

  /** If this is false, `takeEntriesToCopy` would return nothing. */
  get mayHaveEntriesToCopy(): boolean {
    return this.#cursor !== undefined || this.#mayCopy
  }

  /** Returns the live entries of the oldest segment that the next frame should carry, if any. */
  async takeEntriesToCopy(): Promise<readonly WalPart[]> {
    if (this.#cursor === undefined) {
      if (!this.#mayCopy) return []
      this.#mayCopy = false
      if (!this.#isCopyingWorthwhile()) return []
      this.#cursor = await this.#openOldest()
    }
    return this.#collect(this.#cursor)
  }

  /** Call after each durable frame: deletes unneeded segments in the background. */
  async deleteUnneeded(): Promise<void> {
    if (this.#sealed.length === 0) return
    const needed = this.#ledger.oldestSegment() ?? Number.MAX_SAFE_INTEGER
    while (this.#sealed.length > 0 && (this.#sealed[0] as RecoveredSegment).sequence < needed) {
      const { sequence } = this.#sealed.shift() as RecoveredSegment
      if (this.#cursor?.segment.sequence === sequence) await this.#closeCursor()
      this.#removal = this.#removal.then(() => this.#remove(sequence))
    }
  }

  async close(): Promise<void> {
    await this.#removal
    await this.#closeCursor()
  }

  /** Deletes one segment durably. Deletions run in order, so that a crash cannot leave a gap. */
  async #remove(sequence: number): Promise<void> {
    if (this.#failure !== undefined) return
    try {
      await this.#options.files.remove(join(this.#options.directory, segmentName(sequence)))
      await this.#options.files.syncDirectory(this.#options.directory)
    } catch (cause) {
      this.#failure = { cause }
    }
  }

  #isCopyingWorthwhile(): boolean {
    if (this.#sealed.length <= this.#options.sealedSegmentsMax) return false
    const total = this.#sealed.reduce((sum, segment) => sum + segment.end, 0)
    return this.#ledger.liveBytes() * 2 <= total
  }

  async #openOldest(): Promise<Cursor> {
    const segment = this.#sealed[0] as RecoveredSegment
    const path = join(this.#options.directory, segmentName(segment.sequence))
    const file = await this.#options.files.open(path, 'read')
    const reader = await SegmentReader.open(file, segment.mark)
    return { segment, path, file, reader, offset: segmentHeaderBytes }
  }

  async #collect(cursor: Cursor): Promise<readonly WalPart[]> {
    const copies: WalPart[] = []
    const start = cursor.offset
    let copied = 0
    while (cursor.offset - start < scanBytesPerRound && copied < copyBytesPerRound) {
      if (cursor.offset >= cursor.segment.end) {
        await this.#closeCursor()
        this.#mayCopy = true
        break
      }
      for (const part of await this.#livePartsAt(cursor)) {
        copies.push(part)
        for (const entry of part.entries) copied += entry.payload.length
      }
    }
    return copies
  }

  async #livePartsAt(cursor: Cursor): Promise<readonly CopiedPart[]> {
    const frame = await cursor.reader.frameAt(cursor.offset)
    if (!('head' in frame)) {
      const groups = this.#ledger.groups().map((ledger) => ledger.group)
      const { path: file, offset } = cursor
      throw new WalDamageError({
        file,
        offset,
        groups,
        what: `${frame.reason}, on reading it again`,
      })
    }
    cursor.offset = frame.end
    const live: CopiedPart[] = []
    const { version, sequence } = cursor.segment
    for (const part of decodeBody(frame.head, frame.bytes, version).parts) {
      if (part.type === 'entries' || part.type === 'copied') {
        live.push(...this.#selectLive(part, sequence))
      }
    }
    return live
  }

  /** The entries of `part` whose newest copy is in this segment, as contiguous parts. */
  #selectLive(part: { group: WalPart['group']; entries: readonly Entry[] }, segment: number) {
    const { group } = part
    const ledger = this.#ledger.find(group)
    if (ledger === undefined) return []
    // Compare the term too, since an overwritten entry at this index has another term (RAFT-6).
    const live = part.entries.filter(({ index, term }) => {
      const run = runAt(ledger, index)
      return run !== undefined && run.segment === segment && run.term === term
    })
    const parts: CopiedPart[] = []
    let from = 0
    for (let i = 1; i <= live.length; i += 1) {
      if (i < live.length && live[i]?.index === (live[i - 1] as Entry).index + 1) continue
      parts.push({ type: 'copied', group, entries: live.slice(from, i) })
      from = i
    }
    return parts
  }

  async #closeCursor(): Promise<void> {
    const cursor = this.#cursor
    this.#cursor = undefined
    await cursor?.file.close()
  }
}

type CopiedPart = Extract<WalPart, { type: 'copied' }>
