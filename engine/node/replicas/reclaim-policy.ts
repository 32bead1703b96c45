// Decides when a node compacts its storage to give space back. This file does no I/O.
//   SPACE-5. A node with enough space compacts only after its data has shrunk. Under a steady load,
//       in which new tasks replace old ones, LevelDB's own merges are enough and are cheaper.

export const reclaimLimits = {
  /** The data must shrink by this share and by this many bytes. */
  shrinkShareMin: 0.1,
  shrinkBytesMin: 1 << 20,
  /** On a full disk, any deletion is worth a pass, and so are this many rewritten bytes. */
  writtenBytesMin: 256 << 10,
  /** The rest after a pass is this many times as long as the pass, within the two bounds. */
  restPerPass: 4,
  restMsMin: 30_000,
  restMsMax: 300_000,
  restMsIfFull: 5_000,
} as const

export interface StorageSample {
  readonly nowMs: number
  /** The estimated size of the stored tasks. */
  readonly liveBytes: number
  /** The bytes that were written to the state store since the node started. */
  readonly writtenBytes: number
  readonly isFull: boolean
}

export class ReclaimPolicy {
  /** The largest size of the data since the last pass began. */
  #liveBytesMax = 0
  /** Nothing is known about the garbage of earlier processes, so a full disk gets a first pass. */
  #writtenAtPass = Number.NEGATIVE_INFINITY
  #endedMs = Number.NEGATIVE_INFINITY
  #restMs = 0

  /** Takes a sample, and returns whether a pass should begin. */
  observe({ nowMs, liveBytes, writtenBytes, isFull }: StorageSample): boolean {
    const { shrinkShareMin, shrinkBytesMin, writtenBytesMin, restMsIfFull } = reclaimLimits
    this.#liveBytesMax = Math.max(this.#liveBytesMax, liveBytes)
    // The cost of a pass follows the data that remains, and so does the rest before it.
    const remainingShare = liveBytes / Math.max(1, this.#liveBytesMax)
    const restMs = Math.max(this.#restMs * remainingShare, reclaimLimits.restMsMin)
    if (nowMs - this.#endedMs < (isFull ? restMsIfFull : restMs)) return false
    const shrunkBytes = this.#liveBytesMax - liveBytes
    if (isFull) return shrunkBytes > 0 || writtenBytes - this.#writtenAtPass >= writtenBytesMin
    return shrunkBytes >= Math.max(shrinkBytesMin, this.#liveBytesMax * shrinkShareMin)
  }

  /** Records a pass. Tasks that were deleted after its `start` count towards the next one. */
  recordPass(start: StorageSample, endedMs: number): void {
    const { restPerPass, restMsMax } = reclaimLimits
    this.#liveBytesMax = start.liveBytes
    this.#writtenAtPass = start.writtenBytes
    this.#endedMs = endedMs
    this.#restMs = Math.min((endedMs - start.nowMs) * restPerPass, restMsMax)
  }
}
