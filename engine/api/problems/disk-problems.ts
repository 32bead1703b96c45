// Converts the cluster's warnings about disk space to entries of the problem list.

import { type DiskWarning, formatDiskWarning } from '../cluster/disk-warnings.ts'
import type { Problem } from './problem.ts'

export function findDiskProblems(warnings: readonly DiskWarning[]): Problem[] {
  return warnings.map((warning) => ({
    namespace: '',
    id: `disk-space/${warning.node}`,
    kind: 'CLUSTER_DEGRADED',
    severity: warning.isFull ? 'CRITICAL' : 'WARNING',
    subjectKind: 'cluster',
    subject: '',
    count: 0,
    words: () => ({
      title: formatDiskWarning(warning),
      detail: warning.isFull
        ? 'Backfills wait. Deliveries, schedules, cancels and deletes continue.'
        : 'The cluster will refuse new work shortly before the disk is full.',
      remedy: 'Delete tasks, or enlarge the disk.',
      command: 'node list',
    }),
  }))
}
