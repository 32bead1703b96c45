// The one list of problems: every finder applied to a survey, effects put behind their causes, and
// acknowledgements attached. The API, and through it schedctl and the dashboard, show it; the
// notification rules apply the same finders with their own criteria. It does no I/O.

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
  /** Sorts by harm: what is not acknowledged, then the gravest, then the largest. */
  readonly rank: string
}

const countDigits = 15

export class ProblemList {
  readonly scene: Scene
  /** By key, also those that another explains. */
  private readonly all: ReadonlyMap<string, Problem>

  /** `ofCluster`: what the caller has found besides. */
  constructor(scene: Scene, ofCluster: readonly Problem[] = []) {
    this.scene = scene
    const found = [...ofCluster, ...ofCatalog.flatMap((find) => find(scene))]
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

  /** In order, without those that another explains. */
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

  /** Undefined: there is no such problem, or no acknowledgement that still covers it. */
  acknowledgementOf(key: string): Acknowledgement | undefined {
    const { table, nowMs } = this.scene
    const [problem, record] = [this.all.get(key), table.get('acknowledgement', key)]
    if (problem === undefined || record === undefined) return undefined
    const given = acknowledgementOf(record)
    return covers(given, problem, nowMs) ? given : undefined
  }

  /** Whether the problem or a cause of it is acknowledged. It may be one of other criteria. */
  isAcknowledged(problem: Problem): boolean {
    if (this.acknowledgementOf(keyOf(problem)) !== undefined) return true
    const { causes = [] } = this.all.get(keyOf(problem)) ?? problem
    return causes.some((key) => {
      const cause = this.all.get(key)
      return cause !== undefined && this.isAcknowledged(cause)
    })
  }
}
