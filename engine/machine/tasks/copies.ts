// Ties a finished task to the copies that run it again. An original and its copies form a lineage:
// they all stand for one piece of work, live on one shard, and list each other.
//   RERUN-3. A bulk rerun or redrive runs only one task of a lineage, and none while one is
//       unfinished. A task that must stand back for another is superseded by it.
//   RERUN-4. A success settles the other tasks of its lineage. They remember that, because the
//       record of a success is often removed long before a dead letter.

import { isKnownDone } from '../attempts/late-success.ts'
import type { CopySource, CreateTask, Outcome } from '../command.ts'
import { parentOf, type Relatives } from '../groups/ancestors.ts'
import { limits } from '../limits.ts'
import type { TaskOrigin, TaskRecord } from '../records/records.ts'
import { amendLineage, insertTask, ok, type State } from '../state.ts'
import { findRememberedRequest, rememberRequest } from './idempotency.ts'
import { hasEnded, plainTask } from './task-rules.ts'
import { notFound } from './write-preconditions.ts'

/** Names the task that has taken over the work of another one. */
export interface Superseder {
  readonly key: string
  /** It has done the work, is still doing it, or is a later try that has ended without success. */
  readonly outcome: 'SUCCEEDED' | 'UNFINISHED' | 'UNSUCCESSFUL'
}

/** Applies a CreateTask that has a `source`. */
export function createCopy(state: State, command: CreateTask, source: CopySource): Outcome {
  const { key, definition, requestHash: hash, memoryMs = 0 } = command
  // The key is derived from the request, so a task that has it is this very copy (RERUN-1).
  const existing = state.tasks.read(key)
  if (existing || findRememberedRequest(state, key, hash)) return ok(existing?.version ?? 0, true)
  const original = state.tasks.read(source.key)
  if (original?.number !== source.number) return notFound
  const { version } = original
  if (!hasEnded(original)) return { ok: false, code: 'TASK_NOT_ENDED', version }
  if (version !== source.version || (source.isBulk && isSuperseded(state, original))) {
    return { ok: false, code: 'VERSION_MISMATCH', version }
  }
  const all = [original, ...listLineage(state.tasks, original)]
  for (const unlinked of source.unlinkedKeys) {
    const task = all.some((one) => one.key === unlinked) ? undefined : state.tasks.read(unlinked)
    if (task !== undefined) all.push(task)
  }
  const earlier = all.toSorted(compareAge).slice(1 - limits.lineageTasksMax)
  const id = original.extra?.lineage?.id ?? key
  const keys = [...earlier.map((task) => task.key), key]
  for (const task of all) amendLineage(state, task, { ...task.extra?.lineage, id, keys })
  rememberRequest(state, { key, hash, memoryMs })
  const extra = { ...plainTask, lineage: { id, keys } }
  const origin = buildCopyOrigin(original)
  return ok(insertTask(state, { key, definition, requests: [], origin, extra }).version)
}

/** A run's copy has the run's times. It has no `run`, so the schedule does not count it. */
function buildCopyOrigin({ origin, state }: TaskRecord): TaskOrigin | undefined {
  if (origin?.run === undefined) return origin
  const { run, ...times } = origin
  if (run.missedCount === 0 || state === 'SKIPPED') return times
  return { ...times, missed: { missedCount: run.missedCount, firstMissedMs: run.firstMissedMs } }
}

/** Records in the other tasks of its lineage that this task has completed (RERUN-4). */
export function settleLineage(state: State, completed: TaskRecord): void {
  // The command that has completed the task may also have removed its record.
  const own = state.tasks.read(completed.key)
  for (const task of [own, ...listLineage(state.tasks, completed)]) {
    if (task?.extra?.lineage === undefined) continue
    const { id, keys } = task.extra.lineage
    const lineage = task === own ? { id, keys } : { id, keys, settledBy: completed.key }
    amendLineage(state, task, lineage)
  }
}

/** Lists the other tasks of a task's lineage that still exist, oldest first. */
export function listLineage(tasks: Relatives, { key, extra }: TaskRecord): TaskRecord[] {
  const { id, keys = [] } = extra?.lineage ?? {}
  const others = keys.flatMap((one) => (one === key ? [] : (tasks.read(one) ?? [])))
  // The original may have been deleted, and its id given to an unrelated task.
  return others.filter((other) => other.extra?.lineage?.id === id)
}

/** Lists the ancestors whose handlers started the task. A copy of one would start it again. */
export function listStarters(tasks: Relatives, task: TaskRecord): TaskRecord[] {
  const parent = parentOf(tasks, task)
  if (parent === undefined) return []
  const above = listStarters(tasks, parent)
  return task.extra?.family?.link?.stage === 'started' ? [parent, ...above] : above
}

/**
 * Finds the task for which this one must stand back among `others`, the rest of its lineage
 * (RERUN-3). A cancelled or expired copy leaves the work with its original, unless the caller has
 * asked for its state in `selectedStates` and so will run the copy instead.
 */
export function findSuperseder(
  task: TaskRecord,
  others: readonly TaskRecord[],
  selectedStates: readonly string[] = [],
): Superseder | undefined {
  const settledBy = findSettler(task, others)
  if (settledBy !== undefined) return { key: settledBy, outcome: 'SUCCEEDED' }
  const unfinished = others.findLast((other) => !hasEnded(other))
  if (unfinished !== undefined) return { key: unfinished.key, outcome: 'UNFINISHED' }
  const newer = others.findLast(
    (other) =>
      compareAge(other, task) > 0 &&
      (other.state === 'FAILED' || selectedStates.includes(other.state)) &&
      findSettler(other, [task, ...others]) === undefined,
  )
  return newer && { key: newer.key, outcome: 'UNSUCCESSFUL' }
}

/** Returns the key of the task whose success has settled this one, if there is one. */
function findSettler(task: TaskRecord, others: readonly TaskRecord[]): string | undefined {
  const marked = task.extra?.lineage?.settledBy
  if (marked !== undefined) return marked
  for (const other of others) {
    // A late success leaves no mark, and neither does a copy from before feature level 14. An
    // earlier success settles nothing, because somebody has asked to repeat it.
    const isLater = (other.endedAtMs - task.endedAtMs || compareAge(other, task)) > 0
    const settledBy = other.extra?.lineage?.settledBy
    if (settledBy === task.key) continue
    if (isLater && (other.state === 'COMPLETED' || isKnownDone(other))) return other.key
    // A task that has dropped out of a long lineage gets no mark, but the newer ones do.
    if (settledBy !== undefined && compareAge(other, task) > 0) return settledBy
  }
  return undefined
}

/**
 * Checks RERUN-3 when a bulk command is applied. Its proposer has checked it too, but two
 * operations may have selected the same task at once.
 */
export function isSuperseded({ tasks }: State, task: TaskRecord): boolean {
  return [task, ...listStarters(tasks, task)].some(
    (one) => findSuperseder(one, listLineage(tasks, one)) !== undefined,
  )
}

/** Returns whether the task's own record shows that another one has run, or runs, in its place. */
export function wasRunAgain({ key, extra }: TaskRecord): boolean {
  const lineage = extra?.lineage
  return lineage !== undefined && (lineage.settledBy !== undefined || lineage.keys.at(-1) !== key)
}

/** Orders tasks by their creation. The time comes first, since an undelete gives a new number. */
export function compareAge(a: TaskRecord, b: TaskRecord): number {
  return a.createdAtMs - b.createdAtMs || a.number - b.number
}
