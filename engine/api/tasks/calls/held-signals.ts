// Refuses to postpone a job that waits for a signal. The job could not act on an approval before its
// new time, and the wait's timeout would not move, so a later approval would still be refused.

import { SchedulerError } from '#engine/kernel/errors'
import { hasEnded, type StepRecord, type TaskRecord } from '#machine'

/** A caller who means "now" may have a clock that is ahead by this much. */
const skewMs = 1_000

export function isPostponement(fireAtMs: number, nowMs: number): boolean {
  return fireAtMs > nowMs + skewMs
}

/** Throws if a later due time would keep a signal from the job. `field` has named that time. */
export function refuseHeldSignals(field: string, task: TaskRecord, nowMs: number): void {
  const isAffected = ({ kind, state, endedAtMs, sender, isUnseen }: StepRecord): boolean =>
    kind === 'SIGNAL' &&
    (state === 'WAITING' ? endedAtMs > nowMs : sender !== undefined && isUnseen === true)
  const wait = hasEnded(task) ? undefined : task.extra?.steps?.list.find(isAffected)
  if (wait === undefined) return
  const message =
    `${field} would hold back the signal ${JSON.stringify(wait.name)} of task ${task.key}, ` +
    "and would not move that wait's timeout; send the signal later, pause the queue, or let " +
    'the job sleep after its wait'
  const metadata = { task: task.key, rule: 'HOLDS_BACK_SIGNAL' }
  throw new SchedulerError('STEP_REFUSED', message, { metadata })
}
