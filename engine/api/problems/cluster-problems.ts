// Finds the cluster-wide entries of the problem list: checks that could not be completed, and
// unhealthy nodes.
//   PROBLEM-1. Data that could not be read is itself a problem, which cannot be acknowledged. So
//       the list is empty only if every shard has responded in full.

import { hash53 } from '#engine/kernel/hash'
import { formatBackupWarning } from '../cluster/backup-health.ts'
import type { ClusterView } from '../cluster/cluster-view.ts'
import { formatDiskWarning } from '../cluster/disk-warnings.ts'
import { formatMemoryWarning } from '../cluster/memory-warnings.ts'
import { lateDefaultMs } from '../forecast/prediction.ts'
import { findBackupProblems } from './backup-problems.ts'
import { findDiskProblems } from './disk-problems.ts'
import { findMemoryProblems } from './memory-problems.ts'
import {
  formatCount,
  formatNames,
  type Problem,
  type ProblemSeverity,
  joinSentences,
  type ProblemText,
} from './problem.ts'
import type { Survey } from './survey.ts'

const clusterSubject = { namespace: '', subjectKind: 'cluster', subject: '' } as const

const describeShards = (shards: readonly number[]): string =>
  shards.length === 1 ? `shard ${shards.join()}` : formatCount(shards.length, 'shard')

export function findIncompleteChecks(survey: Survey, isForecastMissing: boolean): Problem[] {
  const { unreadShards, unfinishedShards, olderShards, unseenLateMs } = survey
  const problems: Problem[] = []
  const add = (
    name: string,
    count: number,
    words: Omit<ProblemText, 'command'>,
    severity: ProblemSeverity = 'WARNING',
  ): void => {
    const whole = { ...words, command: 'cluster health' }
    problems.push({
      ...clusterSubject,
      id: `unchecked/${name}`,
      kind: 'UNCHECKED',
      severity,
      count,
      words: () => whole,
    })
  }
  if (unreadShards.length > 0) {
    const verb = unreadShards.length === 1 ? 'does' : 'do'
    const title = `${describeShards(unreadShards)} ${verb} not answer`
    const detail = 'Tasks there may not start, and their problems are not listed.'
    add(
      'shards',
      unreadShards.length,
      { title, detail, remedy: 'Bring the nodes back.' },
      'CRITICAL',
    )
  } else if (isForecastMissing) {
    add('forecast', 0, {
      title: 'the forecast could not be checked',
      remedy: 'Ask again in a minute.',
    })
  }
  if (olderShards.length > 0) {
    add('version', olderShards.length, {
      title: `an older version leads ${describeShards(olderShards)}`,
      detail: 'It does not report missed runs, failing schedules, receivers and missing workers.',
      remedy: 'Finish the upgrade.',
    })
  } else if (unfinishedShards.length > 0) {
    add('schedules', unfinishedShards.length, {
      title: `the schedules of ${describeShards(unfinishedShards)} are still being checked`,
      remedy: 'Ask again in a moment.',
    })
  }
  // A leader of version 0.7.0 examines only the oldest of its due tasks.
  const mayHideLate = unseenLateMs > lateDefaultMs && survey.longestLateMs > lateDefaultMs
  if (survey.isCounting || mayHideLate) {
    add('backlog', 0, {
      title: 'the due tasks have not all been counted',
      detail: 'More queues may be late than are listed, and their counts may be too low.',
      remedy: 'Ask again in a moment.',
    })
  }
  return problems
}

/** Converts the cluster's health to problems. */
export function findHealthProblems(view: ClusterView): Problem[] {
  const listedApart = new Set([
    ...view.backupProblems.map(formatBackupWarning),
    ...view.disks.map(formatDiskWarning),
    ...view.memory.map(formatMemoryWarning),
  ])
  const warnings = view.warnings.filter((warning) => !listedApart.has(warning))
  return [
    ...findNodeProblems({ ...view, warnings }),
    ...findBackupProblems(view.backupProblems),
    ...findDiskProblems(view.disks),
    ...findMemoryProblems(view.memory),
  ]
}

/** Matches the health warnings that are only consequences of a node being down. */
const nodeDownWarning =
  /^node \d+( \(.*\))? does not answer| has no leader | lacks \d+ of its voting/

/**
 * Converts the cluster's health warnings to problems. A node that is down causes a warning for each
 * of its shards, and all of these become one problem.
 */
export function findNodeProblems({
  nodes,
  groups,
  warnings,
}: Pick<ClusterView, 'nodes' | 'groups' | 'warnings'>): Problem[] {
  const common = { ...clusterSubject, kind: 'CLUSTER_DEGRADED' } as const
  const command = 'cluster health'
  const others = warnings.filter((warning) => !nodeDownWarning.test(warning))
  // Group the warnings by their text without numbers, except node ids. That merges the same warning
  // from many shards, and keeps a problem's id stable when only its numbers change.
  const byText = Map.groupBy(others, (text) => text.replaceAll(/(?<!node \d*)\d+/g, ''))
  const problems = [...byText].map(([text, [title = '', ...more]]): Problem => {
    const detail = more.length === 0 ? '' : `And ${more.length} more like it.`
    const words = () => ({ title, detail, remedy: "See the cluster's health.", command })
    return {
      ...common,
      id: `cluster-warning/${hash53(text).toString(36)}`,
      severity: 'WARNING',
      count: 0,
      words,
    }
  })
  if (others.length === warnings.length) return problems
  const down = nodes.filter(({ alive }) => alive !== true).map(({ nodeId }) => String(nodeId))
  const stopped = groups.filter(({ available }) => !available).map(({ shardId }) => shardId)
  const words = () => {
    const shards = stopped.filter((id) => id !== 0)
    const names = [
      shards.length > 0 && describeShards(shards),
      stopped.includes(0) && 'the metadata group',
    ]
    const absent =
      down.length === 1
        ? `node ${down.join()} does not answer`
        : `nodes ${formatNames(down)} do not answer`
    const missing =
      stopped.length > 0 ? 'part of the cluster has no leader' : 'replicas are missing'
    return {
      title: down.length > 0 ? absent : missing,
      detail: joinSentences(
        stopped.length > 0
          ? `No leader, so work waits: ${names.filter(Boolean).join(' and ')}.`
          : 'Still working, with fewer replicas.',
      ),
      remedy:
        down.length > 0
          ? 'Bring the nodes back.'
          : 'All nodes answer, so look for one that is slow or is catching up.',
      command,
    }
  }
  const severity = stopped.length > 0 ? 'CRITICAL' : 'WARNING'
  return [{ ...common, id: 'nodes-down', severity, count: down.length, words }, ...problems]
}
