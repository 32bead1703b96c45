// Warns the callers whose signal will not have its effect, and those whose request drops a job's
// signals.

import type { Warning } from '#engine/api/request/warnings'
import { hasReceivedSignals, idOf, type LateSignalCause, type TaskRecord } from '#machine'

const code = 'SIGNALS_DROPPED'

/** `task` is the record from before the new key or the copy. */
export function warnOfDroppedSignals(field: string, task: TaskRecord): Warning[] {
  if (!hasReceivedSignals(task)) return []
  const message = `the job starts without the signals of ${idOf(task.key)}; send them again`
  return [{ code, field, message }]
}

export function warnOfReplacedSignals(field: string, replacedKey: string | undefined): Warning[] {
  if (replacedKey === undefined) return []
  const what = `a new job replaces ${idOf(replacedKey)}, and does not get its signals`
  return [{ code, field, message: `${what}; send them again if they still apply` }]
}

/** These name no task, because clients log each distinct warning only once. */
const causesOfLateness: Readonly<Record<LateSignalCause, string>> = {
  JOB_ENDED: 'the job has ended, and its handler will not run again',
  STEP_BEGAN:
    'the wait has timed out, and the job has begun another step since, or may have in an ' +
    'attempt that was cut short; "schedctl task steps" shows what it has done',
  NOT_DEAD:
    'the wait has timed out; if the job now throws and becomes a dead letter without another ' +
    'step, send the signal again and redrive it',
  OTHER_FAILURE:
    'the wait has timed out, and the job has failed for another reason than an error of its ' +
    'handler; redrive it, and send the signal again if the handler then throws',
  NOT_FINALIZED:
    'the wait has timed out; send the signal again after "schedctl cluster finalize", and this ' +
    'dead letter will accept it',
}

export function warnOfLateSignal(cause: LateSignalCause): Warning {
  return { code: 'SIGNAL_TOO_LATE', field: 'name', message: causesOfLateness[cause] }
}

/**
 * A caller may have caught the job's failure and refunded the order. A redrive that names the
 * called job would ship that order all the same (STEP-11), so the advice is to repair the caller.
 */
export function warnOfNeededRedrive(key: string, callerKey: string | undefined): Warning {
  const advice =
    callerKey === undefined
      ? 'redrive it without a new idempotency key, so that it keeps its finished steps'
      : `redrive its caller ${idOf(callerKey)} instead, without a new idempotency key, but ` +
        'neither job if the caller has caught the failure and undone its work'
  const what = `${idOf(key)} is a dead letter and gets it only after a redrive`
  const message = `the signal is stored, but ${what}; ${advice}`
  return { code: 'REDRIVE_NEEDED', field: 'task_id', message }
}

export function warnOfWaitingChild(
  key: string,
  childKey: string,
  verb: 'waits for' | 'has failed without',
): Warning {
  const message =
    `the signal is kept for ${idOf(key)} itself, and does not reach its child ` +
    `${idOf(childKey)}, which ${verb} one of this name; send it to that id`
  return { code: 'SIGNAL_NOT_PASSED_ON', field: 'task_id', message }
}
