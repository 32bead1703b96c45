// Implements long polls on a task's state. A waiting caller is woken by the log entry that changes
// the task.
//   WAIT-1. A waiter is answered once: by the awaited change, its timeout, or shutdown.

import type { Clock } from '#base/clock'
import { overloaded } from '#engine/kernel/errors'
import { type Machine, readTaskOrBufferedRun, type TaskRecord } from '#machine'

/** The number of callers that may wait on one shard at the same time. */
export const waitersMax = 10_000
/** The polling interval for READY, which a task reaches without a change of its record. */
const readyPollMs = 100

export interface TaskWait {
  readonly key: string
  /** Visible states that end the wait. */
  readonly states: readonly string[]
  readonly maxMs: number
}

export class TaskWaits {
  private readonly machineOf: () => Machine
  private readonly clock: Clock
  /** The waiters of each task key. Each is a function that wakes its caller if the wait is over. */
  private readonly byKey = new Map<string, Set<() => void>>()
  private count = 0

  /** `machineOf` is a function, because installing a snapshot replaces the machine. */
  constructor(machineOf: () => Machine, clock: Clock) {
    this.machineOf = machineOf
    this.clock = clock
  }

  /** Returns the monotonic time at which a wait that begins now is up. */
  computeEndMs({ maxMs }: TaskWait): number {
    return this.clock.monotonicMs() + maxMs
  }

  /** Resolves when the task is in one of the states, gone, or the time is up. */
  async waitUntil(wait: TaskWait, untilMs: number = this.computeEndMs(wait)): Promise<void> {
    for (;;) {
      const leftMs = untilMs - this.clock.monotonicMs()
      if (this.isOver(wait) || leftMs <= 0) return
      await this.waitForChange(
        wait,
        wait.states.includes('READY') ? Math.min(readyPollMs, leftMs) : leftMs,
      )
    }
  }

  /**
   * Rechecks the waiters of changed tasks. It is called in the turn in which an entry was applied.
   */
  touched(keys: readonly string[]): void {
    for (const key of keys) for (const check of this.byKey.get(key) ?? []) check()
  }

  private isOver({ key, states }: TaskWait): boolean {
    const machine = this.machineOf()
    const task: TaskRecord | undefined = readTaskOrBufferedRun(machine, key)
    return task === undefined || states.includes(machine.stateOf(task))
  }

  private async waitForChange(wait: TaskWait, timeoutMs: number): Promise<void> {
    if (this.count >= waitersMax) {
      throw overloaded('waitersMax', `${this.count} callers wait on this shard already`, 1_000)
    }
    const { key } = wait
    const { promise, resolve } = Promise.withResolvers<void>()
    const timer = this.clock.after(timeoutMs, resolve)
    const check = (): void => {
      if (this.isOver(wait)) resolve()
    }
    const checks = this.byKey.get(key) ?? new Set<() => void>()
    this.byKey.set(key, checks.add(check))
    this.machineOf().watch(key)
    this.count += 1
    await promise
    this.count -= 1
    timer.cancel()
    checks.delete(check)
    if (checks.size > 0) return
    this.byKey.delete(key)
    this.machineOf().unwatch(key)
  }
}
