// The replicated record of the backup schedule's progress. It lets the next leader of the metadata
// group continue where the previous one stopped.

import { Packr } from 'msgpackr'
import { hash53 } from '#engine/kernel/hash'
import type { RecoveryStamp } from '#engine/kernel/recovery-stamp'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceChange } from './resource-table.ts'

/** The schedule's progress. The property names are a stored format. */
export interface BackupSchedule {
  /** A random id. It marks this schedule's backups, the only ones that retention may delete. */
  readonly scheduleId: string
  /** The latest scheduled time that has been handled and needs no further backup. */
  readonly doneDueMs: number
  /** The backup under way. */
  readonly running?: RunningBackup | undefined
  /** The last backup that has ended, successfully or not, or '' if none has. */
  readonly endedId: string
  readonly endedMs: number
  /** The last backup that succeeded, or '' if none has. */
  readonly succeededId: string
  readonly succeededMs: number
  /** The number of failed backups since the last success. */
  readonly consecutiveFailures: number
  /** The total number of failed backups, failed deletions of old ones, and broken chains. */
  readonly failureCount: number
  // A record that version 0.6.0 has written lacks the remaining properties.
  /** Why the last backup failed, if it did. */
  readonly lastError?: string | undefined
  /** Where the last successful backup went, as `describeDestination` puts it. */
  readonly destination?: string | undefined
  /** The location of the last successful backup. It may be outdated if 0.7.0 made that backup. */
  readonly location?: string | undefined
  /** True if an operator may have fixed a failure, so the next backup skips its backoff. */
  readonly isRetryAsked?: boolean | undefined
  /** The last time that a check found a backup or its archive unusable (BACKUP-21). */
  readonly lastBreak?: ChainBreak | undefined
  /** Describes the newest recovery file that any machine of the cluster has written. */
  readonly recoveryStamp?: RecoveryStamp | undefined
}

interface RunningBackup {
  readonly backupId: string
  readonly dueMs: number
  readonly destination?: string
}

export interface ChainBreak {
  /** The backup whose chain is broken. While it is the last successful one, a new one is owed. */
  readonly backupId: string
  readonly reason: string
  readonly atMs: number
  /** The newest moment that the broken chain can still restore, or 0 if there is none. */
  readonly restorableMs: number
  /** The number of chains that have broken in quick succession, including this one. */
  readonly count: number
}

/**
 * Identifies the settings under which a chain is written. When one of them changes, the last backup
 * no longer gives what the configuration promises.
 */
export function describeDestination(settings: {
  readonly location?: string | undefined
  readonly encryptTo: readonly string[]
  readonly continuous: boolean
}): string {
  const { location = '', encryptTo, continuous } = settings
  const parts = [location.replace(/\/+$/, ''), continuous, ...new Set(encryptTo.toSorted())]
  return hash53(parts.join('\n')).toString(36)
}

export interface BackupScheduleRecord extends BackupSchedule {
  /** The record's version, or 0 if it is not stored yet. */
  readonly version: number
}

const recordKey = 'cluster'
const packr = new Packr({ useRecords: false })

/** Reads the record. Returns undefined if no scheduled backup was ever started. */
export function readBackupSchedule(table: ResourceReader): BackupScheduleRecord | undefined {
  const record = table.get('backupSchedule', recordKey)
  if (record === undefined) return undefined
  const [, schedule] = packr.unpack(record.value) as [1, BackupSchedule]
  return { ...schedule, version: record.version }
}

/** Builds the change that stores the record, provided that its `version` is still current. */
export function putBackupSchedule({ version, ...schedule }: BackupScheduleRecord): ResourceChange {
  const value = packr.pack([1, schedule])
  return { kind: 'backupSchedule', key: recordKey, expected: version || 'absent', value }
}
