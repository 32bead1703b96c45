// The durable-end marker: a file that records the last durable frame (write) of the write-ahead
// log, and the last frame of each Raft group. Updates alternate between its two slots.
//
// The end of a log looks the same whether a crash tore an unacknowledged round or the disk lost
// acknowledged ones. The marker tells them apart: it is written after the rounds, so it names only
// durable frames. A log without it is still valid, but its end cannot be verified.
//   slot = "SCHEDROL", version u32 (1), frame u64, its CRC u32, count u32, rows, CRC-32 of all that
//   row  = group u32, frame u64

import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { raftGroupId, type RaftGroupId } from '#base/brand'
import { type FilePort, isLost, type OpenFile } from '../disk/files.ts'
import { WalFieldReader, WalFieldWriter, DecodeError } from './wal-bytes.ts'
import type { Trail } from './wal-format.ts'

export const endMarkerName = 'roll-call' // released name

const magic = Buffer.from('SCHEDROL', 'latin1')
const version = 1
const headBytes = 28
const rowBytes = 12
/** Where the second slot begins. */
export const endMarkerSlotBytes = 8 * 1024
/** With more Raft groups than this, the marker records only the end of the log. */
export const endMarkerRaftGroupsMax: number = Math.floor(
  (endMarkerSlotBytes - headBytes - 4) / rowBytes,
)

export interface EndMarker {
  /** The number of the last durable frame. */
  readonly number: number
  readonly crc: number
  /** The last frame of each Raft group, or undefined if there are too many of them. */
  readonly frames: Trail | undefined
}

/** Reads the newer valid slot. Returns undefined if the file is missing or unreadable. */
export async function readEndMarker(
  files: FilePort,
  directory: string,
): Promise<{ readonly latest: EndMarker; readonly slot: 0 | 1 } | undefined> {
  const bytes = await readWhole(files, join(directory, endMarkerName))
  if (bytes === undefined) return undefined
  const first = decode(bytes.subarray(0, endMarkerSlotBytes))
  const second = decode(bytes.subarray(endMarkerSlotBytes))
  if (first === undefined && second === undefined) return undefined
  if (second === undefined || (first !== undefined && first.number >= second.number)) {
    return { latest: first as EndMarker, slot: 0 }
  }
  return { latest: second, slot: 1 }
}

export class EndMarkerFile {
  readonly #file: OpenFile
  #nextSlot: 0 | 1

  private constructor(file: OpenFile, nextSlot: 0 | 1) {
    this.#file = file
    this.#nextSlot = nextSlot
  }

  /** Opens a readable marker file, or else creates one with the content of `now()`. */
  static async open(
    files: FilePort,
    directory: string,
    now: () => EndMarker,
  ): Promise<EndMarkerFile> {
    const path = join(directory, endMarkerName)
    const found = await readEndMarker(files, directory)
    if (found !== undefined) {
      return new EndMarkerFile(await files.open(path, 'update'), found.slot === 0 ? 1 : 0)
    }
    const fresh = new EndMarkerFile(await files.open(`${path}.new`, 'create'), 0)
    try {
      await fresh.write(now())
      await files.rename(`${path}.new`, path)
      await files.syncDirectory(directory)
    } catch (error) {
      await fresh.close()
      throw error
    }
    return fresh
  }

  /**
   * Writes the marker durably. The slot with the previous marker is untouched, in case of a crash.
   */
  async write(endMarker: EndMarker): Promise<void> {
    const slot = this.#nextSlot
    this.#nextSlot = slot === 0 ? 1 : 0
    await this.#file.writeDurably([encode(endMarker)], slot * endMarkerSlotBytes)
  }

  async close(): Promise<void> {
    await this.#file.close()
  }
}

function encode({ number, crc, frames }: EndMarker): Uint8Array {
  const rows: Trail =
    frames !== undefined && frames.size <= endMarkerRaftGroupsMax ? frames : new Map()
  const writer = new WalFieldWriter(headBytes + rows.size * rowBytes + 4)
  writer.raw(magic)
  writer.u32(version)
  writer.u64(number)
  writer.u32(crc)
  writer.u32(rows.size === frames?.size ? rows.size : noRows)
  for (const [group, frame] of rows) {
    writer.u32(group)
    writer.u64(frame)
  }
  writer.u32(crc32(writer.bytes.subarray(0, writer.length)))
  return writer.bytes.subarray(0, writer.length)
}

/** This value replaces the count when the rows are omitted. */
const noRows = 0xffff_ffff

function decode(slot: Uint8Array): EndMarker | undefined {
  try {
    const reader = new WalFieldReader(slot)
    if (!magic.equals(reader.raw(8)) || reader.u32() !== version) return undefined
    const number = reader.u64()
    const crc = reader.u32()
    const count = reader.u32()
    if (count !== noRows && count > endMarkerRaftGroupsMax) return undefined
    const frames = new Map<RaftGroupId, number>()
    const rowCount = count === noRows ? 0 : count
    for (let i = 0; i < rowCount; i += 1) {
      frames.set(raftGroupId(reader.u32()), reader.u64())
    }
    const end = reader.position
    if (reader.u32() !== crc32(slot.subarray(0, end))) return undefined
    return { number, crc, frames: count === noRows ? undefined : frames }
  } catch (error) {
    if (error instanceof DecodeError) return undefined
    throw error
  }
}

async function readWhole(files: FilePort, path: string): Promise<Uint8Array | undefined> {
  let file: OpenFile | undefined
  try {
    file = await files.open(path, 'read')
    const bytes = new Uint8Array(Math.min(await file.size(), 2 * endMarkerSlotBytes))
    return bytes.subarray(0, await file.read(bytes, 0))
  } catch (error) {
    if (!isLost(error)) throw error
    // The file is missing or unreadable, so the log is verified without the marker.
    return undefined
  } finally {
    await file?.close()
  }
}
