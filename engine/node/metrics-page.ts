// The page that one scrape returns. Values are counted elsewhere in plain numbers, which costs the
// hot path far less than prom-client's labelled counters; the library only writes the text.

import { setImmediate as nextTurn } from 'node:timers/promises'
import { type Metric, Registry } from 'prom-client'
import type { Histogram } from './metrics-histogram.ts'

export type Labels = Readonly<Record<string, string | number>>
export type Sample<Value = number> = readonly [labels: Labels, value: Value]
/** A number stands for one sample without labels. With no samples only the help is listed. */
export type Samples = number | readonly Sample[]

interface Line {
  readonly metricName?: string
  readonly labels: Labels
  /** Formatted once for all lines that have the same object. */
  readonly sharedLabels?: Labels
  readonly value: number
}

/** After writing a longer metric, a scrape lets Raft and dispatch run. */
const turnCharsMax = 50_000

export class MetricsPage {
  readonly #registry = new Registry()

  gauge(name: string, help: string, samples: Samples): void {
    this.#add({ name, help, type: 'gauge', values: linesOf(samples) })
  }

  /** Give a sample for every label value, also at 0: `increase()` needs one before the first. */
  counter(name: `${string}_total`, help: string, samples: Samples): void {
    this.#add({ name, help, type: 'counter', values: linesOf(samples) })
  }

  histogram(name: `${string}_seconds`, help: string, samples: readonly Sample<Histogram>[]): void {
    const values = samples.flatMap(([sharedLabels, histogram]): Line[] => {
      const line = (suffix: string, labels: Labels, value: number): Line => {
        return { metricName: `${name}_${suffix}`, labels, sharedLabels, value }
      }
      return [
        ...histogram.buckets().map(({ maxMs, count }) => {
          return line('bucket', { le: maxMs === Infinity ? '+Inf' : maxMs / 1_000 }, count)
        }),
        line('sum', {}, histogram.sumMs / 1_000),
        line('count', {}, histogram.count),
      ]
    })
    this.#add({ name, help, type: 'histogram', values })
  }

  /** Prometheus' text format, version 0.0.4. */
  async text(): Promise<string> {
    let text = ''
    for (const { name } of this.#registry.getMetricsAsArray()) {
      const family = await this.#registry.getSingleMetricAsString(name)
      text += `${family}\n\n`
      if (family.length > turnCharsMax) await nextTurn()
    }
    return text
  }

  #add(family: { name: string; help: string; type: string; values: readonly Line[] }): void {
    // A registry asks a metric for nothing but its name and `get`.
    this.#registry.registerMetric({ name: family.name, get: () => family } as unknown as Metric)
  }
}

function linesOf(samples: Samples): Line[] {
  if (typeof samples === 'number') return [{ labels: {}, value: samples }]
  return samples.map(([sharedLabels, value]) => ({ labels: {}, sharedLabels, value }))
}
