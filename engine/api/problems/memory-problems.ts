// Converts the cluster's warnings about memory to entries of the problem list.

import { formatMemoryWarning, type MemoryWarning, toMib } from '../cluster/memory-warnings.ts'
import { formatCount, type Problem, type ProblemText } from './problem.ts'

export function findMemoryProblems(warnings: readonly MemoryWarning[]): Problem[] {
  return warnings.map((warning) => ({
    namespace: '',
    id: `memory/${warning.node}/${warning.kind}`,
    kind: 'CLUSTER_DEGRADED',
    severity: warning.isCritical ? 'CRITICAL' : 'WARNING',
    subjectKind: 'cluster',
    subject: '',
    count: 0,
    words: () => ({
      title: formatMemoryWarning(warning),
      ...explain(warning),
      command: 'node list',
    }),
  }))
}

function explain(warning: MemoryWarning): Pick<ProblemText, 'detail' | 'remedy'> {
  const { kind, usedBytes, limitBytes, ownBytes = 0, dueCount, runningCount } = warning
  const due = formatCount(dueCount, 'due task')
  const held = `${due} and ${formatCount(runningCount, 'running task')}`
  if (kind === 'heap') {
    return {
      detail: `The node holds ${held}. It aborts when its heap is full.`,
      remedy:
        `Restart it with NODE_OPTIONS=--max-old-space-size=${2 * toMib(limitBytes)} and enough ` +
        'memory for that, or run fewer large tasks at once.',
    }
  }
  const enlarge = kind === 'container' ? "Raise the container's memory limit" : 'Add memory'
  const risk = 'The kernel may kill the node when nothing is left.'
  if (ownBytes < usedBytes / 2) {
    return {
      detail: `The node itself takes only ${toMib(ownBytes)} MiB. ${risk}`,
      remedy: `${enlarge}, or move the other programs away.`,
    }
  }
  return {
    detail: `The node takes ${toMib(ownBytes)} MiB, and holds ${held}. ${risk}`,
    remedy: `${enlarge}, or run fewer large tasks at once.`,
  }
}
