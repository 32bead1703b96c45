// The metric of forecast dispatch delays. Only the metadata group's leader computes the forecast,
// so other nodes report no samples.

import { splitKey } from '#machine'
import type { MetricsPage, Sample } from './metrics-page.ts'
import type { SchedNode } from '../node.ts'

export function addForecastMetrics(page: MetricsPage, { leaderWork }: SchedNode): void {
  page.gauge(
    'schedd_forecast_delay_seconds',
    'The longest delay forecast for the next 24 hours, where that is late',
    (leaderWork?.forecast.latePeriods ?? []).map(({ capacity, delayMs }): Sample => {
      const { namespace, id: queue } = splitKey(capacity.scope)
      return [{ namespace, queue }, Math.round(delayMs / 1_000)]
    }),
  )
}
