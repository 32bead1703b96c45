// Converts the cluster's warnings about backups to entries of the problem list.

import type { BackupWarning } from '../cluster/backup-health.ts'
import type { Problem } from './problem.ts'

export function findBackupProblems(warnings: readonly BackupWarning[]): Problem[] {
  return warnings.map(({ id, title, detail, isSevere, remedy }) => ({
    namespace: '',
    id: `backups/${id}`,
    kind: 'CLUSTER_DEGRADED',
    severity: isSevere === true ? 'ERROR' : 'WARNING',
    subjectKind: 'cluster',
    subject: '',
    count: 0,
    words: () => ({
      title,
      detail: `Backups: ${detail}.`,
      remedy: remedy ?? 'Fix the backup location or the settings, and reload the nodes.',
      command: 'backup list',
    }),
  }))
}
