// Schedule driver: plans the leader's commands for due schedules, which start occurrences
// (schedule-steps.ts), end timed pauses and remove schedules past their retention.
//   SCHEDULE-8. A schedule that cannot be evaluated on this node harms no other: it is quarantined
//       for a while, logged and retried.

import type { Clock } from '#base/clock'
import type { Holds } from '#engine/catalog/holds'
import { setBounded } from '#engine/kernel/caches'
import { type CommandFields, commandToFields } from '#engine/shard/codec/command-codec'
import { lifeOf, type Machine, type ScheduleRecord } from '#machine'
import { preparedStepsOf } from './prepared-steps.ts'
import { type PlannedStep, planStep, type StepBounds, stepLimits } from './schedule-steps.ts'
import type { ScheduleCache } from './schedule-times.ts'

export const scheduleDriverLimits = {
  /** Schedules that one entry steps. */
  schedulesMax: 64,
  /** Runs that one entry starts, over all schedules. */
  runsMax: 256,
  /** Times evaluated for one entry: about ten milliseconds of work. */
  looksMax: 10_000,
  /** A schedule that cannot be evaluated is retried after this time. */
  poisonedWaitMs: 5_000,
  /** Such schedules that are remembered, so that each is logged once. */
  poisonedLoggedMax: 100,
} as const

const stepBytes = 96
const itemBytes = 24

/** A `WorkPlan`. */
export interface PlannedSchedules {
  readonly commands: readonly CommandFields[]
  readonly bytes: number
  readonly settle: (error: Error | undefined) => void
}

export interface ScheduleDriverOptions {
  readonly machine: () => Machine
  readonly clock: Clock
  readonly cache: ScheduleCache
  readonly allowsOwedRuns: () => boolean
  /** The pauses in force. Without them, nothing counts as paused. */
  readonly holds?: Pick<Holds, 'pausedScopeOf'>
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class ScheduleDriver {
  private readonly options: ScheduleDriverOptions
  /** By key: the version whose failure was logged. */
  private readonly poisoned = new Map<string, number>()

  constructor(options: ScheduleDriverOptions) {
    this.options = options
  }

  /** The planned schedules stay out of the due lane until their entry is settled. */
  plan(asOfMs: number, schedulesMax: number = scheduleDriverLimits.schedulesMax): PlannedSchedules {
    const { runsMax, looksMax } = scheduleDriverLimits
    const machine = this.options.machine()
    const commands: CommandFields[] = []
    const schedules: ScheduleRecord[] = []
    let bytes = 0
    let runs = 0
    let looks = 0
    while (schedules.length < schedulesMax && runs < runsMax && looks < looksMax) {
      const schedule = machine.takeDueSchedules(1, asOfMs)[0]
      if (schedule === undefined) break
      const plain = plainCommand(schedule)
      if (plain !== undefined) {
        schedules.push(schedule)
        commands.push(plain)
        bytes += stepBytes
        continue
      }
      const planned = this.tryStep(schedule, {
        nowMs: asOfMs,
        runsMax: runsMax - runs,
        looksMax: Math.min(looksMax - looks, stepLimits.looksMax),
        allowsOwedRuns: this.options.allowsOwedRuns(),
      })
      if (planned === undefined) continue
      const step = this.isHeld(schedule) ? { ...planned.step, isHeld: true } : planned.step
      schedules.push(schedule)
      commands.push(commandToFields({ type: 'StepSchedule', key: schedule.key, step }))
      bytes += stepBytes + step.items.length * itemBytes
      runs += step.items.filter((item) => item.type === 'run').length
      looks += planned.looks
    }
    const settle = (error: Error | undefined): void => {
      if (error === undefined) return
      for (const { key } of schedules) this.options.machine().putBackSchedule(key)
    }
    return { commands, bytes, settle }
  }

  /** Only the leader knows the pauses, so it tells the machine in the step (SCHEDULE-16). */
  private isHeld({ key, template, life }: ScheduleRecord): boolean {
    if (life?.policy.catchup !== 'ALL') return false
    const { queue, extra } = template
    return this.options.holds?.pausedScopeOf(key, queue, extra?.concurrencyKey) !== undefined
  }

  /** SCHEDULE-8. */
  private tryStep(schedule: ScheduleRecord, bounds: StepBounds): PlannedStep | undefined {
    try {
      const { cache } = this.options
      const planned =
        preparedStepsOf(cache).take(schedule, bounds.nowMs) ??
        planStep(schedule, cache.timesOf(schedule), bounds)
      this.poisoned.delete(schedule.key)
      return planned
    } catch (cause) {
      this.quarantine(schedule, cause)
      return undefined
    }
  }

  private quarantine({ key, version }: ScheduleRecord, cause: unknown): void {
    const { clock, warn } = this.options
    if (this.poisoned.get(key) !== version) {
      const fields = { key, version, error: cause instanceof Error ? cause.message : String(cause) }
      warn('a schedule can not be evaluated on this node; its occurrences wait', fields)
    }
    setBounded(this.poisoned, key, version, scheduleDriverLimits.poisonedLoggedMax)
    // The schedule stays out of the due lane meanwhile, or the leader would spin on it.
    clock.after(scheduleDriverLimits.poisonedWaitMs, () =>
      this.options.machine().putBackSchedule(key),
    )
  }
}

/** The commands that need no evaluation: ending a pause and removing an ended schedule. */
function plainCommand(schedule: ScheduleRecord): CommandFields | undefined {
  const { key, version: expectedVersion, paused } = schedule
  const { pause, endedAtMs } = lifeOf(schedule)
  if (paused) {
    const end = { atMs: pause?.untilMs ?? 0, catchUp: false, isManual: false, requestHash: 0 }
    return commandToFields({ type: 'ResumeSchedule', key, expectedVersion, ...end })
  }
  if (endedAtMs === 0) return undefined
  const end = { cancelsRuns: false, requestHash: 0, memoryMs: 0 }
  return commandToFields({ type: 'RemoveSchedule', key, expectedVersion, ...end })
}
