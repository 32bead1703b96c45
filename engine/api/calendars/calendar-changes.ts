// Replans schedules when the days of one of their calendars change, because a day that becomes
// available may come before their planned next time. The job runs on the metadata group's leader.
// It proposes the same step (a `StepSchedule` command, which advances a schedule) as a shard's
// leader would. Its state is only in memory, so a new leader scans all schedules with calendars
// once.
//   REPLAN-1. A step is applied only if the schedule has not changed since it was read
//       (SCHEDULE-4). Otherwise the schedule is read and planned again.

import type { RaftGroupId } from '#base/brand'
import type { Calendar } from '#engine/catalog/calendar-record'
import type { Router } from '#engine/cluster/router'
import type { BackgroundJob, BackgroundScheduler } from '#engine/kernel/background/scheduler'
import type { ShardCalls } from '#engine/leader/shard-calls'
import { planAgain, type PlannedStep } from '#engine/leader/schedules/occurrence-plan'
import {
  createCalendarLookup,
  compileScheduleTimes,
  type TimeSources,
} from '#engine/leader/schedules/schedule-times'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
import { idOf, joinKey, namespaceOf, type ScheduleRecord, type ScheduleStep } from '#machine'
import { shardOf } from '#proto'
import { createLeaderJob, type LeaderJobContext } from '../service/leader-job.ts'

export const calendarChangeLimits = {
  /** The interval between checks for changed calendars. */
  intervalMs: 1_000,
  /**
   * The delay before a second scan. A node that had not yet seen the change may have planned a
   * schedule with the old days in the meantime.
   */
  againMs: 60_000,
  /**
   * The number of schedules that are read from a shard at once. They are all decoded in one turn of
   * the event loop.
   */
  pageMax: 128,
  /**
   * The number of schedules that are planned in one slice of background time and updated by one log
   * entry.
   */
  stepsMax: 32,
  /** The maximum number of candidate times that are examined for one schedule. */
  looksMax: 10_000,
  /** The maximum number of deferred schedules, such as paused ones, that one round reads again. */
  waitingMax: 100,
  /** A shard answers within this time, or is asked again. */
  timeoutMs: 5_000,
} as const

const stepBytes = 96
const itemBytes = 24

export interface CalendarChangesOptions extends LeaderJobContext {
  readonly background: Pick<BackgroundScheduler, 'nextSlice'>
  readonly router: Pick<Router, 'call'>
  readonly shardCount: () => number
}

interface KeyedStep {
  readonly key: string
  readonly step: ScheduleStep
}

/** The scans that remain for a changed calendar, and the time of the next one. */
interface Scans {
  readonly left: number
  readonly atMs: number
}

const firstScans: Scans = { left: 2, atMs: 0 }

interface TrackedCalendar {
  readonly calendar: Calendar
  /**
   * The remaining scans of each shard, kept separately so that only a failing shard is retried. A
   * missing entry means `firstScans`.
   */
  readonly scans: Map<RaftGroupId, Scans>
}

const failure = 'schedules could not be replanned after a calendar changed; retrying'

export class CalendarChanges {
  private readonly options: CalendarChangesOptions
  private readonly sources: TimeSources
  private readonly known = new Map<string, TrackedCalendar>()
  /** The keys of the deferred schedules, which could not be replanned yet. */
  private readonly waiting = new Set<string>()
  private generation = -1

  constructor(options: CalendarChangesOptions) {
    this.options = options
    // Replanning starts no run, so it needs no random numbers.
    this.sources = { calendars: createCalendarLookup(() => options.view), random: (from) => from }
  }

  backgroundJobs(): BackgroundJob[] {
    return [
      createLeaderJob(this.options, {
        name: 'replan schedules',
        everyMs: calendarChangeLimits.intervalMs,
        failure,
        run: () => this.round(),
      }),
    ]
  }

  /**
   * Replans the affected schedules of every shard. A shard that fails, for example because it has
   * no leader, does not hold up the others.
   */
  async round(): Promise<void> {
    this.detectChanges()
    const shardCount = this.options.shardCount()
    const keys = [...this.waiting].slice(0, calendarChangeLimits.waitingMax)
    const waiting = Map.groupBy(keys, (key) => shardOf(namespaceOf(key), idOf(key), shardCount))
    for (let shard = 1; shard <= shardCount; shard += 1) {
      if (!this.options.leads()) return
      const raftGroup = shard as RaftGroupId
      try {
        await this.retryDeferred(raftGroup, waiting.get(raftGroup) ?? [])
        await this.scanChanged(raftGroup)
      } catch (error) {
        this.options.warn(failure, { shard, error: String(error) })
      }
    }
  }

  /**
   * Finds the calendars that have changed and resets their scans. It compares days rather than
   * versions, because each download of a subscribed calendar creates a new version but seldom
   * changes a day.
   */
  private detectChanges(): void {
    const { view } = this.options
    if (view.generation === this.generation) return
    this.generation = view.generation
    const calendars = view.everyCalendar().map(({ message }) => message)
    const keys = new Set(calendars.map(keyOf))
    for (const key of this.known.keys()) if (!keys.has(key)) this.known.delete(key)
    for (const calendar of calendars) {
      const known = this.known.get(keyOf(calendar))
      if (known?.calendar === calendar) continue
      const isSame =
        known !== undefined && serializeDays(known.calendar) === serializeDays(calendar)
      const scans = isSame ? known.scans : new Map<RaftGroupId, Scans>()
      this.known.set(keyOf(calendar), { calendar, scans })
    }
  }

  private async scanChanged(shard: RaftGroupId): Promise<void> {
    const nowMs = this.options.clock.monotonicMs()
    const scansOf = ({ scans }: TrackedCalendar): Scans => scans.get(shard) ?? firstScans
    const due = [...this.known.values()].filter((known) => {
      const { left, atMs } = scansOf(known)
      return left > 0 && atMs <= nowMs
    })
    for (const [namespace, changed] of Map.groupBy(due, ({ calendar }) => calendar.namespace)) {
      const ids = new Set(changed.map(({ calendar }) => calendar.calendarId))
      if (!(await this.scan(shard, namespace, ids))) return
      const atMs = nowMs + calendarChangeLimits.againMs
      for (const known of changed) known.scans.set(shard, { left: scansOf(known).left - 1, atMs })
    }
  }

  /** Returns false if the scan was cut short. */
  private async scan(shard: RaftGroupId, namespace: string, ids: Set<string>): Promise<boolean> {
    const { pageMax } = calendarChangeLimits
    const page = { kind: 'schedule', namespace, scanMax: pageMax, limit: pageMax } as const
    let afterId: string | undefined = ''
    while (afterId !== undefined) {
      if (!this.options.leads()) return false
      const list: ShardCalls['list']['request'] = { ...page, afterId, filter: {}, stale: false }
      const answer = await this.options.router.call(shard, 'list', list, this.deadlineMs)
      const users = answer.schedules.filter((one) => calendarIdsOf(one).some((id) => ids.has(id)))
      await this.replan(shard, users)
      afterId = answer.nextAfterId
    }
    return true
  }

  private async retryDeferred(shard: RaftGroupId, keys: readonly string[]): Promise<void> {
    if (keys.length === 0) return
    // Schedules that are deferred again move to the end of the set.
    for (const key of keys) this.waiting.delete(key)
    try {
      const read = { tasks: [], schedules: keys, stale: false }
      const { schedules } = await this.options.router.call(shard, 'read', read, this.deadlineMs)
      const found = schedules.filter((schedule) => schedule !== undefined)
      await this.replan(shard, found)
    } catch (error) {
      // The calendar's scans are done, so only this set remembers these schedules.
      for (const key of keys) this.waiting.add(key)
      throw error
    }
  }

  private async replan(shard: RaftGroupId, schedules: readonly ScheduleRecord[]): Promise<void> {
    const { stepsMax } = calendarChangeLimits
    for (let from = 0; from < schedules.length; from += stepsMax) {
      await this.options.background.nextSlice()
      const steps = this.planSteps(schedules.slice(from, from + stepsMax))
      if (steps.length > 0) await this.write(shard, steps)
    }
  }

  private planSteps(schedules: readonly ScheduleRecord[]): KeyedStep[] {
    const nowMs = this.options.clock.wallMs()
    return schedules.flatMap((schedule) => {
      const { key, paused } = schedule
      const { step } = this.tryReplan(schedule, nowMs) ?? {}
      if (step === undefined) return []
      // Defer a schedule that is paused or has not been planned up to the present. A later round
      // plans it with the current calendars.
      if (paused || step.settledMs < nowMs) this.waiting.add(key)
      return paused ? [] : [{ key, step }]
    })
  }

  /**
   * Proposes the steps. A step is refused if its schedule has changed, and that schedule is retried
   * in a later round (REPLAN-1).
   */
  private async write(shard: RaftGroupId, steps: readonly KeyedStep[]): Promise<void> {
    const items = steps.reduce((sum, { step }) => sum + step.items.length, 0)
    const write = {
      commands: steps.map((one) => commandToFields({ type: 'StepSchedule', ...one })),
      bytes: steps.length * stepBytes + items * itemBytes,
      returnTasks: [],
      returnSchedules: [],
    }
    const { outcomes } = await this.options.router.call(shard, 'write', write, this.deadlineMs)
    for (const [at, { key }] of steps.entries()) if (!outcomes[at]?.ok) this.waiting.add(key)
  }

  /**
   * Returns the step that replans a schedule, or undefined if none is needed. Also returns
   * undefined if the spec cannot be evaluated, which the shard's leader reports.
   */
  private tryReplan(schedule: ScheduleRecord, nowMs: number): PlannedStep | undefined {
    const { looksMax } = calendarChangeLimits
    try {
      const times = compileScheduleTimes(schedule.key, decodeSchedule(schedule.spec), this.sources)
      return planAgain(schedule, times, { nowMs, looksMax })
    } catch {
      return undefined
    }
  }

  private get deadlineMs(): number {
    return this.options.clock.monotonicMs() + calendarChangeLimits.timeoutMs
  }
}

const keyOf = ({ namespace, calendarId }: Calendar): string => joinKey(namespace, calendarId)

function serializeDays({ days, annualDays, weekdays }: Calendar): string {
  return JSON.stringify([days.map(({ date }) => date), annualDays, weekdays])
}

export function calendarIdsOf({ spec }: ScheduleRecord): string[] {
  return (decodeSchedule(spec).message.spec?.calendars ?? []).map((use) => use.calendarId)
}
