// Has schedules planned anew when the days of a calendar that they use have changed, on the node
// that leads the directory: a day that is taken out may come before their next time.
// Owns: which schedules are looked at, and when.  Does not: compute times
// (scheduler/schedules/schedule-steps.ts), start anything: it proposes the step that a shard's
// leader proposes.
//   REPLAN-1. A step is taken by the schedule as it was read, or not at all (SCHEDULE-4); then it
//       is read again.
// It holds nothing that can be lost: whoever leads next looks at all schedules with calendars once.

import type { GroupId } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import type { Calendar } from '#engine/catalog/calendar-record'
import type { ResourceView } from '#engine/catalog/resource-view'
import type { Router } from '#engine/cluster/router'
import { planAgain, type PlannedStep } from '#engine/scheduler/schedules/schedule-steps'
import {
  calendarsOf,
  compiledOf,
  type TimeSources,
} from '#engine/scheduler/schedules/schedule-times'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
import type { ScheduleRecord, ScheduleStep } from '#machine'
import { shardOf } from '#proto'

export const calendarChangeLimits = {
  /** Between two looks at what has changed. */
  intervalMs: 1_000,
  /** They are looked at a second time: a node that did not know the change may have written. */
  againMs: 60_000,
  /** Schedules that a shard gives at a time. */
  pageMax: 500,
  /** Schedules that are planned in one turn, and stepped by one entry. */
  stepsMax: 32,
  /** Times that are looked at for one schedule. */
  looksMax: 10_000,
  /** Schedules that wait, as for the end of a pause, and are read again at a time. */
  waitingMax: 100,
  /** A shard answers within this time, or is asked again. */
  timeoutMs: 5_000,
} as const

const stepBytes = 96
const itemBytes = 24

export interface CalendarChangesOptions {
  readonly view: ResourceView
  readonly router: Pick<Router, 'list' | 'read' | 'write'>
  readonly clock: Clock
  readonly shardCount: () => number
  /** Leads the directory now. */
  readonly leads: () => boolean
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

interface KeyedStep {
  readonly key: string
  readonly step: ScheduleStep
}

/** How often schedules are still to be looked at, and when. */
interface Looks {
  readonly left: number
  readonly atMs: number
}

const firstLooks: Looks = { left: 2, atMs: 0 }

interface Known {
  readonly calendar: Calendar
  /** By shard: one that does not answer is asked again. Absent: the first ones. */
  readonly looks: Map<GroupId, Looks>
}

const failure = 'schedules could not be planned by a changed calendar; the next round does'

export class CalendarChanges {
  private readonly o: CalendarChangesOptions
  private readonly sources: TimeSources
  private readonly known = new Map<string, Known>()
  /** Keys of schedules that could not be stepped yet. */
  private readonly waiting = new Set<string>()
  private generation = -1
  private underWay: Promise<void> | undefined
  private nextMs = 0
  private stopped = false

  constructor(options: CalendarChangesOptions) {
    this.o = options
    // Nothing is started here, so nothing is drawn.
    this.sources = { calendars: calendarsOf(() => options.view), random: (from) => from }
  }

  /** Called every fraction of a second. */
  maintain(): void {
    const { clock, leads, warn } = this.o
    if (this.stopped || this.underWay !== undefined || !leads()) return
    if (clock.monotonicMs() < this.nextMs) return
    this.underWay = this.round()
      .catch((error: unknown) => {
        warn(failure, { error: String(error) })
      })
      .finally(() => {
        this.nextMs = clock.monotonicMs() + calendarChangeLimits.intervalMs
        this.underWay = undefined
      })
  }

  stop(): void {
    this.stopped = true
  }

  /** A shard without a leader holds up no other. */
  async round(): Promise<void> {
    this.noteChanges()
    const waiting = this.waitingByShard()
    for (let shard = 1; shard <= this.o.shardCount(); shard += 1) {
      if (!this.isOn) return
      const group = shard as GroupId
      try {
        await this.lookAgain(group, waiting.get(group) ?? [])
        await this.lookAtChanged(group)
      } catch (error) {
        this.o.warn(failure, { shard, error: String(error) })
      }
    }
  }

  /** False: another node leads by now, or this one stops. */
  private get isOn(): boolean {
    return !this.stopped && this.o.leads()
  }

  /** Reading its file gives a calendar another version, seldom other days. */
  private noteChanges(): void {
    const { view } = this.o
    if (view.generation === this.generation) return
    this.generation = view.generation
    const calendars = view.everyCalendar().map(({ message }) => message)
    const keys = new Set(calendars.map(keyOf))
    for (const key of this.known.keys()) if (!keys.has(key)) this.known.delete(key)
    for (const calendar of calendars) {
      const known = this.known.get(keyOf(calendar))
      if (known?.calendar === calendar) continue
      const isSame = known !== undefined && daysOf(known.calendar) === daysOf(calendar)
      const looks = isSame ? known.looks : new Map<GroupId, Looks>()
      this.known.set(keyOf(calendar), { calendar, looks })
    }
  }

  private async lookAtChanged(shard: GroupId): Promise<void> {
    const nowMs = this.o.clock.monotonicMs()
    const looksOf = ({ looks }: Known): Looks => looks.get(shard) ?? firstLooks
    const due = [...this.known.values()].filter((known) => {
      const { left, atMs } = looksOf(known)
      return left > 0 && atMs <= nowMs
    })
    for (const namespace of new Set(due.map(({ calendar }) => calendar.namespace))) {
      const changed = due.filter(({ calendar }) => calendar.namespace === namespace)
      const ids = new Set(changed.map(({ calendar }) => calendar.calendarId))
      if (!(await this.lookAt(shard, { namespace, ids }))) return
      const atMs = nowMs + calendarChangeLimits.againMs
      for (const known of changed) known.looks.set(shard, { left: looksOf(known).left - 1, atMs })
    }
  }

  /** False: it was not seen as a whole. */
  private async lookAt(
    shard: GroupId,
    { namespace, ids }: { readonly namespace: string; readonly ids: ReadonlySet<string> },
  ): Promise<boolean> {
    const { pageMax } = calendarChangeLimits
    const page = { kind: 'schedule', namespace, scanMax: pageMax, limit: pageMax } as const
    let afterId: string | undefined = ''
    while (afterId !== undefined) {
      if (!this.isOn) return false
      const list = { ...page, afterId, filter: {}, stale: false }
      const { schedules, nextAfterId } = await this.o.router.list(shard, list, this.deadlineMs)
      await this.replan(
        shard,
        schedules.filter((schedule) => uses(schedule, ids)),
      )
      afterId = nextAfterId
    }
    return true
  }

  private waitingByShard(): Map<GroupId, string[]> {
    const byShard = new Map<GroupId, string[]>()
    for (const key of [...this.waiting].slice(0, calendarChangeLimits.waitingMax)) {
      const at = key.indexOf('/')
      const shard = shardOf(key.slice(0, at), key.slice(at + 1), this.o.shardCount()) as GroupId
      byShard.set(shard, [...(byShard.get(shard) ?? []), key])
    }
    return byShard
  }

  private async lookAgain(shard: GroupId, keys: readonly string[]): Promise<void> {
    if (keys.length === 0) return
    // Those that go on waiting do so behind the others.
    for (const key of keys) this.waiting.delete(key)
    try {
      const read = { tasks: [], schedules: keys, stale: false }
      const { schedules } = await this.o.router.read(shard, read, this.deadlineMs)
      const found = schedules.filter((schedule) => schedule !== undefined)
      await this.replan(shard, found)
    } catch (error) {
      // Nobody else knows that their steps are owed: the calendar was looked at.
      for (const key of keys) this.waiting.add(key)
      throw error
    }
  }

  private async replan(shard: GroupId, schedules: readonly ScheduleRecord[]): Promise<void> {
    const { stepsMax } = calendarChangeLimits
    for (let from = 0; from < schedules.length; from += stepsMax) {
      const steps = this.stepsFor(schedules.slice(from, from + stepsMax))
      if (steps.length > 0) await this.write(shard, steps)
      // This node does other things, too.
      await pause(this.o.clock, 1)
    }
  }

  private stepsFor(schedules: readonly ScheduleRecord[]): KeyedStep[] {
    const nowMs = this.o.clock.wallMs()
    return schedules.flatMap((schedule) => {
      const { key, paused } = schedule
      const { step } = this.planned(schedule, nowMs) ?? {}
      if (step === undefined) return []
      // It is planned by the calendars of now when it goes on.
      if (paused || step.settledMs < nowMs) this.waiting.add(key)
      return paused ? [] : [{ key, step }]
    })
  }

  /** REPLAN-1. */
  private async write(shard: GroupId, steps: readonly KeyedStep[]): Promise<void> {
    const items = steps.reduce((sum, { step }) => sum + step.items.length, 0)
    const write = {
      commands: steps.map((one) => commandToFields({ type: 'StepSchedule', ...one })),
      bytes: steps.length * stepBytes + items * itemBytes,
      ...{ returnTasks: [], returnSchedules: [] },
    }
    const { outcomes } = await this.o.router.write(shard, write, this.deadlineMs)
    for (const [at, { key }] of steps.entries()) if (!outcomes[at]?.ok) this.waiting.add(key)
  }

  /** Undefined also where it can not be evaluated: the shard's leader tells of that. */
  private planned(schedule: ScheduleRecord, nowMs: number): PlannedStep | undefined {
    const { looksMax } = calendarChangeLimits
    try {
      const times = compiledOf(schedule.key, decodeSchedule(schedule.spec), this.sources)
      return planAgain(schedule, times, { nowMs, looksMax })
    } catch {
      return undefined
    }
  }

  private get deadlineMs(): number {
    return this.o.clock.monotonicMs() + calendarChangeLimits.timeoutMs
  }
}

const keyOf = ({ namespace, calendarId }: Calendar): string => `${namespace}/${calendarId}`

function daysOf({ days, annualDays, weekdays }: Calendar): string {
  return JSON.stringify([days.map(({ date }) => date), annualDays, weekdays])
}

function uses({ spec }: ScheduleRecord, ids: ReadonlySet<string>): boolean {
  const { calendars = [] } = decodeSchedule(spec).message.spec ?? {}
  return calendars.some(({ calendarId }) => ids.has(calendarId))
}
