// Verifies the tallies in which tasks count the children or predecessors that they wait for. Given
// all tasks of a shard in any order, it checks that each tally matches a recount (GROUP-1), and
// that no record was removed while it was still needed (GROUP-4). It keeps a few numbers for each
// tally, and nothing for an individual child.

import { hasLostChildren, mayStillRun } from './ancestors.ts'
import {
  toTallyColumn,
  groupBarrierOf,
  type Stage,
  stages,
  type Tally,
} from '../records/family-records.ts'
import type { TaskRecord } from '../records/records.ts'

const none: Tally = { unfinished: 0, completed: 0, failed: 0, cancelled: 0 }
const columns = ['unfinished', 'completed', 'failed', 'cancelled'] as const

interface Waiter {
  readonly key: string
  readonly stored: Tally
  /**
   * The tally columns whose tasks must all still exist. Tasks in the other columns may have been
   * removed after their retention.
   */
  readonly kept: readonly (keyof Tally)[]
}

export class TallyRecount {
  /**
   * Both maps are keyed by the parent's number, followed by the stage for the parent's own tally,
   * or by the child's key for a tally of predecessors.
   */
  readonly #waiters = new Map<string, Waiter>()
  readonly #found = new Map<string, Tally>()

  add(task: TaskRecord): void {
    const family = task.extra?.family
    if (family === undefined) return
    const { link } = family
    for (const stage of stages) this.#expect(task, stage)
    if (link === undefined) return
    const column = toTallyColumn(task.state)
    for (const waiter of [link.stage, ...link.followers]) {
      const name = `${link.parentNumber} ${waiter}`
      const tally = this.#found.get(name) ?? none
      this.#found.set(name, { ...tally, [column]: tally[column] + 1 })
    }
  }

  #expect(task: TaskRecord, stage: Stage): void {
    const { key, number, extra } = task
    const stored = extra?.family?.[stage]
    if (extra?.family === undefined || stored === undefined) return
    const follows = stage === 'before' && groupBarrierOf(extra.family) === undefined
    const name = follows ? `${extra.family.link?.parentNumber} ${key}` : `${number} ${stage}`
    const needed: Waiter['kept'] = follows ? ['unfinished', 'completed'] : columns
    const keepsAll = mayStillRun(task) && !hasLostChildren(task)
    this.#waiters.set(name, { key, stored, kept: keepsAll ? needed : ['unfinished'] })
  }

  /** Describes the first tally that is wrong, or returns undefined if all are right. */
  describeMismatch(): string | undefined {
    for (const [name, { key, stored, kept }] of this.#waiters) {
      const found = this.#found.get(name) ?? none
      for (const column of columns) {
        const lacking = stored[column] - found[column]
        if (lacking === 0 || (lacking > 0 && !kept.includes(column))) continue
        return `task ${key} counts ${stored[column]} ${column} tasks, but has ${found[column]}`
      }
    }
    return undefined
  }
}
