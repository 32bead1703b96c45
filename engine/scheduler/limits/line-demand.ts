// What one line of a shard's waiting tasks wants from the coordinator of its limits (permits.ts).

import type { TaskLine, WaitingTask } from '../waiting/waiting-tasks.ts'
import type { CoordinatorLink, Demand } from './coordinator-link.ts'
import type { LimitScope, LimitView } from './limit-view.ts'
import type { Blocker, LineReport } from './permit-calls.ts'

export interface Permit {
  readonly demand: LineDemand
  readonly scopes: readonly LimitScope[]
  /** The monotonic time at which the permit is given back. */
  untilMs: number
  /** The task that has the permit. It is undefined while the permit is offered to workers. */
  key: string | undefined
}

export class LineDemand implements Demand {
  readonly id: number
  readonly line: TaskLine
  readonly link: CoordinatorLink<LineDemand>
  readonly target: string
  /** The tasks that are reserved for workers, and wait for the coordinator's answer. */
  readonly asking: Set<WaitingTask> = new Set()
  /** The permits that wait for a worker, or for their tasks to be read from the disk. */
  readonly offered: Permit[] = []
  /** True if all tasks of the line want permits, and not only those in `asking`. */
  isQueued: boolean
  blocker: Blocker | undefined
  /** The monotonic time before which the blocker has no token. */
  blockedUntilMs = 0
  readonly #view: LimitView
  /** The count and the due time that the coordinator has. */
  #known = { count: 0, dueMs: 0 }

  constructor(id: number, line: TaskLine, link: LineDemand['link'], view: LimitView) {
    this.id = id
    this.line = line
    this.link = link
    this.target = line.handler === undefined ? line.queue : `${line.queue}/${line.handler}`
    this.isQueued = line.handler === undefined
    this.#view = view
  }

  get queuedCount(): number {
    return this.isQueued ? Math.max(0, this.line.tasks.size - this.offered.length) : 0
  }

  /** The number of permits that the line wants. */
  get count(): number {
    const { tasks, comingCount } = this.line
    const lackingCount = Math.max(0, tasks.size + comingCount - this.offered.length)
    return this.asking.size + (this.isQueued ? lackingCount : 0)
  }

  get hasChanged(): boolean {
    const { count, dueMs } = this.#known
    return this.count !== count || (count > 0 && this.#dueMs !== dueMs)
  }

  get isOver(): boolean {
    return this.asking.size === 0 && (!this.isQueued || this.line.isEmpty)
  }

  get #dueMs(): number {
    const [asking] = this.asking
    return asking?.dueMs ?? this.line.dueMs
  }

  noteGranted(count: number): void {
    this.#known.count = Math.max(0, this.#known.count - count)
  }

  /** Builds the line's report, which the coordinator is then assumed to have. */
  describe(): LineReport {
    const { id, target, count, line } = this
    const { queue, priority, key, weight, agingMs } = line
    const dueMs = this.#dueMs
    const scopes = this.#view.scopesOfLine(line)
    this.#known = { count, dueMs }
    return { id, target, scopes, count, queue, priority, key, weight, dueMs, agingMs }
  }

  /** Returns the limit that holds tasks back. Until the coordinator names one, it is the first. */
  findBlocker(): Blocker | undefined {
    if (this.queuedCount === 0) return undefined
    if (this.blocker !== undefined) return this.blocker
    const [scope] = this.#view.scopesOfLine(this.line)
    if (scope === undefined) return undefined
    const hasRate = this.#view.limitOf(scope)?.ratePerSecond !== Infinity
    return { scope, kind: hasRate ? 'rate' : 'concurrency' }
  }
}
