// The metrics of scheduled backups. Most come from the replicated record, so every node reports
// the same values, also after a restart or a failover. The archive's age is what this node knows,
// and the restorable moment is what the metadata group's leader has checked.

import { readBackupSchedule } from '#engine/catalog/backup-schedule'
import { parseConfiguredMs } from '#engine/kernel/backup-config'
import type { MetricsPage } from './metrics-page.ts'
import type { SchedNode } from '../node.ts'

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
  const proof = node.leaderWork?.backups.proof
  page.gauge(
    'schedd_backup_restorable_timestamp_seconds',
    'The newest moment that a check has found restorable, or 0; only the metadata leader has it',
    proof === undefined ? [] : proof.restorableMs / 1_000,
  )
  page.counter(
    'schedd_backup_failures_total',
    'Scheduled backups of the whole cluster that failed, were found broken or were not deleted',
    schedule?.failureCount ?? 0,
  )
}
