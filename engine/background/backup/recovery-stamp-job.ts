// A background job of every node, which commits the stamp of a recovery file that was written on
// its machine. The cluster then knows its newest recovery file even after that machine is gone.

import { putBackupSchedule, readBackupSchedule } from '#engine/catalog/backup-schedule'
import { type BackgroundJob, retryAtNextRun } from '#engine/kernel/background/scheduler'
import type { NodeConfig } from '#engine/kernel/config'
import { readRecoveryStamp } from '#engine/kernel/recovery-stamp'
import type { ResourceContext } from '#engine/api/request/context'
import { tryChange } from '#engine/api/service/leader-job'

const everyMs = 5_000
const writeTimeoutMs = 5_000

export function createRecoveryStampJob(
  context: ResourceContext,
  configOf: () => NodeConfig,
): BackgroundJob {
  return {
    name: 'note the recovery file',
    everyMs,
    isEnabled: () => configOf().backup.every !== undefined,
    async run() {
      const schedule = readBackupSchedule(context.store.table)
      const recoveryStamp = readRecoveryStamp(configOf())
      if (schedule === undefined || recoveryStamp === undefined) return
      if (recoveryStamp.writtenMs <= (schedule.recoveryStamp?.writtenMs ?? -1)) return
      const change = putBackupSchedule({ ...schedule, recoveryStamp })
      await tryChange(context, [change], writeTimeoutMs).catch(retryAtNextRun)
    },
  }
}
