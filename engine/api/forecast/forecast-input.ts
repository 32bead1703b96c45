// Validates a request for a forecast.

import type { Violations } from '#engine/kernel/violations'
import { durationMs, timestampMs } from '#engine/kernel/wire-time'
import { compileSpec, SpecError } from '#engine/schedule/index'
import { changedIdsMax, type WhatIf } from '#engine/leader/forecast/schedule-groups'
import type { ForecastQuery } from '#engine/leader/forecast/shard-forecast'
import { slotMs } from '#engine/leader/forecast/slot-counts'
import { type MessageOutputs, namePatterns } from '#proto'
import { checkDuration } from '../request/policy-input.ts'
import { checkSpan, tooMany } from '../request/validate.ts'
import { checkNamespaceOrAll } from '../service/checks.ts'
import { jitterRange } from '../tasks/input/task-extras.ts'
import type { PredictionQuery } from './prediction.ts'

export const minuteMs = 60_000

export const forecastLimits = {
  horizonMsDefault: 86_400_000,
  horizonMsMax: 7 * 86_400_000,
  stepMsMax: 86_400_000,
  /** The maximum length of the lists of late periods, limits and sources in a response. */
  listedMax: 100,
  lanesMax: 12,
} as const

export interface ForecastRequest extends ForecastQuery, PredictionQuery {
  readonly stepMs: number
  readonly peakMs: number | undefined
  readonly peakLengthMs: number
  readonly lanesMax: number
}

export function checkForecast(
  v: Violations,
  request: MessageOutputs['GetForecastRequest'],
  nowMs: number,
): ForecastRequest {
  const { horizonMsDefault: unset, horizonMsMax: max, stepMsMax } = forecastLimits
  const namespace = checkNamespaceOrAll(v, request.namespace)
  const { queue, horizon, step, lateAfter } = request
  if (queue !== '' && !namePatterns.queueId.test(queue)) {
    v.add('queue', 'must be 1 to 100 of [A-Za-z0-9_.-]')
  }
  const horizonMs = checkSpan(
    v,
    { field: 'horizon', value: horizon },
    { unset, min: minuteMs, max },
  )
  const stepSpan = { unset: minuteMs, min: minuteMs, max: stepMsMax }
  const stepMs = checkSpan(v, { field: 'step', value: step }, stepSpan)
  if (stepMs > minuteMs && stepMs % minuteMs !== 0) v.add('step', 'must be whole minutes')
  checkDuration({ v, field: 'late_after' }, lateAfter, { min: slotMs, max })
  if (namespace === '-' && request.whatIf !== null) {
    v.add('what_if', 'is about the schedules of one namespace: name it in place of "-"')
  }
  const peakLength = { field: 'peak_length', value: request.peakLength }
  const peakLengthMs = checkSpan(v, peakLength, { unset: stepMs, min: minuteMs, max })
  if (request.peakLength !== null && request.peakTime === null) {
    v.add('peak_length', 'needs a peak_time at which to begin')
  }
  const { maxLanes: lanesMax } = request
  if (lanesMax > forecastLimits.lanesMax)
    v.add('max_lanes', `must be 0 to ${forecastLimits.lanesMax}`)
  const whatIf = request.whatIf === null ? undefined : checkWhatIf(v, request.whatIf)
  v.check()
  const fromMs = Math.floor(nowMs / stepMs) * stepMs
  const untilMs = Math.ceil((nowMs + horizonMs) / stepMs) * stepMs
  const peakMs = timestampMs(request.peakTime)
  if (peakMs !== undefined && (peakMs < fromMs || peakMs >= untilMs)) {
    v.add('peak_time', 'must lie between now and the horizon')
  }
  return {
    namespace: namespace === '-' ? '' : namespace,
    queue,
    whatIf,
    focus: undefined,
    nowMs,
    fromMs,
    untilMs,
    stepMs,
    peakMs,
    lateMs: durationMs(lateAfter),
    peakLengthMs,
    lanesMax,
  }
}

function checkWhatIf(v: Violations, whatIf: MessageOutputs['WhatIf']): WhatIf {
  const { scheduleIds, times, queue, jitter, cron, timeZone } = whatIf
  if (scheduleIds.length > changedIdsMax) {
    v.add('what_if.schedule_ids', tooMany(scheduleIds, changedIdsMax))
  }
  if (jitter === null && cron === '') v.add('what_if', 'changes nothing: give a jitter or a cron')
  checkDuration({ v, field: 'what_if.jitter.max' }, jitter?.max, jitterRange)
  if (cron !== '') checkCron(v, cron)
  const jitterMs = jitter === null ? undefined : (durationMs(jitter.max) ?? 0)
  const currentJitterMs = durationMs(whatIf.currentJitter)
  return { scheduleIds, times, queue, cron, jitterMs, timeZone, currentJitterMs }
}

function checkCron(v: Violations, cron: string): void {
  const none = { intervals: [], times: [], excludeCron: [], excludeTimes: [] }
  const always = { startMs: undefined, endMs: undefined, timeZone: 'UTC' }
  try {
    compileSpec({ ...none, ...always, cron: [cron], gap: 'SKIP', overlap: 'FIRST' }, 'any id')
  } catch (error) {
    if (!(error instanceof SpecError)) throw error
    for (const { description } of error.violations) v.add('what_if.cron', description)
  }
}
