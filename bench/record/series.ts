// Reads figures from the recording, and formats them as the cells of a table.

import { computeSpread } from '../distribution.ts'
import type { StepName } from './plan.ts'
import type { Recording } from './recording.ts'

/** A figure's value in each pass. It is NaN in a pass that did not measure it. */
export interface Series {
  readonly values: readonly number[]
  readonly hasFault: boolean
}

export type Read = (step: StepName, figure: string, side?: string) => Series

export interface Aim {
  readonly atLeast?: number
  readonly atMost?: number
}

/** A side may lack a figure. If all do, the name is probably wrong, so the reader throws. */
export function createReader({ steps }: Pick<Recording, 'steps'>): Read {
  return (step, figure, side = 'schedd') => {
    const sides = steps[step]?.sides ?? {}
    const results = sides[side]
    if (results === undefined || Object.values(sides).every((one) => !(figure in one.figures))) {
      throw new Error(`The recording lacks "${figure}" of ${side} in the step ${step}.`)
    }
    const values = (results.figures[figure] ?? []).map((value) => value ?? Number.NaN)
    return { values, hasFault: results.faults.length > 0 }
  }
}

/** Combines the values of the same pass, because the machine's speed drifts between passes. */
export function combine(a: Series, b: Series, join: (a: number, b: number) => number): Series {
  const values = a.values.map((value, pass) => join(value, b.values[pass] ?? Number.NaN))
  return { values, hasFault: a.hasFault || b.hasFault }
}

export const divide = (a: Series, b: Series): Series => combine(a, b, (x, y) => x / y)

export function inSeconds(ms: Series): Series {
  return { ...ms, values: ms.values.map((value) => value / 1_000) }
}

/** Times are recorded in milliseconds. */
export function convertFor(label: string, series: Series): Series {
  return label.endsWith('(s)') ? inSeconds(series) : series
}

/** The median is bold if it misses the aim, and has a dagger if any of its runs had a fault. */
export function showMedian({ values, hasFault }: Series, aim: Aim = {}): string {
  const { median } = computeSpread(values.filter(Number.isFinite))
  const isMissed = median < (aim.atLeast ?? -Infinity) || median > (aim.atMost ?? Infinity)
  const text = Number.isNaN(median) ? '' : round(median)
  return `${isMissed ? `**${text}**` : text}${hasFault ? '†' : ''}`
}

/** Adds the range of the passes to the median, if there were several. */
export function showSpread(series: Series, aim?: Aim): string {
  const measured = series.values.filter(Number.isFinite)
  const { min, max } = computeSpread(measured)
  const range = measured.length > 1 ? ` (${round(min)}–${round(max)})` : ''
  return showMedian(series, aim) + range
}

function round(value: number): string {
  const digits = value < 1 ? { maximumFractionDigits: 2 } : { maximumSignificantDigits: 3 }
  return value.toLocaleString('en', digits)
}
