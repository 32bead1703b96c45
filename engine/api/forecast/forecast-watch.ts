// Forecasts the next 24 hours of all namespaces on the metadata leader, for an event and a metric.
//   FORECAST-3. The event is raised once per queue until it fits. A new leader may repeat it.

import { metadataEvent } from '#engine/cluster/metadata/journal'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { SchedulerError } from '#engine/kernel/errors'
import { LimitView } from '#engine/scheduler/limits/limit-view'
import type { LoggedEvent } from '#engine/shard/event-log'
import { namespaceOf } from '#machine'
import type { ShardContext } from '../request/context.ts'
import { createLeaderJob, type LeaderJobContext } from '../service/leader-job.ts'
import type { CapacityContext } from './capacity.ts'
import { forecastLimits, minuteMs } from './forecast-input.ts'
import { isLowerBound } from './forecast-notes.ts'
import { rateToWire } from './forecast-output.ts'
import { predict } from './forecast-service.ts'
import type { LatePeriod } from './prediction.ts'

export const forecastWatchLimits = {
  /** Between two rounds, and from the start of the node to the first. */
  intervalMs: 30_000,
  timeoutMs: 10_000,
} as const

const failure = 'the forecast could not be checked; the next round tries again'

export interface ForecastWatchOptions
  extends LeaderJobContext,
    ShardContext,
    Omit<CapacityContext, 'limits'> {
  readonly emit: (event: LoggedEvent) => void
  /** Whether every node understands the event. */
  readonly mayEmit: () => boolean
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
        // A round makes every shard leader flush and read its schedules.
        waitsForPeak: true,
        failure,
        run: () => this.round().catch(ignoreOlderNodes),
      }),
    ]
  }

  async round(): Promise<void> {
    const { clock, emit, mayEmit } = this.#options
    const nowMs = clock.wallMs()
    const fromMs = nowMs - (nowMs % minuteMs)
    const span = { nowMs, fromMs, untilMs: fromMs + forecastLimits.horizonMsDefault }
    const all = { namespace: '', queue: '', whatIf: undefined, focus: undefined, lateMs: undefined }
    const { timeoutMs } = forecastWatchLimits
    const { parts, prediction } = await predict(this.#options, { ...span, ...all }, { timeoutMs })
    const late = new Map<string, LatePeriod>()
    for (const period of prediction.latePeriods) {
      const { scope } = period.capacity
      // A pause is somebody's decision, and has an event of its own.
      if (period.isPaused || late.has(scope) || late.size >= forecastLimits.listedMax) continue
      late.set(scope, period)
      if (this.#late.has(scope) || !mayEmit()) continue
      emit(metadataEvent('FORECAST_LATE', nowMs, { key: scope, message: messageOf(period) }))
    }
    // While a new shard leader is still counting, what was late may only seem to fit.
    this.#late = isLowerBound(span, parts) ? new Map([...this.#late, ...late]) : late
  }
}

/** During a rolling upgrade some shard leaders do not know the call. */
function ignoreOlderNodes(error: unknown): void {
  if (!(error instanceof SchedulerError && error.code === 'UNIMPLEMENTED')) throw error
}

function messageOf({ capacity, fromMs, taskCount, delayMs }: LatePeriod): string {
  const { scope, host } = capacity
  const by = host === undefined ? '' : `, which the connections to ${host} allow`
  const ofTenant = scope.endsWith('/') ? `namespace ${scope.slice(0, -1)}` : `queue ${scope}`
  return (
    `from ${new Date(fromMs).toISOString()}, ${Math.round(taskCount)} tasks of ` +
    `${scope === '' ? 'the cluster' : ofTenant} will start up to ${Math.round(delayMs / 1_000)} ` +
    `s late, at ${rateToWire(capacity)} per second${by}; see "${commandFor(scope)}"`
  )
}

function commandFor(scope: string): string {
  const namespace = namespaceOf(scope)
  if (scope === '') return 'schedctl forecast --all-namespaces'
  return `schedctl forecast${namespace === 'default' ? '' : ` --namespace ${namespace}`}`
}
