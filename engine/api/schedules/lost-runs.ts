// Finds the settings of a schedule under which it would lose runs although nothing fails.
//   SCHEDULE-46. A new schedule or an update with such settings is refused. A stored schedule that
//       has them keeps running and can be changed otherwise, with the warning RUNS_LOST. An update
//       does not copy a default of the queue that would lose runs, but keeps the earlier one.

import { Violations } from '#engine/kernel/violations'
import { followsStartDeadline } from '#engine/leader/schedules/catchup-window'
import type { ScheduleTimes } from '#engine/leader/schedules/schedule-times'
import type { SchedulePolicy, TaskDefinition } from '#machine'
import { apiLimits } from '#proto'
import type { Warning } from '../request/warnings.ts'
import { describeDuration } from '../service/time-words.ts'
import { checkSqsPayload } from '../tasks/input/sqs-payload.ts'

export type QueueDefault = 'jitter' | 'startDeadline'

export interface Defined {
  readonly policy: SchedulePolicy
  readonly template: TaskDefinition
  readonly times: ScheduleTimes
  readonly inherited?: readonly QueueDefault[]
}

export function findLostRuns(defined: Defined, nowMs: number): Warning[] {
  return [...checkJitterOverlap(defined, nowMs), ...checkCatchUpDeadline(defined)]
}

/** Returns the violations of SCHEDULE-46. `before` is the stored schedule, if there is one. */
export function checkLostRuns(defined: Defined, nowMs: number, before?: Defined): Violations {
  const v = new Violations()
  for (const { field, message } of findNewLosses(defined, nowMs, before)) {
    const isOfQueue = field === jitterField && defined.inherited?.includes('jitter')
    v.add(field, isOfQueue ? `comes from the queue unless it is set, and ${message}` : message)
  }
  checkSqsPayload(v, 'schedule.task_template.', defined.template.spec, before?.template.spec)
  return v
}

/** Lists the defaults that the schedule has left to its queue all along, and that now lose runs. */
export function listHarmfulDefaults(
  after: Defined,
  nowMs: number,
  before: Defined,
): QueueDefault[] {
  return findNewLosses(after, nowMs, before)
    .map(({ field }): QueueDefault => (field === jitterField ? 'jitter' : 'startDeadline'))
    .filter((name) => before.inherited?.includes(name) && after.inherited?.includes(name))
}

function findNewLosses(defined: Defined, nowMs: number, before: Defined | undefined): Warning[] {
  const known = before === undefined ? [] : findLostRuns(before, nowMs)
  // An export fills in the window of one day that was the default, so nobody may have chosen it.
  const isDefault = defined.policy.catchupWindowMs === apiLimits.catchupWindowMsDefault
  return findLostRuns(defined, nowMs)
    .filter(({ field }) => !(field === catchUpField && isDefault))
    .filter(({ message }) => !known.some((one) => one.message === message))
}

const jitterField = 'schedule.jitter'
const catchUpField = 'schedule.catchup.mode'

/**
 * Finds a jitter that delays a run past later occurrences. A run counts as unfinished from its
 * scheduled time, so the overlap policy applies to it even while it waits out its jitter.
 */
function checkJitterOverlap({ policy, times }: Defined, nowMs: number): Warning[] {
  const { overlap, concurrentRunsMax } = policy
  const { isRandom, maxMs } = times.stored.jitter
  const jitterMs = isRandom ? maxMs : times.jitterMs(nowMs)
  if (jitterMs === 0 || overlap === 'ALLOW_ALL' || overlap === 'BUFFER_ALL') return []
  const next = times.evaluator.preview(nowMs, apiLimits.nextTimesCount)
  const places = concurrentRunsMax + (overlap === 'BUFFER_ONE' ? 1 : 0)
  if (!next.some((timeMs, at) => (next[at + places] ?? Infinity) <= timeMs + jitterMs)) return []
  const fate = overlap.endsWith('_OTHER') ? 'ends it before it starts' : 'skips occurrences'
  const message =
    `delays a run by ${isRandom ? 'up to ' : ''}${describeDuration(jitterMs)}, beyond later ` +
    `occurrences, so the overlap policy ${fate}; shorten it, or use ALLOW_ALL`
  return [{ code: 'RUNS_LOST', field: jitterField, message }]
}

function checkCatchUpDeadline({ policy, template: { startDeadlineMs } }: Defined): Warning[] {
  if (policy.catchup !== 'ALL' || startDeadlineMs === 0) return []
  if (startDeadlineMs >= policy.catchupWindowMs || followsStartDeadline(policy)) return []
  const message =
    `cannot run what was missed more than ${describeDuration(startDeadlineMs)} ago: ` +
    'it expires by the start_deadline; raise that, or set catchup.window to 8783h, which follows it'
  return [{ code: 'RUNS_LOST', field: catchUpField, message }]
}
