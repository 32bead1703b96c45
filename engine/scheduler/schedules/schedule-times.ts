// Cache of compiled schedules.
// Time zone data and calendars may differ between nodes, so none of this runs inside apply.

import type { RandomInt } from '#base/prng'
import type { ResourceView } from '#engine/catalog/resource-view'
import { setBounded } from '#engine/kernel/caches'
import {
  compileSpec,
  type Evaluator,
  type PlainCalendar,
  stableJitterMs,
} from '#engine/schedule/index'
import { decodeSchedule, plainSpecOf, type StoredSchedule } from '#engine/shard/codec/schedule-spec'
import { namespaceOf, type ScheduleRecord } from '#machine'

/** Compiled schedules in the cache; the oldest is evicted first. */
const compiledMax = 10_000

export interface Calendars {
  /** Grows with every change of any calendar. */
  readonly generation: number
  calendar(namespace: string, id: string): PlainCalendar | undefined
}

/** The calendars that this node has applied. */
export function calendarsOf(view: () => ResourceView): Calendars {
  return {
    get generation() {
      return view().generation
    },
    calendar: (namespace, id) => {
      const message = view().calendar(namespace, id)?.message
      if (message === undefined) return undefined
      const { days, annualDays, weekdays } = message
      return { days: days.map(({ date }) => date), annualDays, weekdays }
    },
  }
}

/** The inputs of schedule times other than the definition. */
export interface TimeSources {
  readonly calendars: Calendars
  readonly random: RandomInt
}

export function sourcesOf(view: () => ResourceView, random: RandomInt): TimeSources {
  return { calendars: calendarsOf(view), random }
}

/** No calendars and no random jitter; for tests. */
export const plainSources: TimeSources = {
  calendars: { generation: 0, calendar: () => undefined },
  random: (from) => from,
}

export interface ScheduleTimes {
  readonly stored: StoredSchedule
  readonly evaluator: Evaluator
  /** The delay between an occurrence's nominal time and its due time. */
  jitterMs(nominalMs: number): number
}

interface Compiled extends ScheduleTimes {
  readonly version: number
  readonly number: number
  /** 0: it has no calendars. */
  readonly generation: number
}

export class ScheduleCache {
  private readonly sources: TimeSources
  private readonly compiled = new Map<string, Compiled>()

  constructor(sources: TimeSources) {
    this.sources = sources
  }

  /** Throws when the definition can not be evaluated here. */
  timesOf(schedule: ScheduleRecord): ScheduleTimes {
    const { key, version, number } = schedule
    const known = this.compiled.get(key)
    const isCurrent = known?.version === version && known.number === number
    const { generation } = this.sources.calendars
    if (isCurrent && (known.generation === 0 || known.generation === generation)) return known
    const stored = decodeSchedule(schedule.spec)
    const usesCalendars = (stored.message.spec?.calendars.length ?? 0) > 0
    const fresh: Compiled = {
      ...compiledOf(key, stored, this.sources),
      version,
      number,
      generation: usesCalendars ? generation : 0,
    }
    setBounded(this.compiled, key, fresh, compiledMax)
    return fresh
  }
}

/** `key` seeds the cron field `H` and stable jitter. */
export function compiledOf(
  key: string,
  stored: StoredSchedule,
  { calendars, random }: TimeSources,
): ScheduleTimes {
  const { message, jitter } = stored
  const { spec } = message
  if (spec === null) throw new RangeError('the schedule has no spec')
  const namespace = namespaceOf(key)
  const calendarOf = (id: string): PlainCalendar | undefined => calendars.calendar(namespace, id)
  const stableMs = stableJitterMs(key, jitter.maxMs)
  return {
    stored,
    evaluator: compileSpec(plainSpecOf(spec, stored, calendarOf), key),
    jitterMs: () => (jitter.isRandom && jitter.maxMs > 0 ? random(0, jitter.maxMs) : stableMs),
  }
}
