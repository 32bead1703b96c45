// The options and results of a scenario, which is a benchmark that runs against real processes.

import type { Barrier } from './barrier.ts'
import type { CallBucket } from './call-timeline.ts'
import type { Costs } from './cost-meter.ts'
import type { Sampling } from './counts/thread-counts.ts'
import type { Figure } from './distribution.ts'
import type { Exactness } from './id-bitmap.ts'
import type { Lab } from './lab.ts'
import type { LargestMemory } from './memory-watch.ts'
import type { Subject } from './subject.ts'

export interface ScenarioOptions {
  /** Overrides the scenario's own number of tasks. */
  readonly tasks: number | undefined
  /** Overrides the scenario's rate, in tasks per second. */
  readonly rate: number | undefined
  /** Overrides the number of tasks that stay pending in `sustained`. */
  readonly pending: number | undefined
  /** Overrides the duration of `sustained`. */
  readonly minutes: number | undefined
  /** The number of closed-loop producers in `sustained`. By default its load is open-loop. */
  readonly producers: number | undefined
  /** A string that differs between repetitions. Scenarios include it in their task ids. */
  readonly run: string
  /** Skips the warm-up after the restart. */
  readonly cold: boolean
  /** Skips warm-ups and most waits. The run checks its tasks, but its figures mean nothing. */
  readonly smoke: boolean
  /** Kills a node in the middle of the peak. */
  readonly kill: boolean
  /** Overrides the number of tasks in an aged store. */
  readonly stored: number | undefined
  /** Whether an aged store is in the page cache, only on the disk, or on an imitated cloud disk. */
  readonly disk: 'warm' | 'cold' | 'cloud'
  /** Runs a bulk deletion beside the peak. */
  readonly bulk: boolean
  /** The objects whose bytes a counting benchmark attributes to functions. */
  readonly sampling: Sampling
  /** The folder in which aged stores are kept. */
  readonly directory: string
  /**
   * With `--against`, the scenario runs twice at the same time. Both runs meet here before they
   * measure, and again before their checks, which would disturb the one that is still measuring.
   */
  readonly barrier: Barrier
}

export interface ScenarioResult {
  readonly figures: readonly Figure[]
  readonly timeline?: readonly CallBucket[]
  /** The number of tasks by which the costs are divided, or 0 to omit the per-task costs. */
  readonly tasks: number
  /**
   * The costs until the last response or delivery. `costsAtRest` also includes flushing all changes
   * afterwards.
   */
  readonly costs: Costs
  readonly costsAtRest: Costs
  /** This is set if the result stands for only a part of the run, which had this memory. */
  readonly memory?: LargestMemory
  readonly exactness: Exactness
  /** The reasons why the run is invalid. It is empty for a valid run. */
  readonly faults: readonly string[]
}

export interface Scenario {
  readonly name: string
  readonly summary: string
  /** A long scenario runs only if it is named on the command line. */
  readonly isLong?: boolean
  /** The Node.js arguments that its nodes need, in every version. */
  readonly nodeArguments?: readonly string[]
  run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult>
}

/** A scenario that can also run on other schedulers. */
export interface ComparedScenario extends Scenario {
  /** The figures to show in the comparison table. The ratio is computed from the first one. */
  readonly columns: readonly string[]
  readonly lessIsBetter?: boolean
  run(subject: Subject, options: ScenarioOptions): Promise<ScenarioResult>
}

/** Describes lost and unexpected tasks, which make a run of any scenario invalid. */
export function describeFaults(exactness: Exactness): string[] {
  const { lost, firstLost, strangers } = exactness
  return [
    ...(lost > 0 ? [`${lost} tasks were lost: ${firstLost.join(', ')}`] : []),
    ...(strangers > 0 ? [`${strangers} ids that were never registered`] : []),
  ]
}
