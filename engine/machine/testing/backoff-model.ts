// States what docs/reference/replay.md promises about a job whose steps fail beside its sleeps and
// calls (STEP-15). The machine has one timer, one count of attempts and one age for the whole job.
// This model keeps them for each branch, and derives what the job must do.

import { limits } from '../limits.ts'
import type { RetryPolicy } from '../records/records.ts'

/** How much of the retry policy has been used. */
export interface Usage {
  readonly attemptCount: number
  readonly agesFromMs: number
}

interface Retry extends Usage {
  untilMs: number
}

export class BackoffModel {
  policy: RetryPolicy
  dueMs = 0
  /** The ends of the sleeps, by step name. */
  readonly sleeps = new Map<string, number>()
  readonly calls = new Set<string>()
  readonly retries = new Map<string, Retry>()
  /** When the first call or late result arrived that no pass has seen. */
  unseenSinceMs = Infinity
  /** The end of a wait that holds up every branch, such as the backoff after a timeout. */
  jobWaitsUntilMs: number | undefined
  /** What the job has used apart from its failing steps. */
  jobUsage: Usage = { attemptCount: 0, agesFromMs: 0 }
  passEndedAtMs = 0

  constructor(policy: RetryPolicy) {
    this.policy = policy
  }

  computeNextPassMs(): number {
    const retryTimes = [...this.retries.values()].map(({ untilMs }) => untilMs)
    const callsMs =
      this.calls.size > 0 ? this.passEndedAtMs + limits.waitTimeoutMsDefault : Infinity
    const firstMs = Math.min(this.unseenSinceMs, callsMs, ...this.sleeps.values(), ...retryTimes)
    return this.jobWaitsUntilMs ?? Math.max(firstMs, this.passEndedAtMs)
  }

  hasWaits(): boolean {
    const count = this.sleeps.size + this.calls.size + this.retries.size
    return count > 0 || this.unseenSinceMs < Infinity
  }

  /** Makes the whole job wait for a retry, but not so long that a failing step gets too old. */
  backOffJob(untilMs: number): void {
    const endangered = [...this.retries.values()].filter((one) => this.#ageEndOf(one) < untilMs)
    const firstMs = Math.min(untilMs, ...endangered.map((one) => one.untilMs))
    this.jobWaitsUntilMs = Math.max(firstMs, this.passEndedAtMs)
  }

  /** Ends all backoffs, because an operator has set the time of the next pass. */
  setNextPass(atMs: number): void {
    this.jobWaitsUntilMs = atMs
    for (const retry of this.retries.values()) retry.untilMs = 0
  }

  /** Returns whether a failing step's limits forbid another pass (ATTEMPT-7). */
  forbidsPass(nowMs: number): boolean {
    const heldUntilMs = Math.max(this.computeNextPassMs(), this.jobUsage.agesFromMs)
    return [...this.retries.values()].some((retry) => {
      // A retry that was planned in time is still owed if the job itself has made it late.
      const endMs = this.#ageEndOf(retry)
      const isOwed = retry.untilMs <= endMs && endMs < heldUntilMs
      return this.isUsedUp(retry, isOwed ? 0 : nowMs)
    })
  }

  isUsedUp(usage: Usage, nowMs: number): boolean {
    const { maxAttempts } = this.policy
    return (maxAttempts > 0 && usage.attemptCount >= maxAttempts) || nowMs > this.#ageEndOf(usage)
  }

  /** Ends the waits that are over. Returns the usage with which STEP-15 lets the pass begin. */
  beginPass(nowMs: number): Usage | undefined {
    const slept = [...this.sleeps].filter(([, untilMs]) => untilMs <= nowMs)
    const due = [...this.retries].filter(([, { untilMs }]) => untilMs <= nowMs)
    const continuesBranch = slept.length > 0 || this.unseenSinceMs < Infinity
    for (const [name] of slept) this.sleeps.delete(name)
    for (const [name] of due) this.retries.delete(name)
    this.unseenSinceMs = Infinity
    this.jobWaitsUntilMs = undefined
    if (due.length > 0) return this.combine(due.map(([, retry]) => retry))
    const isBesideBackoff = continuesBranch && this.retries.size > 0
    return isBesideBackoff ? { attemptCount: 0, agesFromMs: nowMs } : undefined
  }

  /** Steps that are retried in one pass share the highest count and the greatest age. */
  combine(usages: readonly Usage[]): Usage {
    return {
      attemptCount: Math.max(...usages.map(({ attemptCount }) => attemptCount)),
      agesFromMs: Math.max(this.dueMs, Math.min(...usages.map(({ agesFromMs }) => agesFromMs))),
    }
  }

  #ageEndOf({ agesFromMs }: Usage): number {
    return Math.max(agesFromMs, this.dueMs) + (this.policy.maxAgeMs || Infinity)
  }
}
