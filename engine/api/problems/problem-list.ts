// Builds the problem list that the API, schedctl and the dashboard show. It runs every problem
// finder on the statistics collected from the shards, hides problems whose cause is also listed,
// and attaches users' acknowledgements. Notification rules use the same finders with their own
// thresholds. This file does no I/O.

import { compareText } from '#base/order'
import { type Acknowledgement, acknowledgementOf, covers } from './acknowledgements.ts'
import { lateForecasts, pausedCluster, pausedNamespace, pausedQueues } from './pause-problems.ts'
import { keyOf, type Problem, severities } from './problem.ts'
import {
  deadLetters,
  failingAttempts,
  lateTasks,
  missingWorkers,
  stuckWorkers,
} from './queue-problems.ts'
import { disabledTargets, receiversDown } from './receiver-problems.ts'
import { brokenRules } from './rule-problems.ts'
import type { Scene } from './scene.ts'
import { failingSchedules, missedRuns, pausedSchedules } from './schedule-problems.ts'

const ofCatalog = [pausedCluster, pausedQueues, lateForecasts, disabledTargets, brokenRules]
const ofNamespace = [pausedNamespace, receiversDown, stuckWorkers]
const ofQueue = [
  deadLetters,
  failingAttempts,
  missingWorkers,
  lateTasks,
  missedRuns,
  failingSchedules,
  pausedSchedules,
]

export interface Listed {
  readonly problem: Problem
  readonly acknowledgement: Acknowledgement | undefined
  /** The sort key: unacknowledged problems come first, then the most severe, then the largest. */
  readonly rank: string
}

const countDigits = 15

export class ProblemList {
  readonly scene: Scene
  /** All problems by key, including those that are hidden because their cause is listed. */
  private readonly all: ReadonlyMap<string, Problem>

  /** `clusterProblems` holds additional cluster-wide problems that the caller has already found. */
  constructor(scene: Scene, clusterProblems: readonly Problem[] = []) {
    this.scene = scene
    const found = [...clusterProblems, ...ofCatalog.flatMap((find) => find(scene))]
    for (const { message } of scene.view.namespaces()) {
      for (const find of ofNamespace) found.push(...find(message.namespace, scene))
      for (const queue of scene.survey.queuesOf(message.namespace).values()) {
        for (const find of ofQueue) found.push(...find(queue, scene))
      }
    }
    this.all = new Map(found.map((problem) => [keyOf(problem), problem]))
  }

  get(key: string): Problem | undefined {
    return this.all.get(key)
  }

  /** Returns the problems in order of rank, omitting any problem whose cause is also present. */
  listed(): Listed[] {
    return [...this.all.values()]
      .filter(({ causes = [] }) => !causes.some((cause) => this.all.has(cause)))
      .map((problem) => {
        const acknowledgement = this.acknowledgementOf(keyOf(problem))
        const rank = [
          Number(acknowledgement !== undefined),
          severities.indexOf(problem.severity),
          String(10 ** countDigits - 1 - problem.count).padStart(countDigits, '0'),
          keyOf(problem),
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
    const given = acknowledgementOf(record)
    return covers(given, problem, nowMs) ? given : undefined
  }

  /**
   * Returns whether the problem or one of its causes is acknowledged. The problem need not be in
   * this list, since a notification rule may have found it with other thresholds.
   */
  isAcknowledged(problem: Problem): boolean {
    if (this.acknowledgementOf(keyOf(problem)) !== undefined) return true
    const { causes = [] } = this.all.get(keyOf(problem)) ?? problem
    return causes.some((key) => {
      const cause = this.all.get(key)
      return cause !== undefined && this.isAcknowledged(cause)
    })
  }
}
