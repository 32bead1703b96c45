// Records what the handlers have done. It knows *work*, such as one customer's charge, and not
// tasks: an original and its copies do the same work, whatever their ids, keys and labels are.

import assert from 'node:assert/strict'
import type { Task } from './snapshot.ts'

export function encodeWork(work: string): string {
  return Buffer.from(JSON.stringify({ work })).toString('base64')
}

/**
 * Returns the name of a task's work. A member of the group `g` does `g.a`, the child that the
 * handler of `h` starts does `h/a`, and a run of the schedule `s` does `s@` with its time.
 */
export function workOf({ payload = '', nominalTime }: Task): string {
  const { work } = JSON.parse(Buffer.from(payload, 'base64').toString()) as { work: string }
  return nominalTime === undefined ? work : `${work}@${Date.parse(nominalTime)}`
}

/** Returns the outermost work of which this is a part. */
export const familyOf = (work: string): string => work.replace(/[./].*/, '')

export class Ledger {
  readonly #successes = new Map<string, string[]>()
  readonly #repeats: (readonly string[])[] = []

  isDone(work: string): boolean {
    return this.#successes.has(work)
  }

  /** Notes that one request has asked for this work again, which includes whatever it starts. */
  allowRepeat(works: readonly string[]): void {
    this.#repeats.push(works)
  }

  recordAttempt(task: Task, succeeds: boolean): void {
    const work = workOf(task)
    const doneBy = this.#successes.get(work) ?? []
    const asked = this.#repeats.filter((all) => all.some((one) => `${work}/`.startsWith(`${one}/`)))
    assert.ok(
      doneBy.length <= asked.length,
      `REPAIR-2: ${task.taskId} repeats ${work}, which ${doneBy.join(' and ')} did`,
    )
    if (succeeds) this.#successes.set(work, [...doneBy, task.taskId ?? ''])
  }
}
