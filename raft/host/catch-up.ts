// What a leader remembers about a follower that it sends a snapshot. That follower next needs every
// entry that was appended meanwhile. If the leader dropped them, it would have to send another
// snapshot, and under a steady load that one would be outdated too.
//   HOST-13. No fixed time limits how long those entries are retained. They are given up only when
//       they pass a limit in bytes, or the follower is silent for longer than its install can take.

import type { LogIndex } from '#base/brand'
import { estimateProgress, extrapolateBytes, type TransferProgress } from '#base/transfer-progress'
import type { SnapshotCut } from './ports.ts'

/** A follower answers nothing while it installs. It gets this long, and more for each byte. */
const silenceMsMin = 120_000
/** A megabyte a second is far less than any usable node installs. */
const installedBytesPerMsMin = 1_000

export class CatchUp {
  /** The last log index that the snapshot includes. */
  readonly index: LogIndex
  readonly #startedMs: number
  /** The snapshot, while it is being sent. */
  #cut: SnapshotCut | undefined
  #heardMs: number
  #sentBytes = 0
  #sentChunks = 0

  constructor(cut: SnapshotCut, nowMs: number) {
    this.index = cut.meta.index
    this.#cut = cut
    this.#startedMs = nowMs
    this.#heardMs = nowMs
  }

  /** Counts a chunk, unless it was sent before the connection broke. */
  noteSent(position: number, bytes: number): void {
    if (position < this.#sentChunks) return
    this.#sentChunks = position + 1
    this.#sentBytes += bytes
  }

  /** Even a stream that has failed may have arrived, and only its answer was lost. */
  noteStreamEnded(nowMs: number): void {
    this.#cut = undefined
    this.noteHeard(nowMs)
  }

  noteHeard(nowMs: number): void {
    this.#heardMs = nowMs
  }

  isAbandoned(nowMs: number): boolean {
    const silenceMsMax = silenceMsMin + this.#sentBytes / installedBytesPerMsMin
    return this.#cut === undefined && nowMs - this.#heardMs >= silenceMsMax
  }

  /** Returns the progress of the stream, or undefined once it has ended. */
  measure(nowMs: number): TransferProgress | undefined {
    if (this.#cut === undefined) return undefined
    const totalBytes = extrapolateBytes(this.#sentBytes, this.#cut.readShare)
    return estimateProgress(this.#sentBytes, totalBytes, nowMs - this.#startedMs)
  }
}
