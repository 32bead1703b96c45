// The input of every function that finds entries for the problem list: the shards' statistics, the
// cluster's metadata, the thresholds and the forecast.

import type { ResourceReader } from '#engine/catalog/resource-store'
import type { ResourceView } from '#engine/catalog/resource-view'
import type { LatePeriod } from '../forecast/prediction.ts'
import type { Criteria } from './problem.ts'
import type { Survey } from './survey.ts'

export interface ProblemInputs {
  readonly survey: Survey
  readonly view: ResourceView
  readonly table: ResourceReader
  readonly criteria: Criteria
  /** The current wall-clock time. */
  readonly nowMs: number
  /**
   * The predicted late periods of each queue, each namespace and the cluster, worst first. The map
   * is empty if no forecast was made.
   */
  readonly forecast: ReadonlyMap<string, readonly LatePeriod[]>
}
