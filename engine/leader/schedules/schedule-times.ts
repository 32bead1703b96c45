// Compiles schedule definitions into evaluators, which compute their times, and caches them.
// Schedules with equal times share one evaluator, so a million schedules for midnight take one
// cache entry. Time zone data and calendars may differ between nodes, so the replicated state
// machine must never call this code.

import type { RandomInt } from '#base/prng'
import type { CalendarMessage, ResourceView } from '#engine/catalog/resource-view'
import { memoized } from '#engine/kernel/caches'
import { readMemoryPlan } from '#engine/kernel/memory-plan'
import {
  compileSpec,
  type Evaluator,
  type PlainCalendar,
  stableJitterMs,
  Timeline,
} from '#engine/schedule/index'
import {
  decodeSchedule,
  encodeTimes,
  toPlainSpec,
  splitSchedule,
  type StoredSchedule,
} from '#engine/shard/codec/schedule-spec'
import { lifeOf, namespaceOf, type ScheduleRecord, type ScheduleStep } from '#machine'

/**
 * The maximum number of cached evaluators. With `node.memory`, their size is limited too. The
 * oldest is evicted first.
 */
const compiledMax = 10_000

export interface Calendars {
  /** A counter that increases with every change of any calendar. */
  readonly generation: number
  calendar(namespace: string, id: string): PlainCalendar | undefined
}

const toPlainCalendar = memoized(
  ({ days, annualDays, weekdays }: CalendarMessage): PlainCalendar => {
    return { days: days.map(({ date }) => date), annualDays, weekdays }
  },
)

/** Returns a live view of the calendars in this node's replica of the metadata. */
export function createCalendarLookup(view: () => ResourceView): Calendars {
  return {
    get generation() {
      return view().generation
    },
    calendar: (namespace, id) => {
      const message = view().calendar(namespace, id)?.message
      return message && toPlainCalendar(message)
    },
  }
}

/** The inputs of schedule times other than the definition. */
export interface TimeSources {
  readonly calendars: Calendars
  readonly random: RandomInt
}

export function createTimeSources(view: () => ResourceView, random: RandomInt): TimeSources {
  return { calendars: createCalendarLookup(view), random }
}

/** Sources without calendars and without random jitter, for tests. */
export const plainSources: TimeSources = {
  calendars: { generation: 0, calendar: () => undefined },
  random: (from) => from,
}

export interface ScheduleTimes {
  readonly stored: StoredSchedule
  /** The same as `stored.jitter`, but reading it does not decode the definition. */
  readonly jitter: StoredSchedule['jitter']
  readonly evaluator: Evaluator
  /** The generation of the calendars at compilation. It is absent if the schedule uses none. */
  readonly generation?: number | undefined
  /** Returns the delay between an occurrence's nominal time and its due time. */
  jitterMs(nominalMs: number): number
  /** Encodes a spec from which a range of skipped occurrences can be listed later. */
  encodeTimes(): Uint8Array
}

/** An evaluator, and the schedule that it was compiled for. */
interface Compiled extends Pick<ScheduleTimes, 'evaluator' | 'generation'> {
  readonly key: string
  readonly anchorMs: number
  readonly bytes: number
}

export class ScheduleCache {
  private readonly sources: TimeSources
  /**
   * Evaluators are keyed by namespace and times. A schedule that cannot use the shared evaluator
   * has its own, keyed by schedule key and times.
   */
  private readonly compiled = new Map<string, Compiled>()
  private readonly bytesMax = readMemoryPlan().costlyCacheBytesMax
  private bytes = 0

  constructor(sources: TimeSources) {
    this.sources = sources
  }

  /** Returns the schedule's compiled times. Throws if this node cannot evaluate the definition. */
  timesOf({ key, spec, life }: Pick<ScheduleRecord, 'key' | 'spec' | 'life'>): ScheduleTimes {
    const { times, anchorMs, jitter } = splitSchedule(spec)
    const fits = (one: Compiled): boolean =>
      (one.evaluator.isShareable || one.key === key) &&
      (!one.evaluator.isAnchored || one.anchorMs === anchorMs)
    let name = `${namespaceOf(key)}\n${times}`
    let known = this.compiled.get(name)
    if (known !== undefined && !fits(known)) known = this.compiled.get((name = `${key}\n${times}`))
    if (known === undefined || !fits(known) || !this.isCurrent(known)) {
      const stored = decodeSchedule(spec)
      const { evaluator, generation } = compileScheduleTimes(key, stored, this.sources)
      known = { evaluator, generation, key, anchorMs, bytes: name.length + estimateBytes(stored) }
      this.store(name, known)
    }
    if (life?.pinnedDays) known = { ...known, evaluator: known.evaluator.withPins(life.pinnedDays) }
    return new LazyTimes(spec, known, jitter, createJitter(key, jitter, this.sources))
  }

  isCurrent({ generation }: Pick<ScheduleTimes, 'generation'>): boolean {
    return generation === undefined || generation === this.sources.calendars.generation
  }

  private store(name: string, compiled: Compiled): void {
    this.evict(name)
    this.compiled.set(name, compiled)
    this.bytes += compiled.bytes
    for (const oldest of this.compiled.keys()) {
      if (this.compiled.size <= compiledMax && this.bytes <= this.bytesMax) return
      this.evict(oldest)
    }
  }

  private evict(name: string): void {
    this.bytes -= this.compiled.get(name)?.bytes ?? 0
    this.compiled.delete(name)
  }
}

/**
 * Estimates an evaluator's memory. Exclusions matter most: each takes a bit for every second of the
 * day, and each rule takes at least two more such sets.
 */
function estimateBytes({ message: { spec } }: StoredSchedule): number {
  if (spec === null) return 0
  const { cron, rrules, intervals, times, excludeCron, excludeTimes, excludeDates } = spec
  const ruleCount = cron.length + rrules.length + intervals.length
  const setCount = excludeCron.length === 0 ? 0 : excludeCron.length + 2 * ruleCount
  const singleCount = times.length + excludeTimes.length + excludeDates.length
  return 1_000 + 2_000 * ruleCount + 11_000 * setCount + 40 * singleCount
}

/** Decodes the full definition only on demand, since planning the next run needs just the times. */
class LazyTimes implements ScheduleTimes {
  readonly evaluator: Evaluator
  readonly generation: number | undefined
  readonly jitter: ScheduleTimes['jitter']
  readonly jitterMs: ScheduleTimes['jitterMs']
  private readonly spec: Uint8Array
  private decoded: StoredSchedule | undefined

  constructor(
    spec: Uint8Array,
    compiled: Compiled,
    jitter: ScheduleTimes['jitter'],
    jitterMs: ScheduleTimes['jitterMs'],
  ) {
    this.spec = spec
    this.evaluator = compiled.evaluator
    this.generation = compiled.generation
    this.jitter = jitter
    this.jitterMs = jitterMs
  }

  get stored(): StoredSchedule {
    return (this.decoded ??= decodeSchedule(this.spec))
  }

  encodeTimes(): Uint8Array {
    return encodeTimes(this.stored)
  }
}

/** Compiles a schedule without the cache. `key` seeds the cron field `H` and stable jitter. */
export function compileScheduleTimes(
  key: string,
  stored: StoredSchedule,
  sources: TimeSources,
): ScheduleTimes {
  const { calendars } = sources
  const { spec } = stored.message
  if (spec === null) throw new RangeError('the schedule has no spec')
  const namespace = namespaceOf(key)
  const calendarOf = (id: string): PlainCalendar | undefined => calendars.calendar(namespace, id)
  return {
    stored,
    jitter: stored.jitter,
    evaluator: compileSpec(toPlainSpec(spec, stored, calendarOf), key),
    generation: spec.calendars.length > 0 ? calendars.generation : undefined,
    jitterMs: createJitter(key, stored.jitter, sources),
    encodeTimes: () => encodeTimes(stored),
  }
}

/** Returns the schedule's times from its stored position on, or from the one after `step`. */
export function resumeTimeline(
  evaluator: Evaluator,
  schedule: ScheduleRecord,
  nowMs: number,
  step?: ScheduleStep,
): Timeline {
  const { settledMs, zoneOffsets } = step ?? lifeOf(schedule)
  const plannedMs = (step ?? schedule).nextNominalMs
  // An older version stored no settled time for a schedule that has never run.
  const position = { settledMs: settledMs || schedule.createdAtMs, plannedMs, zoneOffsets }
  return Timeline.resume(evaluator, position, nowMs)
}

function createJitter(
  key: string,
  { maxMs, isRandom }: StoredSchedule['jitter'],
  { random }: TimeSources,
): () => number {
  return () => (isRandom && maxMs > 0 ? random(0, maxMs) : stableJitterMs(key, maxMs))
}
