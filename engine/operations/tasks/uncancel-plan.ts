// Plans the undo of a bulk cancel in one shard. The plan holds no payloads, and is not stored: the
// tasks' marks show what is left to do, so a new leader just plans again. It has two parts.
//
//   1. The tasks that wait for others, oldest first, so that a parent precedes its children.
//   2. All other tasks, by due time. Overdue tasks start at once, and must stay in their order.

import { recordBytes } from '#engine/shard/query/record-bytes'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { exclusiveKeyOf, hasBarrier, isKnownDone, type TaskRecord, taskStates } from '#machine'
import { ChildCensus } from '#engine/api/tasks/groups/child-census'
import { familyPrefix } from '#engine/api/tasks/groups/child-id'

export interface PlannedCommand {
  readonly type: 'UncancelTask' | 'FinishUncancel'
  readonly key: string
  /** The size of the record, which every replica has to load and write again. */
  readonly bytes: number
  /** Why the task stays cancelled. If this is set, the command is not sent. */
  readonly obstacle?: string | undefined
}

interface MarkedTask extends Pick<TaskRecord, 'key' | 'number' | 'endedAtMs'> {
  readonly bytes: number
  readonly queue: string
  /** The time by which it is sorted. */
  readonly turnMs: number
  readonly isWaiter: boolean
  readonly isMember: boolean
  readonly wasRunning: boolean
  readonly wasDeadLetter: boolean
  readonly isDone: boolean
  readonly isCopied: boolean
  readonly dedupeKey: string | undefined
}

export class UncancelPlanner {
  readonly census: ChildCensus = new ChildCensus()
  private readonly marked: MarkedTask[] = []
  /** For each dedupe key of a marked task, when the newest task that ran with it was created. */
  private readonly lastUseMs = new Map<string, number>()

  get hasFamilies(): boolean {
    return this.marked.some(({ isMember }) => isMember)
  }

  addMarked(task: TaskRecord, isSuperseded: boolean = false): void {
    this.census.add(task)
    const { key, number, endedAtMs, definition, origin, extra } = task
    const dedupeKey = exclusiveKeyOf(task)?.key
    if (dedupeKey !== undefined) this.lastUseMs.set(dedupeKey, 0)
    this.marked.push({
      key,
      number,
      endedAtMs,
      bytes: recordBytes(task),
      queue: definition.queue,
      // A run that has waited in its schedule's buffer is due later than the runs still there.
      turnMs: origin && !definition.extra?.orderingKey ? origin.nominalMs : definition.fireAtMs,
      isWaiter: hasBarrier(task),
      isMember: hasBarrier(task) || extra?.family?.link !== undefined,
      wasRunning: taskStates[extra?.cancelMark?.state ?? 'PENDING'].isLeased,
      wasDeadLetter: extra?.cancelMark?.failure !== undefined,
      isDone: isKnownDone(task),
      isCopied: isSuperseded,
      dedupeKey,
    })
  }

  /**
   * Builds the filter for the tasks that may have done the work of marked ones since, because an
   * application has enqueued it again with the same dedupe key. Returns undefined if none can have.
   */
  buildSuccessorFilter(): TaskFilter | undefined {
    const keyed = this.marked.filter((task) => task.dedupeKey !== undefined && task.endedAtMs > 0)
    if (keyed.length === 0) return undefined
    const fromMs = keyed.reduce((ms, { endedAtMs }) => Math.min(ms, endedAtMs), Infinity)
    const queues = [...new Set(keyed.map(({ queue }) => queue))]
    return { queues, createTime: { fromMs }, attemptCountMin: 1 }
  }

  addSuccessor(task: TaskRecord): void {
    const key = exclusiveKeyOf(task)?.key ?? ''
    const knownMs = this.lastUseMs.get(key)
    if (knownMs !== undefined) this.lastUseMs.set(key, Math.max(knownMs, task.createdAtMs))
  }

  plan(reruns: boolean, hasQueue: (queue: string) => boolean): PlannedCommand[] {
    const waiters = this.marked.filter((task) => task.isWaiter).sort((a, b) => a.number - b.number)
    const others = this.marked.filter((task) => !task.isWaiter)
    others.sort((a, b) => a.turnMs - b.turnMs || a.number - b.number)
    // A missing queue holds back the whole family. Its parent could run without children otherwise.
    const unitOf = ({ key, isMember }: MarkedTask): string => (isMember ? familyPrefix(key) : key)
    const homeless = this.marked.filter(({ queue }) => !hasQueue(queue))
    const missingQueues = new Map(homeless.map((task) => [unitOf(task), task.queue]))
    const incomplete = this.census.findIncomplete()
    const findObstacle = (task: MarkedTask): string | undefined => {
      const queue = missingQueues.get(unitOf(task))
      if (queue !== undefined) return `there is no queue ${queue}; create it, and undo again`
      if (incomplete.has(unitOf(task))) {
        return 'a record of its group has been removed; undo again to take it from the archive'
      }
      const repeat = reruns || task.wasDeadLetter ? undefined : this.describeRepeat(task)
      return repeat && `${repeat}; an undo with "rerun" brings it back all the same`
    }
    const uncancel = (task: MarkedTask): PlannedCommand => {
      return {
        type: 'UncancelTask',
        key: task.key,
        bytes: task.bytes,
        obstacle: findObstacle(task),
      }
    }
    return [...waiters, ...others].filter(({ endedAtMs }) => endedAtMs > 0).map(uncancel)
  }

  private describeRepeat({
    wasRunning,
    isDone,
    isCopied,
    dedupeKey = '',
    endedAtMs,
  }: MarkedTask): string | undefined {
    if (isDone) return 'one of its attempts has reported a success since'
    if (isCopied) return 'its work has been run again since'
    if (wasRunning) return 'it was running, and may have done its work'
    const isSuperseded = (this.lastUseMs.get(dedupeKey) ?? 0) >= endedAtMs
    return isSuperseded ? 'another task with its dedupe key has run since' : undefined
  }
}
