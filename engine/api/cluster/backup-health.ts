// Warns if a restore would lose more than the configuration promises.

import type { BackupSchedule } from '#engine/catalog/backup-schedule'
import type { NodeReport } from '#engine/cluster/metadata/node-status'

/** As in the alert ScheddArchiveBehind. */
const archiveAgeMsMax = 60_000

export function backupHealth(
  reports: ReadonlyMap<number, Pick<NodeReport, 'backup'>>,
  schedule: Pick<BackupSchedule, 'consecutiveFailures' | 'succeededMs'> | undefined,
  nowMs: number,
): string[] {
  const nodes = [...reports].flatMap(([id, { backup }]) => (backup ? [{ ...backup, id }] : []))
  // The record of a schedule outlives its setting.
  if (!nodes.some(({ isScheduled }) => isScheduled)) return []
  const { consecutiveFailures = 0, succeededMs = 0 } = schedule ?? {}
  const warnings: string[] = []
  if (consecutiveFailures > 0) {
    const failed = `the last scheduled backup failed (${consecutiveFailures} in a row)`
    warnings.push(`${failed}: find it with "schedctl op list -A", and "op get ID" says why`)
  }
  // A node that has just started, or is cut off, knows less than the others.
  const archived = nodes.flatMap(({ archivedMs }) => archivedMs ?? [])
  const ageMs = nowMs - Math.max(succeededMs, ...archived)
  if (archived.length > 0 && succeededMs > 0 && ageMs > archiveAgeMsMax) {
    const behind = `the continuous backup is ${Math.floor(ageMs / 60_000)} min behind`
    warnings.push(`${behind}: the logs of the nodes say why`)
  }
  // Only the metadata leader's setting counts for the schedule, and any node may become that.
  for (const { id, isScheduled, archivedMs } of nodes) {
    if (isScheduled && (archivedMs !== undefined || archived.length === 0)) continue
    const lacks = `node ${id} lacks backup.${isScheduled ? 'continuous' : 'every'}`
    warnings.push(`${lacks}: give all nodes the same backup section`)
  }
  return warnings
}
