// Decides where a schedule continues when an update changes its times. For example, moving a daily
// 09:00 schedule to another time zone should neither run it twice that day nor skip the day. The
// "settled" time is the time up to which every occurrence has been run or skipped.
//   SCHEDULE-17. After a change of time zone, a fixed local time that has already occurred does not
//       occur again. A local time that the change jumps over is handled by the catch-up policy.
//   SCHEDULE-18. If any other update gives a period (such as a day) a second run or no run, the
//       response has a warning that names the run.

import {
  comparePeriods,
  type Evaluator,
  mustKeepPlannedTime,
  type Timeline,
} from '#engine/schedule/index'
import { planStep } from '#engine/leader/schedules/occurrence-plan'
import { resumeTimeline, type ScheduleTimes } from '#engine/leader/schedules/schedule-times'
import {
  idOf,
  type LastOccurrence,
  lifeOf,
  occurrenceKey,
  type ScheduleRecord,
  type ScheduleStep,
} from '#machine'
import type { Warning } from '../request/warnings.ts'
import type { FirstTime } from './schedule-definition.ts'
import type { CheckedSchedule } from './schedule-input.ts'

export interface TimeChange {
  readonly schedule: ScheduleRecord
  /** The decisions to run or skip the occurrences that are due under the old definition. */
  readonly step: ScheduleStep | undefined
  /** The old times, unless this node cannot evaluate them. */
  readonly before: ScheduleTimes | undefined
  readonly after: CheckedSchedule
  readonly hasSameTimes: boolean
  readonly nowMs: number
}

export interface Continuation {
  /** The new definition applies after this time, which may be in the past or in the future. */
  readonly settledMs: number
  readonly lastOccurrence?: LastOccurrence | undefined
  /** If set, the schedule keeps this next time regardless of the new definition. */
  readonly kept?: FirstTime
  /** The times of the new definition. */
  readonly timeline: Timeline
  readonly warnings: readonly Warning[]
}

/** The maximum number of jumped-over times to examine. A change of zone jumps at most 26 hours. */
const passedTimesMax = 100

export function planContinuation(change: TimeChange): Continuation {
  const { schedule, step, hasSameTimes } = change
  const before = change.before?.evaluator
  const after = change.after.times.evaluator
  const old = resumeTimeline(before ?? after, schedule, change.nowMs, step)
  const timeline = hasSameTimes ? old.withEvaluator(after) : old.withDefinition(after)
  const last = findLastOccurrence(change, old)
  // The two differ if the zone's rules have changed since the time was stored (SCHEDULE-26).
  const storedMs = (step ?? schedule).nextNominalMs
  const { plannedMs } = old
  const lastOccurrence = hasSameTimes ? undefined : last
  // After a move to a zone further west, the settled time is in the future. Later updates must not
  // move it back.
  // A timeline that new zone rules have shifted keeps its local times by itself.
  const settledMs =
    lastOccurrence === undefined || timeline.isShifted
      ? Math.max(change.nowMs, (step ?? lifeOf(schedule)).settledMs)
      : continueInLocalTime(change, last, plannedMs)
  const foundMs = timeline.next(settledMs)
  const plain = { settledMs, lastOccurrence, timeline, warnings: [] }
  const zoneOffsets = timeline.keepOffsets(settledMs)
  const kept = { ...plain, kept: { nextNominalMs: storedMs, awaitsEnd: false, zoneOffsets } }
  // A calendar may just have closed the planned day, and only a step can then save that run.
  const canKeep = hasSameTimes && storedMs > change.nowMs
  if (canKeep && after.movesEarlier) return kept
  // Without stored offsets, a change of the zone's rules can only be inferred (SCHEDULE-30).
  const replanning = { lastMs: last.nominalMs, plannedMs, foundMs }
  if (canKeep && !old.hasOffsets && mustKeepPlannedTime(after, replanning)) return kept
  if (before === undefined || foundMs === undefined) return plain
  if (foundMs <= change.nowMs) {
    return { ...plain, warnings: checkCatchUp(change, before, settledMs, last.nominalMs) }
  }
  if (hasSameTimes && !canKeep) return plain
  const nextMs = timeline.undelay(foundMs)
  // If a day was closed after its run, that run reappears on a later day, which may be far enough
  // away to look like another period.
  if (hasSameTimes && after.movesLater && nextMs < plannedMs && last.nominalMs !== 0) {
    const lastMs = Math.max(last.nominalMs, old.isShifted ? after.fromLocal(last.localMs) : 0)
    if (!after.listsBetween(lastMs, nextMs)) return kept
  }

  // New rules can change which of the old definition's times is next, and the update is not to blame.
  const isReordered = old.isShifted && !(hasSameTimes && after.movesLater)
  const oldNextMs = isReordered ? old.undelay(old.next(change.nowMs) ?? 0) : plannedMs
  const effect = comparePeriods({ before, after, last, plannedMs: oldNextMs, nextMs })
  if (effect === undefined) return plain
  // The spec is the same, so only a calendar has changed. Replanning with the calendar's new days
  // would repeat or lose a run that it had moved to another day.
  if (hasSameTimes && after.movesLater) return kept
  const warning =
    effect === 'REPEATED'
      ? warnOfRepeat(schedule, last.nominalMs, foundMs)
      : warnOfDrop(schedule, plannedMs, `the next run is at ${new Date(foundMs).toISOString()}`)
  return { ...plain, warnings: [warning] }
}

function findLastOccurrence({ schedule, step }: TimeChange, old: Timeline): LastOccurrence {
  const item = step?.items.at(-1)
  const nominalMs = item?.type === 'run' ? item.nominalMs : (item?.lastMs ?? schedule.lastNominalMs)
  // If the zone has changed before, only the record knows the local time of that occurrence.
  const known = lifeOf(schedule).lastOccurrence
  if (known?.nominalMs === nominalMs) return known
  const isSettledTime = nominalMs === (step ?? lifeOf(schedule)).settledMs
  const timeMs = isSettledTime ? old.lastMs : nominalMs
  return { nominalMs, localMs: nominalMs === 0 ? 0 : old.evaluator.toLocal(timeMs) }
}

/**
 * Returns the settled time at which no local time is repeated or lost (SCHEDULE-17). As with
 * daylight saving changes, this applies only to schedules with fixed hours: a schedule that runs
 * every minute must not stop for hours.
 */
function continueInLocalTime(change: TimeChange, last: LastOccurrence, plannedMs: number): number {
  const before = change.before?.evaluator
  const after = change.after.times.evaluator
  const nowMs = Math.max(change.nowMs, last.nominalMs)
  if (before?.hasFixedHours !== true || !after.hasFixedHours) return nowMs
  // After a move west, the local time of the last occurrence comes again. Continue after it.
  const repeatedMs = after.fromLocal(last.localMs)
  if (repeatedMs > nowMs && after.occursAt(repeatedMs)) return repeatedMs
  // After a move east, the local time of the planned occurrence may have passed. Continue just
  // before it, so that it counts as missed.
  if (plannedMs === 0 || before.toLocal(plannedMs) === after.toLocal(plannedMs)) return nowMs
  const passedMs = after.fromLocal(before.toLocal(plannedMs))
  return passedMs <= nowMs && after.occursAt(passedMs) ? passedMs - 1 : nowMs
}

/** Simulates the leader's catch-up, and warns of the first jumped-over time that will not run. */
function checkCatchUp(
  change: TimeChange,
  before: Evaluator,
  settledMs: number,
  lastMs: number,
): Warning[] {
  const { schedule, after, nowMs } = change
  const life = { ...lifeOf(schedule), policy: after.policy, settledMs, backlog: undefined }
  const moved = {
    ...schedule,
    nextNominalMs: settledMs + 1,
    life: { ...life, pauses: [], zoneOffsets: undefined },
  }
  const bounds = { nowMs, runsMax: passedTimesMax, looksMax: 100 * passedTimesMax }
  const { items } = planStep(moved, after.times, { ...bounds, allowsOwedRuns: true }).step
  const { startDeadlineMs } = after.template
  const warn = (timeMs: number, why: string): Warning[] => [
    warnOfDrop(schedule, timeMs, `its local time has passed in the new zone, and ${why}`),
  ]
  // The last run may stem from a definition that is older than `before`.
  const isTaken = (timeMs: number): boolean =>
    timeMs === lastMs || (timeMs > schedule.createdAtMs && before.occursAt(timeMs))
  for (const item of items) {
    if (item.type === 'skip') {
      if (item.isMissed) return warn(item.firstMs, 'the catch-up policy skips it')
    } else if (isTaken(item.nominalMs)) {
      return warn(item.nominalMs, 'an earlier run has that id')
    } else if (startDeadlineMs > 0 && item.fireAtMs + startDeadlineMs < nowMs) {
      return warn(item.nominalMs, 'so has its start deadline')
    }
  }
  return []
}

function warnOfRepeat({ key }: ScheduleRecord, lastMs: number, nextMs: number): Warning {
  const message =
    `the next run, ${idOf(occurrenceKey(key, nextMs))}, repeats the period of ` +
    `${idOf(occurrenceKey(key, lastMs))}; to leave it out, add ` +
    `${new Date(nextMs).toISOString()} to exclude_times`
  return { code: 'PERIOD_REPEATED', field: 'schedule.spec', message }
}

function warnOfDrop({ key }: ScheduleRecord, droppedMs: number, detail: string): Warning {
  const message =
    `the run ${idOf(occurrenceKey(key, droppedMs))} was planned for a period that now has no ` +
    `run: ${detail}; trigger the schedule if that period needs one`
  return { code: 'PERIOD_DROPPED', field: 'schedule.spec', message }
}
