// Corrupts one frame in the middle of a stopped node's write-ahead log, so that exactly one Raft
// group is damaged.

import { closeSync, openSync, writeSync } from 'node:fs'
import { basename } from 'node:path'
import type { Prng } from '#base/prng'
import { nodeFiles } from '../../../../storage/disk/files.ts'
import { decodeBody, segmentSequence } from '../../../../storage/wal/wal-format.ts'
import { raftGroupsOf } from '../../../../storage/wal/wal-parts.ts'
import { type FoundFrame, scanLog } from '../../../../storage/wal/wal-scan.ts'

/** The last frames are spared, because damage there looks like an unacknowledged, torn write. */
const lastFramesLeft = 2

/** Flips a bit in a frame that holds only this Raft group. Returns undefined if there is none. */
export async function corruptFrame(
  directory: string,
  { group, prng }: { readonly group: number; readonly prng: Prng },
): Promise<string | undefined> {
  const frames: FoundFrame[] = []
  const sequences = (await nodeFiles.list(directory))
    .map(segmentSequence)
    .filter((sequence) => sequence !== undefined)
    .sort((a, b) => a - b)
  const place = { files: nodeFiles, directory }
  await scanLog(place, sequences, {
    frame: (found) => frames.push(found),
    lost: () => {},
    contradiction: () => {},
  })
  const own = frames.slice(0, -lastFramesLeft).filter(({ frame, version }) => {
    const groups = raftGroupsOf(decodeBody(frame.head, frame.bytes, version).parts)
    return groups.length === 1 && groups[0] === group
  })
  if (own.length === 0) return undefined
  const { frame, file } = prng.pick(own)
  const at = prng.range(0, frame.bytes.length)
  const handle = openSync(file, 'r+')
  try {
    const changed = Buffer.of((frame.bytes[at] ?? 0) ^ (1 << prng.range(0, 8)))
    writeSync(handle, changed, 0, 1, frame.offset + at)
  } finally {
    closeSync(handle)
  }
  return `a bit in a frame of shard ${group} in ${basename(file)}`
}
