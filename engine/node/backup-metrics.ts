// The metrics of scheduled backups. They come from the replicated record, so every node reports the
// same values, also after a restart or a failover.

import { backupScheduleOf } from '#engine/catalog/backup-schedule'
import { configuredMs } from '#engine/kernel/backup-config'
import type { MetricsPage } from './metrics-page.ts'
import type { SchedNode } from './node.ts'

export function addBackupMetrics(page: MetricsPage, { config, resources }: SchedNode): void {
  const schedule = backupScheduleOf(resources.table)
  const { every } = config.backup
  page.gauge(
    'schedd_backup_last_success_timestamp_seconds',
    'When the last scheduled backup was completed; 0 before the first',
    every === undefined ? [] : (schedule?.succeededMs ?? 0) / 1_000,
  )
  page.gauge(
    'schedd_backup_interval_seconds',
    'The time between scheduled backups',
    every === undefined ? [] : configuredMs(every) / 1_000,
  )
  page.counter(
    'schedd_backup_failures_total',
    'Scheduled backups of the whole cluster that failed, or whose retention did',
    schedule?.failureCount ?? 0,
  )
}
