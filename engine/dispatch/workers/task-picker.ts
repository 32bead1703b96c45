// Reserves the waiting tasks that one lease call of a gateway asks for. The gateway has compared
// the offers of all shards, so its orders say which priority and fairness key each task comes from.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { ActivePauses } from '#engine/catalog/active-pauses'
import { isTooLateToStart, joinKey, type RecordLoader } from '#machine'
import type { ShardLimits } from '../limits/shard-limits.ts'
import type { MissedStarts } from './missed-starts.ts'
import { unreadableLimits, type UnreadableTasks } from './unreadable-tasks.ts'
import type { LineHead, LineSet } from '../lines/line-set.ts'
import type { TaskLine, WaitingTask, WaitingTasks } from '../lines/waiting-tasks.ts'
import { type Interest, tasksPerLeaseMax, type WorkOrder, type WorkPick } from './work-calls.ts'
import { itemBytes } from '../pass/work-plan.ts'

/** The maximum number of tasks examined for one call, including those that cannot start. */
const looksMax = 1_000

export interface TaskPickerOptions {
  readonly due: DueTasks
  readonly rows?: RecordLoader | undefined
  readonly waiting: WaitingTasks
  readonly limits: Pick<ShardLimits, 'permits'>
  readonly pauses: Pick<ActivePauses, 'pausedScopeOf'>
  readonly starts: Pick<MissedStarts, 'note'>
  readonly unreadable: UnreadableTasks
  readonly asOfMs: number
  /** The approximate size limit for the tasks in the response. The last task may exceed it. */
  readonly bytesMax: number
}

export class TaskPicker {
  /** The sessions that were refused a task, because it is kept for workers of another version. */
  readonly passedOver: number[] = []
  readonly #options: TaskPickerOptions
  #kept: WaitingTask[] = []
  #lookCount = 0
  #taskCount = 0
  #bytes = 0

  constructor(options: TaskPickerOptions) {
    this.#options = options
  }

  /** True if the call has reached one of its limits. */
  get #isCut(): boolean {
    const isFull = this.#taskCount >= tasksPerLeaseMax || this.#bytes >= this.#options.bytesMax
    return isFull || this.#lookCount >= looksMax
  }

  reserve(order: WorkOrder): WaitingTask[] {
    const tasks = order.picks.flatMap((pick) => this.#reserveOne(order, pick) ?? [])
    if (this.#kept.length > 0) this.passedOver.push(order.sessionId)
    for (const task of this.#kept.splice(0)) this.#options.waiting.putBack(task)
    return tasks
  }

  #reserveOne(order: WorkOrder, pick: WorkPick): WaitingTask | undefined {
    const { due, waiting, limits, pauses, unreadable, asOfMs } = this.#options
    for (; !this.#isCut; this.#lookCount += 1) {
      const head = this.#findHead(order, pick)
      // With too many fairness keys to name, the shard chooses the key. Each handler's set keeps
      // its own turns, so the chosen key may have an older task under another handler (TURN-4).
      const isByTurn = head?.turnMs !== undefined
      const oldest = isByTurn ? this.#findHead(order, { ...pick, key: head.key }) : head
      const task = oldest?.line.tasks.first()
      if (task === undefined) return undefined
      // A record that is on disk is loaded once its task is reserved, and checked before the grant.
      const isOnDisk = this.#options.rows?.wouldBlock('task', task.key) === true
      const record = isOnDisk ? undefined : due.machine.readTask(task.key)
      if (record === undefined ? !isOnDisk : isTooLateToStart(record, asOfMs, due.machine.level)) {
        // The task stays on its wait list until MissedStarts ends it.
        if (record !== undefined) this.#options.starts.note(record)
        waiting.remove(task.id)
        continue
      }
      // A pause would also be found before the grant, but then each line would cost one order.
      const paused = pauses.pausedScopeOf(task.key, task.line.queueId, task.line.concurrencyKey)
      if (paused !== undefined) {
        if (due.takeTask(task.key, asOfMs)) due.park(task.key, paused)
        continue
      }
      // A gateway hears of a cancel up to 100 ms late. This shard's next task may be far newer than
      // those of other shards, so the pick stays empty, and the gateway compares the offers again.
      const offeredMs = pick.dueMs ?? Infinity
      if (task.dueMs > offeredMs && waiting.wasWithdrawn(offeredMs)) return undefined
      if (task.bytes > (pick.bytesMax ?? Infinity)) return undefined
      waiting.reserve(task, head?.line)
      const mayPass = this.#kept.length < unreadableLimits.passedOverMax
      if (mayPass && record && unreadable.isKeptFrom(order.version, record, asOfMs)) {
        this.#kept.push(task)
        continue
      }
      limits.permits?.claim(task)
      this.#taskCount += 1
      this.#bytes += task.bytes + itemBytes
      return task
    }
    return undefined
  }

  #findHead({ interests }: WorkOrder, pick: WorkPick): LineHead<TaskLine> | undefined {
    const { interest, priority, key } = pick
    return this.#findLineSets(interests.slice(interest, interest + 1))
      .flatMap((lineSet) => lineSet.findHead(priority, key, 0) ?? [])
      .sort((a, b) => (a.turnMs ?? a.dueMs) - (b.turnMs ?? b.dueMs) || numberOf(a) - numberOf(b))[0]
  }

  #findLineSets(interests: readonly Interest[]): LineSet<TaskLine>[] {
    return interests.flatMap(({ namespace, queue, handlers }) =>
      this.#options.waiting.findLineSets(joinKey(namespace, queue), handlers),
    )
  }
}

/** Tasks are numbered in the order of their creation. */
function numberOf({ line }: LineHead<TaskLine>): number {
  return line.tasks.first()?.number ?? 0
}
