// What a scenario is given and what it gives back.

import type { Barrier } from './barrier.ts'
import type { CallBucket } from './call-timeline.ts'
import type { Costs } from './cost-meter.ts'
import type { Figure } from './distribution.ts'
import type { Exactness } from './id-bitmap.ts'
import type { Lab } from './lab.ts'
import type { Subject } from './subject.ts'

export interface ScenarioOptions {
  /** Overrides the scenario's own number of tasks. */
  readonly tasks: number | undefined
  /** Tasks a second, likewise. */
  readonly rate: number | undefined
  /** `createTask` calls that happen together travel together. */
  readonly batch: boolean
  /** Different in each repetition: part of all ids. */
  readonly run: string
  /** Skips the warm-up after the restart. */
  readonly cold: boolean
  /** Kills a node in the middle of the peak. */
  readonly kill: boolean
  /**
   * With `--against`, the scenario runs twice at the same time. Both runs meet here before they
   * measure, and again before their checks, which would disturb the one that is still measuring.
   */
  readonly barrier: Barrier
  /** The cluster of the earlier version, for a scenario that `drivesBothVersions`. */
  readonly earlier?: Lab | undefined
}

export interface ScenarioResult {
  readonly figures: readonly Figure[]
  readonly timeline?: readonly CallBucket[]
  /** Over what the costs are divided; 0: they are not. */
  readonly tasks: number
  /** Until the last answer or arrival, and until everything was in the state stores as well. */
  readonly costs: Costs
  readonly costsAtRest: Costs
  readonly exactness: Exactness
  /** Why the run is invalid, one sentence each; none if it counts. */
  readonly faults: readonly string[]
}

export interface Scenario {
  readonly name: string
  readonly summary: string
  /** Runs only when it is named. */
  readonly isLong?: boolean
  /** With `--against` it runs only once, and is given both clusters. */
  readonly drivesBothVersions?: boolean
  run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult>
}

/** One that peers can do as well. */
export interface ComparedScenario extends Scenario {
  /** Figures that the table of the comparison shows; the first one is what is compared. */
  readonly columns: readonly string[]
  readonly lessIsBetter?: boolean
  run(subject: Subject, options: ScenarioOptions): Promise<ScenarioResult>
}

/** What everywhere makes a run invalid. */
export function faultsOf(exactness: Exactness): string[] {
  const { lost, firstLost, strangers } = exactness
  return [
    ...(lost > 0 ? [`${lost} tasks were lost: ${firstLost.join(', ')}`] : []),
    ...(strangers > 0 ? [`${strangers} ids that were never registered`] : []),
  ]
}
