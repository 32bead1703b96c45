// Predicts the future runs of a shard's schedules for the load forecast: how many fall due in each
// time slot, and which schedules cause them. A "group" here is a set of schedules with the same
// times, which are computed once. A run's nominal time is its time before jitter is added. Overlap
// policies are ignored, so a run that will be skipped still counts.

import type { Evaluator } from '#engine/schedule/index'
import { compileScheduleTimes, type TimeSources } from '../schedules/schedule-times.ts'
import { type Pacer, workCosts } from './pacer.ts'
import { type GroupedSchedules, type ScheduleGroup, sourceIdsMax } from './schedule-groups.ts'
import type { Span } from '#engine/kernel/time-span'
import { SlotCounts } from './slot-counts.ts'

export const planLimits = {
  /** The number of run times that one plan computes for all groups. Later ones are extrapolated. */
  timesMax: 200_000,
  /** The number of times that each group may compute, however many groups there are. */
  timesPerGroupMin: 25,
  /** The maximum number of times for one group. It covers a week with a run every minute. */
  timesPerGroupMax: 10_200,
} as const

/** Schedules with the same queue, times and jitter, and their runs. It is sent between nodes. */
export interface RunSource {
  /** The queue's full name, `namespace/queue`. */
  readonly queue: string
  readonly times: string
  readonly timeZone: string
  readonly jitterMs: number
  count: number
  scheduleCount: number
  scheduleIds: string[]
  firstMs: number
}

interface GroupTimes {
  readonly runsMax: number
  /** The nominal times that were computed, in ascending order. */
  readonly timesMs: readonly number[]
  /**
   * Later times are extrapolated by repeating `timesMs` with this period. It is Infinity if all
   * times were computed.
   */
  readonly periodMs: number
}

/** What a plan keeps of a group. Plans are cached, so this leaves out the decoded definition. */
interface TimedGroup
  extends GroupTimes,
    Pick<RunSource, 'queue' | 'times' | 'timeZone' | 'jitterMs'> {
  /** The group's schedules, by their jitter offset. */
  readonly members: readonly { offsetMs: number; scheduleCount: number; scheduleIds: string[] }[]
}

/** The approximate memory of a group, of each of its offsets, and of each computed time. */
const bytesOf = { group: 300, offset: 200, time: 8 } as const

export class RunPlan {
  readonly counts: SlotCounts = new SlotCounts()
  readonly changedIds: readonly string[]
  readonly changedCount: number
  /** The number of schedules that were extrapolated, or that this node could not evaluate. */
  approximateCount = 0
  /** The cost of building this plan, in the unit of `workCosts`. */
  workCount: number
  readonly #groups: TimedGroup[] = []
  #groupBytes = 0
  readonly #pacer: Pacer

  private constructor(schedules: GroupedSchedules, pacer: Pacer) {
    this.changedIds = schedules.changedIds
    this.changedCount = schedules.changedCount
    this.workCount = schedules.scheduleCount * workCosts.schedule
    this.#pacer = pacer
  }

  static async build(
    grouped: GroupedSchedules,
    untilMs: number,
    { sources, pacer }: { readonly sources: TimeSources; readonly pacer: Pacer },
  ): Promise<RunPlan> {
    const plan = new RunPlan(grouped, pacer)
    const { timesMax, timesPerGroupMin, timesPerGroupMax } = planLimits
    const share = Math.max(timesPerGroupMin, Math.floor(timesMax / grouped.groups.length))
    const bounds = { untilMs, timesMax: Math.min(share, timesPerGroupMax) }
    for (const group of grouped.groups) {
      if (plan.#spend(workCosts.compilation)) await pacer.waitForNextSlice()
      const evaluator = pacer.runTimed(workCosts.compilation, () => tryCompile(group, sources))
      const timed = evaluator && (await plan.#computeTimes(group, evaluator, bounds))
      if (timed?.periodMs !== Infinity) plan.approximateCount += memberCount(group)
      if (timed !== undefined) await plan.#add(group, timed, untilMs)
    }
    return plan
  }

  /** The approximate memory that this plan takes. */
  get bytes(): number {
    return this.#groupBytes + this.counts.bytes
  }

  /** Returns the sources of the runs that fall due in the span, in no particular order. */
  async findSources(span: Span, isWanted: (queue: string) => boolean): Promise<RunSource[]> {
    const sources: RunSource[] = []
    for (const timed of this.#groups) {
      const { queue, times, timeZone, jitterMs, members } = timed
      if (!isWanted(queue)) continue
      if (this.#pacer.spend(members.length * workCosts.addition * 4))
        await this.#pacer.waitForNextSlice()
      const named = { queue, times, timeZone, jitterMs }
      for (const { offsetMs, scheduleCount, scheduleIds } of members) {
        const first = countBefore(timed, span.fromMs - offsetMs)
        const count = (countBefore(timed, span.untilMs - offsetMs) - first) * scheduleCount
        const firstMs = timeAt(timed, first) + offsetMs
        if (count > 0) sources.push({ ...named, count, scheduleCount, scheduleIds, firstMs })
      }
    }
    return mergeSources(sources)
  }

  async #computeTimes(
    group: ScheduleGroup,
    evaluator: Evaluator,
    { untilMs, timesMax }: { readonly untilMs: number; readonly timesMax: number },
  ): Promise<GroupTimes> {
    const { runsMax } = group
    const timesMs: number[] = []
    const next = (afterMs: number): number =>
      this.#pacer.runTimed(workCosts.nextTime, () => computeNextTime(evaluator, afterMs))
    let atMs = group.nextMs > group.afterMs ? group.nextMs : next(group.afterMs)
    while (atMs < untilMs && timesMs.length < runsMax) {
      if (timesMs.length === timesMax) {
        return { runsMax, timesMs, periodMs: atMs - (timesMs[0] ?? 0) }
      }
      if (this.#spend(workCosts.nextTime)) await this.#pacer.waitForNextSlice()
      timesMs.push(atMs)
      atMs = next(atMs)
    }
    return { runsMax, timesMs, periodMs: Infinity }
  }

  async #add(group: ScheduleGroup, timed: GroupTimes, untilMs: number): Promise<void> {
    const { queue, byOffset } = group
    const runCount = countBefore(timed, untilMs)
    if (runCount > 0) this.#keep(group, timed)
    for (let run = 0; run < runCount; run += 1) {
      if (this.#spend(byOffset.size * workCosts.addition)) await this.#pacer.waitForNextSlice()
      const atMs = timeAt(timed, run)
      for (const [offsetMs, { count }] of byOffset) this.counts.add(queue, atMs + offsetMs, count)
    }
  }

  #keep({ queue, times, stored, byOffset }: ScheduleGroup, timed: GroupTimes): void {
    // An array that has grown has spare room for sixteen more elements, and its copy has none.
    const members = [...byOffset].map(([offsetMs, { count, ids }]) => {
      return { offsetMs, scheduleCount: count, scheduleIds: ids.slice() }
    })
    const timesMs = timed.timesMs.slice()
    const { runsMax, periodMs } = timed
    const timeZone = stored.message.spec?.timeZone || 'UTC'
    const jitterMs = stored.jitter.maxMs
    this.#groups.push({ queue, times, timeZone, jitterMs, members, runsMax, timesMs, periodMs })
    this.#groupBytes +=
      bytesOf.group + members.length * bytesOf.offset + timesMs.length * bytesOf.time
  }

  #spend(work: number): boolean {
    this.workCount += work
    return this.#pacer.spend(work)
  }
}

/** Adds up the sources that have the same queue, times and jitter. */
export function mergeSources(sources: readonly RunSource[]): RunSource[] {
  const merged = new Map<string, RunSource>()
  for (const source of sources) {
    const name = `${source.queue}\n${source.times}\n${source.timeZone}\n${source.jitterMs}`
    const sum = merged.get(name)
    if (sum === undefined) {
      merged.set(name, { ...source })
      continue
    }
    sum.count += source.count
    sum.scheduleCount += source.scheduleCount
    sum.firstMs = Math.min(sum.firstMs, source.firstMs)
    if (sum.scheduleIds.length >= sourceIdsMax) continue
    sum.scheduleIds = [...sum.scheduleIds, ...source.scheduleIds].slice(0, sourceIdsMax)
  }
  return [...merged.values()]
}

/**
 * Compiles the group's times, or returns undefined if that fails, for example because this node
 * does not know the time zone. The leader that runs the schedule already warns about that.
 */
function tryCompile({ key, stored }: ScheduleGroup, sources: TimeSources): Evaluator | undefined {
  try {
    return compileScheduleTimes(key, stored, sources).evaluator
  } catch {
    return undefined
  }
}

/**
 * Returns the next time after `afterMs`, or Infinity. For an interval that counts from the end of
 * the previous run, it assumes that runs take no time.
 */
function computeNextTime(evaluator: Evaluator, afterMs: number): number {
  const afterEndMs = evaluator.followsRuns ? evaluator.nextAfterEnd(afterMs, afterMs) : undefined
  return Math.min(evaluator.next(afterMs) ?? Infinity, afterEndMs ?? Infinity)
}

function memberCount({ byOffset }: ScheduleGroup): number {
  return [...byOffset.values()].reduce((sum, { count }) => sum + count, 0)
}

/** Returns the nominal time of the group's run with this index, extrapolated if necessary. */
function timeAt({ timesMs, periodMs }: GroupTimes, index: number): number {
  if (index < timesMs.length) return timesMs[index] ?? Infinity
  return (timesMs[index % timesMs.length] ?? 0) + Math.floor(index / timesMs.length) * periodMs
}

/** Counts the group's runs with a nominal time before `atMs`, by binary search. */
function countBefore(timed: GroupTimes, atMs: number): number {
  const { timesMs, periodMs, runsMax } = timed
  const periods = Math.floor(Math.max(0, atMs - (timesMs[0] ?? atMs)) / periodMs)
  let [low, high] = [periods * timesMs.length, (periods + 1) * timesMs.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (timeAt(timed, middle) < atMs) low = middle + 1
    else high = middle
  }
  return Math.min(low, runsMax)
}
