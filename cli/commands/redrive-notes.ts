// Tells the operator what a redrive will leave out or repeat. The notes go to stderr and never stop
// the command, because a script may run at a terminal and could not answer a question.

import type { TaskFilter } from '#proto'
import { errorMessage } from '../process/failure.ts'
import type { Session } from '../session/session.ts'

/** A bulk redrive reads at most this many dead letters to count those that it leaves out. */
const pageSize = 500

export async function warnIfSucceeded(session: Session, taskId: string): Promise<void> {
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
  const reasons = [
    [succeeded?.length, 'succeeded late, because the work is done; see "dlq list"'],
    [dependent?.length, 'failed because of other tasks, and will resume when those are redriven'],
    [superseded?.length, 'a rerun has taken over; "dlq get" shows their copies'],
  ] as const
  return {
    count: reasons.reduce((sum, [count = 0]) => sum + count, 0),
    notes: reasons
      .filter(([count]) => count !== 0)
      .map(([count = 'any', reason]) => `the redrive leaves out ${count} that ${reason}`),
  }
}
