// What workers are given, and what of theirs counts, at its true time.
// Owns: two never may run one task; no result counts that another's lease has overtaken; never
// early.  Does not: know what workers do (workload/workers.ts).

import type { TaskRecord } from '#machine'
import type { Violated } from './raft-log.ts'

/** A task that a worker was given. */
export interface WorkLease {
  readonly key: string
  readonly token: number
  readonly attempt: number
  readonly worker: string
  readonly givenMs: number
  /** It may believe that the task is its own until then. */
  trustedMs: number
  /** When it stopped working on it; Infinity: it works. */
  stoppedMs: number
}

export class LeaseChecker {
  private readonly byTask = new Map<string, WorkLease[]>()
  /** Tokens under which a result was taken. */
  private readonly taken = new Map<string, number>()
  private readonly violated: Violated

  constructor(violated: Violated) {
    this.violated = violated
  }

  /** `dueMs`: no clock that counts may have shown it yet. */
  given(lease: WorkLease, dueMs: number): void {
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
    this.checkAlone(lease, givenMs)
  }

  renewed(lease: WorkLease, trustedMs: number, nowMs: number): void {
    lease.trustedMs = Math.max(lease.trustedMs, trustedMs)
    this.checkAlone(lease, nowMs)
  }

  /** Two may believe at one moment that a task is theirs. */
  private checkAlone(lease: WorkLease, nowMs: number): void {
    if (!mayRun(lease, nowMs)) return
    for (const other of this.byTask.get(lease.key) ?? []) {
      if (other === lease || !mayRun(other, nowMs)) continue
      this.violated(
        `${lease.key} is run by ${lease.worker} under token ${lease.token} and by ` +
          `${other.worker} under token ${other.token}`,
      )
    }
  }

  /** Another one has it by now, and runs it. */
  isElsewhere(lease: WorkLease, nowMs: number): boolean {
    const others = this.byTask.get(lease.key) ?? []
    return others.some((other) => other.token > lease.token && mayRun(other, nowMs))
  }

  /** Another one was given it since. */
  wasGivenOn({ key, token }: WorkLease): boolean {
    return (this.byTask.get(key) ?? []).some((other) => other.token > token)
  }

  /** The cluster took a result that was sent at `sentMs`. */
  took(lease: WorkLease, sentMs: number): void {
    const { key, token } = lease
    const successor = this.byTask
      .get(key)
      ?.find((other) => other.token > token && other.givenMs <= sentMs)
    if (successor !== undefined) {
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

  /** The cluster says that the lease is not in force; `isFirst`: nothing was reported before. */
  lost(lease: WorkLease, nowMs: number, isFirst: boolean): void {
    if (!isFirst || nowMs >= lease.trustedMs) return
    const leftMs = (lease.trustedMs - nowMs).toFixed(0)
    this.violated(
      `${lease.key}: ${lease.worker} lost token ${lease.token} ${leftMs} ms before its time`,
    )
  }

  /** In the end: done, once, with the result that was taken. */
  judge(key: string, record: TaskRecord | undefined): void {
    if (record?.state !== 'COMPLETED') {
      this.violated(`${key} was for workers, and is ${record?.state ?? 'lost'}`)
      return
    }
    const last = record.attempts.at(-1)
    const taken = this.taken.get(key)
    if (last === undefined || (taken !== undefined && taken !== last.token)) {
      this.violated(`${key} ended under token ${last?.token}, and the result of ${taken} was taken`)
      return
    }
    const said = Buffer.from(last.response).toString()
    if (said !== resultOf(key, last.token)) this.violated(`${key} has the result "${said}"`)
  }
}

function mayRun({ trustedMs, stoppedMs }: WorkLease, nowMs: number): boolean {
  return nowMs < Math.min(trustedMs, stoppedMs)
}

/** What a worker answers: it shows under which lease. */
export const resultOf = (key: string, token: number): string => `${key} by ${token}`
