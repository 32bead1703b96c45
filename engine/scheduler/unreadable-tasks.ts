// Decides what happens to a task whose payload a worker could not read. During a deploy, workers of
// two versions serve the same queue, and often only one of them understands a payload.
//   JOB-4. An unreadable task fails only when every version that could take it has refused it.
//       Until then it is postponed for at least a second each time, and uses up no attempt.
//
// The refusals are kept in the leader's memory only. A new leader offers the task to each version
// once more, which costs a little time and nothing else.

import type { AttemptReport } from '#engine/delivery/attempt'
import type { TaskRecord } from '#machine'
import type { WorkerVersions } from './work-calls.ts'

export const unreadableLimits = {
  /** The wait before the second offer. It doubles with each refusal, up to `waitMsMax`. */
  waitMsMin: 1_000,
  waitMsMax: 15_000,
  /** How long a due task is kept from the versions that have refused it. */
  headStartMs: 1_000,
  /** The maximum number of such tasks that one worker's request passes over. */
  passedOverMax: 100,
  /** The task fails after this long, even if some version has never asked for it. */
  refusedMsMax: 86_400_000,
  /** The maximum number of tasks whose refusals one shard remembers. */
  tasksMax: 10_000,
  /** A task that nobody has refused for this long has most likely run, and may be forgotten. */
  idleMsMax: 120_000,
} as const

interface Refusals {
  readonly versions: Set<string>
  readonly firstMs: number
  readonly lastMs: number
}

export class UnreadableTasks {
  /** The refusals by task number, with the least recently refused task first. */
  readonly #refusals = new Map<number, Refusals>()

  /** Returns the report to record: a snooze, or the worker's own permanent failure (JOB-4). */
  decide(
    task: TaskRecord,
    report: AttemptReport,
    { own, others }: WorkerVersions,
    nowMs: number,
  ): AttemptReport {
    const { waitMsMin, waitMsMax, refusedMsMax } = unreadableLimits
    const { versions = new Set<string>(), firstMs = nowMs } = this.#refusals.get(task.number) ?? {}
    this.#refusals.delete(task.number)
    versions.add(own)
    if (others.every((one) => versions.has(one)) || nowMs - firstMs > refusedMsMax) return report
    if (this.#makeRoom(nowMs)) this.#refusals.set(task.number, { versions, firstMs, lastMs: nowMs })
    const backoffMs = Math.min(waitMsMin * 2 ** (task.extra?.snoozeCount ?? 0), waitMsMax)
    return { ...report, outcome: 'SNOOZED', backoffMs, agesAnew: true }
  }

  /**
   * Returns whether a due task is kept from this version for now. Without that head start, the
   * workers that are closest to the leader could win the task every time, and refuse it every time.
   */
  isKeptFrom(version: string | undefined, task: TaskRecord, nowMs: number): boolean {
    if (this.#refusals.size === 0 || version === undefined) return false
    if (nowMs >= task.nextAttemptAtMs + unreadableLimits.headStartMs) return false
    return this.#refusals.get(task.number)?.versions.has(version) === true
  }

  clear(): void {
    this.#refusals.clear()
  }

  /**
   * Forgets idle tasks, and returns whether there is room for another. Tasks that are still being
   * refused are never evicted. With more of them than fit, none would be remembered long enough to
   * fail. This way some fail, and make room for the rest.
   */
  #makeRoom(nowMs: number): boolean {
    const { tasksMax, idleMsMax } = unreadableLimits
    for (const [number, { lastMs }] of this.#refusals) {
      if (this.#refusals.size < tasksMax || nowMs - lastMs < idleMsMax) break
      this.#refusals.delete(number)
    }
    return this.#refusals.size < tasksMax
  }
}
