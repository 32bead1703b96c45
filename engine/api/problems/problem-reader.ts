// Collects the data for the problem list: a survey (the current statistics of all shards) and a
// forecast. The results are shared by all callers on this node.
//   PROBLEM-4. A node runs at most one survey and one forecast at a time, and caches each in
//       proportion to how long it took. So the cost does not grow with the number of open
//       dashboards. Only a request to change a problem that is not listed drops the caches early.

import type { Clock } from '#base/clock'
import { LimitView } from '#engine/dispatch/scopes/limit-view'
import { keyPrefix } from '#machine'
import type { Finding } from '#proto/findings'
import { forecastLimits, minuteMs } from '../forecast/forecast-input.ts'
import { isLowerBound } from '../forecast/forecast-notes.ts'
import { predict } from '../forecast/forecast-service.ts'
import type { LatePeriod } from '../forecast/prediction.ts'
import type { ResourceContext } from '../request/context.ts'
import {
  type CalendarUsers,
  findCalendarProblems,
  findCalendarUsers,
  listEndingCalendars,
} from './calendar-problems.ts'
import { findHealthProblems, findIncompleteChecks } from './cluster-problems.ts'
import { ProblemList } from './problem-list.ts'
import { listCriteria } from './problem.ts'
import { Survey, type SurveyContext, ignoreSchedulerError } from './survey.ts'

export const problemLimits = {
  /** A shard that does not respond within this time is reported as a problem. */
  timeoutMs: 4_000,
  /** A result is cached for this multiple of the time that it took to compute. */
  reusePerRead: 20,
  /** The longest time for which a survey is cached. */
  surveyAgeMsMax: 5_000,
  /** The longest time for which a forecast or the users of calendars are cached. */
  forecastAgeMsMax: 60_000,
} as const

export interface ReaderContext extends SurveyContext, Pick<ResourceContext, 'store' | 'view'> {
  /** Reads the health of the nodes. If it is absent, node problems are not reported. */
  readonly readFindings?: () => Promise<readonly Finding[]>
  /** A forecast that is kept up to date anyway. It serves the reads that need none of their own. */
  readonly knownForecast?: { readonly latePeriods: readonly LatePeriod[] }
}

interface Forecast {
  readonly atMs: number
  readonly periods: readonly LatePeriod[]
  readonly isWhole: boolean
}

export interface Reading {
  readonly list: ProblemList
  /**
   * The time as of which the list is complete: an older problem that is not listed has ended. It is
   * 0 if some data could not be read.
   */
  readonly completeAtMs: number
}

export class ProblemReader {
  private readonly options: ReaderContext
  private readonly surveys: SingleFlightCache<readonly [Survey, readonly Finding[] | undefined]>
  private readonly forecasts: SingleFlightCache<Forecast | undefined>
  private readonly calendarUsers: SingleFlightCache<CalendarUsers>

  constructor(context: ReaderContext) {
    const { surveyAgeMsMax, forecastAgeMsMax } = problemLimits
    const limits = new LimitView({ table: () => context.store.table })
    this.options = context
    this.surveys = new SingleFlightCache(context.clock, surveyAgeMsMax, () =>
      Promise.all([this.takeSurvey(), context.readFindings?.()]),
    )
    this.calendarUsers = new SingleFlightCache(context.clock, forecastAgeMsMax, () =>
      findCalendarUsers(context, listEndingCalendars(context.view, context.clock.wallMs())),
    )
    this.forecasts = new SingleFlightCache(context.clock, forecastAgeMsMax, () =>
      this.computeForecast(limits).catch(ignoreSchedulerError),
    )
  }

  /**
   * Builds the problem list. Metadata is never cached, so resuming a queue or acknowledging a
   * problem has an immediate effect.
   */
  async read({ needsForecast = true } = {}): Promise<Reading> {
    const { view, store, clock, knownForecast } = this.options
    const [survey, findings = []] = await this.surveys.get()
    const isAnswered = survey.unreadShards.length === 0
    const forecast = isAnswered && needsForecast ? await this.forecasts.get() : undefined
    const ends = isAnswered ? listEndingCalendars(view, clock.wallMs()) : []
    const users: CalendarUsers = ends.length > 0 ? await this.calendarUsers.get() : new Map()
    const periods = forecast?.periods ?? knownForecast?.latePeriods ?? []
    const scene = {
      survey,
      view,
      table: store.table,
      criteria: listCriteria,
      nowMs: clock.wallMs(),
      forecast: Map.groupBy(periods, ({ capacity }) => capacity.scope),
    }
    const gaps = findIncompleteChecks(survey, needsForecast && forecast === undefined)
    const list = new ProblemList(scene, [
      ...gaps,
      ...findCalendarProblems(ends, users, scene.nowMs),
      ...findHealthProblems(findings),
    ])
    const isWhole = gaps.length === 0 && forecast?.isWhole !== false
    return { list, completeAtMs: isWhole ? (forecast?.atMs ?? scene.nowMs) : 0 }
  }

  /**
   * Returns a list that has the problem with this key if it exists. Another node may have shown the
   * caller a problem that is newer than this node's caches.
   */
  async lookFor(key: string): Promise<ProblemList> {
    const { list } = await this.read()
    if (list.get(key) !== undefined) return list
    this.surveys.expire()
    this.forecasts.expire()
    this.calendarUsers.expire()
    return (await this.read()).list
  }

  private takeSurvey(): Promise<Survey> {
    const scopes = this.options.view.namespaces().map(({ message }) => keyPrefix(message.namespace))
    const query = { scopes, readsDue: true, readsSchedules: true, readsDetails: true }
    return Survey.take(this.options, query, problemLimits.timeoutMs)
  }

  private async computeForecast(limits: LimitView): Promise<Forecast> {
    const nowMs = this.options.clock.wallMs()
    const fromMs = nowMs - (nowMs % minuteMs)
    const span = { nowMs, fromMs, untilMs: fromMs + forecastLimits.horizonMsDefault }
    const all = { namespace: '', queue: '', whatIf: undefined, focus: undefined, lateMs: undefined }
    const { parts, prediction } = await predict(
      { ...this.options, limits },
      { ...span, ...all },
      problemLimits,
    )
    return { atMs: nowMs, periods: prediction.latePeriods, isWhole: !isLowerBound(span, parts) }
  }
}

/** Shares one load among concurrent callers, and caches it for longer the longer it took. */
class SingleFlightCache<Value> {
  private readonly clock: Clock
  private readonly ageMsMax: number
  private readonly load: () => Promise<Value>
  private value: Promise<Value> | undefined
  private untilMs = 0

  constructor(clock: Clock, ageMsMax: number, load: () => Promise<Value>) {
    this.clock = clock
    this.ageMsMax = ageMsMax
    this.load = load
  }

  /** Drops the cached value. A load that is under way is still shared. */
  expire(): void {
    if (this.untilMs !== Infinity) this.value = undefined
  }

  get(): Promise<Value> {
    const startMs = this.clock.monotonicMs()
    if (this.value !== undefined && startMs < this.untilMs) return this.value
    this.untilMs = Infinity
    this.value = this.load().finally(() => {
      const endMs = this.clock.monotonicMs()
      this.untilMs = endMs + Math.min(this.ageMsMax, (endMs - startMs) * problemLimits.reusePerRead)
    })
    return this.value
  }
}
