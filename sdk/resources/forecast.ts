// The result of `client.schedules.forecast`. The API returns one array for each figure, which this
// file converts into one object for each time interval (step).

import type { NamespaceOptions } from '../calls/client-types.ts'
import { answered } from '../base/errors.ts'
import { forecastFieldsOf } from '../generated/from-wire.ts'
import type { ForecastFields, ForecastQuery } from '../generated/types.ts'
import type { ResponseOf } from '../calls/methods.ts'

export interface ForecastOptions extends NamespaceOptions, ForecastQuery {}

export interface Forecast extends ForecastFields {
  /** The consecutive intervals of the forecast. The first one contains the current time. */
  readonly steps: readonly ForecastStep[]
}

export interface ForecastStep {
  readonly startTime: Date
  /**
   * The number of stored tasks that fall due in this step. `runCount` is the same for schedule
   * runs.
   */
  readonly taskCount: number
  readonly runCount: number
  /** The number of attempts that the limits allow to start in this step. */
  readonly startCount: number
  /** The number of due tasks that are still waiting at the end of this step. */
  readonly waitingCount: number
  /** The longest predicted delay among the tasks that fall due in this step. */
  readonly delayMs: number
}

export function toForecast(response: ResponseOf<'GetForecast'>): Forecast {
  const wire = answered(response.forecast, 'GetForecast')
  const fields = forecastFieldsOf(wire)
  const steps = wire.taskCounts.map((taskCount, at) => ({
    startTime: new Date(fields.startTime.getTime() + at * fields.stepMs),
    taskCount,
    runCount: wire.runCounts[at] ?? 0,
    startCount: wire.startCounts[at] ?? 0,
    waitingCount: wire.waitingCounts[at] ?? 0,
    delayMs: (wire.delaySeconds[at] ?? 0) * 1_000,
  }))
  return { ...fields, steps }
}
