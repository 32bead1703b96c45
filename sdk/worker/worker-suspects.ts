// Keeps apart the tasks that may be crashing their workers. From its second crash on, a task loses
// an attempt each time. If the retries ran side by side, healthy tasks would become dead letters
// together with the one that crashes. A suspect is a task that has just paid for a lost worker.
//   CLIENT-31. A suspect that has lost two workers in a row, or is in its last attempt, does not
//       run in one process with another suspect. Whichever comes later is snoozed.
//
// One loss is usually the machine's fault. Those retries run together, so that a worker which dies
// with a thousand tasks does not leave them to run one by one.

import { wireDuration } from '../base/wire-values.ts'
import type { WorkerAttempt } from './worker-attempt.ts'
import type { ReportedOutcome } from './worker-outcomes.ts'

/**
 * Puts a suspect off. The delay is random, so that the tasks which were put off together return one
 * by one. The task keeps its age, or it might never become a dead letter.
 */
export function buildSuspectSnooze(): ReportedOutcome {
  const delayMs = 1_000 + Math.floor(2_000 * Math.random())
  return { snoozed: { delay: wireDuration(delayMs, 'delay'), keepAge: true } }
}

/**
 * A suspect that runs apart starts a little late. The others usually arrive with it, and a crash in
 * its first moment would destroy their snoozes before a node has them.
 */
export const computeStartPauseMs = ({ timeoutMs }: WorkerAttempt): number =>
  Math.min(500, timeoutMs / 10)

export const mustRunApart = ({ lostWorkerCount, isLast }: WorkerAttempt): boolean =>
  lostWorkerCount >= (isLast ? 1 : 2)

export class Suspects {
  readonly #running = new Set<WorkerAttempt>()

  /** Returns whether the suspect may start now. If so, it counts as running until `remove`. */
  admit(suspect: WorkerAttempt): boolean {
    // A suspect that must run apart is always the only one.
    const [other] = this.#running
    if (other !== undefined && (mustRunApart(suspect) || mustRunApart(other))) return false
    this.#running.add(suspect)
    return true
  }

  /** Call this only once a node has the outcome, which the next suspect's crash would destroy. */
  remove(suspect: WorkerAttempt): void {
    this.#running.delete(suspect)
  }
}
