// Decides whether running a finished task again is known to do harm. Every redrive and rerun by id
// asks here before it writes, and a dead letter shows the answer, so that dry runs say the same.
//   HAZARD-1. Without `force`, no repair repeats work whose success is on record or that a copy is
//       doing, continues a job that may have compensated, repeats a cancelled dead letter through
//       its caller, or sends a task whose unknown outcome its receiver has forgotten. A call by id
//       is refused, and a bulk operation leaves the task out.

import { SchedulerError } from '#engine/kernel/errors'
import type { Output } from '#engine/kernel/wire-types'
import { idOf, isKnownDone, type TaskRecord } from '#machine'
import { hasForgottenOutcome } from './forgotten-outcomes.ts'
import { describeSuperseder, type RelatedTasks, supersededNotes } from './related-tasks.ts'
import {
  findCompensatedCaller,
  hasLostCaller,
  mayHaveCompensated,
  repeatsCancelledCall,
} from './step-repairs.ts'

type Hazard = Output<'RepairHazard'>

/** How a task is about to run again. */
interface Repair {
  readonly atMs: number
  /** True for a copy, and for a redrive with a new idempotency key. Neither keeps any steps. */
  readonly hasNewKey: boolean
}

/** Throws REPAIR_REFUSED if the repair would do harm. The task's relatives must be loaded. */
export function assertRepairIsSafe(related: RelatedTasks, task: TaskRecord, repair: Repair): void {
  const hazard = findHazard(related, task, repair.atMs)
  if (hazard === undefined || (hazard.allowsNewKey && repair.hasNewKey)) return
  const metadata = { task: task.key, hazard: hazard.code }
  throw new SchedulerError('REPAIR_REFUSED', hazard.message, { metadata })
}

/** Returns the first hazard. Those that a new key avoids come last, so that they hide no other. */
export function findHazard(
  related: RelatedTasks,
  task: TaskRecord,
  atMs: number,
): Hazard | undefined {
  // Whoever reruns a completed task knows of its success, and asks to repeat it.
  if (task.state === 'COMPLETED') return undefined
  const build = (code: string, why: string, allowsNewKey: boolean = false): Hazard => ({
    code,
    message: `task ${idOf(task.key)} is not run again, because ${why}`,
    allowsNewKey,
  })
  const toRepeat = 'set force (--force) to repeat the work'
  if (isKnownDone(task))
    return build('SUCCEEDED_LATE', `an attempt did succeed, but too late to count; ${toRepeat}`)
  const superseder = related.findSuperseder(task)
  if (superseder !== undefined && superseder.outcome !== 'UNSUCCESSFUL') {
    const why = `${describeSuperseder(superseder)}; ${toRepeat}`
    return build(supersededNotes[superseder.outcome], why)
  }
  const caller = findCompensatedCaller(related, task)
  if (caller !== undefined) {
    const why =
      `its caller ${idOf(caller.key)} took steps after this failure, and may have compensated ` +
      'for it or done the work in another way; set force (--force) if the work is still needed'
    return build('CALLER_COMPENSATED', why)
  }
  if (hasLostCaller(related, task)) {
    const why =
      'its caller is no longer stored, and may have compensated for this failure or done the ' +
      'work in another way; set force (--force) if the work is still needed'
    return build('CALLER_COMPENSATED', why)
  }
  if (repeatsCancelledCall(related, task)) {
    const why =
      'it would repeat a failed call that somebody has cancelled; cancel it too, or set force ' +
      '(--force) if the work is still needed'
    return build('CALL_CANCELLED', why)
  }
  if (mayHaveCompensated(related, task)) {
    const why =
      'it, or a job that it called, took steps after a failure and may have compensated; if it ' +
      'has undone all its work, redrive it with a new idempotency key (--new-key), and if it has ' +
      'undone nothing, set force (--force)'
    return build('COMPENSATED', why, true)
  }
  if (!hasForgottenOutcome(related, task, atMs)) return undefined
  const why =
    'an attempt with an unknown outcome may have done the work, and receivers drop a repeat for ' +
    'only ten days; check with the receiver, and set force (--force) if the work is not done'
  return build('OUTCOME_FORGOTTEN', why, true)
}
