// Reads a history as series and periods. Pure.

import { durationMs } from '../format.ts'
import type { Message } from '../messages.ts'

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

/** Null where nothing is known: a gap is never drawn as zero. */
export function countIn({ counts, incomplete }: Step, name: CountName): number | null {
  const count = Number(counts?.[name] ?? 0)
  return count === 0 && incomplete === true ? null : count
}

/** At least a millisecond, for a logarithmic scale. */
export function spanIn({ counts }: Step, name: SpanName): number | null {
  return counts?.[name] === undefined ? null : Math.max(1, durationMs(counts[name]))
}

/** The name of a range (range.ts) made of the steps that the two times lie in. */
export function rangeName({ step }: History, aMs: number, bMs: number): string {
  const stepMs = durationMs(step)
  const steps = [
    Math.floor(Math.min(aMs, bMs) / stepMs),
    Math.floor(Math.max(aMs, bMs) / stepMs) + 1,
  ]
  return steps.map((at) => new Date(at * stepMs).toISOString()).join('..')
}

/** How far back a histogram reaches: to the start of its page's range, and a week at most. */
export function reachMs(since: string, nowMs: number): number {
  const agoMs = since === '' ? weekMs : nowMs - Date.parse(since)
  // A range of the last hour began a moment more than an hour ago.
  return [hourMs, 6 * hourMs, 24 * hourMs].find((ms) => agoMs <= ms + 1_000) ?? weekMs
}
