// Watches the replay of one shard's archive, and keeps the records that an undo may need, as they
// were when the shard removed them. The records go to a scratch store, and memory holds a few
// fields of each. A later removal under the same key replaces an earlier one, so a task that has
// come back and run since is seen as finished (UNDELETE-1).

import type { RaftGroupId } from '#base/brand'
import { familyPrefix } from '#engine/api/tasks/groups/child-id'
import { encodeSchedule, encodeTask } from '#engine/shard/codec/record-codec'
import {
  type Command,
  exclusiveKeyOf,
  hasEnded,
  isOwn,
  lifeOf,
  listDependents,
  listLineage,
  type Machine,
  type MachineObserver,
  namespaceOf,
  occurrenceKey,
  type ScheduleRecord,
  type TaskRecord,
} from '#machine'
import { keys, type Row } from '#storage'

export interface RemovalCause {
  /** `other` covers the end of a retention, a queue's limit, and a new task with the same id. */
  readonly by: 'operation' | 'client' | 'other'
  /** The id of the operation. The log has it from feature level 12 on. */
  readonly operation: string | undefined
}

export interface Removal extends RemovalCause {
  readonly key: string
  readonly number: number
  readonly isWanted: boolean
  /** True if the task is wanted, or if a wanted task cannot run without its record. */
  readonly isNeeded: boolean
}

/** Selects the removals to keep. */
export interface RemovalWatch {
  readonly namespace: string
  wantsTask?(task: TaskRecord, cause: RemovalCause): boolean
  wantsSchedule?(schedule: ScheduleRecord, cause: RemovalCause): boolean
}

const otherCause: RemovalCause = { by: 'other', operation: undefined }

export class RemovalLog implements MachineObserver {
  /** The last removal of each kept task, in the order of those removals. */
  readonly tasks: Map<string, Removal> = new Map()
  /** For each kept schedule, whether its last removal is wanted. */
  readonly schedules: Map<string, boolean> = new Map()
  /** For each kept schedule, the nominal times of the waiting runs that its removal skipped. */
  readonly skippedRuns: Map<string, number[]> = new Map()
  /** The numbers of the tasks that a client has cancelled by id, even after their removal. */
  readonly cancelledById: Set<number> = new Set()
  /** The operations that have cancelled wanted tasks. */
  readonly cancellingOperations: Set<string> = new Set()
  /** True if a bulk operation has cancelled or deleted a wanted task. */
  hasBulkRemoval = false
  private readonly shard: RaftGroupId
  private readonly machine: Machine
  private readonly watch: RemovalWatch
  private readonly save: (row: Row) => void
  /** The id prefixes of the families whose further removals are all kept (UNDO-3). */
  private readonly families = new Set<string>()
  /** For the dedupe key of each cancelled task, the newest task that has been granted with it. */
  private readonly lastUsers = new Map<string, number>()
  private cause = otherCause
  /** The unfinished task that the current command may delete by force, as it was before. */
  private forced: TaskRecord | undefined
  /** The nominal times of the waiting runs of the schedule that the current command removes. */
  private waitingRuns: number[] = []

  constructor(shard: RaftGroupId, machine: Machine, watch: RemovalWatch, save: (row: Row) => void) {
    this.shard = shard
    this.machine = machine
    this.watch = watch
    this.save = save
  }

  /** Returns whether a newer task with the same dedupe key has run since this one was cancelled. */
  isSuperseded(task: TaskRecord): boolean {
    return (this.lastUsers.get(exclusiveKeyOf(task)?.key ?? '') ?? 0) > task.number
  }

  /** A client that has cancelled or deleted a task by its id relies on it not running (UNDO-1). */
  isRevoked({ key, number }: TaskRecord): boolean {
    return this.cancelledById.has(number) || this.tasks.get(key)?.by === 'client'
  }

  beforeCommand(command: Command): void {
    this.cause = findCause(command)
    this.forced = undefined
    this.waitingRuns = command.type === 'RemoveSchedule' ? this.listWaitingRuns(command.key) : []
    if (command.type === 'GrantLeases' && this.lastUsers.size > 0) {
      for (const key of command.keys) this.noteGrant(key)
    }
    const cancels =
      command.type === 'CancelTask' || (command.type === 'DeleteTask' && command.force)
    if (!cancels || namespaceOf(command.key) !== this.watch.namespace) return
    const task = this.machine.readTask(command.key)
    const isUnfinished = task !== undefined && !hasEnded(task)
    const dedupeKey = isUnfinished ? exclusiveKeyOf(task)?.key : undefined
    if (dedupeKey !== undefined && !this.lastUsers.has(dedupeKey)) this.lastUsers.set(dedupeKey, 0)
    if (command.type === 'DeleteTask' && task !== undefined) {
      if (isUnfinished) this.forced = { ...task }
      return
    }
    // The API gives every call for one task a hash. Only the cluster's own commands have none.
    const number = (task ?? this.tasks.get(command.key))?.number
    if (command.requestHash === 0 || number === undefined) return
    this.cancelledById.add(number)
    // The cancel of a dead letter also ends its copies, and nobody may bring those back either.
    if (task?.state !== 'FAILED' || command.type !== 'CancelTask' || !command.endsDeadLetter) return
    const tasks = { read: (key: string) => this.machine.readTask(key) }
    for (const other of listLineage(tasks, task)) this.cancelledById.add(other.number)
  }

  private listWaitingRuns(key: string): number[] {
    const schedule = this.machine.readSchedule(key)
    if (schedule === undefined) return []
    const { jittered = [], buffer } = lifeOf(schedule)
    return [...jittered, ...buffer.filter((run) => isOwn(run.source))].map((run) => run.nominalMs)
  }

  /** A grant that the shard refuses counts too, which errs on the side of not repeating work. */
  private noteGrant(key: string): void {
    const task = this.machine.readTask(key)
    const dedupeKey = (task && exclusiveKeyOf(task)?.key) ?? ''
    const known = this.lastUsers.get(dedupeKey)
    if (task && known !== undefined) this.lastUsers.set(dedupeKey, Math.max(known, task.number))
  }

  beforeTaskRemoval(removed: TaskRecord): void {
    const { key, number } = removed
    const { cause, watch, machine } = this
    if (namespaceOf(key) !== watch.namespace) return
    const task = this.forced?.number === number ? this.forced : removed
    const wants = (one: TaskRecord): boolean => watch.wantsTask?.(one, cause) === true
    const isWanted = wants(task)
    const isNeeded =
      isWanted || listDependents({ read: (one) => machine.peekTask(one) }, task).some(wants)
    const isMember = task.extra?.family !== undefined
    if (isNeeded && isMember) this.families.add(familyPrefix(key))
    const wasKept = this.tasks.delete(key)
    if (!isNeeded && !wasKept && !(isMember && this.families.has(familyPrefix(key)))) return
    this.tasks.set(key, { ...cause, key, number, isWanted, isNeeded })
    this.save({ key: keys.taskKey(this.shard, key), value: Buffer.from(encodeTask(task)) })
    if (!isWanted) return
    const mark = task.extra?.cancelMark
    if (mark !== undefined) this.cancellingOperations.add(mark.operation)
    this.hasBulkRemoval ||= mark !== undefined || cause.by === 'operation'
  }

  beforeScheduleRemoval(schedule: ScheduleRecord): void {
    const { key } = schedule
    if (namespaceOf(key) !== this.watch.namespace) return
    const isWanted = this.watch.wantsSchedule?.(schedule, this.cause) === true
    if (!isWanted && !this.schedules.has(key)) return
    this.schedules.set(key, isWanted)
    const isSkipped = (nominalMs: number): boolean =>
      this.machine.peekTask(occurrenceKey(key, nominalMs))?.state === 'SKIPPED'
    this.skippedRuns.set(key, this.waitingRuns.filter(isSkipped))
    const value = Buffer.from(encodeSchedule(schedule))
    this.save({ key: keys.scheduleKey(this.shard, key), value })
  }
}

function findCause(command: Command): RemovalCause {
  if (command.type !== 'DeleteTask' && command.type !== 'RemoveSchedule') return otherCause
  const { requestHash, memoryMs, operation } = command
  if (requestHash !== 0) return { by: 'client', operation }
  // Among the cluster's own deletions, only those of bulk operations ask to be remembered.
  return memoryMs > 0 ? { by: 'operation', operation } : otherCause
}
