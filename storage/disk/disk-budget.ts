// The arithmetic of disk space: how large the storage files may grow, and how much free space a
// node needs in order to keep running. This file does no I/O.
//
// LevelDB frees space only by writing new tables before it deletes the old ones, so even deleting
// needs free space. From the top down, the last of a disk is used like this:
//
//   margin      takes the writes that were accepted before every node learnt of the shortage
//   merge room  takes the output of LevelDB's largest merge
//   reserve     is a file that the node deletes if it cannot start otherwise (data-disk.ts)
//
// A fast producer could fill the margin between two measurements. So nodes also count the bytes that
// they accept against the *room* of a disk, which is all that it has above the merge room.
//
//   SPACE-1. Each amount has a fixed upper bound. A disk with `ampleBytes` free is never full,
//       however large it is and however much it holds.

const mebibyte = 2 ** 20

/** A disk with this much free space needs no closer look (SPACE-1). */
export const ampleBytes: number = 2048 * mebibyte

export interface FileSizes {
  /**
   * The size of LevelDB's memtable. Each new table is merged with up to 100 MB of others, so a few
   * large ones cost less than many small ones. After a crash this much is replayed from the log.
   */
  readonly writeBufferBytes: number
  /** If this is set, the memtable has this size instead while the disk has room (SPACE-7). */
  readonly largeWriteBufferBytes?: number
  readonly tableBytes: number
  /** The size of a segment of the write-ahead log. */
  readonly segmentBytes: number
}

/** Chooses the file sizes for a file system. They are the same for all of 8 GiB or more. */
export function chooseFileSizes(totalBytes: number): FileSizes {
  const share = (divisor: number): number =>
    Math.max(mebibyte, Math.floor(Math.min(totalBytes, 8192 * mebibyte) / divisor))
  return { writeBufferBytes: share(64), tableBytes: share(512), segmentBytes: share(128) }
}

/** The bound for memory is 7 GiB, because a machine with 8 GiB reports somewhat less. */
const largeWriteBufferNeeds = { memoryBytes: 7168 * mebibyte, freeBytes: 16_384 * mebibyte }

/**
 * Doubles the memtable if the machine has memory and space to spare. Under a steady load, LevelDB
 * rewrites most of the store for each memtable, so this halves the work of its merges.
 */
export function enlargeWriteBuffer(
  sizes: FileSizes,
  machine: { readonly memoryBytes: number; readonly freeBytes: number },
): FileSizes {
  const { memoryBytes, freeBytes } = largeWriteBufferNeeds
  if (machine.memoryBytes < memoryBytes || machine.freeBytes < freeBytes) return sizes
  return { ...sizes, largeWriteBufferBytes: 2 * sizes.writeBufferBytes }
}

export interface DiskBudget {
  readonly marginBytes: number
  readonly mergeBytes: number
  readonly reserveBytes: number
}

/** Computes the budget of a state store of `stateBytes` on a file system of `totalBytes`. */
export function computeDiskBudget(totalBytes: number, stateBytes: number): DiskBudget {
  // LevelDB merges four tables of level 0 with the 10 MiB of level 1, and may write out a fifth
  // meanwhile. No merge writes more than the store holds.
  const largestMergeBytes = 5 * chooseFileSizes(totalBytes).writeBufferBytes + 10 * mebibyte
  return {
    marginBytes: Math.floor(Math.min(totalBytes / 8, 128 * mebibyte)),
    mergeBytes: Math.min(stateBytes, largestMergeBytes),
    reserveBytes: Math.floor(Math.min(totalBytes / 6, stateBytes + 4 * mebibyte, 384 * mebibyte)),
  }
}

/**
 * Returns whether the disk is too full for new work. `spareBytes` is the free space plus the size
 * of the reserve file, so new work cannot use up a reserve that was just deleted. A full disk stays
 * full a little longer, because its free space varies with every merge.
 */
export function isTooFull(budget: DiskBudget, spareBytes: number, wasFull: boolean): boolean {
  const { marginBytes, mergeBytes, reserveBytes } = budget
  return spareBytes < reserveBytes + mergeBytes + marginBytes * (wasFull ? 1.5 : 1)
}

/**
 * Accepted bytes can take this many times their size: in the write-ahead log, in the state store,
 * in the output of a merge, and in the reserve, which grows with the store.
 */
const copiesMax = 4

export interface DiskLevel {
  readonly freeBytes: number
  /** The size of the reserve file. */
  readonly reservedBytes: number
  /** The size of the changed records that are in the log, but not yet in the state store. */
  readonly unflushedBytes: number
}

/** Computes how many bytes of new work the disk can take before LevelDB could no longer merge. */
export function computeRoomBytes(budget: DiskBudget, level: DiskLevel): number {
  const owedToReserveBytes = Math.max(0, budget.reserveBytes - level.reservedBytes)
  const owedToFlushesBytes = (copiesMax - 1) * level.unflushedBytes
  const leftBytes = level.freeBytes - budget.mergeBytes - owedToReserveBytes - owedToFlushesBytes
  return Math.max(0, Math.floor(leftBytes / copiesMax))
}

/**
 * Computes the free space below which the operator is warned. It comes long before the disk is
 * full, because a replica that is being rebuilt needs space next to the old one.
 */
export function computeWantedFreeBytes(usedBytes: number): number {
  return Math.max(1024 * mebibyte, usedBytes)
}
