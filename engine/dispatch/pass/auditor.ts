// Checks a leader's unreplicated accounts after each pass, once its entry has been applied or has
// failed. Each part of dispatch asserts its own share of these rules, in a method named `audit`.
//   DISPATCH-1. A due task is in exactly one place: a timing wheel, a ready lane or a wait list. A
//       task that waits for a worker or a permit is also listed in exactly one line.
//   DISPATCH-2. Every slot, connection and permit that is counted as used has a holder.
//   DISPATCH-3. Whatever waits has something that will wake it.
//
// Production compares only counters. A full audit visits every task, line and permit, and runs in
// the simulation. Elsewhere a failed assertion ends the process. But an audit changes nothing, and
// all that it checks can be derived again, so here the leader rebuilds that state and goes on.

import { AssertionFailure } from '#base/assert'
import type { Clock } from '#base/clock'

/**
 * A rebuild makes the leader read its whole backlog again. If a bug causes a mismatch in every
 * pass, the shard must have time to start tasks between two rebuilds.
 */
const rebuildIntervalMsMin = 10_000
/** A shard with n times this many tasks gets a full audit after every nth pass. */
const tasksPerAudit = 100

export interface AuditOptions {
  /** Checks the accounts that the node's shards share. If it is given, audits are full. */
  readonly auditNode?: (() => void) | undefined
  readonly onMismatch: (message: string) => void
}

interface Accounts {
  audit(isFull: boolean): void
  rebuild(): void
}

export class Auditor {
  readonly #accounts: Accounts
  readonly #options: AuditOptions & { readonly clock: Clock }
  #passCount = 0
  #resumeAtMs = -Infinity

  constructor(accounts: Accounts, options: AuditOptions & { readonly clock: Clock }) {
    this.#accounts = accounts
    this.#options = options
  }

  afterPass(taskCount: number): void {
    const { auditNode, onMismatch, clock } = this.#options
    if (this.#resumeAtMs > -Infinity && clock.monotonicMs() < this.#resumeAtMs) return
    this.#passCount += 1
    const isFull = auditNode !== undefined && this.#passCount * tasksPerAudit >= taskCount
    if (isFull) this.#passCount = 0
    try {
      this.#accounts.audit(isFull)
      if (isFull) auditNode()
    } catch (error) {
      if (!(error instanceof AssertionFailure)) throw error
      onMismatch(error.message)
      this.#accounts.rebuild()
      this.#resumeAtMs = clock.monotonicMs() + rebuildIntervalMsMin
    }
  }
}
