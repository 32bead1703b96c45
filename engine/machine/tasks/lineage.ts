// An original and the copies that run it again form a lineage: they all stand for one piece of
// work, live on one shard, and list each other. This file keeps them informed of each other.
//   RERUN-4. A success settles the other tasks of its lineage. They remember that, because the
//       record of a success is often removed long before a dead letter.

import type { Outcome, SettleTask } from '../command.ts'
import type { Relatives } from '../groups/ancestors.ts'
import type { TaskRecord } from '../records/records.ts'
import { amendLineage, ok, type State } from '../state.ts'

/** Lists the other tasks of a task's lineage that still exist, oldest first. */
export function listLineage(tasks: Relatives, { key, extra }: TaskRecord): TaskRecord[] {
  const { id, keys = [] } = extra?.lineage ?? {}
  const others = keys.flatMap((one) => (one === key ? [] : (tasks.read(one) ?? [])))
  // The original may have been deleted, and its id given to an unrelated task.
  return others.filter((other) => other.extra?.lineage?.id === id)
}

/** Tells the rest of a lineage that a task has ended, if it has done all or a part of the work. */
export function reportEndToLineage(state: State, ended: TaskRecord): void {
  if (ended.state === 'COMPLETED') markOthers(state, ended, 'settledBy')
  // Any of the others would repeat the children or steps, including those that have completed.
  else if (ended.extra?.family?.started || ended.extra?.steps)
    markOthers(state, ended, 'partlyDoneBy')
}

export function markOthers(
  state: State,
  task: TaskRecord,
  mark: 'settledBy' | 'partlyDoneBy',
): void {
  for (const other of listLineage(state.tasks, task)) {
    const lineage = other.extra?.lineage
    if (lineage !== undefined) amendLineage(state, other, { ...lineage, [mark]: task.key })
  }
  // The work now lies with this task, unless the same command has removed its record.
  const own = state.tasks.read(task.key)
  if (own?.extra?.lineage === undefined) return
  const { id, keys } = own.extra.lineage
  amendLineage(state, own, { id, keys })
}

/** Applies SettleTask. The child's earlier failed tries stood for the same work, so it marks them too. */
export function settleTask(state: State, { key, number, version, settledBy }: SettleTask): Outcome {
  const task = state.tasks.read(key)
  if (task?.number !== number) return { ok: false, code: 'TASK_NOT_FOUND', version: 0 }
  if (task.version !== version)
    return { ok: false, code: 'VERSION_MISMATCH', version: task.version }
  for (const one of [task, ...listLineage(state.tasks, task)]) {
    const lineage = one.extra?.lineage ?? { id: String(number), keys: [key] }
    if (one.state === 'FAILED' && one.number <= number && lineage.settledBy === undefined)
      amendLineage(state, one, { ...lineage, settledBy })
  }
  return ok(version)
}
