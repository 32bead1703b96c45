// The catalog record of the backup schedule: what it has done, for whichever node leads next.

import { Packr } from 'msgpackr'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceChange } from './resource-table.ts'

/** The property names are a stored format. */
export interface BackupSchedule {
  /** Random. It marks the backups that retention may delete. */
  readonly scheduleId: string
  /** The last due time that needs no further backup. */
  readonly doneDueMs: number
  /** The backup under way. */
  readonly running?: { readonly backupId: string; readonly dueMs: number } | undefined
  /** The last backup that has ended, in whichever way; '' at first. */
  readonly endedId: string
  readonly endedMs: number
  /** The last backup that succeeded; '' at first. */
  readonly succeededId: string
  readonly succeededMs: number
  /** Since the last success. */
  readonly consecutiveFailures: number
  /** Of backups and of their retention, ever. */
  readonly failureCount: number
}

export interface BackupScheduleRecord extends BackupSchedule {
  /** 0: not stored yet. */
  readonly version: number
}

const recordKey = 'cluster'
const packr = new Packr({ useRecords: false })

/** Undefined: no scheduled backup was ever begun. */
export function backupScheduleOf(table: ResourceReader): BackupScheduleRecord | undefined {
  const record = table.get('backupSchedule', recordKey)
  if (record === undefined) return undefined
  const [, schedule] = packr.unpack(record.value) as [1, BackupSchedule]
  return { ...schedule, version: record.version }
}

/** Conditional on `version`. */
export function putBackupSchedule({ version, ...schedule }: BackupScheduleRecord): ResourceChange {
  const value = packr.pack([1, schedule])
  return { kind: 'backupSchedule', key: recordKey, expected: version || 'absent', value }
}
