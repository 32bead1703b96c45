// Tells the operator what a redrive will leave out or repeat. The notes go to stderr and never stop
// the command, because a script may run at a terminal and could not answer a question.

import type { TaskFilter } from '#proto'
import { errorMessage, UsageError } from '../process/failure.ts'
import type { Session } from '../session/session.ts'

export const compensationOptions = {
  '--skip-compensated': 'leave out jobs that took steps after a failure (filters only)',
} as const

/** A bulk redrive reads at most this many dead letters to count those that it leaves out. */
const pageSize = 500

export function refuseSkipWithIds(options: { readonly skipCompensated?: boolean }): void {
  if (options.skipCompensated)
    throw new UsageError(
      '--skip-compensated was given with ids',
      'a task that is named by its id always runs',
      'select the tasks with a filter, or leave the option out',
    )
}

export async function warnIfSucceeded(
  session: Session,
  taskId: string,
  renewsKey = false,
): Promise<void> {
  const { call, out, namespace } = session
  const found = await call('GetDeadLetter', { namespace, taskId, view: 'VIEW_BASIC' }).catch(
    (error: unknown) => out.verbose(`not checked for a late success: ${errorMessage(error)}`),
  )
  const { lateSuccessTime, supersededBy, settled } = found?.deadLetter ?? {}
  if (supersededBy) {
    const effect = settled
      ? 'has done its work, which a redrive repeats'
      : 'has taken over its work'
    out.note(`warning: task/${taskId} was run again, and task/${supersededBy} ${effect}`)
  }
  if (found?.deadLetter?.callerMovedOn) {
    out.note(
      `warning: the job that called task/${taskId} has moved on, and will not get its result`,
    )
  }
  if (found?.deadLetter?.mayHaveCompensated && !renewsKey) {
    out.note(
      `warning: task/${taskId} took steps after a failure and may have compensated; a redrive ` +
        'keeps its finished steps, and "dlq redrive --new-key" starts it afresh',
    )
  }
  if (!lateSuccessTime) return
  out.note(
    `warning: task/${taskId} did succeed, but reported it too late; a redrive repeats its work`,
  )
}

/**
 * Counts the dead letters that a bulk redrive leaves out, and explains why. If they cannot all be
 * read at once, the count is 0 and the notes give the reasons without numbers.
 */
export async function findLeftOut(
  { call, out, namespace }: Session,
  selected: { queueId: string; filter: TaskFilter },
  options: { readonly newKey?: boolean; readonly skipCompensated?: boolean },
): Promise<{ count: number; notes: string[] }> {
  const page = await call('ListDeadLetters', { namespace, ...selected, pageSize }).catch(
    (error: unknown) => out.verbose(`not listed: ${errorMessage(error)}`),
  )
  const letters = page?.nextPageToken === '' ? page.deadLetters : undefined
  const dependent = letters?.filter(
    ({ task }) => task?.endReason === 'END_REASON_DEPENDENCY_FAILED',
  )
  const succeeded = letters?.filter((one) => one.lateSuccessTime && !dependent?.includes(one))
  const superseded = letters?.filter(
    (one) => one.supersededBy && !one.lateSuccessTime && !dependent?.includes(one),
  )
  const others = letters?.filter(
    (one) => !one.supersededBy && !one.lateSuccessTime && !dependent?.includes(one),
  )
  const abandoned = others?.filter((one) => one.callerMovedOn)
  const compensated = others?.filter((one) => one.mayHaveCompensated && !one.callerMovedOn)
  const reasons = [
    [succeeded?.length, 'succeeded late, because the work is done; see "dlq list"'],
    [dependent?.length, 'failed because of other tasks, and will resume when those are redriven'],
    [superseded?.length, 'a rerun has taken over; "dlq get" shows their copies'],
    [abandoned?.length, 'were called by a job which has moved on'],
    [options.skipCompensated ? compensated?.length : 0, 'may have compensated for a failure'],
  ] as const
  const keepsSteps = !options.newKey && !options.skipCompensated && compensated?.length !== 0
  const warning =
    `warning: ${compensated?.length ?? 'any'} that took steps after a failure may have ` +
    'compensated; --new-key starts jobs afresh, and --skip-compensated leaves those out'
  return {
    count: reasons.reduce((sum, [count = 0]) => sum + count, 0),
    notes: reasons
      .filter(([count]) => count !== 0)
      .map(([count = 'any', reason]) => `the redrive leaves out ${count} that ${reason}`)
      .concat(keepsSteps ? [warning] : []),
  }
}
