// Derives from a validated definition what both creation and update need: its first time, its
// command, its warnings and its preview.

import { SchedulerError } from '#engine/kernel/errors'
import { invalid } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { type Timeline, tzdataVersion } from '#engine/schedule/index'
import { encodeSchedule, type ScheduleMessage } from '#engine/shard/codec/schedule-spec'
import type { Command, ZoneOffsets } from '#machine'
import { apiLimits } from '#proto'
import type { ShardContext } from '../request/context.ts'
import type { Located } from '../request/shard-calls.ts'
import type { Warning } from '../request/warnings.ts'
import { policyWarnings } from './policy-warnings.ts'
import type { ScheduleContext } from './schedule-calls.ts'
import type { CheckedSchedule } from './schedule-input.ts'
import { templateToWire } from './schedule-output.ts'
import { scheduleWarnings } from './schedule-warnings.ts'

/**
 * The first scheduled time of a definition. `nextNominalMs` is 0 if there is none, or if it depends
 * on when the current run ends (`awaitsEnd`).
 */
export interface FirstTime {
  readonly nextNominalMs: number
  readonly awaitsEnd: boolean
  readonly zoneOffsets?: readonly ZoneOffsets[] | undefined
}

/** The `FirstTime` of a schedule that will not run again. */
export const never: FirstTime = { nextNominalMs: 0, awaitsEnd: false }

/** Finds the first scheduled time after `settledMs`, if there is one. */
export function findFirstTime(
  timeline: Timeline,
  settledMs: number,
  { isRunning, lastEndMs } = { isRunning: false, lastEndMs: 0 },
): FirstTime | undefined {
  const { evaluator } = timeline
  const { timeMs, isComplete, searchedMs } = timeline.search(settledMs)
  const awaitsEnd = evaluator.followsRuns && isRunning
  const followsEnd = evaluator.followsRuns && !isRunning
  const countedMs = followsEnd ? evaluator.nextAfterEnd(lastEndMs, settledMs) : undefined
  const nextMs = Math.min(timeMs ?? Infinity, countedMs ?? Infinity)
  if (nextMs !== Infinity || awaitsEnd) {
    const nextNominalMs = nextMs === Infinity ? 0 : nextMs
    return { nextNominalMs, awaitsEnd, zoneOffsets: timeline.findOffsets(settledMs, nextNominalMs) }
  }
  if (isComplete) return undefined
  const until = new Date(searchedMs).toISOString()
  throw invalid(
    'schedule.spec',
    `has no time until ${until}, where the bounded search stopped: its exclusions hide ` +
      'all times so far; list the wanted times instead of excluding the others',
  )
}

export function neverRunsError(): SchedulerError {
  return invalid('schedule.spec', 'has no time in the future: it would never run')
}

export type Define = Extract<Command, { type: 'DefineSchedule' }>

/** Builds the fields of the DefineSchedule command that creation and update share. */
export function buildDefineCommand(key: string, checked: CheckedSchedule, first: FirstTime) {
  const { template, skippedSpec, policy } = checked
  const spec = encodeSchedule(checked.stored)
  return { type: 'DefineSchedule', key, spec, template, skippedSpec, policy, ...first } as const
}

export function collectWarnings(key: string, checked: CheckedSchedule, nowMs: number): Warning[] {
  const { stored, jobWarnings } = checked
  return [...jobWarnings, ...scheduleWarnings(key, stored), ...policyWarnings(checked, nowMs)]
}

export function staysCompleted(
  { keepsCompleted }: ScheduleContext,
  { state }: ScheduleMessage,
): boolean {
  return keepsCompleted && state === 'SCHEDULE_STATE_COMPLETED'
}

/** Builds the Schedule message for a definition that is not stored, as for `validate_only`. */
export function buildUnsavedSchedule(
  { clock }: ShardContext,
  name: Located,
  checked: CheckedSchedule,
  settledMs: number = clock.wallMs(),
): Output<'Schedule'> {
  const { message } = checked.stored
  const count = Math.min(apiLimits.nextTimesCount, checked.policy.runsMax || Infinity)
  const next = checked.times.evaluator.preview(settledMs + 1, count)
  return {
    ...message,
    namespace: name.namespace,
    scheduleId: name.id,
    taskTemplate: templateToWire(checked, message),
    nextTimes: next.flatMap((ms) => toTimestamp(ms) ?? []),
    tzdataVersion,
  }
}
