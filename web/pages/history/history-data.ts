// Helpers that turn the API's history into chart values and time ranges. A history is a list of
// steps, each of which holds the counts of one time interval.

import { durationMs } from '#web/text/format'
import type { Message } from '#web/messages'

export type History = Message<'GetHistoryResponse'>
export type Step = Message<'HistoryStep'>
export type Counts = Message<'HistoryCounts'>
export type CountName = Extract<keyof Counts, `${string}Count`>
export type SpanName = Exclude<keyof Counts, CountName>

export const hourMs = 3_600_000
export const weekMs = 168 * hourMs

export const historyLink = (namespace: string): string =>
  `#/${encodeURIComponent(namespace)}/history`

export const startMsOf = ({ startTime = '' }: Step): number => Date.parse(startTime)

/**
 * Returns one of a step's counts. A zero in an incomplete step becomes null, so that missing data
 * is drawn as a gap.
 */
export function readStepCount({ counts, incomplete }: Step, name: CountName): number | null {
  const count = Number(counts?.[name] ?? 0)
  return count === 0 && incomplete === true ? null : count
}

/**
 * Returns one of a step's durations. It is at least 1 ms, because the chart's scale is logarithmic.
 */
export function readStepDuration({ counts }: Step, name: SpanName): number | null {
  return counts?.[name] === undefined ? null : Math.max(1, durationMs(counts[name]))
}

/**
 * Formats the period between two times as the `range` parameter of a URL, widened to whole steps.
 */
export function rangeName({ step }: History, aMs: number, bMs: number): string {
  const stepMs = durationMs(step)
  const steps = [
    Math.floor(Math.min(aMs, bMs) / stepMs),
    Math.floor(Math.max(aMs, bMs) / stepMs) + 1,
  ]
  return steps.map((at) => new Date(at * stepMs).toISOString()).join('..')
}

/**
 * Returns how far back a histogram must reach to include `since`: 1, 6 or 24 hours, or at most a
 * week.
 */
export function chooseLookbackMs(since: string, nowMs: number): number {
  const agoMs = since === '' ? weekMs : nowMs - Date.parse(since)
  // Allow a second of slack, because by now "the last hour" started slightly over an hour ago.
  return [hourMs, 6 * hourMs, 24 * hourMs].find((ms) => agoMs <= ms + 1_000) ?? weekMs
}
