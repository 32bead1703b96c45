// Scans the segments of the write-ahead log in order, and distinguishes a torn tail from lost
// frames. A frame is one write. Frames form a chain, since each has the number after its
// predecessor's and repeats its CRC. The scan changes nothing.
//
// A crash can only tear what was not yet fsynced, and that is at most one frame: the last of the
// last segment, because rounds are written one at a time (HOST-2), each as one frame, and a new
// segment gets its name only when it is on disk with its checkpoint. Hence (PITFALL-21):
//   torn  no valid frame from some offset of the last segment on: that round was never acknowledged
//   lost  everything else: a bad frame in an older segment, a valid frame after a bad one, a gap
//         in the segments, a header that is not valid, a file shorter than it was
//   contradiction  valid data that does not continue the chain: the files come from different
//         logs, and there is no way to tell which one is this node's

import { join } from 'node:path'
import { type FilePort, isLost, getErrorMessage, type OpenFile } from '../disk/files.ts'
import { DecodeError } from './wal-bytes.ts'
import { WalFormatError } from './wal-errors.ts'
import {
  type ChainPoint,
  decodeSegmentHeader,
  formatVersion,
  isNewBeginning,
  type SegmentHeader,
  segmentHeaderBytes,
  segmentName,
} from './wal-format.ts'
import { type Frame, pageBytes, SegmentReader } from './wal-reader.ts'

/** A defect and its location. */
export interface Defect {
  readonly file: string
  readonly offset: number
  readonly what: string
}

/** The lost frames [from, until). `until` is infinite if their number is unknown. */
export interface Loss extends Defect {
  readonly from: number
  readonly until: number
}

export interface FoundFrame {
  readonly frame: Frame
  readonly file: string
  readonly sequence: number
  readonly version: number
}

/** Receives the findings of a scan, in log order. */
export interface ScanListener {
  frame(found: FoundFrame): void
  lost(loss: Loss): void
  contradiction(at: Defect): void
}

export interface RecoveredSegment {
  readonly sequence: number
  readonly version: number
  readonly mark: number
  /** End of the last frame. */
  readonly end: number
}

export interface RecoveredTail {
  readonly header: SegmentHeader
  readonly point: ChainPoint
  /** The last frame. It may be only in the page cache, so the writer writes it again. */
  readonly lastFrame: { readonly offset: number; readonly bytes: Uint8Array }
  readonly size: number
  /** Bytes from `point.end` up to here are the rest of a torn frame and become zeros. */
  readonly tornUntil: number
}

export interface ScanResult {
  /** The readable segments, in ascending order. */
  readonly segments: readonly RecoveredSegment[]
  readonly tail: RecoveredTail | undefined
  /** The number of the next frame, according to the files. */
  readonly nextNumber: number
  /** The segments from before the log was last rewritten because of damage. */
  readonly abandoned: readonly number[]
}

interface Segment {
  readonly sequence: number
  readonly file: string
  readonly handle: OpenFile | undefined
  readonly header: SegmentHeader | undefined
  readonly reader: SegmentReader | undefined
  readonly problem: string
  /** The segment's last unreadable page. The offset is -1 if there is none. */
  readonly unreadable: { offset: number; what: string }
}

type IntactSegment = Segment & { readonly header: SegmentHeader; readonly reader: SegmentReader }

/** The point at which the expected frame was not found. */
interface MissingFrame extends Defect {
  /** True if a crash cannot explain the defect. */
  readonly isForeign?: boolean
}

export async function scanLog(
  place: { readonly files: FilePort; readonly directory: string },
  sequences: readonly number[],
  listener: ScanListener,
): Promise<ScanResult> {
  const segments: Segment[] = []
  try {
    for (const sequence of sequences) segments.push(await openSegment(place, sequence))
    const begin = Math.max(0, segments.findLastIndex(isBeginning))
    const abandoned = sequences.slice(0, begin)
    const scan = new Scan(segments.slice(begin), listener)
    return { ...(await scan.run()), abandoned }
  } finally {
    for (const { handle } of segments) await handle?.close()
  }
}

function isBeginning({ header }: Segment): boolean {
  return header !== undefined && isNewBeginning(header)
}

async function openSegment(
  { files, directory }: { readonly files: FilePort; readonly directory: string },
  sequence: number,
): Promise<Segment> {
  const file = join(directory, segmentName(sequence))
  const unreadable: Segment['unreadable'] = { offset: -1, what: '' }
  const bad = { sequence, file, header: undefined, reader: undefined, unreadable }
  let handle: OpenFile | undefined
  try {
    handle = await files.open(file, 'read')
    const bytes = Buffer.alloc(segmentHeaderBytes)
    const count = await handle.read(bytes, 0)
    const header = decodeSegmentHeader(bytes.subarray(0, count))
    if (header.version !== formatVersion) {
      throw new WalFormatError(file, header.version, formatVersion)
    }
    if (header.sequence !== sequence) {
      return { ...bad, handle, problem: `the header says it is segment ${header.sequence}` }
    }
    const onUnreadable = (offset: number, error: unknown): void => {
      unreadable.offset = offset
      unreadable.what = `it can not be read: ${getErrorMessage(error)}`
    }
    const reader = await SegmentReader.open(handle, header.mark, { onUnreadable })
    return { sequence, file, handle, header, reader, problem: '', unreadable }
  } catch (error) {
    if (!(error instanceof DecodeError) && !isLost(error)) {
      await handle?.close()
      throw error
    }
    const what =
      error instanceof DecodeError ? error.message : `it can not be read: ${getErrorMessage(error)}`
    return { ...bad, handle, problem: what }
  }
}

function isIntact(segment: Segment): segment is IntactSegment {
  return segment.header !== undefined && segment.reader !== undefined
}

class Scan {
  readonly #segments: readonly Segment[]
  readonly #listener: ScanListener
  readonly #recovered: RecoveredSegment[] = []
  /** The end of the last frame found; undefined before the first. */
  #point: ChainPoint | undefined
  /** Frames seem to be missing from `#point` on; the next frame found shows how many. */
  #pendingLoss: MissingFrame | undefined

  constructor(segments: readonly Segment[], listener: ScanListener) {
    this.#segments = segments
    this.#listener = listener
  }

  async run(): Promise<Omit<ScanResult, 'abandoned'>> {
    let tail: RecoveredTail | undefined
    for (const [i, segment] of this.#segments.entries()) {
      const next = this.#segments[i + 1]
      if (!isIntact(segment)) {
        this.#pendingLoss = { file: segment.file, offset: 0, what: segment.problem }
      } else {
        this.#enterSegment(segment)
        const last = await this.#readFrames(segment, next?.header?.previous.nextNumber)
        if (next === undefined) tail = await this.#checkTail(segment, last)
        const { sequence, version, mark } = segment.header
        this.#recovered.push({ sequence, version, mark, end: (this.#point as ChainPoint).end })
      }
    }
    const isOpenEnded = this.#pendingLoss !== undefined
    if (isOpenEnded) this.#reportLoss(Number.POSITIVE_INFINITY)
    const nextNumber = this.#point?.nextNumber ?? 1
    return { segments: this.#recovered, tail: isOpenEnded ? undefined : tail, nextNumber }
  }

  /** Reports the pending loss, now known to end before frame `until`. */
  #reportLoss(until: number): void {
    const bad = this.#pendingLoss
    if (bad === undefined) return
    this.#pendingLoss = undefined
    const { file, offset, what } = bad
    this.#listener.lost({ file, offset, what, from: this.#point?.nextNumber ?? 1, until })
  }

  /** Checks that the header continues the chain, and reports frames missing before it. */
  #enterSegment({ header, file, sequence }: IntactSegment): void {
    const { crc, nextNumber } = header.previous
    const point = this.#point
    const isMissing = this.#pendingLoss === undefined || this.#isMissingBefore(sequence)
    if (point !== undefined && nextNumber > point.nextNumber && isMissing) {
      const what = `the segment before it is missing (${segmentName(sequence - 1)})`
      this.#pendingLoss = { file, offset: 0, what }
    }
    this.#reportLoss(nextNumber)
    if (point !== undefined) {
      const isNext = nextNumber > point.nextNumber
      if (nextNumber < point.nextNumber || (!isNext && crc !== point.crc)) {
        const what = 'it does not continue the segment before it (chain)'
        this.#listener.contradiction({ file, offset: 0, what })
      }
    }
    this.#point = { end: segmentHeaderBytes, crc, nextNumber }
  }

  #isMissingBefore(sequence: number): boolean {
    return !this.#segments.some((segment) => segment.sequence === sequence - 1)
  }

  /** Reads frames until number `until` is next or there are no more. Returns the last one read. */
  async #readFrames(segment: IntactSegment, until: number | undefined): Promise<Frame | undefined> {
    let last: Frame | undefined
    let offset = segmentHeaderBytes
    for (;;) {
      if (until !== undefined && (this.#point as ChainPoint).nextNumber >= until) break
      const frame = await this.#nextFrame(segment, offset)
      if (frame === undefined) break
      this.#acceptFrame(segment, frame)
      last = frame
      offset = frame.end
    }
    return last
  }

  /** The frame at `offset`, or the next one after it that is not a stale copy. */
  async #nextFrame({ reader, file }: IntactSegment, offset: number): Promise<Frame | undefined> {
    const { nextNumber } = this.#point as ChainPoint
    let found = await reader.frameAt(offset)
    if (!('head' in found)) this.#pendingLoss ??= { file, offset, what: found.reason }
    for (;;) {
      const frame = 'head' in found ? found : await reader.findFrame(found.offset + 1)
      if (frame === undefined) return undefined
      if (frame.head.number >= nextNumber) return frame
      const what = `frame ${frame.head.number} is here again`
      this.#pendingLoss = { file, offset: frame.offset, what, isForeign: true }
      found = { offset: frame.offset, reason: what }
    }
  }

  #acceptFrame(segment: IntactSegment, frame: Frame): void {
    const { file, header, sequence } = segment
    const { head, offset } = frame
    const point = this.#point as ChainPoint
    if (head.number > point.nextNumber) {
      this.#pendingLoss ??= { file, offset, what: `frame ${point.nextNumber} is missing before it` }
    }
    this.#reportLoss(head.number)
    if (head.number === point.nextNumber && head.previousCrc !== point.crc) {
      const what = `frame ${head.number} does not continue the chain`
      this.#listener.contradiction({ file, offset, what })
    }
    if ((head.type === 'checkpoint') !== (head.number === header.previous.nextNumber)) {
      const what = `a ${head.type} frame does not belong here`
      this.#listener.contradiction({ file, offset, what })
    }
    this.#point = { end: frame.end, crc: head.crc, nextNumber: head.number + 1 }
    this.#listener.frame({ frame, file, sequence, version: header.version })
  }

  /** No valid frame follows the last one: decides between a torn write and a truncated file. */
  async #checkTail(
    segment: IntactSegment,
    last: Frame | undefined,
  ): Promise<RecoveredTail | undefined> {
    const { reader, header, file, unreadable } = segment
    const point = this.#point as ChainPoint
    const bad = this.#pendingLoss
    if (last === undefined) {
      this.#pendingLoss = { file, offset: point.end, what: bad?.what ?? 'no checkpoint' }
      return undefined
    }
    const tornUntil = await reader.endOfContent(point.end)
    // A frame is started only when the previous one is durable with its preallocated zeros. A
    // shorter file has therefore been truncated.
    const settled = tornUntil > point.end ? point.end : last.offset
    const sizeMin = preallocatedSize(settled, header.growthBytes)
    const isUnreadable = unreadable.offset >= 0 && unreadable.offset + pageBytes > point.end
    if (isUnreadable) this.#pendingLoss = { file, offset: unreadable.offset, what: unreadable.what }
    else if (reader.size < sizeMin) {
      const what = `the file was cut; it had at least ${sizeMin} bytes`
      this.#pendingLoss = { file, offset: reader.size, what }
    } else if (bad?.isForeign !== true) this.#pendingLoss = undefined
    const lastFrame = { offset: last.offset, bytes: new Uint8Array(last.bytes) }
    return { header, point, lastFrame, size: reader.size, tornUntil }
  }
}

/**
 * Returns the minimum size of a segment once a frame that ends at `end` is durable. Half a growth
 * step is always kept free, so a frame up to that size fits into space that was already durable. A
 * file that ends within or right after such a frame has therefore been truncated.
 */
export function preallocatedSize(end: number, growthBytes: number): number {
  if (growthBytes === 0) return end
  return Math.ceil((end + growthBytes / 2) / growthBytes) * growthBytes
}
