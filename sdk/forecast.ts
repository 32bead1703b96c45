// The forecast of `client.schedules.forecast`: its types, and their conversion.

import type { NamespaceOptions } from './client-types.ts'
import { answered } from './errors.ts'
import type { ResponseOf } from './methods.ts'
import {
  counts,
  dateOf,
  msOf,
  pick,
  shortName,
  type TimeInput,
  wireDuration,
  wireTime,
} from './wire-values.ts'

export interface ForecastOptions extends NamespaceOptions {
  /** Only this queue. */
  readonly queue?: string
  /** Default 24 hours, at most 7 days. */
  readonly horizonMs?: number
  /** Whole minutes. Default 1 minute. */
  readonly stepMs?: number
  /** A longer delay is late. Default: the queue's `overdueAfterMs`, or 1 minute. */
  readonly lateAfterMs?: number
  /** `peak` describes the step that contains this time. Default: the busiest minute. */
  readonly peakAt?: TimeInput
  /** Forecasts as if schedules had been changed. Nothing is changed. */
  readonly whatIf?: WhatIf
}

/** `scheduleIds`, `times` and `queue` choose the schedules; without them it is about all. */
export interface WhatIf {
  readonly scheduleIds?: readonly string[]
  /** As in {@link ForecastSource}. */
  readonly times?: string
  readonly queue?: string
  /** Replaces their jitter. */
  readonly jitterMs?: number
  /** Replaces their cron expressions. */
  readonly cron?: string
}

export interface Forecast {
  readonly stepMs: number
  /** The first contains the present. */
  readonly steps: readonly ForecastStep[]
  /** Tasks that are due already. */
  readonly overdueCount: number
  /** The longest delay first. Empty: everything fits. */
  readonly latePeriods: readonly LatePeriod[]
  /** The cluster's first. */
  readonly limits: readonly ForecastLimit[]
  /** Undefined: nothing is due. */
  readonly peak: ForecastPeak | undefined
  /** What runs in the whole period, the largest first. */
  readonly sources: readonly ForecastSource[]
  /** What is approximate or left out. */
  readonly notes: readonly string[]
  /** Counting is not finished, so the true counts may be higher. */
  readonly lowerBound: boolean
  /** The schedules that `whatIf` applies to; at most 1000. */
  readonly changedScheduleIds: readonly string[]
  readonly changedScheduleCount: number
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

export type ForecastBasis =
  | 'NOT_MEASURED'
  | 'RATE_LIMIT'
  | 'CONCURRENCY_LIMIT'
  | 'MEASURED'
  | 'PAUSED'

/** `queue` is empty if the limit is the namespace's, and both are empty if it is the cluster's. */
export interface LatePeriod {
  readonly namespace: string
  readonly queue: string
  readonly cause: ForecastBasis
  readonly startTime: Date
  /** Undefined in a pause without an end, like `maxDelayMs`. */
  readonly endTime: Date | undefined
  readonly maxDelayMs: number | undefined
  readonly taskCount: number
  readonly peakTime: Date
  /** Starts per second; 0: unknown. */
  readonly rate: number
}

export interface ForecastLimit {
  readonly namespace: string
  readonly queue: string
  /** Starts per second; 0: unknown, and taken as unlimited. */
  readonly rate: number
  readonly basis: ForecastBasis
  readonly measureTime: Date | undefined
}

export interface ForecastPeak {
  readonly startTime: Date
  readonly endTime: Date
  readonly count: number
  readonly sources: readonly ForecastSource[]
}

/** The schedules of a queue that have the same times and jitter, or the stored tasks of a queue. */
export interface ForecastSource {
  readonly namespace: string
  readonly queue: string
  /** Such as `0 3 * * *` or `every 900s`; empty for stored tasks. */
  readonly times: string
  /** The same for people, such as `every day at 03:00`. */
  readonly timesSummary: string
  readonly timeZone: string
  readonly jitterMs: number
  readonly count: number
  readonly scheduleCount: number
  /** At most 10. */
  readonly scheduleIds: readonly string[]
  readonly firstTime: Date
}

export function wireForecastOptionsOf(options: ForecastOptions) {
  const { whatIf } = options
  const max = wireDuration(whatIf?.jitterMs, 'whatIf.jitterMs')
  return {
    queue: options.queue ?? '',
    horizon: wireDuration(options.horizonMs, 'horizonMs'),
    step: wireDuration(options.stepMs, 'stepMs'),
    lateAfter: wireDuration(options.lateAfterMs, 'lateAfterMs'),
    peakTime: wireTime(options.peakAt, 'peakAt'),
    whatIf:
      whatIf === undefined
        ? null
        : {
            scheduleIds: [...(whatIf.scheduleIds ?? [])],
            times: whatIf.times ?? '',
            queue: whatIf.queue ?? '',
            cron: whatIf.cron ?? '',
            jitter: max && { max },
          },
  }
}

type WireForecast = NonNullable<ResponseOf<'GetForecast'>['forecast']>

const timeOf = (wire: WireForecast['startTime']): Date => new Date(msOf(wire) ?? 0)

export function forecastOf(response: ResponseOf<'GetForecast'>): Forecast {
  const wire = answered(response.forecast, 'GetForecast')
  const { peak } = wire
  const stepMs = msOf(wire.step) ?? 0
  return {
    ...pick(wire, 'notes', 'lowerBound', 'changedScheduleIds'),
    ...counts(wire, 'overdueCount', 'changedScheduleCount'),
    stepMs,
    steps: wire.taskCounts.map((taskCount, at) => ({
      startTime: new Date((msOf(wire.startTime) ?? 0) + at * stepMs),
      taskCount,
      runCount: wire.runCounts[at] ?? 0,
      startCount: wire.startCounts[at] ?? 0,
      waitingCount: wire.waitingCounts[at] ?? 0,
      delayMs: (wire.delaySeconds[at] ?? 0) * 1_000,
    })),
    latePeriods: wire.latePeriods.map((period) => ({
      ...pick(period, 'namespace', 'queue', 'rate'),
      ...counts(period, 'taskCount'),
      cause: shortName('FORECAST_BASIS_', period.cause),
      startTime: timeOf(period.startTime),
      endTime: dateOf(period.endTime),
      maxDelayMs: msOf(period.maxDelay),
      peakTime: timeOf(period.peakTime),
    })),
    limits: wire.limits.map((limit) => ({
      ...pick(limit, 'namespace', 'queue', 'rate'),
      basis: shortName('FORECAST_BASIS_', limit.basis),
      measureTime: dateOf(limit.measureTime),
    })),
    peak: peak === null ? undefined : peakOf(peak),
    sources: wire.sources.map(sourceOf),
  }
}

function peakOf(wire: NonNullable<WireForecast['peak']>): ForecastPeak {
  const times = { startTime: timeOf(wire.startTime), endTime: timeOf(wire.endTime) }
  return { ...times, ...counts(wire, 'count'), sources: wire.sources.map(sourceOf) }
}

function sourceOf(wire: WireForecast['sources'][number]): ForecastSource {
  return {
    ...pick(wire, 'namespace', 'queue', 'times', 'timesSummary', 'timeZone', 'scheduleIds'),
    ...counts(wire, 'count', 'scheduleCount'),
    jitterMs: msOf(wire.jitter) ?? 0,
    firstTime: timeOf(wire.firstTime),
  }
}
