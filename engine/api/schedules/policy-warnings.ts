// Warns about options of a schedule or its task template that conflict with each other, so that
// runs would be lost or an option would have no effect.

import type { SchedulePolicy } from '#machine'
import { apiLimits } from '#proto'
import { unusedOptionWarning, type Warning } from '../request/warnings.ts'
import { taskWarnings } from '../tasks/input/task-warnings.ts'
import { type Defined, findLostRuns } from './lost-runs.ts'

export function policyWarnings(defined: Defined, nowMs: number): Warning[] {
  const { policy, template, times } = defined
  const { taskTemplate } = times.stored.message
  // A schedule in the oldest storage format has no user-chosen template or policies to check.
  if (taskTemplate === null) return []
  return [
    ...findLostRuns(defined, nowMs),
    ...findUnusedOptions(policy),
    ...findUnusedCallbacks(policy),
    ...taskWarnings('schedule.task_template.', taskTemplate, template, true),
  ]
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
