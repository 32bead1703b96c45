// Decides what happens to a task whose payload a worker could not read whole. During a deploy,
// workers of two versions serve the same queue, and often only one of them understands a payload.
// The other finds it invalid, or would have to ignore one of its fields. A job whose stored wait
// for a signal is unknown to a worker's code is treated alike.
//   JOB-4. Such a task waits until every version that could take it has refused it, and no fitting
//       worker is expected any more. Until then it is postponed for at least a second each time,
//       and uses up no attempt. It then runs without the field if any version may do that
//       (JOB-9), and otherwise it fails. Its start deadline holds throughout.
//
// The refusals are kept in the leader's memory only. A new leader offers the task to each version
// once more, which costs a little time and nothing else.

import type { AttemptReport } from '#engine/delivery/attempt'
import { ageBeginsMs, hasEnded, siblingKey, type TaskRecord } from '#machine'
import type { WorkerVersions } from './work-calls.ts'

/** The error type of a worker that could run the task only by ignoring a field of its input. */
export const unknownField = 'UnknownField'
/** The error type of a worker whose handler has not asked for a stored wait for a signal. */
export const unknownWait = 'UnknownWait'

/** The tasks of one job that wait for a worker which can read them. */
export interface UnreadableCount {
  /** The queue as `namespace/queue`. */
  readonly queue: string
  readonly handler: string
  readonly count: number
  readonly sinceMs: number
  /** Names a field or a wait that a worker does not know, or is ''. */
  readonly reason: string
}

export const unreadableLimits = {
  /** The wait before the second offer. It doubles with each refusal, up to `waitMsMax`. */
  waitMsMin: 1_000,
  waitMsMax: 15_000,
  /** How long a due task is kept from the versions that have refused it. */
  headStartMs: 1_000,
  /** The maximum number of such tasks that one worker's request passes over. */
  passedOverMax: 100,
  /** The wait ends after this long, even if some version has never asked for the task. */
  refusedMsMax: 86_400_000,
  /** The maximum number of tasks whose refusals one shard remembers. */
  tasksMax: 10_000,
  /** A task that nobody has refused for this long may have ended, and is not listed as waiting. */
  idleMsMax: 120_000,
  reasonCharsMax: 300,
} as const

interface Refusals {
  readonly key: string
  /** The versions that have refused the task, and whether each could run it by ignoring a field. */
  readonly versions: Map<string, boolean>
  readonly firstMs: number
  readonly lastMs: number
  /** True if the wait is over, so that the next worker may ignore fields. */
  readonly isWaived: boolean
  /** True if some version has yet to refuse the task. Otherwise a head start would help nobody. */
  readonly hasUntried: boolean
  readonly queue: string
  readonly handler: string
  /** The last worker's message, if it has only named a field or a wait. */
  readonly reason: string
}

export class UnreadableTasks {
  /** The refusals by task number, with the least recently refused or checked task first. */
  readonly #refusals = new Map<number, Refusals>()
  readonly #readTask: (key: string) => TaskRecord | undefined

  constructor(readTask: (key: string) => TaskRecord | undefined) {
    this.#readTask = readTask
  }

  /** Returns the report to record: a snooze, a release, or the worker's own failure (JOB-4). */
  decide(
    task: TaskRecord,
    report: AttemptReport,
    { own, others, canIgnoreFields = false, expectedUntilMs = 0, patienceMs = 0 }: WorkerVersions,
    nowMs: number,
  ): AttemptReport {
    const { waitMsMin, waitMsMax, refusedMsMax } = unreadableLimits
    const wasWaived = this.mayIgnoreFields(task)
    const before = this.#refusals.get(task.number)
    const { versions = new Map<string, boolean>(), firstMs = nowMs } = before ?? {}
    this.#refusals.delete(task.number)
    versions.set(own, canIgnoreFields)
    const hasUntried = others.some((one) => !versions.has(one))
    const isExhausted = !hasUntried && nowMs >= Math.max(expectedUntilMs, firstMs + patienceMs)
    const isWaived = isExhausted || nowMs - firstMs > refusedMsMax
    if (isWaived && ![own, ...others].some((one) => versions.get(one))) return report
    if (this.#makeRoom()) {
      const { queue, extra } = task.definition
      const job = { queue: siblingKey(task.key, queue), handler: extra?.handler ?? '' }
      this.#refusals.set(task.number, {
        ...job,
        key: task.key,
        versions,
        firstMs,
        lastMs: nowMs,
        isWaived,
        hasUntried,
        // The message about an invalid input may quote it, and problems must not show payloads.
        reason: namesOnlyCode(report) ? report.error.slice(0, unreadableLimits.reasonCharsMax) : '',
      })
      // The task is due again at once, though behind the others that are due. A worker that refuses
      // it even then must not get it back in a tight loop. An aging task is snoozed instead, which
      // restarts its maximum age. After a long pause it would otherwise fail without having run.
      const isReleased = isWaived && canIgnoreFields && !wasWaived && !isAging(task, nowMs)
      if (isReleased) return { ...report, outcome: 'NOT_SENT' }
    }
    const backoffMs = Math.min(waitMsMin * 2 ** (task.extra?.snoozeCount ?? 0), waitMsMax)
    return { ...report, outcome: 'SNOOZED', backoffMs, agesAnew: true, isUnread: true }
  }

  /** Returns whether the worker that gets the task now may ignore the fields that it lacks. */
  mayIgnoreFields({ number }: TaskRecord): boolean {
    return this.#refusals.get(number)?.isWaived === true
  }

  /**
   * Returns whether a due task is kept from this version for now. Without that head start, the
   * workers that are closest to the leader could win the task every time, and refuse it every time.
   */
  isKeptFrom(version: string | undefined, task: TaskRecord, nowMs: number): boolean {
    if (this.#refusals.size === 0 || version === undefined) return false
    if (nowMs >= task.nextAttemptAtMs + unreadableLimits.headStartMs) return false
    const refusals = this.#refusals.get(task.number)
    const canIgnoreFields = refusals?.versions.get(version)
    if (refusals === undefined || canIgnoreFields === undefined) return false
    return refusals.isWaived ? !canIgnoreFields : refusals.hasUntried
  }

  countWaiting(nowMs: number): UnreadableCount[] {
    const waiting = [...this.#refusals.values()].filter(
      (one) => !one.isWaived && !isIdle(one, nowMs),
    )
    const byJob = Map.groupBy(waiting, ({ queue, handler }) => `${queue} ${handler}`)
    return [...byJob.values()].map((some) => {
      const { queue, handler } = some[0] as Refusals
      const sinceMs = Math.min(...some.map(({ firstMs }) => firstMs))
      const { reason = '' } = some.find((one) => one.reason !== '') ?? {}
      return { queue, handler, count: some.length, sinceMs, reason }
    })
  }

  /** Call this when a worker has run the task. */
  forget(taskNumber: number): void {
    this.#refusals.delete(taskNumber)
  }

  clear(): void {
    this.#refusals.clear()
  }

  /**
   * Returns whether there is room for another task. Only tasks that have ended are forgotten,
   * however slowly the line moves. Otherwise, with more tasks than fit, each would be forgotten
   * before its next turn, and none would ever run. This way some run, and make room for the rest.
   */
  #makeRoom(): boolean {
    if (this.#refusals.size < unreadableLimits.tasksMax) return true
    // Each call looks at one task, since that may read from the disk.
    const [number, refusals] = this.#refusals.entries().next().value as [number, Refusals]
    const task = this.#readTask(refusals.key)
    this.#refusals.delete(number)
    if (task?.number !== number || hasEnded(task)) return true
    this.#refusals.set(number, refusals)
    return false
  }
}

function namesOnlyCode({ details }: AttemptReport): boolean {
  return details?.errorType === unknownField || details?.errorType === unknownWait
}

/** Returns whether the task has used up half of its maximum age. */
function isAging(task: TaskRecord, nowMs: number): boolean {
  const { maxAgeMs } = task.definition.retry
  return maxAgeMs > 0 && nowMs > ageBeginsMs(task) + maxAgeMs / 2
}

function isIdle({ lastMs }: Refusals, nowMs: number): boolean {
  return nowMs - lastMs >= unreadableLimits.idleMsMax
}
