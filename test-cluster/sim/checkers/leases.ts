// Checks workers' leases in the simulation, using its true time. Two workers never run the same
// task at once, only a late success counts under a superseded lease, and no task is assigned early.

import type { TaskRecord } from '#machine'
import type { Violated } from './raft-log.ts'

/** A task that a worker was given. */
export interface WorkLease {
  readonly key: string
  readonly token: number
  readonly attempt: number
  readonly worker: string
  readonly givenMs: number
  /** The time until which the worker may assume that it holds the lease. */
  trustedMs: number
  /** When the worker stopped running the task, or Infinity while it is running. */
  stoppedMs: number
}

export class LeaseChecker {
  private readonly byTask = new Map<string, WorkLease[]>()
  /** For each task, the token under which a result was accepted. */
  private readonly taken = new Map<string, number>()
  private readonly violated: Violated

  constructor(violated: Violated) {
    this.violated = violated
  }

  /** Records an assignment. `dueMs` is the earliest time at which a valid clock shows it as due. */
  recordAssignment(lease: WorkLease, dueMs: number): void {
    const { key, token, attempt, givenMs } = lease
    if (givenMs < dueMs) {
      this.violated(`${key} was given to ${lease.worker} ${dueMs - givenMs} ms early`)
    }
    const others = this.byTask.get(key) ?? []
    for (const other of others) {
      if (other.token === token) this.violated(`${key}: token ${token} was given twice`)
      else if (other.token < token !== other.attempt <= attempt && other.attempt !== attempt) {
        this.violated(`${key}: attempts and tokens do not grow together`)
      }
    }
    this.byTask.set(key, [...others, lease])
    this.checkExclusive(lease, givenMs)
  }

  renewed(lease: WorkLease, trustedMs: number, nowMs: number): void {
    lease.trustedMs = Math.max(lease.trustedMs, trustedMs)
    this.checkExclusive(lease, nowMs)
  }

  /** Reports a violation if two workers may believe at once that they hold the task. */
  private checkExclusive(lease: WorkLease, nowMs: number): void {
    if (!mayRun(lease, nowMs)) return
    for (const other of this.byTask.get(lease.key) ?? []) {
      if (other === lease || !mayRun(other, nowMs)) continue
      this.violated(
        `${lease.key} is run by ${lease.worker} under token ${lease.token} and by ` +
          `${other.worker} under token ${other.token}`,
      )
    }
  }

  /** Returns true if a worker is running the task under a newer lease. */
  isElsewhere(lease: WorkLease, nowMs: number): boolean {
    const others = this.byTask.get(lease.key) ?? []
    return others.some((other) => other.token > lease.token && mayRun(other, nowMs))
  }

  /** Returns true if the task has since been assigned under a newer lease. */
  wasReassigned({ key, token }: WorkLease): boolean {
    return (this.byTask.get(key) ?? []).some((other) => other.token > token)
  }

  /**
   * Records that the cluster accepted a result that was sent at `sentMs`. Pass `answeredMs` if the
   * result may count late. It is then enough that no later attempt still runs (LEASE-9).
   */
  recordAcceptedResult(lease: WorkLease, sentMs: number, answeredMs?: number): void {
    const { key, token } = lease
    const successor = this.byTask
      .get(key)
      ?.find((other) => other.token > token && other.givenMs <= sentMs)
    const mayCountLate = answeredMs !== undefined && !this.isElsewhere(lease, answeredMs)
    if (successor !== undefined && !mayCountLate) {
      this.violated(
        `${key}: a result under token ${token} counts, and ${successor.token} was given`,
      )
    }
    const before = this.taken.get(key)
    if (before !== undefined && before !== token) {
      this.violated(`${key} has two results, under tokens ${before} and ${token}`)
    }
    this.taken.set(key, token)
  }

  /**
   * Checks that the cluster did not reject a lease before its expiry. `isFirst` means that the
   * worker had not reported an outcome before.
   */
  lost(lease: WorkLease, nowMs: number, isFirst: boolean): void {
    if (!isFirst || nowMs >= lease.trustedMs) return
    const leftMs = (lease.trustedMs - nowMs).toFixed(0)
    this.violated(
      `${lease.key}: ${lease.worker} lost token ${lease.token} ${leftMs} ms before its time`,
    )
  }

  /** Checks at the end that the task completed with the one result that was accepted. */
  judge(key: string, record: TaskRecord | undefined): void {
    if (record?.state !== 'COMPLETED') {
      this.violated(`${key} was for workers, and is ${record?.state ?? 'lost'}`)
      return
    }
    const success = record.attempts.find(({ outcome }) => outcome === 'SUCCEEDED')
    const taken = this.taken.get(key)
    if (success === undefined || (taken !== undefined && taken !== success.token)) {
      this.violated(
        `${key} ended under token ${success?.token}, and the result of ${taken} was taken`,
      )
      return
    }
    const said = Buffer.from(success.response).toString()
    if (said !== buildResult(key, success.token)) this.violated(`${key} has the result "${said}"`)
  }
}

function mayRun({ trustedMs, stoppedMs }: WorkLease, nowMs: number): boolean {
  return nowMs < Math.min(trustedMs, stoppedMs)
}

/** Builds a worker's result, which identifies the lease that produced it. */
export const buildResult = (key: string, token: number): string => `${key} by ${token}`
