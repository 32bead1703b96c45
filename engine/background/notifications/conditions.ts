// Finds the problems that meet a condition of a notification rule. Each condition reuses one of the
// functions behind the problem list (../problems), with the rule's thresholds. The queue or
// schedule that has a problem is called its subject.
//   NOTIFY-6. An acknowledged problem neither fires nor updates an alert, and does not resolve one.

import { compareText } from '#base/order'
import type { Condition, RuleMessage, Subject } from '#engine/catalog/notification-records'
import { toSingleLine } from '#engine/delivery/notifications/notification'
import { durationMs } from '#engine/kernel/wire-time'
import type { Finding } from '#proto/findings'
import type { RankedProblem } from '#engine/api/problems/problem-list'
import { type Criteria, findNewestDeadLetterMs, type Problem } from '#engine/api/problems/problem'
import {
  findDeadLetters,
  findFailingAttempts,
  findLateTasks,
} from '#engine/api/problems/queue-problems'
import type { ProblemInputs } from '#engine/api/problems/scene'
import { findMissedRuns, findPausedSchedules } from '#engine/api/problems/schedule-problems'
import type { QueueTotals } from '#engine/api/problems/survey'
import {
  type ClusterMatch,
  findAnyProblems,
  findFailingBackups,
  findLowDisks,
} from './cluster-conditions.ts'
import { ruleLimits } from '#engine/api/notifications/rule-input'

/** The maximum number of subjects that a message names. Further subjects are only counted. */
export const subjectsNamedMax = 10
/** The maximum length of a subject's description in a message. */
const detailCharsMax = 200

/** The result of evaluating one condition of one rule once. */
export interface Evaluation {
  /** The worst affected subjects, at most `subjectsNamedMax`. */
  readonly subjects: readonly Subject[]
  readonly subjectCount: number
  readonly weight: number
  /** When the newest dead letter among the problems failed. */
  readonly newestMs?: number
  /**
   * The ids of all subjects. The set may be empty for a condition that does not depend on the
   * previous evaluation.
   */
  readonly ids: ReadonlySet<string>
  /** False if problems may have been left out. An empty result then does not prove recovery. */
  readonly isComplete: boolean
}

export const conditionField = {
  DEAD_LETTERS: 'deadLetters',
  FAILING_RECEIVERS: 'failingReceivers',
  LATE_TASKS: 'lateTasks',
  PAUSED_SCHEDULES: 'pausedSchedules',
  MISSED_RUNS: 'missedRuns',
  LOW_DISKS: 'lowDisks',
  FAILING_BACKUPS: 'failingBackups',
  PROBLEMS: 'problems',
} as const satisfies Record<Condition, keyof RuleMessage>

const finders: Readonly<
  Record<
    Exclude<Condition, 'LOW_DISKS' | 'FAILING_BACKUPS' | 'PROBLEMS'>,
    (queue: QueueTotals, scene: ProblemInputs) => Problem[]
  >
> = {
  DEAD_LETTERS: findDeadLetters,
  FAILING_RECEIVERS: findFailingAttempts,
  LATE_TASKS: findLateTasks,
  PAUSED_SCHEDULES: findPausedSchedules,
  MISSED_RUNS: findMissedRuns,
}

export interface Observation {
  readonly scene: ProblemInputs
  /** These two are empty unless a rule needs them. */
  readonly findings: readonly Finding[]
  readonly problems: readonly RankedProblem[]
  readonly isAcknowledged: (problem: Problem) => boolean
}

/**
 * Evaluates one condition of a rule. `wasFound` returns whether a queue met the condition in the
 * previous evaluation.
 */
export function evaluateCondition(
  { scene, findings, problems, isAcknowledged }: Observation,
  rule: RuleMessage,
  condition: Condition,
  wasFound: (id: string) => boolean,
): Evaluation {
  if (condition === 'LOW_DISKS') return toEvaluation(findLowDisks(findings, rule, wasFound))
  if (condition === 'FAILING_BACKUPS')
    return toEvaluation(findFailingBackups(findings, rule, scene))
  if (condition === 'PROBLEMS') return toEvaluation(findAnyProblems(problems, rule, wasFound))
  const all = scene.survey.queuesOf(rule.namespace)
  const queues = rule.queue === '' ? [...all.values()] : [all.get(rule.queue) ?? []].flat()
  const own = { ...scene, criteria: buildCriteria(rule, wasFound) }
  const found = queues.flatMap((queue) => finders[condition](queue, own))
  const open = found.filter((problem) => !isAcknowledged(problem))
  const named = open.filter(({ unnamedCount }) => unnamedCount === undefined)
  // Group by subject, since a schedule may have one problem for expired and one for skipped runs.
  const subjects = [...Map.groupBy(named, (one) => `${one.subjectKind} ${one.subject}`).values()]
  return {
    subjects: selectWorstSubjects(subjects, condition),
    subjectCount: open.reduce((sum, { unnamedCount = 0 }) => sum + unnamedCount, subjects.length),
    weight: sumWeights(named),
    newestMs: findNewestDeadLetterMs(named),
    ids: new Set(condition === 'FAILING_RECEIVERS' ? found.map(({ subject }) => subject) : []),
    isComplete: open.length === found.length && hasSeenAll(own, condition),
  }
}

function toEvaluation({ subjects, weight, newestMs = 0, isComplete }: ClusterMatch): Evaluation {
  return {
    subjects: subjects.slice(0, subjectsNamedMax).map(({ id, detail }) => ({
      id: toSingleLine(id, detailCharsMax),
      detail: toSingleLine(detail, detailCharsMax),
    })),
    subjectCount: subjects.length,
    weight,
    newestMs,
    ids: new Set(subjects.map(({ id }) => id)),
    isComplete,
  }
}

function buildCriteria(rule: RuleMessage, wasFailing: (id: string) => boolean): Criteria {
  return {
    deadLettersMin: rule.deadLetters?.minCount || 1,
    failuresMin: rule.failingReceivers?.minFailures || ruleLimits.failuresDefault,
    failurePercentMin: rule.failingReceivers?.minPercent || ruleLimits.failurePercentDefault,
    wasFailing,
    lateAfterMs: durationMs(rule.lateTasks?.lateAfter) ?? ruleLimits.lateAfterMsDefault,
    missedWithinMs: ruleLimits.missedWithinMs,
    ignoresOverlap: rule.missedRuns?.ignoreOverlap === true,
    includesManualPauses: rule.pausedSchedules?.includeManual === true,
  }
}

function hasSeenAll({ survey, criteria }: ProblemInputs, condition: Condition): boolean {
  if (survey.unreadShards.length > 0) return false
  if (condition === 'LATE_TASKS') return survey.unseenLateMs <= (criteria.lateAfterMs ?? 0)
  const isFollowed = condition === 'PAUSED_SCHEDULES' || condition === 'MISSED_RUNS'
  return !isFollowed || survey.unfinishedShards.length === 0
}

const sumWeights = (problems: readonly Problem[]): number =>
  problems.reduce((sum, { count, weight = count }) => sum + weight, 0)

/**
 * Returns the subjects with the highest weight. It avoids a full sort, because there may be
 * thousands of subjects for each of many rules.
 */
function selectWorstSubjects(
  subjects: readonly (readonly Problem[])[],
  condition: Condition,
): Subject[] {
  const matches = subjects.map((all) => ({
    all,
    id: all[0]?.subject ?? '',
    weight: sumWeights(all),
    newestMs: findNewestDeadLetterMs(all),
  }))
  type Match = (typeof matches)[number]
  const order = (a: Match, b: Match): number => b.weight - a.weight || compareText(a.id, b.id)
  const worst: Match[] = []
  for (const match of matches) {
    const last = worst[subjectsNamedMax - 1]
    if (last !== undefined && order(match, last) >= 0) continue
    worst.splice(worst.findLastIndex((known) => order(known, match) < 0) + 1, 0, match)
    if (worst.length > subjectsNamedMax) worst.pop()
  }
  // Ten queues with many old dead letters must not crowd out the one that the message is about.
  const newest = matches.reduce((a, b) => (b.newestMs > (a?.newestMs ?? 0) ? b : a), worst[0])
  if (newest !== undefined && !worst.includes(newest)) worst.splice(-1, 1, newest)
  return worst.map(({ id, all }) => {
    const detail = toSingleLine(all.map(({ words }) => words().brief).join('; '), detailCharsMax)
    if (condition !== 'MISSED_RUNS') return { id, detail }
    return { id, detail, kind: all[0]?.subjectKind === 'queue' ? 'queue' : 'schedule' }
  })
}
