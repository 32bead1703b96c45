// Counts the tasks that limits hold back in one shard, by queue and by reason. Metrics and the list
// of problems ask for these counts every few seconds, so an answer must not visit each waiting key.

import { classifyScope, type LimitKind, type ScopeType } from '../scopes/limit-view.ts'
import type { Blocker } from '../coordinator/permit-calls.ts'

export interface WaitCount {
  readonly type: ScopeType
  readonly kind: LimitKind
  readonly isForWorkers: boolean
  count: number
}

/** A line of waiting tasks. Only `WaitCounts` changes the record of where it is counted. */
interface CountedLine {
  readonly line: { readonly queue: string; readonly handler: string | undefined }
  readonly queuedCount: number
  countedIn: WaitCount | undefined
  countedTasks: number
  findBlocker(): Blocker | undefined
}

export class WaitCounts {
  readonly #byQueue = new Map<string, WaitCount[]>()

  /** Returns the counts of one `namespace/queue`, or those of all queues. */
  list(queue?: string): WaitCount[] {
    const all = queue === undefined ? [...this.#byQueue.values()].flat() : this.#byQueue.get(queue)
    return all?.filter(({ count }) => count > 0) ?? []
  }

  /** Must be called whenever the line's tasks or its blocker have changed. */
  update(counted: CountedLine): void {
    const { line, countedIn: before } = counted
    if (before !== undefined) before.count -= counted.countedTasks
    const blocker = counted.findBlocker()
    counted.countedIn = blocker && this.#findOrCreate(line, blocker)
    counted.countedTasks = counted.queuedCount
    if (counted.countedIn !== undefined) counted.countedIn.count += counted.countedTasks
    else if (before?.count === 0 && this.list(line.queue).length === 0)
      this.#byQueue.delete(line.queue)
  }

  #findOrCreate({ queue, handler }: CountedLine['line'], { scope, kind }: Blocker): WaitCount {
    const type = classifyScope(scope)
    const isForWorkers = handler !== undefined
    const counts = this.#byQueue.get(queue) ?? []
    const known = counts.find(
      (one) => one.type === type && one.kind === kind && one.isForWorkers === isForWorkers,
    )
    if (known !== undefined) return known
    const created = { type, kind, isForWorkers, count: 0 }
    this.#byQueue.set(queue, [...counts, created])
    return created
  }
}
