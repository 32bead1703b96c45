// Quarantines a damaged write-ahead log. It copies the intact Raft groups into a new segment, from
// which the log restarts, and renames the old segments. Those are kept for inspection and never
// read again.
//   STORAGE-20. A crash at any step leaves either the unchanged damaged log, or the new segment
//       beside the old files. Giving the new segment its final name is the commit point. The next
//       opening continues from there and finds the same Raft groups.

import { join } from 'node:path'
import type { Entry } from '#raft/core'
import type { RecoveredRaftGroup } from '#raft/host/ports'
import type { FilePort } from '../disk/files.ts'
import { formatVersion, FrameEncoder, type SegmentHeader, segmentName } from './wal-format.ts'
import { type Recovery, listSegmentNumbers } from './wal-recovery.ts'
import { SegmentWriter } from './wal-segment.ts'

/** Suffix of a quarantined segment. */
export const damagedSuffix = '.damaged'

/** The payload bytes per frame when intact Raft groups are copied. */
const copyBytesPerFrame = 1024 * 1024

export interface QuarantineOptions {
  readonly files: FilePort
  readonly directory: string
  readonly growthBytes: number
  readonly inlineBytesMax: number
  readonly newMark: () => number
}

/** Writes the new first segment and quarantines all others. Recover the log again afterwards. */
export async function restartLog(place: QuarantineOptions, recovery: Recovery): Promise<void> {
  const { files, directory } = place
  const old = await listSegmentNumbers(files, directory, '')
  const aside = await listSegmentNumbers(files, directory, damagedSuffix)
  const sequence = Math.max(0, ...old, ...aside) + 1
  const nextNumber = Math.max(recovery.nextNumber, (recovery.endMarker?.number ?? 0) + 1)
  // `end` 0 in any segment but the first marks a restart of the log.
  const previous = { end: 0, crc: 0, nextNumber }
  const { growthBytes } = place
  const mark = place.newMark()
  const header: SegmentHeader = { version: formatVersion, mark, sequence, previous, growthBytes }
  const writer = await SegmentWriter.create(place, header, (segment) =>
    writeIntactRaftGroups(segment, recovery, place.inlineBytesMax),
  )
  await writer.seal()
  await moveToQuarantine(files, directory, old)
}

/**
 * Renames segments so that recovery ignores them. After a crash, the next opening does the rest.
 */
export async function moveToQuarantine(
  files: FilePort,
  directory: string,
  sequences: readonly number[],
): Promise<void> {
  for (const sequence of sequences) {
    const path = join(directory, segmentName(sequence))
    await files.rename(path, path + damagedSuffix)
  }
  if (sequences.length > 0) await files.syncDirectory(directory)
}

async function writeIntactRaftGroups(
  segment: SegmentWriter,
  { ledger, groups }: Recovery,
  inlineBytesMax: number,
): Promise<void> {
  const encoder = new FrameEncoder(inlineBytesMax)
  encoder.encode(ledger.checkpoint(), ledger.fullTrail())
  await segment.appendUnsynced(encoder, 'checkpoint')
  for (const { group, entries } of splitIntoFrames(groups)) {
    encoder.encode([{ type: 'copied', group, entries }], ledger.buildTrail([group]))
    ledger.noteFrame([group], segment.point.nextNumber)
    await segment.appendUnsynced(encoder, 'round')
  }
}

function* splitIntoFrames(
  groups: readonly RecoveredRaftGroup[],
): Generator<Pick<RecoveredRaftGroup, 'group' | 'entries'>> {
  for (const { group, entries } of groups) {
    let run: Entry[] = []
    let bytes = 0
    for (const entry of entries) {
      run.push(entry)
      bytes += entry.payload.length
      if (bytes < copyBytesPerFrame) continue
      yield { group, entries: run }
      run = []
      bytes = 0
    }
    if (run.length > 0) yield { group, entries: run }
  }
}
