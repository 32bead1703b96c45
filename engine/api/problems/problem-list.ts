// Builds the problem list that the API, schedctl and the dashboard show. It runs every problem
// finder on the statistics collected from the shards, hides problems whose cause is also listed,
// and attaches users' acknowledgements. Notification rules use the same finders with their own
// thresholds. This file does no I/O.

import { compareText } from '#base/order'
import { type Acknowledgement, decodeAcknowledgement, covers } from './acknowledgements.ts'
import { findUnreadableTasks, findWaitingDeploys } from './deploy-problems.ts'
import { findOverruns } from './overrun-problems.ts'
import {
  findPredictedDelays,
  findPausedCluster,
  findPausedNamespace,
  findPausedQueues,
} from './pause-problems.ts'
import { problemKey, type Problem, severities } from './problem.ts'
import {
  findDeadLetters,
  findFailingAttempts,
  findLateTasks,
  findMissingWorkers,
  findStuckWorkers,
} from './queue-problems.ts'
import { findDisabledTargets, findFailingReceivers } from './receiver-problems.ts'
import { findBrokenRules } from './rule-problems.ts'
import type { ProblemInputs } from './scene.ts'
import { findFailingSchedules, findMissedRuns, findPausedSchedules } from './schedule-problems.ts'

const globalFinders = [
  findPausedCluster,
  findPausedQueues,
  findPredictedDelays,
  findDisabledTargets,
  findBrokenRules,
]
const namespaceFinders = [
  findPausedNamespace,
  findFailingReceivers,
  findStuckWorkers,
  findWaitingDeploys,
]
const queueFinders = [
  findDeadLetters,
  findFailingAttempts,
  findMissingWorkers,
  findUnreadableTasks,
  findOverruns,
  findLateTasks,
  findMissedRuns,
  findFailingSchedules,
  findPausedSchedules,
]

export interface RankedProblem {
  readonly problem: Problem
  readonly acknowledgement: Acknowledgement | undefined
  /** The sort key: unacknowledged problems come first, then the most severe, then the largest. */
  readonly rank: string
}

const countDigits = 15

export class ProblemList {
  readonly scene: ProblemInputs
  /** All problems by key, including those that are hidden because their cause is listed. */
  private readonly all: ReadonlyMap<string, Problem>

  /** `known` holds additional problems that the caller has already found. */
  constructor(scene: ProblemInputs, known: readonly Problem[] = []) {
    this.scene = scene
    const found = [...known, ...globalFinders.flatMap((find) => find(scene))]
    for (const { message } of scene.view.namespaces()) {
      for (const find of namespaceFinders) found.push(...find(message.namespace, scene))
      for (const queue of scene.survey.queuesOf(message.namespace).values()) {
        for (const find of queueFinders) found.push(...find(queue, scene))
      }
    }
    this.all = new Map(found.map((problem) => [problemKey(problem), problem]))
  }

  get(key: string): Problem | undefined {
    return this.all.get(key)
  }

  /** Returns the problems in order of rank, omitting any problem whose cause is also present. */
  listRanked(): RankedProblem[] {
    return [...this.all.values()]
      .filter(({ causes = [] }) => !causes.some((cause) => this.all.has(cause)))
      .map((problem) => {
        const acknowledgement = this.acknowledgementOf(problemKey(problem))
        const rank = [
          Number(acknowledgement !== undefined),
          severities.indexOf(problem.severity),
          String(10 ** countDigits - 1 - problem.count).padStart(countDigits, '0'),
          problemKey(problem),
        ].join(' ')
        return { problem, acknowledgement, rank }
      })
      .sort((a, b) => compareText(a.rank, b.rank))
  }

  /** Returns the acknowledgement that still covers the problem with this key, if both exist. */
  acknowledgementOf(key: string): Acknowledgement | undefined {
    const { table, nowMs } = this.scene
    const [problem, record] = [this.all.get(key), table.get('acknowledgement', key)]
    if (problem === undefined || record === undefined) return undefined
    const given = decodeAcknowledgement(record)
    return covers(given, problem, nowMs) ? given : undefined
  }

  /**
   * Returns whether the problem or one of its causes is acknowledged. The problem need not be in
   * this list, since a notification rule may have found it with other thresholds.
   */
  isAcknowledged(problem: Problem): boolean {
    if (this.acknowledgementOf(problemKey(problem)) !== undefined) return true
    const { causes = [] } = this.all.get(problemKey(problem)) ?? problem
    return causes.some((key) => {
      const cause = this.all.get(key)
      return cause !== undefined && this.isAcknowledged(cause)
    })
  }
}
