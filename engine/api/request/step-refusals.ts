// Converts the state machine's refusals about a job's steps to API errors that explain the cause
// and the fix.

import { SchedulerError } from '#engine/kernel/errors'
import { limits, type StepFault } from '#machine'

/** The message for each refusal, which follows the name of the task. */
const sentences: Readonly<Record<StepFault, string>> = {
  AT_MOST_ONCE:
    'cannot both have steps and run at most once; put the part that must not repeat into an ' +
    'at-most-once job, and call that',
  ORDERED:
    'has an ordering key, which a waiting step would hold up; enqueue a job without one instead',
  OTHER_KIND: 'has a step of another kind under this name; give the new step a name of its own',
  TOO_MANY_STEPS: `has ${limits.stepsMax} steps, which is the limit; enqueue a job for the rest`,
  RESULTS_TOO_LARGE:
    `would have more than ${limits.stepResultBytesMax >> 10} KiB of step results; store large ` +
    'values elsewhere, and return their keys',
  OUTDATED_PAYLOAD: 'has got a new payload during this attempt; its next attempt will use that',
  NEEDS_NEW_KEY:
    'has stored steps, which belong to its present payload and need a worker; set ' +
    'new_idempotency_key (--new-key) to drop them and start from the top',
  NOT_A_SIGNAL: 'has a step of this name that waits for no signal; see "schedctl task steps"',
  CANNOT_WAIT:
    'cannot wait for a signal: only a job can, and only without an ordering key or at-most-once ' +
    'delivery',
  BUFFER_FULL:
    `is a buffered run, and those of one schedule hold at most ${limits.bufferedBytesMax >> 20} ` +
    'MiB of signals and payloads; send the signal again once it has started',
  STORED_LATE:
    "is no longer leased under this token, but the step's result is stored; take no further " +
    'step, because another attempt continues the job',
  SUCCEEDED_LATE:
    'has got a late result for this step from an earlier attempt; end this attempt, and the ' +
    'next one continues with that result',
}

export function toStepError(fault: StepFault, key: string): SchedulerError {
  // Clients make a dead letter if a refusal names a rule, and a late result is nobody's mistake.
  const isLate = fault === 'STORED_LATE' || fault === 'SUCCEEDED_LATE'
  const metadata = { task: key, ...(!isLate && { rule: fault }) }
  const code = fault === 'STORED_LATE' ? 'STALE_LEASE' : 'STEP_REFUSED'
  return new SchedulerError(code, `task ${key} ${sentences[fault]}`, { metadata })
}
