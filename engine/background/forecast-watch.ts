// A background job on the metadata leader that forecasts the next 24 hours for all namespaces. It
// reports predicted delays through the FORECAST_LATE event and a metric.
//   FORECAST-3. The event is emitted once per queue, and not again until the queue has been
//       predicted to be on time. A new leader may repeat it.

import { createMetadataEvent } from '#engine/cluster/metadata/journal'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { LimitView } from '#engine/dispatch/scopes/limit-view'
import type { LoggedEvent } from '#engine/shard/event-log'
import { namespaceOf } from '#machine'
import type { ShardContext } from '#engine/api/request/context'
import { createLeaderJob, type LeaderJobContext } from '#engine/api/service/leader-job'
import type { CapacityContext } from '#engine/api/forecast/capacity'
import { forecastLimits, minuteMs } from '#engine/api/forecast/forecast-input'
import { isLowerBound } from '#engine/api/forecast/forecast-notes'
import { rateToWire } from '#engine/api/forecast/forecast-output'
import { predict } from '#engine/api/forecast/forecast-service'
import type { LatePeriod } from '#engine/api/forecast/prediction'

export const forecastWatchLimits = {
  /** The time between two forecasts, which is also the delay before a node's first forecast. */
  intervalMs: 30_000,
  timeoutMs: 10_000,
} as const

const failure = 'the forecast could not be checked; the next round tries again'

export interface ForecastWatchOptions
  extends LeaderJobContext,
    ShardContext,
    Omit<CapacityContext, 'limits'> {
  readonly emit: (event: LoggedEvent) => void
}

export class ForecastWatch {
  readonly #options: ForecastWatchOptions & CapacityContext
  #late = new Map<string, LatePeriod>()

  constructor(options: ForecastWatchOptions) {
    this.#options = { ...options, limits: new LimitView({ table: () => options.store.table }) }
  }

  /** The worst period of each queue, namespace or cluster that will be late. */
  get latePeriods(): readonly LatePeriod[] {
    return [...this.#late.values()]
  }

  backgroundJobs(): BackgroundJob[] {
    return [
      {
        name: 'forget the forecast',
        isEnabled: () => !this.#options.leads(),
        run: () => this.#late.clear(),
      },
      createLeaderJob(this.#options, {
        name: 'check the forecast',
        everyMs: forecastWatchLimits.intervalMs,
        // A node that has just started has more urgent things to read.
        firstAfterMs: forecastWatchLimits.intervalMs,
        // A forecast makes every shard leader flush and read its schedules, so it is postponed
        // during peak load.
        waitsForPeak: true,
        failure,
        run: () => this.round(),
      }),
    ]
  }

  async round(): Promise<void> {
    const { clock, emit } = this.#options
    const nowMs = clock.wallMs()
    const fromMs = nowMs - (nowMs % minuteMs)
    const span = { nowMs, fromMs, untilMs: fromMs + forecastLimits.horizonMsDefault }
    const all = { namespace: '', queue: '', whatIf: undefined, focus: undefined, lateMs: undefined }
    const { timeoutMs } = forecastWatchLimits
    const { parts, prediction } = await predict(this.#options, { ...span, ...all }, { timeoutMs })
    const late = new Map<string, LatePeriod>()
    for (const period of prediction.latePeriods) {
      const { scope } = period.capacity
      // Delays caused by a pause are not reported: a pause is deliberate and has its own event.
      if (period.isPaused || late.has(scope) || late.size >= forecastLimits.listedMax) continue
      late.set(scope, period)
      if (this.#late.has(scope)) continue
      emit(
        createMetadataEvent('FORECAST_LATE', nowMs, {
          key: scope,
          message: describeLatePeriod(period),
        }),
      )
    }
    // While a new shard leader is still counting its tasks, a late queue may appear to be on time.
    // Keep the earlier findings until the counts are complete.
    this.#late = isLowerBound(span, parts) ? new Map([...this.#late, ...late]) : late
  }
}

function describeLatePeriod({ capacity, fromMs, taskCount, delayMs }: LatePeriod): string {
  const { scope, host } = capacity
  const by = host === undefined ? '' : `, which the connections to ${host} allow`
  const ofTenant = scope.endsWith('/') ? `namespace ${scope.slice(0, -1)}` : `queue ${scope}`
  return (
    `from ${new Date(fromMs).toISOString()}, ${Math.round(taskCount)} tasks of ` +
    `${scope === '' ? 'the cluster' : ofTenant} will start up to ${Math.round(delayMs / 1_000)} ` +
    `s late, at ${rateToWire(capacity)} per second${by}; see "${formatForecastCommand(scope)}"`
  )
}

function formatForecastCommand(scope: string): string {
  const namespace = namespaceOf(scope)
  if (scope === '') return 'schedctl forecast --all-namespaces'
  return `schedctl forecast${namespace === 'default' ? '' : ` --namespace ${namespace}`}`
}
