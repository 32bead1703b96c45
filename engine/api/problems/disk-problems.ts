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
      detail: describeEffect(warning),
      remedy: 'Delete tasks, or enlarge the disk.',
      command: 'node list',
    }),
  }))
}

function describeEffect({ isFull, isWithdrawn }: DiskWarning): string {
  if (isWithdrawn === true) return 'The other nodes accept work for as long as they all run.'
  return isFull
    ? 'Backfills wait. Deliveries, schedules, cancels and deletes continue.'
    : 'Shortly before the disk is full, the node withdraws or the cluster refuses new work.'
}
