// What every function that finds problems is given.

import type { ResourceReader } from '#engine/catalog/resource-store'
import type { ResourceView } from '#engine/catalog/resource-view'
import type { LatePeriod } from '../forecast/prediction.ts'
import type { Criteria } from './problem.ts'
import type { Survey } from './survey.ts'

export interface Scene {
  readonly survey: Survey
  readonly view: ResourceView
  readonly table: ResourceReader
  readonly criteria: Criteria
  /** Wall clock. */
  readonly nowMs: number
  /** The forecast's late periods by their scope, the worst first. Empty if it was not asked. */
  readonly forecast: ReadonlyMap<string, readonly LatePeriod[]>
}
