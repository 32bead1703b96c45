// Finds the dead letters whose redrive a receiver could no longer recognise as a repeat. A charge
// times out, but goes through. A redrive on the next day is harmless, because the receiver knows
// its idempotency key. Two weeks later the receiver has dropped that key, and charges again.

import {
  type AttemptRecord,
  hasLostProcess,
  hasSucceeded,
  isSafeToRepeat,
  maySucceedLate,
  readChild,
  type TaskRecord,
} from '#machine'
import { listCallsToRedrive, type RelatedTasks } from './related-tasks.ts'

/** How long the receivers of our three clients keep an idempotency key by default. */
const receiverMemoryMs = 10 * 86_400_000
const gatewayTimeout = 504

/** This also holds for a job whose redrive would redrive such a job, which it has called. */
export function hasForgottenOutcome(
  related: RelatedTasks,
  task: TaskRecord,
  atMs: number,
): boolean {
  if (task.state !== 'FAILED' || hasSucceeded(task)) return false
  const fromToken = findFirstOpenToken(task)
  const isForgotten = (attempt: AttemptRecord): boolean =>
    attempt.token >= fromToken &&
    isOutcomeUnknown(attempt) &&
    atMs >= attempt.startedAtMs + receiverMemoryMs
  if (task.attempts.some(isForgotten)) return true
  return listCallsToRedrive(task).some((key) => {
    const child = readChild(related, key, task.number)
    return child !== undefined && isSafeToRepeat(child) && hasForgottenOutcome(related, child, atMs)
  })
}

/**
 * Earlier attempts had another idempotency key, or a later one has finished their step. A job that
 * lost its worker once, slept for a month and then failed is therefore in no doubt.
 */
function findFirstOpenToken({ extra }: TaskRecord): number {
  const finished = extra?.steps?.list.filter(({ state }) => state === 'COMPLETED') ?? []
  return Math.max(extra?.revision?.keyIndex ?? 0, ...finished.map(({ token }) => token))
}

/** A proxy answers 502 or 503 throughout an ordinary outage, so those count as refusals here. */
function isOutcomeUnknown(attempt: AttemptRecord): boolean {
  return (
    maySucceedLate(attempt) ||
    hasLostProcess(attempt) ||
    attempt.status === gatewayTimeout ||
    attempt.error.startsWith('outcome unknown')
  )
}
