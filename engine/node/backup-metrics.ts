// The metrics of scheduled backups. All but the archive's age come from the replicated record, so
// every node reports the same values, also after a restart or a failover.

import { readBackupSchedule } from '#engine/catalog/backup-schedule'
import { parseConfiguredMs } from '#engine/kernel/backup-config'
import type { MetricsPage } from './metrics-page.ts'
import type { SchedNode } from './node.ts'

export function addBackupMetrics(page: MetricsPage, node: SchedNode): void {
  const { config, resources, archiver, clock } = node
  const schedule = readBackupSchedule(resources.table)
  const { every, continuous } = config.backup
  page.gauge(
    'schedd_backup_last_success_timestamp_seconds',
    'When the last scheduled backup was completed; 0 before the first',
    every === undefined ? [] : (schedule?.succeededMs ?? 0) / 1_000,
  )
  page.gauge(
    'schedd_backup_interval_seconds',
    'The time between scheduled backups',
    every === undefined ? [] : parseConfiguredMs(every) / 1_000,
  )
  page.gauge(
    'schedd_backup_archive_age_seconds',
    'How far back a restore would have to go, as far as this node knows',
    continuous
      ? Math.max(0, clock.wallMs() - (archiver.completeMs || node.topology.createdMs)) / 1_000
      : [],
  )
  page.counter(
    'schedd_backup_failures_total',
    'Scheduled backups of the whole cluster that failed, or whose retention did',
    schedule?.failureCount ?? 0,
  )
}
