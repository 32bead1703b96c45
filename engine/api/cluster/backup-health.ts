// Builds the cluster status's warnings about backups. They appear when a restore would lose more
// data than the backup settings lead an operator to expect.

import type { BackupSchedule } from '#engine/catalog/backup-schedule'
import type { NodeReport } from '#engine/cluster/metadata/node-status'

/**
 * How far the continuous backup may fall behind. The alert ScheddArchiveBehind uses the same
 * threshold.
 */
const archiveAgeMsMax = 60_000

export function listBackupWarnings(
  reports: ReadonlyMap<number, Pick<NodeReport, 'backup'>>,
  schedule: Pick<BackupSchedule, 'consecutiveFailures' | 'succeededMs'> | undefined,
  nowMs: number,
): string[] {
  const nodes = [...reports].flatMap(([id, { backup }]) => (backup ? [{ ...backup, id }] : []))
  // The schedule's record remains after scheduled backups are turned off, so check the nodes'
  // settings first.
  if (!nodes.some(({ isScheduled }) => isScheduled)) return []
  const { consecutiveFailures = 0, succeededMs = 0 } = schedule ?? {}
  const warnings: string[] = []
  if (consecutiveFailures > 0) {
    const failed = `the last scheduled backup failed (${consecutiveFailures} in a row)`
    warnings.push(`${failed}: find it with "schedctl op list -A", and "op get ID" says why`)
  }
  // Use the newest time that any node reports. A node that has just started or is partitioned
  // reports an outdated one.
  const archived = nodes.flatMap(({ archivedMs }) => archivedMs ?? [])
  const ageMs = nowMs - Math.max(succeededMs, ...archived)
  if (archived.length > 0 && succeededMs > 0 && ageMs > archiveAgeMsMax) {
    const behind = `the continuous backup is ${Math.floor(ageMs / 60_000)} min behind`
    warnings.push(`${behind}: the logs of the nodes say why`)
  }
  // All nodes need the same settings. The schedule follows those of the metadata group's leader,
  // and any node may become that leader.
  for (const { id, isScheduled, archivedMs } of nodes) {
    if (isScheduled && (archivedMs !== undefined || archived.length === 0)) continue
    const lacks = `node ${id} lacks backup.${isScheduled ? 'continuous' : 'every'}`
    warnings.push(`${lacks}: give all nodes the same backup section`)
  }
  return warnings
}
