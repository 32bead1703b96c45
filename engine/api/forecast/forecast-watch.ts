// Forecasts the next 24 hours of all namespaces on the metadata leader, for an event and a metric.
//   FORECAST-3. The event is raised once per queue until it fits. A new leader may repeat it.

import { metadataEvent } from '#engine/cluster/metadata/journal'
import { SchedulerError } from '#engine/kernel/errors'
import { LimitView } from '#engine/scheduler/limits/limit-view'
import type { LoggedEvent } from '#engine/shard/event-log'
import { namespaceOf } from '#machine'
import type { ShardContext } from '../request/context.ts'
import { LeaderJob, type LeaderJobContext } from '../service/leader-job.ts'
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
  /** A round makes every leader flush and read its schedules, so it waits for a peak to end. */
  readonly isInPeak?: () => boolean
}

export class ForecastWatch {
  readonly #options: ForecastWatchOptions & CapacityContext
  readonly #job: LeaderJob
  readonly #firstMs: number
  #late: ReadonlyMap<string, LatePeriod> = new Map()

  constructor(options: ForecastWatchOptions) {
    const { intervalMs } = forecastWatchLimits
    this.#options = { ...options, limits: new LimitView({ table: () => options.store.table }) }
    this.#job = new LeaderJob(options, intervalMs, failure)
    // A node that has just started has more urgent things to read.
    this.#firstMs = options.clock.monotonicMs() + intervalMs
  }

  /** The worst period of each queue, namespace or cluster that will be late. */
  get latePeriods(): readonly LatePeriod[] {
    return [...this.#late.values()]
  }

  maintain(): void {
    if (!this.#job.isActive && this.#late.size > 0) this.#late = new Map()
    if (this.#options.isInPeak?.() === true) return
    if (this.#options.clock.monotonicMs() >= this.#firstMs) {
      this.#job.runIfDue(() => this.round().catch(ignoreOlderNodes))
    }
  }

  stop(): void {
    this.#job.stop()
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
