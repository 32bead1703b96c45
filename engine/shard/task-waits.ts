// Long polls on a task's state, woken by the entry that changes the task.
//   WAIT-1. A waiter is answered once: by the awaited change, its timeout, or shutdown.

import type { Clock, Timer } from '#base/clock'
import { overloaded } from '#engine/kernel/errors'
import type { Machine, TaskRecord } from '#machine'

/** Callers that wait on one shard at the same time. */
export const waitersMax = 10_000
/** The polling interval for READY, which a task reaches without a change of its record. */
const readyLookMs = 100

export interface TaskWait {
  readonly key: string
  /** Visible states that end the wait. */
  readonly states: readonly string[]
  readonly maxMs: number
}

interface Waiter {
  readonly wait: TaskWait
  readonly done: () => void
  readonly timer: Timer
}

export class TaskWaits {
  private readonly machineOf: () => Machine
  private readonly clock: Clock
  private readonly byKey = new Map<string, Set<Waiter>>()
  private count = 0

  /** `machineOf` is a function, because installing a snapshot replaces the machine. */
  constructor(machineOf: () => Machine, clock: Clock) {
    this.machineOf = machineOf
    this.clock = clock
  }

  /** Resolves when the task is in one of the states, gone, or the time is up. */
  async until(wait: TaskWait): Promise<void> {
    const untilMs = this.clock.monotonicMs() + wait.maxMs
    for (;;) {
      const leftMs = untilMs - this.clock.monotonicMs()
      if (this.isOver(wait) || leftMs <= 0) return
      const looksMs = wait.states.includes('READY') ? readyLookMs : leftMs
      await this.change({ ...wait, maxMs: Math.min(looksMs, leftMs) })
    }
  }

  /** Called in the turn in which an entry was applied. */
  touched(keys: readonly string[]): void {
    for (const key of keys) {
      for (const waiter of this.byKey.get(key) ?? []) {
        if (this.isOver(waiter.wait)) this.end(waiter)
      }
    }
  }

  private isOver({ key, states }: TaskWait): boolean {
    const machine = this.machineOf()
    const task: TaskRecord | undefined = machine.readTask(key)
    return task === undefined || states.includes(machine.stateOf(task))
  }

  private change(wait: TaskWait): Promise<void> {
    if (this.count >= waitersMax) {
      throw overloaded('waitersMax', `${this.count} callers wait on this shard already`, 1_000)
    }
    return new Promise((resolve) => {
      const timer = this.clock.after(wait.maxMs, () => this.end(waiter))
      const waiter: Waiter = { wait, done: resolve, timer }
      this.count += 1
      this.byKey.set(wait.key, (this.byKey.get(wait.key) ?? new Set<Waiter>()).add(waiter))
      this.machineOf().watch(wait.key)
    })
  }

  private end(waiter: Waiter): void {
    const { key } = waiter.wait
    const others = this.byKey.get(key)
    if (others?.delete(waiter) !== true) return
    this.count -= 1
    waiter.timer.cancel()
    if (others.size === 0) {
      this.byKey.delete(key)
      this.machineOf().unwatch(key)
    }
    waiter.done()
  }
}
