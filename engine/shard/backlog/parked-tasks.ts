// The due tasks that wait in memory for earlier tasks of their lines (BACKLOG-5). A task stays here
// until the scheduler has taken it again, because a later one may be ahead of it in a ready lane.

import { comparePositions, type DuePosition } from '#machine'
import type { Place } from './placement.ts'

export interface ParkedTask extends DuePosition {
  readonly place: Place
}

export class ParkedTasks {
  readonly #byKey = new Map<string, ParkedTask>()
  readonly #byLine = new Map<number, Map<string, ParkedTask>>()

  /** The tasks by their keys, in the order in which they were parked. */
  get all(): ReadonlyMap<string, ParkedTask> {
    return this.#byKey
  }

  /** A task that is parked again keeps its place. */
  add(key: string, task: ParkedTask): void {
    const { line } = task.place
    if (this.#byKey.get(key)?.place.line !== line) this.delete(key)
    this.#byKey.set(key, task)
    this.#byLine.set(line, (this.#byLine.get(line) ?? new Map()).set(key, task))
  }

  delete(key: string): void {
    const line = this.#byKey.get(key)?.place.line
    if (line === undefined) return
    this.#byKey.delete(key)
    const tasks = this.#byLine.get(line)
    tasks?.delete(key)
    if (tasks?.size === 0) this.#byLine.delete(line)
  }

  hasEarlier(task: ParkedTask): boolean {
    const [first] = this.#byLine.get(task.place.line)?.values() ?? []
    return first !== undefined && comparePositions(first, task) < 0
  }
}
