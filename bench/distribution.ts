// The measured values (figures) of a benchmark run, and their percentiles, medians and ranges.

export interface Figure {
  readonly name: string
  readonly value: number
  readonly unit: string
  /** The target that the value should meet. */
  readonly bar?: { readonly atLeast: number } | { readonly atMost: number }
}

export interface Percentiles {
  readonly p50: number
  readonly p99: number
  readonly p999: number
  readonly max: number
}

/** Computes percentiles by the nearest-rank method, so each result is a measured value. */
export function computePercentiles(values: readonly number[]): Percentiles {
  const sorted = Float64Array.from(values).sort()
  const at = (share: number): number =>
    sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? Number.NaN
  return { p50: at(0.5), p99: at(0.99), p999: at(0.999), max: at(1) }
}

export interface Spread {
  readonly median: number
  readonly min: number
  readonly max: number
}

export function computeSpread(values: readonly number[]): Spread {
  const sorted = [...values].sort((a, b) => a - b)
  const middle = sorted.length >> 1
  const upper = sorted[middle] ?? Number.NaN
  const lower = sorted[middle - 1] ?? upper
  return {
    median: sorted.length % 2 === 1 ? upper : (lower + upper) / 2,
    min: sorted[0] ?? Number.NaN,
    max: sorted.at(-1) ?? Number.NaN,
  }
}

export function latencyFigures(what: string, values: readonly number[]): Figure[] {
  const { p50, p99, max } = computePercentiles(values)
  return [
    { name: `${what} p50`, value: p50, unit: 'ms' },
    { name: `${what} p99`, value: p99, unit: 'ms' },
    { name: `${what} max`, value: max, unit: 'ms' },
  ]
}
