// Counts how often a task has lost its worker. Workers use the count to keep the retries of such
// tasks apart, so that a task which crashes its worker does not take the same neighbours with it
// until all of them have run out of attempts (CLIENT-31).

import { type AttemptRecord, countedAttempts, type TaskRecord } from '#machine'
import { restartedWorkerError } from './worker-reports.ts'

/** Counts the attempts in a row, just before the one in flight, that ended with their worker. */
export function countLostWorkers(task: TaskRecord): number {
  const { attempts } = task
  if (attempts.length === 0) return 0
  const inRow = attempts.length - 1 - attempts.findLastIndex((one) => !hasLostWorker(one))
  // The attempts before a redrive are still on record, but say nothing about the repaired task.
  return Math.max(0, Math.min(inRow, countedAttempts(task) - 1))
}

/** A worker with a fixed id may be back after its crash before its leases have expired. */
function hasLostWorker({ outcome, error }: AttemptRecord): boolean {
  return outcome === 'LEASE_EXPIRED' || error === restartedWorkerError
}
