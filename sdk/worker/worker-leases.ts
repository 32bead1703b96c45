// Watches a worker's leases, and tells a handler to stop when its lease is revoked or could not be
// renewed in time.

import { monotonicMs } from '../base/clock.ts'
import { LeaseDeadline } from './lease-deadline.ts'
import { ReceivedLeases } from './received-leases.ts'
import { shortName } from '../base/wire-values.ts'
import { WorkerAttempt } from './worker-attempt.ts'
import { type Inquiry, type Revocation, WorkerStream } from './worker-stream.ts'

/** What the leases need from their worker. */
interface LeaseHolder {
  readonly attempts: ReadonlyMap<string, WorkerAttempt>
  readonly stream: () => WorkerStream | undefined
  /** Asks whether the task was cancelled. The answer comes as a revocation. */
  readonly askAboutTask: (attempt: WorkerAttempt) => void
  /** Lets another task have the slot of a finished attempt. */
  readonly makeRoom: (attempt: WorkerAttempt) => void
  readonly reportProblem: (code: string, message: string) => void
  /** Writes to the log. Unlike a problem, this never reaches `onError`. */
  readonly warn: (message: string) => void
}

export class WorkerLeases {
  readonly #worker: LeaseHolder
  readonly #leaseDeadline = new LeaseDeadline()
  readonly #received = new ReceivedLeases()
  #leaseTimer: NodeJS.Timeout | undefined

  constructor(worker: LeaseHolder) {
    this.#worker = worker
  }

  add(attempt: WorkerAttempt): void {
    this.#received.add(attempt.shard, attempt)
  }

  close(): void {
    clearTimeout(this.#leaseTimer)
  }

  /** Returns false if the renewal has left out a lease that has not run out yet (WORKER-14). */
  handleRenewal(sentMs: number, ttlMs: number, unrenewedShards: number[]): boolean {
    let isComplete = true
    for (const attempt of this.#worker.attempts.values()) {
      if (unrenewedShards.includes(attempt.shard)) {
        attempt.ownDeadline ??= this.#leaseDeadline.copy()
        if (attempt.ownDeadline.leftMs(monotonicMs()) > 0) isComplete = false
      } else {
        attempt.ownDeadline?.renewed(sentMs, ttlMs)
        // A node announces a cancel only to the holder of a lease. A job that has lost its lease
        // would therefore block its process until its timeout, unless we keep asking.
        const hasLostLease = attempt.abortReason?.cause === 'LEASE_LOST' && !attempt.isCancelled
        if (hasLostLease && attempt.outcome === undefined) this.#worker.askAboutTask(attempt)
      }
    }
    this.#leaseDeadline.renewed(sentMs, ttlMs)
    this.#watchLeaseDeadlines()
    return isComplete
  }

  /**
   * Aborts the handlers whose leases are about to expire, before another worker can get their
   * tasks (CLIENT-10). It checks the clock again, because timers may fire early.
   */
  #watchLeaseDeadlines(): void {
    clearTimeout(this.#leaseTimer)
    const nowMs = monotonicMs()
    let nextMs = this.#leaseDeadline.leftMs(nowMs)
    for (const attempt of this.#worker.attempts.values()) {
      const leftMs = (attempt.ownDeadline ?? this.#leaseDeadline).leftMs(nowMs)
      if (leftMs > 0) nextMs = Math.min(nextMs, leftMs)
      else if (attempt.outcome === undefined) this.loseLease(attempt)
      // A result whose shard is down must not keep the tasks of other shards waiting.
      else if (attempt.ownDeadline !== undefined) this.#worker.makeRoom(attempt)
    }
    if (nextMs > 0)
      this.#leaseTimer = setTimeout(() => this.#watchLeaseDeadlines(), Math.ceil(nextMs))
  }

  /** These reports are not tracked, because the node asks again if one is lost. */
  answerInquiry({ shard, leases }: Inquiry): void {
    for (const lease of leases) {
      if (!this.#worker.attempts.has(`${lease.taskId} ${lease.leaseToken}`))
        this.#worker.stream()?.write({ report: this.#received.buildAnswer(shard, lease) })
    }
  }

  loseLease(attempt: WorkerAttempt): void {
    if (attempt.isAborted || attempt.outcome !== undefined) return
    attempt.abort('LEASE_LOST')
    const what = `the lease of task ${attempt.taskId} was lost, or could not be renewed in time`
    this.#worker.reportProblem('LEASE_LOST', `${what}, so its handler was told to stop`)
  }

  /** Nothing else would explain why a handler that computes is run again and again. */
  reportStall(lateMs: number, ttlMs: number): void {
    if (this.#worker.attempts.size === 0) return
    const message =
      `the worker could not renew its leases for ${Math.round(lateMs / 1_000)} s, and they last ` +
      `${ttlMs / 1_000} s: a handler blocks the event loop, or the process was suspended. Move ` +
      'such work to a thread, or raise the lease time above the longest such call'
    this.#worker.reportProblem('WORKER_STALLED', message)
  }

  handleRevocation({ taskId, leaseToken, reason }: Revocation): void {
    const attempt = this.#worker.attempts.get(`${taskId} ${leaseToken}`)
    if (attempt === undefined) return
    const cause = shortName('REVOCATION_REASON_', reason)
    // Without this warning, nobody would hear of a handler that ignores its signal and succeeds.
    if (cause === 'TIMED_OUT' && !attempt.isAborted) {
      const message = `task ${taskId} has outlasted its timeout. ${attempt.describeTimeout()}`
      this.#worker.warn(message)
    }
    // These causes only ask the handler to finish, and the lease stays valid.
    const isHeld = cause === 'REPLACED' || (cause === 'TIMED_OUT' && attempt.mayOverrun)
    if (cause === 'CANCELLED' || cause === 'TERMINATED') attempt.isCancelled = true
    else if (!isHeld) attempt.isRevoked = true
    if (cause === 'LEASE_LOST') this.loseLease(attempt)
    else attempt.abort(cause)
  }
}
