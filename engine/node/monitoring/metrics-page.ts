// The page that one scrape returns. Values are counted elsewhere in plain numbers, which costs the
// hot path far less than prom-client's labelled counters; the library only writes the text.

import { setImmediate as nextTurn } from 'node:timers/promises'
import { type Metric, Registry } from 'prom-client'
import type { Histogram } from '../counters/metrics-histogram.ts'

export type Labels = Readonly<Record<string, string | number>>
export type Sample<Value = number> = readonly [labels: Labels, value: Value]
/**
 * The samples of one metric. A plain number is one sample without labels. With an empty list, the
 * metric appears with its help text but no value.
 */
export type Samples = number | readonly Sample[]

interface Line {
  readonly metricName?: string
  readonly labels: Labels
  /** Labels that prom-client formats only once for all lines that share the same object. */
  readonly sharedLabels?: Labels
  readonly value: number
}

/**
 * After formatting a metric longer than this, a scrape yields to the event loop so that Raft and
 * dispatch can run.
 */
const turnCharsMax = 50_000

export class MetricsPage {
  readonly #registry = new Registry()

  gauge(name: string, help: string, samples: Samples): void {
    this.#add({ name, help, type: 'gauge', values: toLines(samples) })
  }

  /**
   * Adds a counter. Pass a sample for every label value even while it is 0, because `increase()`
   * misses the first increment of a series that did not exist before.
   */
  counter(name: `${string}_total`, help: string, samples: Samples): void {
    this.#add({ name, help, type: 'counter', values: toLines(samples) })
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

  /** Formats the page in Prometheus' text format, version 0.0.4. */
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
    // The cast is safe, because a registry uses only a metric's name and its `get` method.
    this.#registry.registerMetric({ name: family.name, get: () => family } as unknown as Metric)
  }
}

function toLines(samples: Samples): Line[] {
  if (typeof samples === 'number') return [{ labels: {}, value: samples }]
  return samples.map(([sharedLabels, value]) => ({ labels: {}, sharedLabels, value }))
}
