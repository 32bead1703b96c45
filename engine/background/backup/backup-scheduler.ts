// A background job of the metadata group's leader. It starts scheduled backups when they are due,
// records how they ended and deletes old ones. Each backup runs as a long-running operation
// (backup-steps.ts).
//   BACKUP-15. Each due time gets one successful backup. The new operation and the schedule's
//       record are committed together, and only if the record's version is unchanged.
//   BACKUP-16. If a due time was missed or its backup failed, one backup runs later to catch up.
//
// An extra backup is taken when the last one is no longer enough: its archive has a gap, a check
// has found it broken (backup-checker.ts), or the location or the encryption keys have changed.

import { drawHex } from '#base/prng'
import {
  type BackupScheduleRecord,
  describeDestination,
  readBackupSchedule,
  putBackupSchedule,
} from '#engine/catalog/backup-schedule'
import { decodeOperation, hasEnded } from '#engine/catalog/operation-record'
import { buildRemovals } from '#engine/catalog/resource-table'
import { formatBackupId, noteMoved } from '#engine/cluster/backup/backup-folder'
import type { OpenStore } from '#engine/cluster/backup/open-store'
import { pruneBackups } from '#engine/cluster/backup/retention'
import { type BackgroundJob, retryAtNextRun } from '#engine/kernel/background/scheduler'
import { type BackupConfig, parseConfiguredMs } from '#engine/kernel/backup-config'
import type { Fingerprints } from '#engine/kernel/recovery-stamp'
import { startOperation } from '#engine/api/operations/operation-service'
import type { ResourceContext } from '#engine/api/request/context'
import { messageOf } from '#engine/api/service/errors'
import { createLeaderJob, type LeaderJobContext, tryChange } from '#engine/api/service/leader-job'
import { shortenReason } from './backup-jobs.ts'
import type { BackupDetails } from '#engine/api/operations/operation-details'

const roundIntervalMs = 500
const writeTimeoutMs = 5_000
/**
 * The delay after a failed backup. It doubles with each further failure, and never exceeds the
 * schedule's interval.
 */
const retryDelayMsMin = 30_000
const retryDelayMsMax = 30 * 60_000
/**
 * The number of finished operations of scheduled backups that are kept. Without this limit,
 * frequent backups would crowd other operations out of the list.
 */
const operationsKeptMax = 20
/** The interval between warnings while no backup can start. */
const warningIntervalMs = 60_000

const kind = 'OPERATION_KIND_BACKUP'

interface Context extends ResourceContext, LeaderJobContext {
  readonly openStore: OpenStore
  /**
   * Returns whether the log archive no longer continues from the last successful backup, so that a
   * new backup is needed as its base (ARCHIVE-5).
   */
  readonly isChainEnded: () => boolean
  readonly keyFingerprints: () => Fingerprints
}

export interface BackupTimes {
  readonly everyMs: number
  readonly offsetMs: number
}

/**
 * Returns the due time for which a backup should start now, if any. Only the latest due time
 * counts, so one backup catches up for all missed ones (BACKUP-16).
 */
export function findDueBackupTime(
  schedule: Pick<
    BackupScheduleRecord,
    'doneDueMs' | 'endedMs' | 'consecutiveFailures' | 'isRetryAsked'
  >,
  { everyMs, offsetMs }: BackupTimes,
  nowMs: number,
): number | undefined {
  const { doneDueMs, endedMs, consecutiveFailures } = schedule
  const dueMs = Math.floor((nowMs - offsetMs) / everyMs) * everyMs + offsetMs
  // An end time far in the future was recorded with a wrong clock, and must not suspend the
  // schedule.
  if (endedMs > nowMs + everyMs) return dueMs
  if (dueMs <= doneDueMs) return undefined
  const waitMs = schedule.isRetryAsked
    ? 0
    : Math.min(computeBackoffMs(consecutiveFailures), everyMs)
  // A backup's id contains its start time in whole seconds, so the next backup must start in a
  // later second.
  const nextSecondMs = (Math.floor(endedMs / 1_000) + 1) * 1_000
  return nowMs >= Math.max(endedMs + waitMs, nextSecondMs) ? dueMs : undefined
}

function computeBackoffMs(failures: number): number {
  return failures === 0 ? 0 : Math.min(retryDelayMsMin * 2 ** (failures - 1), retryDelayMsMax)
}

/**
 * Returns whether the last successful backup must be replaced now, because it is broken or was made
 * with other settings. If every new backup breaks too, as under a lifecycle rule that moves files
 * to cold storage at once, the replacements back off like failures.
 */
export function isReplacementDue(
  schedule: Pick<
    BackupScheduleRecord,
    'succeededId' | 'destination' | 'lastBreak' | 'isRetryAsked'
  >,
  destination: string,
  nowMs: number,
): boolean {
  const { succeededId, lastBreak, isRetryAsked } = schedule
  if ((schedule.destination ?? destination) !== destination) return true
  if (lastBreak?.backupId !== succeededId) return false
  return isRetryAsked === true || nowMs >= lastBreak.atMs + computeBackoffMs(lastBreak.count - 1)
}

export class BackupScheduler {
  private readonly context: Context
  /** Returns the current configuration, which a reload may change at any time. */
  private readonly configOf: () => BackupConfig
  /**
   * The id of the last backup after which this node deleted old backups. It is not replicated, so a
   * new leader prunes once more.
   */
  private prunedAfterId = ''
  private nextWarningMs = 0
  /** Each reload replaces the configuration's object, even if no setting has changed. */
  private seenConfig: BackupConfig
  private hasSeenSuccess = false

  constructor(context: Context, configOf: () => BackupConfig) {
    this.context = context
    this.configOf = configOf
    this.seenConfig = configOf()
  }

  /** Takes note of a completed backup. A manual one shows that its location works again. */
  noteCompleted(backupId: string, location: string): void {
    const running = readBackupSchedule(this.context.store.table)?.running
    if (location === this.config.location && backupId !== running?.backupId) {
      this.hasSeenSuccess = true
    }
  }

  /** Takes note that this node can use the location again, which ends the backoff. */
  noteLocationRecovered(): void {
    this.hasSeenSuccess = true
  }

  private get config(): BackupConfig {
    return this.configOf()
  }

  private get times(): BackupTimes {
    return {
      everyMs: parseConfiguredMs(this.config.every),
      offsetMs: parseConfiguredMs(this.config.offset),
    }
  }

  backgroundJobs(): BackgroundJob[] {
    return [
      createLeaderJob(this.context, {
        name: 'schedule backups',
        everyMs: roundIntervalMs,
        failure: 'the backup schedule was interrupted',
        isEnabled: () => this.config.every !== undefined,
        run: () => this.runRound(),
      }),
      {
        // This runs on every node, because a backup can fail for one follower's settings.
        name: 'ask to retry the backup',
        everyMs: roundIntervalMs,
        isEnabled: () => this.hasSeenSuccess || this.config !== this.seenConfig,
        run: () => this.askForRetry().catch(retryAtNextRun),
      },
    ]
  }

  /** Ends the backoff when there is a sign that its cause has been fixed, such as a reload. */
  private async askForRetry(): Promise<void> {
    const { config } = this
    const schedule = readBackupSchedule(this.context.store.table)
    // A running backup may still fail for the old settings, and is then retried at once.
    const mayWait =
      schedule !== undefined &&
      (schedule.consecutiveFailures > 0 ||
        schedule.running !== undefined ||
        schedule.lastBreak?.backupId === schedule.succeededId)
    if (mayWait && !(await this.writeSchedule({ ...schedule, isRetryAsked: true }))) return
    this.seenConfig = config
    this.hasSeenSuccess = false
  }

  private async runRound(): Promise<void> {
    const { location } = this.config
    if (location === undefined) return
    const { store, clock, random } = this.context
    const schedule = readBackupSchedule(store.table) ?? newSchedule(drawHex(random, 4))
    if (schedule.running !== undefined) return await this.recordEnd(schedule, schedule.running)
    if (schedule.endedId !== this.prunedAfterId) return await this.prune(schedule, location)
    const nowMs = clock.wallMs()
    const needsBase = this.context.isChainEnded() && nowMs >= schedule.endedMs + retryDelayMsMin
    const isOwed = needsBase || isReplacementDue(schedule, describeDestination(this.config), nowMs)
    const dueMs = findDueBackupTime(
      isOwed ? { ...schedule, doneDueMs: 0 } : schedule,
      this.times,
      nowMs,
    )
    if (dueMs === undefined) return
    if (needsBase) {
      const fields = { backupId: schedule.succeededId }
      this.context.warn('the archive does not continue the last backup: a new one begins', fields)
    }
    await this.startBackup(schedule, location, dueMs).catch((error: unknown) => {
      if (clock.monotonicMs() < this.nextWarningMs) return
      this.nextWarningMs = clock.monotonicMs() + warningIntervalMs
      this.context.warn('a scheduled backup can not start', { error: messageOf(error) })
    })
  }

  /**
   * Starts a backup operation and marks it as running in the schedule's record, in one commit. Two
   * leaders therefore cannot both start a backup for one due time (BACKUP-15).
   */
  private async startBackup(schedule: BackupScheduleRecord, location: string, dueMs: number) {
    const { context } = this
    const { scheduleId } = schedule
    const { bytesPerSecond, encryptTo: recipients } = this.config
    const createdMs = context.clock.wallMs()
    const backupId = formatBackupId(createdMs, scheduleId)
    const details = {
      location,
      backupId,
      bytesPerSecond,
      createdMs,
      scheduleId,
      recipients,
      keyFingerprints: context.keyFingerprints(),
      verifies: false,
      namesStandIns: true,
    } satisfies BackupDetails
    const what = `makes scheduled backup ${backupId} at ${location}`
    const running = { backupId, dueMs, destination: describeDestination(this.config) }
    const alongside = () => [
      putBackupSchedule({ ...schedule, running, isRetryAsked: undefined }),
      ...buildRemovals(
        this.scheduledOperations()
          .filter(({ operation }) => hasEnded(operation))
          .slice(operationsKeptMax)
          .map(({ stored }) => stored),
      ),
    ]
    const started = { kind, namespace: '', details, what, alongside } as const
    await startOperation(context, started, null, { timeoutMs: writeTimeoutMs })
  }

  private async recordEnd(
    schedule: BackupScheduleRecord,
    { backupId, dueMs, destination }: NonNullable<BackupScheduleRecord['running']>,
  ): Promise<void> {
    const found = this.scheduledOperations().find((one) => one.backupId === backupId)
    if (found !== undefined && !hasEnded(found.operation)) return
    const endedMs = found?.stored.updatedMs ?? this.context.clock.wallMs()
    const ended = { ...schedule, running: undefined, endedId: backupId, endedMs }
    switch (found?.operation.state) {
      case 'OPERATION_STATE_SUCCEEDED': {
        const location = String(found.request.details['location'])
        const success = {
          succeededId: backupId,
          succeededMs: endedMs,
          destination,
          location,
          consecutiveFailures: 0,
          lastError: undefined,
          isRetryAsked: undefined,
        }
        if (!(await this.writeSchedule({ ...ended, ...success, doneDueMs: dueMs }))) return
        return await this.noteIfMoved(schedule, location)
      }
      case 'OPERATION_STATE_CANCELLED':
        return void (await this.writeSchedule({ ...ended, doneDueMs: dueMs }))
      default: {
        const consecutiveFailures = schedule.consecutiveFailures + 1
        const failureCount = schedule.failureCount + 1
        const error = found?.operation.error?.message ?? 'its operation is gone'
        const failure = { consecutiveFailures, failureCount, lastError: shortenReason(error) }
        // An extra backup ran for a due time that was done already. Open that time again, or the
        // failure would be listed until the next one if the reason for the extra backup goes away.
        const doneDueMs = Math.min(schedule.doneDueMs, dueMs - 1)
        if (!(await this.writeSchedule({ ...ended, ...failure, doneDueMs }))) return
        this.context.warn('a scheduled backup failed', { backupId, error, consecutiveFailures })
      }
    }
  }

  /** Leaves a note at the previous location, where an outdated recovery file still points. */
  private async noteIfMoved(previous: BackupScheduleRecord, movedTo: string): Promise<void> {
    const { location = movedTo, succeededId } = previous
    if (location === movedTo) return
    try {
      await noteMoved(this.context.openStore(location), succeededId, movedTo)
    } catch (error) {
      const fields = { location, error: messageOf(error) }
      this.context.warn('the previous backup location got no note of the move', fields)
    }
  }

  private async prune(schedule: BackupScheduleRecord, location: string): Promise<void> {
    this.prunedAfterId = schedule.endedId
    try {
      const { keepLast, keepDays } = this.config
      const order = { ...schedule, ...this.times, keepLast, keepDays }
      await pruneBackups(this.context.openStore(location), order)
    } catch (error) {
      this.context.warn('old backups were not deleted', { error: messageOf(error) })
      // If the backup failed too, pruning usually failed for the same reason, and that failure has
      // already been counted.
      if (schedule.consecutiveFailures > 0) return
      await this.writeSchedule({ ...schedule, failureCount: schedule.failureCount + 1 })
    }
  }

  /** Returns the operations of scheduled backups, newest first. */
  private scheduledOperations() {
    return this.context.store.table
      .list('operation')
      .map((stored) => ({ stored, ...decodeOperation(stored.value) }))
      .filter(({ request }) => request.kind === kind && 'scheduleId' in request.details)
      .map((one) => ({ ...one, backupId: one.request.details['backupId'] }))
      .sort((a, b) => b.stored.version - a.stored.version)
  }

  /** Writes the schedule's record. Returns false if another leader changed it first. */
  private async writeSchedule(schedule: BackupScheduleRecord): Promise<boolean> {
    return (await tryChange(this.context, [putBackupSchedule(schedule)], writeTimeoutMs)).ok
  }
}

function newSchedule(scheduleId: string): BackupScheduleRecord {
  const history = { endedId: '', endedMs: 0, succeededId: '', succeededMs: 0 }
  const failures = { consecutiveFailures: 0, failureCount: 0 }
  return { scheduleId, version: 0, doneDueMs: 0, ...history, ...failures }
}
