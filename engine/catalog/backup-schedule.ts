// The replicated record of the backup schedule's progress. It lets the next leader of the metadata
// group continue where the previous one stopped.

import { Packr } from 'msgpackr'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceChange } from './resource-table.ts'

/** The schedule's progress. The property names are a stored format. */
export interface BackupSchedule {
  /** A random id. It marks this schedule's backups, the only ones that retention may delete. */
  readonly scheduleId: string
  /** The latest scheduled time that has been handled and needs no further backup. */
  readonly doneDueMs: number
  /** The backup under way. */
  readonly running?: { readonly backupId: string; readonly dueMs: number } | undefined
  /** The last backup that has ended, successfully or not, or '' if none has. */
  readonly endedId: string
  readonly endedMs: number
  /** The last backup that succeeded, or '' if none has. */
  readonly succeededId: string
  readonly succeededMs: number
  /** The number of failed backups since the last success. */
  readonly consecutiveFailures: number
  /** The total number of failures, both of backups and of deleting old ones. */
  readonly failureCount: number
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
