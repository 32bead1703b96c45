// Creates the copies that run finished tasks again, and decides which task of a lineage (an
// original and its copies) stands for their common work.
//   RERUN-3. A bulk rerun or redrive runs only one task of a lineage, and none while one is
//       unfinished. A task that must stand back for another is superseded by it.

import { isKnownDone } from '../attempts/late-success.ts'
import type { CopySource, CreateTask, Outcome } from '../command.ts'
import { parentOf, readChild, type Relatives } from '../groups/ancestors.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { TaskOrigin, TaskRecord } from '../records/records.ts'
import { amendLineage, insertTask, ok, type State } from '../state.ts'
import { findRememberedRequest, rememberRequest } from './idempotency.ts'
import { listLineage } from './lineage.ts'
import { hasEnded, plainTask } from './task-rules.ts'
import { notFound } from './write-preconditions.ts'

/** Names the task that has taken over the work of another one. */
export interface Superseder {
  readonly key: string
  /**
   * It has done the work, is still doing it, may have done some of it through its children, or is a
   * later try that has ended without success.
   */
  readonly outcome: 'SUCCEEDED' | 'UNFINISHED' | 'PARTLY_DONE' | 'UNSUCCESSFUL'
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
  const [above] = listStarters(state.tasks, original)
  const starter = above ? { key: above.key, number: above.number } : original.extra?.starter
  const extra = { ...plainTask, lineage: { id, keys }, ...(starter && { starter }) }
  const origin = buildCopyOrigin(state, original)
  return ok(insertTask(state, { key, definition, requests: [], origin, extra }).version)
}

/** A run's copy has the run's times. It has no `run`, so the schedule does not count it. */
function buildCopyOrigin(state: State, original: TaskRecord): TaskOrigin | undefined {
  if (original.origin?.run === undefined) return original.origin
  const { run, ...plain } = original.origin
  const isRemembered = isRuleActive(state, 'schedulesRememberOccurrences')
  const times = isRemembered ? { ...plain, scheduleNumber: run.scheduleNumber } : plain
  if (run.missedCount === 0 || original.state === 'SKIPPED') return times
  return { ...times, missed: { missedCount: run.missedCount, firstMissedMs: run.firstMissedMs } }
}

/** Links an undeleted copy again, if its original still lists it. */
export function rejoinLineage(state: State, copy: TaskRecord, originalKey: string): void {
  const { id = '', keys = [] } = state.tasks.read(originalKey)?.extra?.lineage ?? {}
  if (keys.includes(copy.key)) amendLineage(state, copy, { id, keys })
}

/** Lists the ancestors whose handlers started the task. A copy of one would start it again. */
export function listStarters(tasks: Relatives, task: TaskRecord): TaskRecord[] {
  const parent = parentOf(tasks, task)
  if (parent === undefined) return []
  const above = listStarters(tasks, parent)
  return task.extra?.family?.link?.stage === 'before' ? above : [parent, ...above]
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
  const partlyDoneBy = task.extra?.lineage?.partlyDoneBy
  if (partlyDoneBy !== undefined) return { key: partlyDoneBy, outcome: 'PARTLY_DONE' }
  const newer = others.findLast(
    (other) =>
      compareAge(other, task) > 0 &&
      (other.state === 'FAILED' || selectedStates.includes(other.state)) &&
      other.extra?.lineage?.partlyDoneBy === undefined &&
      findSettler(other, [task, ...others]) === undefined,
  )
  return newer && { key: newer.key, outcome: 'UNSUCCESSFUL' }
}

/** Returns the key of the task whose success has settled this one, if there is one. */
function findSettler(task: TaskRecord, others: readonly TaskRecord[]): string | undefined {
  const marked = task.extra?.lineage?.settledBy
  if (marked !== undefined) return marked
  for (const other of others) {
    // A copy from before feature level 14 leaves no mark. An earlier success settles nothing,
    // because somebody has asked to repeat it.
    const isLater = (other.endedAtMs - task.endedAtMs || compareAge(other, task)) > 0
    const settledBy = other.extra?.lineage?.settledBy
    if (settledBy === task.key) continue
    if (isLater && (other.state === 'COMPLETED' || isKnownDone(other))) return other.key
    // A task that has dropped out of a long lineage gets no mark, but the newer ones do.
    const hasDroppedOut = other.extra?.lineage?.keys.includes(task.key) === false
    if (settledBy !== undefined && hasDroppedOut && compareAge(other, task) > 0) return settledBy
  }
  return undefined
}

/**
 * Checks RERUN-3 when a bulk command is applied. Its proposer has checked it too, but two
 * operations may have selected the same task at once.
 */
export function isSuperseded({ tasks }: State, task: TaskRecord): boolean {
  const find = (one: TaskRecord): Superseder | undefined =>
    findSuperseder(one, listLineage(tasks, one))
  // Only the proposer can tell whether a starter's finished copy has repeated this very task.
  const isBeingRepeated = (starter: TaskRecord): boolean => find(starter)?.outcome === 'UNFINISHED'
  return find(task) !== undefined || listStarters(tasks, task).some(isBeingRepeated)
}

/**
 * Returns whether retention must keep a finished task for the sake of its children. Only through
 * their ancestors can they tell that a copy has taken over their work. A dead letter usually
 * outlives its completed parent, and the next bulk redrive would then repeat that work (RERUN-4).
 */
export function linksChildrenToCopy(tasks: Relatives, task: TaskRecord): boolean {
  const lastChild = task.extra?.family?.lastChild ?? ''
  if (lastChild === '') return false
  const isCopied = [task, ...listStarters(tasks, task)].some(
    (one) => findSuperseder(one, listLineage(tasks, one)) !== undefined,
  )
  return isCopied && readChild(tasks, lastChild, task.number) !== undefined
}

/** Orders tasks by their creation. */
export function compareAge(a: TaskRecord, b: TaskRecord): number {
  return a.number - b.number
}
