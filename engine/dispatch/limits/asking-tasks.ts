// Holds the webhooks and messages that have had their turn, and lack only the permit of their
// concurrency key. Such a task "asks in place": it stays taken, and keeps its slot and its
// admissions until the coordinator has answered. A later pass then leases it. Only a task that is
// refused joins a line, so a limit that does not bind costs little more than one round trip.
//   LIMIT-34. A task that only its key limits asks for a permit when it has all else that it
//       needs. It keeps those things for at most `permitLimits.askMs` without an answer.

import { SlotMap } from '#base/slot-map'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { TaskRecord } from '#machine'
import type { LimitScope } from '../scopes/limit-view.ts'
import { isAwaited } from '../pass/awaited-tasks.ts'
import type { ShardLimits } from './shard-limits.ts'

export interface AskingTasksOptions {
  readonly due: () => DueTasks
  readonly limits: ShardLimits
  readonly isPaused: (task: TaskRecord) => boolean
  /** Is called for each task that leaves without a lease, and returns what it had reserved. */
  readonly onLeave: (key: string) => void
  readonly onAnswer: (answered: AnsweredTasks) => void
}

export interface AnsweredTasks {
  /** These are still taken, and must join their lines. */
  readonly refused: readonly TaskRecord[]
  readonly permitted: readonly TaskRecord[]
  /** The time at which they were found to be due. */
  readonly asOfMs: number
}

interface AskingTask {
  readonly task: TaskRecord
  /** The version that passed the start conditions. Commands change a record in place. */
  readonly version: number
  /** The version of all limits. While it lasts, the task's scopes need not be looked up again. */
  readonly limitsVersion: number
  /** The scopes for which the task has asked, if it has. */
  readonly scopes: readonly LimitScope[] | undefined
  /** The time at which the task was found to be due. */
  readonly asOfMs: number
  /** A refused task leaves at once. A task that needs no permit is `permitted` from the start. */
  state: 'asking' | 'permitted'
  /** True once the task has a token that takes its key over a second to earn. */
  hasScarceToken: boolean
}

export class AskingTasks {
  readonly #options: AskingTasksOptions
  /** The tasks by key, in the order of their turns. */
  readonly #tasks = new SlotMap<string, AskingTask>()

  constructor(options: AskingTasksOptions) {
    this.#options = options
  }

  get size(): number {
    return this.#tasks.size
  }

  get isAwaitingAnswer(): boolean {
    return this.#tasks.filter(({ state }) => state === 'asking').length > 0
  }

  /**
   * Whether a task can now be leased that should not wait for a batch (PEAK-9). Either others wait
   * for it, or it has a scarce token. A leader that hands over its shard during the wait loses that
   * token, and under an hourly limit the task would then start an hour late.
   */
  get hasUrgentPermit(): boolean {
    const { lanes } = this.#options.due()
    const isUrgent = ({ task, state, hasScarceToken }: AskingTask): boolean =>
      hasScarceToken || (state === 'permitted' && isAwaited(task, lanes))
    return this.size > 0 && this.#tasks.filter(isUrgent).length > 0
  }

  has(key: string): boolean {
    return this.#tasks.has(key)
  }

  /**
   * Asks for the permits that these taken tasks lack, and holds the tasks meanwhile. Returns those
   * that need none, unless they are to wait with the others.
   */
  add(tasks: readonly TaskRecord[], asOfMs: number, holdsAll = false): TaskRecord[] {
    const { limits } = this.#options
    const limitsVersion = limits.view.version
    const asking: AskingTask[] = []
    const others: TaskRecord[] = []
    tasks.forEach((task) => {
      const scopes = limits.findLackingScopes(task, asOfMs)
      if (scopes === undefined && !holdsAll) {
        others.push(task)
        return
      }
      const { version } = task
      const held: AskingTask = {
        task,
        version,
        limitsVersion,
        scopes,
        asOfMs,
        state: scopes === undefined ? 'permitted' : 'asking',
        hasScarceToken: false,
      }
      this.#tasks.set(task.key, held)
      if (held.state === 'asking') asking.push(held)
    })
    if (asking.length > 0)
      limits.permits?.askInPlace(asking, (answered) => this.#takeAnswer(answered, asOfMs))
    return others
  }

  /**
   * Lets go of the tasks whose records have changed, and of those whose permits have expired or no
   * longer cover their limits. Call it before each pass, which might take such a task again.
   */
  prune(): void {
    if (this.size === 0) return
    const isOver = (held: AskingTask): boolean =>
      !this.#isUnchanged(held) || (held.state === 'permitted' && this.#lacksPermit(held))
    this.#putBack(this.#tasks.filter(isOver))
  }

  /**
   * Returns up to `limit` tasks that may now be leased, and puts further ones back. The caller
   * takes over what the returned tasks have reserved.
   */
  takePermitted(asOfMs: number, limit = Infinity): TaskRecord[] {
    if (this.size === 0) return []
    const permitted: TaskRecord[] = []
    const others: AskingTask[] = []
    for (const held of this.#tasks.filter(({ state }) => state === 'permitted')) {
      // The time that a majority of clocks has reached goes back if one of them is corrected.
      const mayStart = asOfMs >= held.asOfMs && !this.#options.isPaused(held.task)
      if (mayStart && permitted.length < limit) permitted.push(held.task)
      else others.push(held)
    }
    for (const { key } of permitted) this.#tasks.delete(key)
    this.#putBack(others)
    return permitted
  }

  clear(): void {
    this.#putBack([...this.#tasks.values()])
  }

  #takeAnswer(answered: readonly AskingTask[], asOfMs: number): void {
    const { limits, onLeave, onAnswer } = this.#options
    // The leadership has ended, or the node is stopping and may have closed its store.
    if (limits.permits === undefined) return
    const refused: TaskRecord[] = []
    const permitted: TaskRecord[] = []
    for (const held of answered) {
      const { task } = held
      if (this.#tasks.get(task.key) !== held) {
        // The task has left before its permit came, which would now block its key until it expires.
        if (!this.#tasks.has(task.key)) limits.permits.held.release(task.key)
      } else if (!this.#isUnchanged(held)) this.#putBack([held])
      else if (this.#lacksPermit(held) || this.#hasFallenBehind(held)) {
        this.#tasks.delete(task.key)
        onLeave(task.key)
        refused.push(task)
      } else {
        held.state = 'permitted'
        const limit = limits.view.limitOf(held.scopes?.[0] ?? '')
        held.hasScarceToken = limit !== undefined && limit.ratePerSecond < 1
        permitted.push(task)
      }
    }
    onAnswer({ refused, permitted, asOfMs })
  }

  /**
   * An older task of the key may have been refused after this one had asked. It is then in its
   * line, or has left that with a permit and waits for a slot. A newer task can be there too, if it
   * has joined the line while the coordinator was away, and must not take this one's place.
   */
  #hasFallenBehind({ task, scopes }: AskingTask): boolean {
    const { waiting, permits } = this.#options.limits
    if (waiting.hasOlderTask(task)) return true
    for (const key of permits?.held.listReturnedTasks(scopes?.[0] ?? '') ?? []) {
      const other = this.#options.due().machine.readTask(key)
      if (other === undefined) continue
      if ((other.nextAttemptAtMs - task.nextAttemptAtMs || other.number - task.number) < 0)
        return true
    }
    return false
  }

  #lacksPermit({ task, scopes, limitsVersion, asOfMs }: AskingTask): boolean {
    const { limits } = this.#options
    // A task that has not asked may have come from its line, with a permit that can expire.
    if (scopes === undefined || limitsVersion !== limits.view.version)
      return limits.findLackingScopes(task, asOfMs) !== undefined
    return limits.permits?.held.has(task.key, scopes) !== true
  }

  #isUnchanged({ task: { key }, version }: AskingTask): boolean {
    const due = this.#options.due()
    return due.lanes.isTaken(key) && due.machine.readTask(key)?.version === version
  }

  /** Returns tasks to the front of their lanes, in their order. */
  #putBack(tasks: readonly AskingTask[]): void {
    const { due, limits, onLeave } = this.#options
    for (const { task, asOfMs } of tasks.toReversed()) {
      this.#tasks.delete(task.key)
      limits.permits?.held.release(task.key)
      onLeave(task.key)
      if (due().lanes.isTaken(task.key)) due().putBackReady(task.key, asOfMs)
    }
  }
}
