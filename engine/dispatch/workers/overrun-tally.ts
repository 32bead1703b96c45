// Tells the list of problems which jobs outlast their timeout: those whose handlers are still
// running, and those that have lately succeeded all the same. The latter leave no trace in their
// records, so the leader remembers them. A new leader learns of them when it happens again.

import { setBounded } from '#engine/kernel/caches'
import {
  computeOverrunMsMax,
  countOverrunPeriods,
  findAttemptTimeoutMs,
  limits,
  type Machine,
  neverOverlaps,
  siblingKey,
  type TaskRecord,
  timeoutAtMs,
} from '#machine'

/** One task that has outlasted its timeout. */
export interface Overrun {
  /** The task's key. */
  readonly key: string
  /** The queue as `namespace/queue`. */
  readonly queue: string
  readonly handler: string
  /** The attempt's own timeout, which an update of the task does not change. */
  readonly timeoutMs: number
  /** True if nobody has set that timeout, so that no retry starts beside the handler (LEASE-12). */
  readonly neverOverlaps?: boolean
  /** When the attempt timed out. */
  readonly sinceMs: number
  /** How long the task waits for its handler at most. It is absent if that has succeeded. */
  readonly waitMsMax?: number
}

/** A handler that obeys its abort needs a moment to stop, which is no problem. */
const stopMsMax = 5_000
/** The success of a nightly job must still be listed in the morning. */
const successKeptMs = 86_400_000
/** A shard remembers the last success of this many jobs, and lists this many running handlers. */
const overrunsMax = 1_000

export class OverrunTally {
  readonly #successes = new Map<string, Overrun>()

  /** Call this with the task's record as it was before its success. */
  noteSuccess(task: TaskRecord, level: number): void {
    if (task.lease?.overrun !== 'BEGUN') return
    const overrun = describeOverrun(task, level)
    setBounded(this.#successes, `${overrun.queue} ${overrun.handler}`, overrun, overrunsMax)
  }

  list(machine: Machine, nowMs: number): Overrun[] {
    const running = [...machine.leases()]
      .filter(({ isOverrunning }) => isOverrunning)
      .slice(0, overrunsMax)
      .flatMap(({ key }) => machine.readTask(key) ?? [])
      .map((task) => ({
        ...describeOverrun(task, machine.level),
        waitMsMax: computeOverrunMsMax(task, machine.level),
      }))
    return [
      ...running.filter(({ sinceMs }) => nowMs >= sinceMs + stopMsMax),
      ...[...this.#successes.values()].filter(({ sinceMs }) => nowMs < sinceMs + successKeptMs),
    ]
  }

  clear(): void {
    this.#successes.clear()
  }
}

function describeOverrun(task: TaskRecord, level: number): Overrun {
  const { key, definition, lease } = task
  return {
    key,
    queue: siblingKey(key, definition.queue),
    handler: definition.extra?.handler ?? '',
    timeoutMs: findAttemptTimeoutMs(task),
    neverOverlaps: neverOverlaps(task, level),
    sinceMs: lease ? timeoutAtMs(lease) - countOverrunPeriods(lease) * limits.overrunMsMax : 0,
  }
}
