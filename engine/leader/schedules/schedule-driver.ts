// Plans the leader's commands for due schedules. The usual command is a "step", which starts or
// skips occurrences and sets the next time (occurrence-plan.ts). Others end a timed pause, or
// remove an ended schedule after its retention.
//   SCHEDULE-8. A schedule that cannot be evaluated on this node does not affect other schedules.
//       It is logged, set aside for a while and retried.

import type { Clock } from '#base/clock'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { ActivePauses } from '#engine/catalog/active-pauses'
import { setBounded } from '#engine/kernel/caches'
import { type CommandFields, commandToFields } from '#engine/shard/codec/command-codec'
import { lifeOf, type ScheduleRecord } from '#machine'
import { preparedStepsOf } from './prepared-steps.ts'
import { type PlannedStep, planStep, type StepBounds, stepLimits } from './occurrence-plan.ts'
import type { ScheduleCache } from './schedule-times.ts'
import { hasUnmarkedRetention, type RetentionView } from './stored-retention.ts'

export const scheduleDriverLimits = {
  /** The maximum number of schedules that one log entry advances. */
  schedulesMax: 64,
  /** The maximum number of runs that one log entry starts, over all schedules. */
  runsMax: 256,
  /** The maximum number of times evaluated for one entry: about ten milliseconds of work. */
  looksMax: 10_000,
  /** A schedule that cannot be evaluated is retried after this time. */
  poisonedWaitMs: 5_000,
  /** How many schedules that failed to evaluate are remembered, so that each is logged once. */
  poisonedLoggedMax: 100,
} as const

const stepBytes = 96
const itemBytes = 24

/** The commands for the next log entry, and a callback for the entry's outcome. */
export interface PlannedSchedules {
  readonly commands: readonly CommandFields[]
  readonly bytes: number
  readonly settle: (error: Error | undefined) => void
}

export interface ScheduleDriverOptions {
  readonly due: () => DueTasks
  readonly clock: Clock
  readonly cache: ScheduleCache
  /** The pauses in force. Without them, nothing counts as paused. */
  readonly pauses?: Pick<ActivePauses, 'pausedScopeOf' | 'isPausedOnPurpose'>
  readonly queues?: RetentionView | undefined
  /** See `StepBounds.lacksOutcomes`. */
  readonly lacksOutcomes?: () => boolean
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class ScheduleDriver {
  private readonly options: ScheduleDriverOptions
  /** For each schedule that failed to evaluate, the version whose failure was logged. */
  private readonly poisoned = new Map<string, number>()

  constructor(options: ScheduleDriverOptions) {
    this.options = options
  }

  /**
   * Takes the schedules that are due at the shard time `asOfMs`, and plans their commands. If the
   * entry fails, `settle` puts them back into the queue of due schedules.
   */
  plan(asOfMs: number, schedulesMax: number = scheduleDriverLimits.schedulesMax): PlannedSchedules {
    const { runsMax, looksMax } = scheduleDriverLimits
    const due = this.options.due()
    const commands: CommandFields[] = []
    const schedules: ScheduleRecord[] = []
    let bytes = 0
    let runs = 0
    let looks = 0
    while (schedules.length < schedulesMax && runs < runsMax && looks < looksMax) {
      const schedule = due.schedules.take(1, asOfMs)[0]
      if (schedule === undefined) break
      const plain = planResumeOrRemoval(schedule)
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
        allowsOwedRuns: true,
        lacksOutcomes: this.options.lacksOutcomes?.() === true,
      })
      if (planned === undefined) continue
      const held = this.isHeld(schedule) ? { ...planned.step, isHeld: true } : planned.step
      const areRunsPaused = this.options.pauses?.isPausedOnPurpose(schedule.key, schedule.template)
      const paused = areRunsPaused ? { ...held, areRunsPaused } : held
      const isRetentionSet = hasUnmarkedRetention(schedule, this.options.queues)
      const step = isRetentionSet ? { ...paused, isRetentionSet } : paused
      schedules.push(schedule)
      commands.push(commandToFields({ type: 'StepSchedule', key: schedule.key, step }))
      bytes += stepBytes + step.items.length * itemBytes
      runs += step.items.filter((item) => item.type === 'run').length
      looks += planned.looks
    }
    const settle = (error: Error | undefined): void => {
      if (error === undefined) return
      for (const { key } of schedules) this.options.due().schedules.putBack(key)
    }
    return { commands, bytes, settle }
  }

  /**
   * Returns whether a pause holds back the runs of a schedule with catch-up ALL, whose occurrences
   * must then queue up (SCHEDULE-16). The state machine does not know the pauses, so the leader
   * passes this in the step.
   */
  private isHeld({ key, template, life }: ScheduleRecord): boolean {
    if (life?.policy.catchup !== 'ALL') return false
    const { queue, extra } = template
    return this.options.pauses?.pausedScopeOf(key, queue, extra?.concurrencyKey) !== undefined
  }

  /** Plans a step. If that throws, sets the schedule aside and returns undefined (SCHEDULE-8). */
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
    // Put the schedule back only after a delay, or the leader would retry it in a busy loop.
    clock.after(scheduleDriverLimits.poisonedWaitMs, () =>
      this.options.due().schedules.putBack(key),
    )
  }
}

/**
 * Returns the command that ends a pause or removes an ended schedule. Returns undefined if the
 * schedule needs a step instead.
 */
function planResumeOrRemoval(schedule: ScheduleRecord): CommandFields | undefined {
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
