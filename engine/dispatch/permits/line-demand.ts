// What one line of a shard's waiting tasks wants from the coordinator of its limits (permits.ts).

import type { TaskLine, WaitingTask } from '../lines/waiting-tasks.ts'
import type { CoordinatorLink, Demand } from './coordinator-link.ts'
import type { LimitScope, LimitView } from '../scopes/limit-view.ts'
import type { Blocker, LineReport } from '../coordinator/permit-calls.ts'
import type { OfferedPermit } from './permit.ts'
import type { WaitCount } from './wait-counts.ts'

export type Link = CoordinatorLink<LineDemand>

/**
 * A line of `webhooks`, which may also be messages, always queues at the coordinator. A line of
 * jobs moves between the two other states, as job-lines.ts describes.
 */
type DemandState = 'webhooks' | 'jobsOnRequest' | 'jobsQueued'

/** What a line does with the news from its coordinator. */
export interface LineProtocol {
  /** Takes `count` permits, which is no more than the line wants. */
  takePermits(demand: LineDemand, scopes: readonly LimitScope[], count: number): void
  /** Called when the coordinator has sent the line away, or when it has lost its last limit. */
  dismiss(demand: LineDemand): void
}

export function isForWorkers({ handler }: TaskLine): boolean {
  return handler !== undefined
}

export class LineDemand implements Demand {
  readonly id: number
  readonly line: TaskLine
  readonly link: Link
  /** The permits that wait for a worker. */
  readonly offered: OfferedPermit[] = []
  state: DemandState
  blocker: Blocker | undefined
  /** The monotonic time before which the blocker has no token. */
  blockedUntilMs = 0
  countedIn: WaitCount | undefined
  countedTasks = 0
  readonly #view: LimitView
  /**
   * The tasks that are reserved for workers, and wait for the coordinator's answer. The set exists
   * only while there are some, because an empty one is larger than the rest of this object.
   */
  #asking: Set<WaitingTask> | undefined
  /** The count and the due time that the coordinator has. */
  #knownCount = 0
  #knownDueMs = 0

  constructor(id: number, line: TaskLine, link: Link, view: LimitView) {
    this.id = id
    this.line = line
    this.link = link
    this.state = isForWorkers(line) ? 'jobsOnRequest' : 'webhooks'
    this.#view = view
  }

  get target(): string {
    const { queue, handler } = this.line
    return this.state === 'webhooks' ? queue : `${queue}/${handler}`
  }

  /** Whether all tasks of the line want permits, and not only those that are asking. */
  get isQueueing(): boolean {
    return this.state !== 'jobsOnRequest'
  }

  get firstAsking(): WaitingTask | undefined {
    return this.#asking?.values().next().value
  }

  get queuedCount(): number {
    return this.isQueueing ? Math.max(0, this.line.tasks.size - this.offered.length) : 0
  }

  /** The number of permits that the line wants. */
  get count(): number {
    return (this.#asking?.size ?? 0) + this.queuedCount
  }

  get hasChanged(): boolean {
    const { count } = this
    return count !== this.#knownCount || (count > 0 && this.#dueMs !== this.#knownDueMs)
  }

  get isOver(): boolean {
    return this.#asking === undefined && (!this.isQueueing || this.line.isEmpty)
  }

  get #dueMs(): number {
    return this.firstAsking?.dueMs ?? this.line.dueMs
  }

  startAsking(task: WaitingTask): void {
    this.#asking ??= new Set()
    this.#asking.add(task)
  }

  /** Returns whether the task was still asking. */
  stopAsking(task: WaitingTask): boolean {
    const wasAsking = this.#asking?.delete(task) === true
    if (this.#asking?.size === 0) this.#asking = undefined
    return wasAsking
  }

  /**
   * Returns whether a heartbeat may skip the line (LIMIT-40). A rate blocks it until the next token
   * is due, and a concurrency limit for good if it is the line's only limit. So keys that wait an
   * hour for their tokens are not reported over and over.
   */
  isBlockerCertain(nowMs: number): boolean {
    if (this.blocker?.kind !== 'concurrency') return nowMs < this.blockedUntilMs
    const hasRate = this.#view.limitOf(this.blocker.scope)?.ratePerSecond !== Infinity
    return !hasRate && this.#view.scopesOfLine(this.line).length === 1
  }

  noteDismissed(): void {
    this.#knownCount = 0
  }

  noteGranted(count: number): void {
    this.#knownCount = Math.max(0, this.#knownCount - count)
  }

  /** Builds the line's report, which the coordinator is then assumed to have. */
  describe(): LineReport {
    const { id, target, count, line } = this
    const { queue, priority, key, weight, agingMs } = line
    const dueMs = this.#dueMs
    const scopes = this.#view.scopesOfLine(line)
    this.#knownCount = count
    this.#knownDueMs = dueMs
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
