// Lists the tasks that the old cluster created after the restored point, from the archived log
// entries that the restore does not apply. The new cluster knows nothing of them, so a task that
// had run would run again if its application created it again.
//
// The commands are only read, not applied. A creation that the old cluster refused, or merged into
// another task by its dedupe key, is therefore listed too.
//   LOST-1. A listed task counts as not started only if the archive shows no grant for it, and it
//       was either cancelled or not yet due when the old cluster stopped.

import {
  type Command,
  type CommandBatch,
  type Machine,
  splitKey,
  type TaskDefinition,
} from '#machine'

/**
 * The number of tasks that are listed, at about 300 bytes of memory each. At-most-once tasks have
 * their own allowance, so that the others cannot crowd them out.
 */
export const lostTasksMax = 500_000

export type LostTaskFate = 'started' | 'may have started' | 'cancelled' | 'not started'

export interface LostTask {
  readonly namespace: string
  readonly taskId: string
  readonly queue: string
  readonly isAtMostOnce: boolean
  readonly fate: LostTaskFate
  readonly createdMs: number
  /** The earliest time at which the task could have started. */
  readonly dueMs: number
  readonly dedupeKey: string | undefined
}

export interface LostTaskList {
  /** The tasks in the order of their creation. */
  readonly tasks: readonly LostTask[]
  /** The time of the first creation that exceeded `lostTasksMax`, if any did. */
  readonly incompleteFromMs: number | undefined
}

interface Creation {
  readonly key: string
  readonly definition: TaskDefinition
  readonly reservation?: { readonly key: string } | undefined
}

interface Tracked {
  readonly queue: string
  readonly isAtMostOnce: boolean
  readonly createdMs: number
  /** The dedupe key, after a line with its namespace and queue. */
  readonly reservationKey: string | undefined
  dueMs: number
  isGranted: boolean
  isCancelled: boolean
}

export class LostTasks {
  readonly #tracked = new Map<string, Tracked>()
  readonly #counts = { atMostOnce: 0, others: 0 }
  readonly #max: number
  #incompleteFromMs: number | undefined

  constructor(max = lostTasksMax) {
    this.#max = max
  }

  /**
   * Inspects an entry after the restored point, at which `restored` stands. An entry that was
   * archived twice may be inspected twice.
   */
  inspect(restored: Pick<Machine, 'peekTask'>, { atMs, commands }: CommandBatch): void {
    for (const command of commands) {
      for (const creation of listCreations(command)) {
        if (restored.peekTask(creation.key) === undefined) this.#add(creation, atMs)
      }
      this.#follow(command)
    }
  }

  /** `stoppedMs` is the latest time at which the old cluster may have started a task. */
  list(stoppedMs: number): LostTaskList {
    const tasks = [...this.#tracked].map(([key, tracked]): LostTask => {
      const { namespace, id: taskId } = splitKey(key)
      const { queue, isAtMostOnce, createdMs, reservationKey } = tracked
      const dueMs = Math.max(createdMs, tracked.dueMs)
      const dedupeKey = reservationKey?.slice(reservationKey.indexOf('\n') + 1)
      const fate = judgeFate(tracked, stoppedMs)
      return { namespace, taskId, queue, isAtMostOnce, fate, createdMs, dueMs, dedupeKey }
    })
    tasks.sort((a, b) => a.createdMs - b.createdMs)
    return { tasks, incompleteFromMs: this.#incompleteFromMs }
  }

  #add({ key, definition, reservation }: Creation, atMs: number): void {
    const { queue, fireAtMs: dueMs } = definition
    const earlier = this.#tracked.get(key)
    if (earlier !== undefined) {
      // The id was used again, perhaps after a deletion.
      earlier.isCancelled = false
      return this.#move(key, dueMs)
    }
    const isAtMostOnce = definition.guarantee === 'AT_MOST_ONCE'
    const kind = isAtMostOnce ? 'atMostOnce' : 'others'
    if (this.#counts[kind] >= this.#max) {
      this.#incompleteFromMs = Math.min(atMs, this.#incompleteFromMs ?? Infinity)
      return
    }
    this.#counts[kind] += 1
    this.#tracked.set(key, {
      queue,
      isAtMostOnce,
      createdMs: atMs,
      reservationKey: reservation?.key,
      dueMs,
      isGranted: false,
      isCancelled: false,
    })
  }

  #follow(command: Command): void {
    switch (command.type) {
      case 'GrantLeases':
        for (const key of command.keys) {
          const task = this.#tracked.get(key)
          if (task !== undefined) task.isGranted = true
        }
        return
      case 'RunTask':
        return this.#move(command.key, command.atMs)
      case 'RescheduleTask':
        return this.#move(command.key, command.fireAtMs)
      case 'UpdateTask':
        return this.#move(command.key, command.definition.fireAtMs)
      case 'CancelTask':
      case 'DeleteTask': {
        // A conditional write may have been refused, and so is a plain deletion of a waiting task.
        const isCertain =
          command.expectedVersion === 0 && ('force' in command ? command.force : true)
        const task = this.#tracked.get(command.key)
        const mayBeSpared =
          command.type === 'CancelTask' && command.sparesStarted && task?.isGranted
        if (task !== undefined && isCertain && !mayBeSpared) task.isCancelled = true
        return
      }
      default:
    }
  }

  #move(key: string, toMs: number): void {
    const task = this.#tracked.get(key)
    if (task !== undefined) task.dueMs = Math.min(task.dueMs, toMs)
  }
}

function listCreations(command: Command): readonly Creation[] {
  switch (command.type) {
    case 'SaveStep':
      return command.child === undefined ? [] : [command.child]
    case 'CreateTask':
      return [command]
    case 'CollectEvent':
      // A digest that is full runs before its due time, so it may have started at any time.
      return [{ ...command, definition: { ...command.definition, fireAtMs: 0 } }]
    case 'CreateGroup':
      return [command, ...command.children]
    case 'AddChildren':
      return command.children
    default:
      return []
  }
}

function judgeFate({ isGranted, isCancelled, dueMs }: Tracked, stoppedMs: number): LostTaskFate {
  if (isGranted) return 'started'
  if (isCancelled) return 'cancelled'
  // The archive lacks the old cluster's last seconds, and may have gaps (LOST-1).
  return dueMs <= stoppedMs ? 'may have started' : 'not started'
}
