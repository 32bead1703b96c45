// Checks GROUP-1 and GROUP-4 over all tasks of a shard, given in any order. It keeps a few numbers
// for each barrier, and nothing for a child.

import { mayGoOn } from './ancestors.ts'
import { columnOf, groupOf, type Stage, stages, type Tally } from './family-records.ts'
import type { TaskRecord } from './records.ts'

const none: Tally = { unfinished: 0, completed: 0, failed: 0, cancelled: 0 }
const columns = ['unfinished', 'completed', 'failed', 'cancelled'] as const

interface Waiter {
  readonly key: string
  readonly stored: Tally
  /** The columns whose tasks must all be there. Retention may have taken those of the others. */
  readonly kept: readonly (keyof Tally)[]
}

export class TallyRecount {
  /** Both by the parent's number, and the stage or the follower's key. */
  readonly #waiters = new Map<string, Waiter>()
  readonly #found = new Map<string, Tally>()

  add(task: TaskRecord): void {
    const family = task.extra?.family
    if (family === undefined) return
    const { link } = family
    for (const stage of stages) this.#expect(task, stage)
    if (link === undefined) return
    const column = columnOf(task.state)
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
    const follows = stage === 'before' && groupOf(extra.family) === undefined
    const name = follows ? `${extra.family.link?.parentNumber} ${key}` : `${number} ${stage}`
    const needed: Waiter['kept'] = follows ? ['unfinished', 'completed'] : columns
    this.#waiters.set(name, { key, stored, kept: mayGoOn(task) ? needed : ['unfinished'] })
  }

  /** The first tally that is wrong, in words. */
  fault(): string | undefined {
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
