// Warns about options of a schedule or its task template that conflict with each other, so that
// runs would be lost or an option would have no effect.

import { followsStartDeadline } from '#engine/leader/schedules/catchup-window'
import type { ScheduleTimes } from '#engine/leader/schedules/schedule-times'
import type { SchedulePolicy, TaskDefinition } from '#machine'
import { apiLimits } from '#proto'
import { unusedOptionWarning, type Warning } from '../request/warnings.ts'
import { describeDuration } from '../service/time-words.ts'
import { sqsWarnings } from '../tasks/input/sqs-warnings.ts'
import { taskWarnings } from '../tasks/input/task-warnings.ts'

interface Defined {
  readonly policy: SchedulePolicy
  readonly template: TaskDefinition
  readonly times: ScheduleTimes
}

export function policyWarnings(defined: Defined, nowMs: number): Warning[] {
  const { policy, template, times } = defined
  const { taskTemplate } = times.stored.message
  // A schedule in the oldest storage format has no user-chosen template or policies to check.
  if (taskTemplate === null) return []
  return [
    ...checkJitterOverlap(defined, nowMs),
    ...checkCatchUpDeadline(defined),
    ...findUnusedOptions(policy),
    ...findUnusedCallbacks(policy),
    ...taskWarnings('schedule.task_template.', taskTemplate, template, true),
    ...sqsWarnings('schedule.task_template.', template.spec, false),
  ]
}

/**
 * Warns if jitter delays a run past later occurrences. A run counts as unfinished from its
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
  return [{ code: 'RUNS_LOST', field: 'schedule.jitter', message }]
}

function checkCatchUpDeadline({ policy, template: { startDeadlineMs } }: Defined): Warning[] {
  if (policy.catchup !== 'ALL' || startDeadlineMs === 0) return []
  if (startDeadlineMs >= policy.catchupWindowMs || followsStartDeadline(policy)) return []
  const message =
    `cannot run what was missed more than ${describeDuration(startDeadlineMs)} ago: ` +
    'it expires by the start_deadline; raise that, or set catchup.window to 8783h, which follows it'
  return [{ code: 'RUNS_LOST', field: 'schedule.catchup.mode', message }]
}

/**
 * Warns about options that have no effect. Default values are ignored, because they are filled in
 * when a schedule is stored or exported, and the user may not have chosen them.
 */
function findUnusedOptions(policy: SchedulePolicy): Warning[] {
  const { overlap, catchup, catchupWindowMs: windowMs } = policy
  const checks: readonly (readonly [applies: boolean, field: string, why: string])[] = [
    [
      overlap === 'ALLOW_ALL' && policy.concurrentRunsMax > 1,
      'max_concurrent_runs',
      'with the overlap policy ALLOW_ALL, which starts every run; BUFFER_ALL respects the limit',
    ],
    [
      overlap !== 'BUFFER_ALL' && policy.bufferMax !== apiLimits.bufferLimitDefault,
      'buffer_limit',
      `with the overlap policy ${overlap}; it is for BUFFER_ALL`,
    ],
    [
      catchup !== 'ALL' && policy.catchupRunsMax !== apiLimits.catchupRunsDefault,
      'catchup.max_catchup_runs',
      `with the mode ${catchup}; it is for ALL`,
    ],
    [
      catchup !== 'SKIP' && windowMs < policy.graceMs,
      'catchup.window',
      'below misfire_grace, up to which a late occurrence still runs; lower that too',
    ],
    [
      policy.pauseAfterFailures === 0 && policy.resumeAfterMs > 0,
      'pause_policy.resume_after',
      'without after_consecutive_failures; set it',
    ],
  ]
  return checks.flatMap(([applies, field, why]) =>
    applies ? unusedOptionWarning(`schedule.${field}`, why) : [],
  )
}

function findUnusedCallbacks({ callbacks, pauseAfterFailures, resumeAfterMs }: SchedulePolicy) {
  const hasFailureCallback = callbacks.some(({ events }) => events.includes('CONSECUTIVE_FAILURES'))
  const failuresMax = resumeAfterMs === 0 ? pauseAfterFailures || Infinity : Infinity
  return callbacks.flatMap(({ events, failures }, at) => {
    const field = `schedule.callbacks[${at}]`
    if (!hasFailureCallback)
      return unusedOptionWarning(field, 'without one for CONSECUTIVE_FAILURES; add that event')
    if (!events.includes('CONSECUTIVE_FAILURES') || failures <= failuresMax) return []
    const why = `since the schedule pauses after ${failuresMax} failures; use that number or less`
    return unusedOptionWarning(`${field}.consecutive_failures`, why)
  })
}
