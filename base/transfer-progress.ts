// How far a backup or a snapshot has come, and how long the rest will take.

export interface TransferProgress {
  readonly doneBytes: number
  /** An estimate, or 0 if there is none yet. */
  readonly totalBytes: number
  /** The time that the rest takes at the average rate so far, if that can be estimated. */
  readonly leftMs?: number
  /** True if the bytes are those of a received snapshot, which its replica is installing. */
  readonly installing?: boolean
}

export function estimateProgress(
  doneBytes: number,
  estimatedBytes: number,
  elapsedMs: number,
): TransferProgress {
  const totalBytes = estimatedBytes > 0 ? Math.max(doneBytes, Math.round(estimatedBytes)) : 0
  if (doneBytes === 0 || totalBytes === 0) return { doneBytes, totalBytes }
  const leftMs = Math.round((Math.max(0, elapsedMs) * (totalBytes - doneBytes)) / doneBytes)
  return { doneBytes, totalBytes, leftMs }
}

/** Estimates a whole from the bytes of a share of it. Returns 0 if the share is unknown. */
export function extrapolateBytes(bytes: number, share = 0): number {
  return share > 0 ? Math.round(bytes / share) : 0
}
