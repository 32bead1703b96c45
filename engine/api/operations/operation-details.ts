// What the API stores in an operation's request when it accepts a backup, a scrub or a rewind. The
// operation's step reads it back, possibly on another node and after an upgrade.

import type { Fingerprints } from '#engine/kernel/recovery-stamp'

/** The property names are a stored format. The optional ones need feature level 7. */
export interface BackupDetails {
  readonly location: string
  readonly backupId: string
  readonly bytesPerSecond: number
  readonly createdMs: number
  readonly verifies: boolean
  readonly scheduleId?: string
  readonly recipients?: readonly string[]
  readonly keyFingerprints?: Fingerprints
  /**
   * Whether stand-ins use their own file names (BACKUP-12). This is false or unset only in a backup
   * that was begun at the level of 0.1.0.
   */
  readonly namesStandIns?: boolean
}

export interface ScrubDetails {
  readonly nodes: readonly number[]
  /** The id by which the nodes recognise this scrub when they are polled. */
  readonly job: string
}

export interface RewindDetails {
  /** Each shard's id and its clock when the operation was accepted. */
  readonly clocks: readonly (readonly [shard: number, clockMs: number])[]
  readonly movesDelays: boolean
}
