// Evaluates the conditions of a notification rule that only select from the cluster's findings, or
// from the list of problems.

import { readBackupSchedule } from '#engine/catalog/backup-schedule'
import type { RuleMessage, Subject } from '#engine/catalog/notification-records'
import type { Finding } from '#proto/findings'
import { isLocationSubject } from '#engine/api/cluster/backup-health'
import type { RankedProblem } from '#engine/api/problems/problem-list'
import {
  findNewestDeadLetterMs,
  type Problem,
  problemKey,
  severities,
} from '#engine/api/problems/problem'
import type { ProblemInputs } from '#engine/api/problems/scene'

export interface ClusterMatch {
  /** All subjects, worst first. */
  readonly subjects: readonly Subject[]
  /** It rises with the severity of the worst subject. */
  readonly weight: number
  /** When the newest dead letter among the problems failed. */
  readonly newestMs?: number
  readonly isComplete: boolean
}

type WasFound = (id: string) => boolean

export function findLowDisks(
  findings: readonly Finding[],
  rule: RuleMessage,
  wasFound: WasFound,
): ClusterMatch {
  const disks = findings.filter(({ kind }) => kind === 'DISK_LOW')
  const { CRITICAL: full = [], WARNING: low = [] } = Object.groupBy(disks, (one) => one.severity)
  const found = rule.lowDisks?.onlyFull ? full : [...full, ...low]
  const silent = findings.filter(({ kind }) => kind === 'NODE_DOWN' || kind === 'REPORT_LATE')
  return {
    subjects: found.map(({ nodeId, brief = '' }) => ({ id: String(nodeId), detail: brief })),
    weight: full.length > 0 ? 2 : 1,
    // A node that has stopped on its full disk reports nothing, which must not resolve its alert.
    isComplete: !silent.some(({ nodeId }) => wasFound(String(nodeId))),
  }
}

export function findFailingBackups(
  findings: readonly Finding[],
  rule: RuleMessage,
  scene: ProblemInputs,
): ClusterMatch {
  // The first backup may simply take a while. If it fails, another finding says so.
  const ignored = ['first']
  const failureCount = readBackupSchedule(scene.table)?.consecutiveFailures ?? 0
  const minFailures = rule.failingBackups?.minFailures ?? 0
  if (failureCount < minFailures) ignored.push('failing')
  // A missing share announces the next failure, which a rule that tolerates some does not want.
  if (failureCount < minFailures && minFailures > 1)
    ignored.push(...findings.map(({ subject }) => subject).filter(isLocationSubject))
  const found = findings.filter(
    (one) => one.kind === 'BACKUPS' && one.severity !== 'INFO' && !ignored.includes(one.subject),
  )
  const subjects = found.map(({ subject, brief = '' }) => ({ id: subject, detail: brief }))
  return { subjects, weight: 1, isComplete: true }
}

export function findAnyProblems(
  ranked: readonly RankedProblem[],
  rule: RuleMessage,
  wasFound: WasFound,
): ClusterMatch {
  const name = (problem: Problem): string =>
    ['', rule.namespace].includes(problem.namespace) ? problem.id : problemKey(problem)
  const watched = ranked.filter(({ problem }) => isWatched(problem, rule))
  const open = watched.flatMap(({ problem, acknowledgement }) => (acknowledgement ? [] : problem))
  const mayHideOne = ({ problem, acknowledgement }: RankedProblem): boolean =>
    problem.kind === 'UNCHECKED' || (acknowledgement !== undefined && wasFound(name(problem)))
  return {
    subjects: open.map((problem) => ({ id: name(problem), detail: problem.words().title })),
    weight: severities.length - severities.indexOf(open[0]?.severity ?? 'WARNING'),
    newestMs: findNewestDeadLetterMs(open),
    isComplete: !ranked.some(mayHideOne),
  }
}

function isWatched({ severity, namespace, kind, queue }: Problem, rule: RuleMessage): boolean {
  const { minSeverity, scope } = rule.problems ?? {}
  const mildest = severities.findIndex((one) => minSeverity === `ALERT_SEVERITY_${one}`)
  if (mildest >= 0 && severities.indexOf(severity) > mildest) return false
  if (namespace === '') return kind !== 'CLUSTER_DEGRADED' || scope !== 'PROBLEM_SCOPE_NAMESPACE'
  if (rule.queue !== '' && queue !== undefined && queue !== rule.queue) return false
  return namespace === rule.namespace || scope === 'PROBLEM_SCOPE_ALL'
}
