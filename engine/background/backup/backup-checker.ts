// A background job of the metadata group's leader, which proves that the last scheduled backup and
// the archive after it can be restored (engine/cluster/backup/chain-check.ts).
//   BACKUP-21. A broken chain is committed to the schedule's record. Every node therefore reports
//       it, and any later leader takes the backup that replaces it.

import {
  type BackupScheduleRecord,
  type ChainBreak,
  describeDestination,
  putBackupSchedule,
  readBackupSchedule,
} from '#engine/catalog/backup-schedule'
import { ChainCheck, chainCheckLimits } from '#engine/cluster/backup/chain-check'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import type { BackupProof } from '#engine/cluster/metadata/node-status'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { BackupConfig } from '#engine/kernel/backup-config'
import { messageOf } from '#engine/api/service/errors'
import { createLeaderJob, tryChange } from '#engine/api/service/leader-job'
import { type BackupJobContext, openInBackground, shortenReason } from './backup-jobs.ts'

const writeTimeoutMs = 5_000
/** A chain that breaks this soon after the previous one counts as a repeated break. */
const repeatWithinMs = 3_600_000

export class BackupChecker {
  private readonly context: BackupJobContext
  private readonly configOf: () => BackupConfig
  private check: ChainCheck | undefined
  private latest: BackupProof | undefined

  constructor(context: BackupJobContext, configOf: () => BackupConfig) {
    this.context = context
    this.configOf = configOf
  }

  /** The result of the last check. Only the leader has one, and only after its first check. */
  get proof(): BackupProof | undefined {
    if (!this.context.leads()) return undefined
    return this.findCheckable() === undefined ? { restorableMs: 0 } : this.latest
  }

  backgroundJobs(): BackgroundJob[] {
    const check = createLeaderJob(this.context, {
      name: 'check the backups',
      everyMs: chainCheckLimits.backupEveryMs,
      failure: 'the check of the backups was interrupted',
      isEnabled: () => this.findCheckable() !== undefined,
      run: () => this.runCheck(),
    })
    // Without this, a node that leads again days later would report the result of its earlier term.
    const forget = {
      name: 'forget the check of the backups',
      isEnabled: () => this.latest !== undefined && !this.context.leads(),
      run: () => void (this.latest = undefined),
    }
    return [check, forget]
  }

  /** Returns the schedule's record if a backup has succeeded under the current settings. */
  private findCheckable(): BackupScheduleRecord | undefined {
    const config = this.configOf()
    if (config.every === undefined) return undefined
    const schedule = readBackupSchedule(this.context.store.table)
    if (schedule === undefined || schedule.succeededId === '') return undefined
    const wanted = describeDestination(config)
    return (schedule.destination ?? wanted) === wanted ? schedule : undefined
  }

  private async runCheck(): Promise<void> {
    const { context } = this
    const config = this.configOf()
    const backupId = this.findCheckable()?.succeededId
    if (backupId === undefined || config.location === undefined) return
    if (this.check?.backupId !== backupId) this.check = new ChainCheck(backupId)
    let verdict
    try {
      await assertMounted(context.openStore(config.location))
      const store = openInBackground(context, config.location)
      verdict = await this.check.run(store, config, context.clock.monotonicMs())
      if (verdict.fault !== undefined) await this.discardVerdictIfUnmounted(config.location)
    } catch (error) {
      if (!context.leads()) return
      const obstacle = shortenReason(messageOf(error))
      if (this.latest?.obstacle === undefined) {
        context.warn('the backups can not be checked', { error: obstacle })
      }
      this.latest = { restorableMs: 0, obstacle }
      return
    }
    // Retention may have deleted the backup during the check, because a newer one has succeeded.
    const schedule = this.findCheckable()
    if (schedule?.succeededId !== backupId || config !== this.configOf()) return
    const { restorableMs, fault } = verdict
    this.latest = { restorableMs }
    if (fault === undefined || schedule.lastBreak?.backupId === backupId) return
    await this.recordBreak(schedule, { backupId, restorableMs, reason: shortenReason(fault) })
  }

  /** The share may have gone during the check, which then remembers its files as missing. */
  private async discardVerdictIfUnmounted(location: string): Promise<void> {
    await assertMounted(this.context.openStore(location)).catch((error: unknown) => {
      this.check = undefined
      throw error
    })
  }

  private async recordBreak(
    schedule: BackupScheduleRecord,
    found: Omit<ChainBreak, 'atMs' | 'count'>,
  ): Promise<void> {
    const { context } = this
    const atMs = context.clock.wallMs()
    const { lastBreak: previous } = schedule
    const isRepeat = previous !== undefined && atMs - previous.atMs < repeatWithinMs
    const lastBreak = { ...found, atMs, count: isRepeat ? previous.count + 1 : 1 }
    const failureCount = schedule.failureCount + 1
    const change = putBackupSchedule({ ...schedule, lastBreak, failureCount })
    if (!(await tryChange(context, [change], writeTimeoutMs)).ok) return
    const fields = { backupId: found.backupId, error: found.reason }
    context.warn('the last backup or its archive is broken: a new backup follows', fields)
  }
}

/**
 * Throws if the location is a share that is not mounted, whose backups only seem to be deleted
 * (BACKUP-30). If the location is the mount point itself, it is then empty and belongs to root.
 */
async function assertMounted(store: BackupStore): Promise<void> {
  const fault = await store.findFault?.()
  if (fault === undefined) return
  if (fault.kind === 'absent' || (await store.folders()).length === 0)
    throw new Error(fault.message)
}
