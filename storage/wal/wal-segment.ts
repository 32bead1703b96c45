// The writer of the WAL's active segment. A segment gets its name only when header, checkpoint and
// first zeros are durable, so a named segment with a bad header is damage, never a crash.
//
// Space is preallocated as zeros, so most writes change no file size and skip the file system's
// journal. That saves about a quarter of a small write's time, whatever the size of the steps.

import { join } from 'node:path'
import type { FilePort, OpenFile } from '../disk/files.ts'
import {
  type ChainPoint,
  encodeSegmentHeader,
  type FrameEncoder,
  type FrameType,
  type SegmentHeader,
  segmentName,
} from './wal-format.ts'
import { preallocatedSize, type RecoveredSegment, type RecoveredTail } from './wal-scan.ts'

/** Suffix of a segment that is still being created. */
export const unfinishedSuffix = '.new'

const zeros = Buffer.alloc(256 * 1024)

interface Location {
  readonly files: FilePort
  readonly directory: string
}

export class SegmentWriter {
  readonly #file: OpenFile
  readonly header: SegmentHeader
  #point: ChainPoint
  /** The file has this size; from `point.end` on it is zeros. */
  #preallocatedUntil: number

  private constructor(file: OpenFile, header: SegmentHeader, point: ChainPoint, size: number) {
    this.#file = file
    this.header = header
    this.#point = point
    this.#preallocatedUntil = size
  }

  /** Creates a segment durably. `fill` appends its first frames, starting with a checkpoint. */
  static async create(
    location: Location,
    header: SegmentHeader,
    fill: (writer: SegmentWriter) => Promise<void>,
  ): Promise<SegmentWriter> {
    const path = join(location.directory, segmentName(header.sequence))
    const file = await location.files.open(path + unfinishedSuffix, 'create')
    const headerBytes = encodeSegmentHeader(header)
    const start = { ...header.previous, end: headerBytes.length }
    const writer = new SegmentWriter(file, header, start, headerBytes.length)
    try {
      await file.write([headerBytes], 0)
      await fill(writer)
      await file.sync()
      await location.files.rename(path + unfinishedSuffix, path)
      await location.files.syncDirectory(location.directory)
    } catch (error) {
      await file.close()
      throw error
    }
    return writer
  }

  /**
   * Reopens the segment after a restart. Its last frame, and only that (HOST-2), may exist in the
   * page cache alone: never synced, or synced without success. So that frame is rewritten, a torn
   * remainder zeroed, and both are synced before anything is reported as durable (PITFALL-20).
   */
  static async resume(location: Location, tail: RecoveredTail): Promise<SegmentWriter> {
    const { header, lastFrame, point } = tail
    await location.files.syncDirectory(location.directory)
    const file = await location.files.open(
      join(location.directory, segmentName(header.sequence)),
      'update',
    )
    const until = Math.max(tail.tornUntil, preallocatedSize(point.end, header.growthBytes))
    await file.write([lastFrame.bytes, ...zeroPieces(until - point.end)], lastFrame.offset)
    await file.datasync()
    return new SegmentWriter(file, header, point, Math.max(until, tail.size))
  }

  get point(): ChainPoint {
    return this.#point
  }
  /** Whether the segment has any frame after its initial checkpoint. */
  get hasRounds(): boolean {
    return this.#point.nextNumber > this.header.previous.nextNumber + 1
  }

  /** Appends the frame in `encoder`; durable when it resolves. */
  append(encoder: FrameEncoder, type: FrameType): Promise<void> {
    const file = this.#file
    return this.#append(encoder, type, (buffers, offset) => file.writeDurably(buffers, offset))
  }

  /** Closes the segment and describes it for the reclaimer. */
  async seal(): Promise<RecoveredSegment> {
    await this.#file.close()
    const { sequence, version, mark } = this.header
    return { sequence, version, mark, end: this.#point.end }
  }

  /** Appends a frame without syncing. Use it only within `create`, which syncs at the end. */
  appendUnsynced(encoder: FrameEncoder, type: FrameType): Promise<void> {
    const file = this.#file
    return this.#append(encoder, type, (buffers, offset) => file.write(buffers, offset))
  }

  async #append(encoder: FrameEncoder, type: FrameType, write: OpenFile['write']): Promise<void> {
    const { end: offset, crc: previousCrc, nextNumber: number } = this.#point
    const end = offset + encoder.bytes
    const frame = encoder.finish({ mark: this.header.mark, previousCrc, number, type })
    const until = preallocatedSize(end, this.header.growthBytes)
    if (until <= this.#preallocatedUntil) await write(frame.buffers, offset)
    else {
      await write([...frame.buffers, ...zeroPieces(until - end)], offset)
      this.#preallocatedUntil = until
    }
    this.#point = { end, crc: frame.crc, nextNumber: number + 1 }
  }
}

function zeroPieces(count: number): readonly Uint8Array[] {
  const pieces: Uint8Array[] = []
  for (let left = count; left > 0; left -= zeros.length) {
    pieces.push(left < zeros.length ? zeros.subarray(0, left) : zeros)
  }
  return pieces
}
