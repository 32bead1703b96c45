// Counts how often a task has lost its worker. Workers use the count to keep the retries of such
// tasks apart, so that a task which crashes its worker does not take the same neighbours with it
// until all of them have run out of attempts (CLIENT-31).

import { countedAttempts, hasLostWorker, type TaskRecord } from '#machine'

/** Counts the attempts in a row, just before the one in flight, that ended with their worker. */
export function countLostWorkers(task: TaskRecord): number {
  const { attempts } = task
  if (attempts.length === 0) return 0
  const inRow = attempts.length - 1 - attempts.findLastIndex((one) => !hasLostWorker(one))
  const { attemptsBefore = 0, redriveCount = 0 } = task.extra ?? {}
  const chargedCount = countedAttempts(task) - 1
  // A first loss that cost nothing makes no suspect, even in the last attempt (ATTEMPT-8).
  const wasExcused = attemptsBefore > 0 && attempts.filter(hasLostWorker).length === 1
  if (wasExcused || chargedCount <= 0) return 0
  // The attempts before a redrive are still on record, but say nothing about the repaired task.
  return redriveCount > 0 ? Math.min(inRow, chargedCount) : inRow
}
