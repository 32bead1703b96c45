// The forecast of `client.schedules.forecast`, whose steps arrive as one list for each figure.

import type { NamespaceOptions } from './client-types.ts'
import { answered } from './errors.ts'
import { forecastFieldsOf } from './generated/from-wire.ts'
import type { ForecastFields, ForecastQuery } from './generated/types.ts'
import type { ResponseOf } from './methods.ts'

export interface ForecastOptions extends NamespaceOptions, ForecastQuery {}

export interface Forecast extends ForecastFields {
  /** The first contains the present. */
  readonly steps: readonly ForecastStep[]
}

export interface ForecastStep {
  readonly startTime: Date
  /** Stored tasks, and runs of schedules, that fall due. */
  readonly taskCount: number
  readonly runCount: number
  /** Attempts that the limits let start. */
  readonly startCount: number
  /** Due tasks that still wait at its end. */
  readonly waitingCount: number
  /** The longest delay of what falls due in it. */
  readonly delayMs: number
}

export function forecastOf(response: ResponseOf<'GetForecast'>): Forecast {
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
