// Decides which tasks `schedctl backup undelete --at` is about: those that matched the filter at
// that moment, and those that came to match it before they were removed. Neither kind may have
// ended by then, except as a dead letter.

import type { RaftGroupId } from '#base/brand'
import { parseTaskFilter } from '#engine/api/tasks/reads/filter-input'
import { Violations } from '#engine/kernel/violations'
import { decodeTask } from '#engine/shard/codec/record-codec'
import { createTaskMatcher } from '#engine/shard/query/task-filter'
import { keyPrefix, mayStillRun, stateAt, type TaskRecord } from '#machine'
import { apiCodec, type TaskFilter } from '#proto'
import { keys, type StateStore } from '#storage'
import type { RemovalWatch } from './removal-log.ts'

/** The maximum number of tasks that one undelete or undo takes from the archive. */
export const undeleteTasksMax = 1_000_000

export function assertFewEnough(count: number): void {
  if (count <= undeleteTasksMax) return
  const remedy = 'run "backup undelete" with several narrower filters'
  throw new Error(`more than ${undeleteTasksMax} tasks match; ${remedy}`)
}

export class TaskSelection implements RemovalWatch {
  readonly namespace: string
  readonly atMs: number
  /** The keys of the tasks that matched at the moment, with their shards. */
  readonly atMoment: Map<string, RaftGroupId> = new Map()
  /** The number of matching tasks that had ended at the moment, other than dead letters. */
  endedCount = 0
  private readonly matcher: ReturnType<typeof createTaskMatcher>

  constructor(namespace: string, given: TaskFilter, atMs: number) {
    const v = new Violations()
    const codec = apiCodec('TaskFilter')
    const filter = parseTaskFilter({ v, field: 'filter' }, codec.decode(codec.encode(given)))
    v.check()
    this.matcher = createTaskMatcher(filter)
    this.namespace = namespace
    this.atMs = atMs
  }

  /** Reads a shard, which must be in its state of the moment. */
  async scan(store: StateStore, shard: RaftGroupId): Promise<void> {
    const range = keys.taskRange(shard, { prefix: keyPrefix(this.namespace) })
    for await (const page of store.scan(range)) {
      for (const task of page.map(({ value }) => decodeTask(value))) {
        if (!this.matches(task, this.atMs)) continue
        if (mayStillRun(task)) this.atMoment.set(task.key, shard)
        else this.endedCount += 1
      }
      assertFewEnough(this.atMoment.size)
    }
  }

  wantsTask(removed: TaskRecord): boolean {
    if (this.atMoment.has(removed.key)) return true
    const task = rewindCancel(removed, this.atMs)
    return mayStillRun(task) && this.matches(task, Math.max(this.atMs, removed.updatedAtMs))
  }

  private matches(task: TaskRecord, nowMs: number): boolean {
    return this.matcher(task, { state: stateAt(task, nowMs), nowMs })
  }
}

/** If the task was cancelled after the moment, returns it as it was just before. */
export function rewindCancel(task: TaskRecord, atMs: number): TaskRecord {
  const { endReason, endedAtMs, extra } = task
  const isCancelled = endReason === 'CANCELLED_BY_CLIENT' || endReason === 'PARENT_CANCELLED'
  if (!isCancelled || endedAtMs < atMs) return task
  if (extra?.cancelMark?.failure !== undefined) {
    const { endNote, ...end } = extra.cancelMark.failure
    return { ...task, state: 'FAILED', ...end, extra: { ...extra, endNote } }
  }
  const { state, nextAttemptAtMs } = extra?.cancelMark ?? inferStateBeforeCancel(task)
  return { ...task, state, nextAttemptAtMs, endedAtMs: 0, endReason: 'NONE' }
}

/** A cancel by id leaves no mark, and neither does a bulk cancel below feature level 12. */
function inferStateBeforeCancel(task: TaskRecord): Pick<TaskRecord, 'state' | 'nextAttemptAtMs'> {
  const last = task.attempts.at(-1)
  if (last?.outcome === 'CANCELLED') return { state: 'RUNNING', nextAttemptAtMs: 0 }
  const waitedMs = Math.max(last?.details?.nextAttemptAtMs ?? 0, task.extra?.agesFromMs ?? 0)
  const nextAttemptAtMs = Math.max(task.definition.fireAtMs, waitedMs)
  return { state: waitedMs > 0 ? 'RETRYING' : 'PENDING', nextAttemptAtMs }
}
