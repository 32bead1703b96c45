// Finds the cluster-wide entries of the problem list: checks that could not be completed, and
// unhealthy nodes.
//   PROBLEM-1. Data that could not be read is itself a problem, which cannot be acknowledged. So
//       the list is empty only if every shard has responded in full.

import { hash53 } from '#engine/kernel/hash'
import type { Finding } from '#proto/findings'
import {
  formatCount,
  formatNames,
  type Problem,
  type ProblemSeverity,
  type ProblemText,
} from './problem.ts'
import type { Survey } from './survey.ts'

const clusterSubject = { namespace: '', subjectKind: 'cluster', subject: '' } as const

const describeShards = (shards: readonly number[]): string =>
  shards.length === 1 ? `shard ${shards.join()}` : formatCount(shards.length, 'shard')

function describeRaftGroups(ids: readonly number[]): string {
  const shards = [...new Set(ids)].filter((id) => id !== 0)
  const names = shards.length > 0 ? [describeShards(shards)] : []
  return [...names, ...(ids.includes(0) ? ['the metadata group'] : [])].join(' and ')
}

export function findIncompleteChecks(survey: Survey, isForecastMissing: boolean): Problem[] {
  const { unreadShards, unfinishedShards } = survey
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
  if (unfinishedShards.length > 0) {
    add('schedules', unfinishedShards.length, {
      title: `the schedules of ${describeShards(unfinishedShards)} are still being checked`,
      remedy: 'Ask again in a moment.',
    })
  }
  if (survey.isCounting) {
    add('backlog', 0, {
      title: 'the due tasks have not all been counted',
      detail: 'More queues may be late than are listed, and their counts may be too low.',
      remedy: 'Ask again in a moment.',
    })
  }
  return problems
}

const degraded = { ...clusterSubject, kind: 'CLUSTER_DEGRADED' } as const
const command = 'cluster health'

const isLoss = ({ kind, severity }: Finding): boolean =>
  severity !== 'INFO' && ['NODE_DOWN', 'NO_MAJORITY', 'REPLICA_BEHIND'].includes(kind)

/** Converts the cluster's findings to problems. A pause has its own, which everybody may see. */
export function findHealthProblems(findings: readonly Finding[]): Problem[] {
  const listed = findings.filter((one) => one.kind !== 'PAUSED' && !isLoss(one))
  const problems = [...Map.groupBy(listed, buildProblemId)].flatMap(([id, alike]): Problem[] => {
    const { severity = 'INFO', problem } = alike[0] ?? {}
    if (severity === 'INFO') return []
    const [title = '', ...more] = alike.flatMap(({ warnings }) => warnings)
    const detail = more.length === 0 ? '' : `And ${more.length} more like it.`
    const words = () => problem ?? { title, detail, remedy: "See the cluster's health.", command }
    return [{ ...degraded, id, severity, count: 0, words }]
  })
  return findings.some(isLoss) ? [summarizeLosses(findings.filter(isLoss)), ...problems] : problems
}

/**
 * Acknowledgements are stored under these ids, so they stay as released. The hash leaves out all
 * numbers but node ids, since the others change while the problem lasts.
 */
function buildProblemId({ problem, warnings: [text = ''] }: Finding): string {
  const hash = hash53(text.replaceAll(/(?<!node \d*)\d+/g, ''))
  return problem?.id ?? `cluster-warning/${hash.toString(36)}`
}

/** Dead nodes, and the replicas and majorities that are lost with them, are one problem. */
function summarizeLosses(losses: readonly Finding[]): Problem {
  const byKind = Object.groupBy(losses, ({ kind }) => kind)
  const down = byKind.NODE_DOWN?.map(({ nodeId }) => String(nodeId)) ?? []
  const stopped = byKind.NO_MAJORITY?.flatMap(({ shardIds }) => shardIds) ?? []
  const absent = down.length === 1 ? `node ${down.join()} does` : `nodes ${formatNames(down)} do`
  const missing = stopped.length > 0 ? 'part of the cluster has no leader' : 'replicas are missing'
  const weakened = byKind.REPLICA_BEHIND?.map(({ message }) => message) ?? []
  // Every node has a replica of the metadata group.
  const lacking = byKind.NODE_DOWN?.flatMap(({ shardIds }) => [0, ...shardIds])
  if (lacking) weakened.unshift(describeRaftGroups(lacking))
  const words = () => ({
    title: down.length > 0 ? `${absent} not answer` : missing,
    detail:
      stopped.length > 0
        ? `No leader, so work waits: ${describeRaftGroups(stopped)}.`
        : `Still working, with fewer replicas: ${weakened.join('; ')}.`,
    remedy:
      down.length > 0
        ? 'Bring the nodes back.'
        : 'All nodes answer, so look for one that is slow or is catching up.',
    command,
  })
  const severity = stopped.length > 0 ? 'CRITICAL' : 'WARNING'
  return { ...degraded, id: 'nodes-down', severity, count: down.length, words }
}
