// Judges what one request has done to the records. The rules come from the promise that an
// operation changes only what it names, and know nothing of how the server selects or copies.
//   REPAIR-1. No record or field changes unless the request named it. Only the progress of tasks
//       and schedules that depend on a named task follows along.
//   REPAIR-2. Work that has succeeded runs again only if a request selects completed tasks, or
//       names a task by its id.
//   REPAIR-3. Unfinished work keeps a record and its successors, unless a request cancels or
//       deletes it. Once the handlers are healthy, running the failures again finishes all of it.
//   REPAIR-4. A dry run changes nothing, and it and `max_affected` count what really happens.
//   REPAIR-5. A cancel by id ends a dead letter whose work is not done, so that no repair runs it.
//   REPAIR-6. A dead letter without a user's retention expires if a later task has done its work,
//       and stays if none has.

import assert from 'node:assert/strict'
import type { Action, Intent } from './cases.ts'
import type { Operation } from './driven-node.ts'
import { type Ledger, workOf } from './ledger.ts'
import { backoffPaths } from './selections.ts'
import {
  type Change,
  type Entry,
  flatten,
  listAncestors,
  listDifferentPaths,
  listTasks,
  recordOf,
  type Snapshot,
  stateOf,
  type Task,
} from './snapshot.ts'

export interface Step {
  readonly action: Action
  readonly isBulk: boolean
  readonly before: Snapshot
  readonly changes: readonly Change[]
}

const versionPaths = ['etag', 'version', 'updateTime']
const progressPaths = [
  ...['state', 'scheduleTime', 'nextAttemptTime', 'blockedBy', 'awaited', 'started', 'result'],
  ...['endTime', 'endReason', 'deadLetterReason', 'lastError', 'expireTime', 'redriveCount'],
  'triggerSource',
]
/** A copy has its own identity and history. Everything else is its original's. */
const copyPaths = [
  ...progressPaths,
  ...['taskId', 'createTime', 'parent', 'attemptCount', 'startTime'],
  ...['lastStartTime', 'labels.schedd/rerun', 'labels.schedd/rerun-of'],
]
const runPaths = ['stats', 'runningTaskIds', 'lastTaskId', 'lastTaskState', 'lastNominalTime']
const pausePaths = ['state', 'pause', 'nextTimes', 'nextRunTime']

/** The fields that each intent may change in a named record, and the states that it may leave. */
const permissions: Record<Intent, { paths: readonly string[]; from: readonly string[] }> = {
  edit: { paths: [], from: [] },
  move: { paths: progressPaths, from: ['PENDING', 'READY', 'RETRYING', 'FAILED'] },
  cancel: { paths: progressPaths, from: ['PENDING', 'READY', 'RETRYING', 'FAILED'] },
  uncancel: { paths: progressPaths, from: ['CANCELLED'] },
  redrive: { paths: progressPaths, from: ['FAILED'] },
  rerun: { paths: progressPaths, from: ['FAILED'] },
  delete: { paths: [], from: [] },
  cleanUp: { paths: [], from: [] },
  trigger: { paths: runPaths, from: [] },
  pause: { paths: pausePaths, from: [] },
  resume: { paths: pausePaths, from: [] },
}

export function checkChanges(step: Step): void {
  for (const { before, after, paths } of step.changes) {
    if (before && after) checkUpdate(step, before, after, paths)
    else if (before) checkDeletion(step, before)
    else if (after) checkCreation(step, after)
  }
}

/** Checks REPAIR-5 after a request that has changed the records to `after`. */
export function checkCancelledLetters(step: Step, after: Snapshot, ledger: Ledger): void {
  if (step.action.intent !== 'cancel' || step.isBulk) return
  const ids = step.action.words.split(' ')
  for (const task of listNamedTasks(step).filter(({ taskId = '' }) => ids.includes(taskId))) {
    if (stateOf(task) !== 'FAILED' || ledger.isDone(workOf(task))) continue
    const state = stateOf(after.get(`task/${task.taskId}`)?.task)
    assert.equal(state, 'CANCELLED', `REPAIR-5: ${task.taskId} can still be redriven`)
  }
}

/** Checks REPAIR-6, once the background job has had time to settle children. */
export function checkExpiries(tasks: readonly Task[], ledger: Ledger): void {
  const dead = tasks.filter((task) => stateOf(task) === 'FAILED')
  assert.ok(dead.length > 0, 'there is no dead letter to judge')
  for (const task of dead) {
    const isDone = ledger.isDone(workOf(task))
    const fault = isDone ? 'stays although its work is done' : 'expires although its work is open'
    assert.equal(task.expireTime !== undefined, isDone, `REPAIR-6: ${task.taskId} ${fault}`)
  }
}

export function listNamedTasks({ action, before }: Step): Task[] {
  return [...before.values()].flatMap((entry) => (action.names(entry, before) && entry.task) || [])
}

function checkUpdate(step: Step, before: Entry, after: Entry, paths: readonly string[]): void {
  const { action } = step
  const { paths: own, from } = permissions[action.intent]
  const isNamed = action.names(before, step.before)
  const following = listFollowingPaths(step, before)
  const allowed = [
    ...following,
    ...(isSettledBy(step, before.task) ? ['expireTime'] : []),
    ...(isNamed ? [...versionPaths, ...own, ...listEditedPaths(action, recordOf(before))] : []),
  ]
  const [was, is] = [flatten(recordOf(before)), flatten(recordOf(after))]
  const excess = without(paths, allowed).map(
    (path) => `${path} from ${was.get(path)} to ${is.get(path)}`,
  )
  assert.ok(excess.length === 0, `REPAIR-1: ${before.name} has changed ${excess.join(', ')}`)
  if (before.task && paths.includes('state') && !following.includes('state'))
    assert.ok(
      from.includes(stateOf(before.task)),
      `REPAIR-1: ${before.name} has left ${was.get('state')}`,
    )
  if (isNamed && without(paths, [...following, ...versionPaths]).length > 0)
    checkValues(action, after)
  const [pause, next] = [before.schedule?.pause, after.schedule?.pause]
  if (pause && action.intent === 'pause' && step.isBulk) {
    // Ending somebody else's pause early resumes a schedule, which the request did not ask for.
    const isKept = next && (next.until ?? 'never') >= (pause.until ?? 'never')
    assert.ok(isKept, `REPAIR-1: the pause of ${before.name} was shortened`)
  }
}

/**
 * A dead letter begins to expire if the step has completed another task with the same work. A child
 * may do so some steps later, since a background job finds its counterpart.
 */
function isSettledBy({ changes, before }: Step, task: Task | undefined): boolean {
  if (task === undefined || stateOf(task) !== 'FAILED') return false
  const others = [...changes.map(({ after }) => after), ...(task.parent ? before.values() : [])]
  return others.some(
    (other) =>
      other?.task && stateOf(other.task) === 'COMPLETED' && workOf(other.task) === workOf(task),
  )
}

/** Lists the fields of a record that may change because it depends on a named task. */
function listFollowingPaths(step: Step, { task, schedule }: Entry): string[] {
  const { action, before, changes } = step
  if (schedule) {
    const isOfRun = (one: Change) =>
      (one.after ?? one.before)?.task?.scheduleId === schedule.scheduleId
    return changes.some(isOfRun) ? runPaths : []
  }
  if (!task || permissions[action.intent].from.length === 0) return []
  const named = listNamedTasks(step)
  const isCancelledAlong = (one: Task): boolean =>
    action.intent === 'cancel' &&
    (!one.endTime || stateOf(one) === 'FAILED') &&
    listAncestors(before, one).some((above) => named.includes(above))
  const follows = listAwaited(before, task).some(
    (one) => named.includes(one) || isCancelledAlong(one),
  )
  if (!follows && !isCancelledAlong(task)) return []
  const isFinal = ['COMPLETED', 'CANCELLED'].includes(stateOf(task))
  return [...versionPaths, ...(isFinal ? ['awaited', 'started'] : progressPaths)]
}

/** Lists a task's children and predecessors, and theirs. */
function listAwaited(snapshot: Snapshot, task: Task): Task[] {
  const isAwaited = ({ parent }: Task): boolean =>
    parent?.taskId === task.taskId ||
    (parent?.taskId === task.parent?.taskId &&
      task.parent?.after?.includes(parent?.name ?? '') === true)
  return listTasks(snapshot)
    .filter(isAwaited)
    .flatMap((one) => [one, ...listAwaited(snapshot, one)])
}

function checkDeletion({ action, before }: Step, entry: Entry): void {
  assert.ok(action.names(entry, before), `REPAIR-1: ${entry.name} was deleted`)
  // A queue or a schedule can be deleted by a request that cancels its tasks.
  const intents = entry.task ? ['delete', 'cleanUp'] : ['delete', 'cancel']
  assert.ok(intents.includes(action.intent), `REPAIR-1: ${entry.name} was deleted`)
  assert.ok(!entry.task || entry.task.endTime, `REPAIR-3: ${entry.name} was deleted before its end`)
}

function checkCreation(step: Step, entry: Entry): void {
  const { action, before } = step
  const { task, name } = entry
  const schedule = before.get(`schedule/${task?.scheduleId}`)
  if (action.intent === 'trigger' && schedule && action.names(schedule, before)) return
  assert.ok(task && action.intent === 'rerun', `REPAIR-1: ${name} was created`)
  const differences = listNamedTasks(step)
    .filter((original) => workOf(original) === workOf(task))
    .map((original) =>
      without(listDifferentPaths(original, task), [
        ...versionPaths,
        ...copyPaths,
        ...listEditedPaths(action, original),
      ]),
    )
  assert.ok(
    differences.some(({ length }) => length === 0),
    `REPAIR-1: ${name} is no true copy of a named task: ${differences.join(' or ')}`,
  )
  checkValues(action, entry)
}

function listEditedPaths({ edit }: Action, record: Task): string[] {
  const paths = [...flatten(edit.sets).keys(), ...(edit.displaces ?? [])]
  // The default age of three days would cut a number of attempts short, so it goes.
  if (paths.includes('retryPolicy.maxAttempts') && record.retryPolicy?.maxAge === '259200s')
    paths.push('retryPolicy.maxAge')
  // A task that trades its list of waits for a backoff gets the defaults for the rest of that.
  const getsBackoff = record.retryPolicy?.waits && paths.includes('retryPolicy.waits')
  return getsBackoff ? [...paths, ...backoffPaths] : paths
}

function checkValues({ edit }: Action, entry: Entry): void {
  const values = flatten(recordOf(entry))
  for (const [path, value] of flatten(edit.sets))
    assert.equal(values.get(path), value, `${entry.name} has not got its new ${path}`)
}

function without(paths: readonly string[], allowed: readonly string[]): string[] {
  return paths.filter((path) => !allowed.some((one) => `${path}.`.startsWith(`${one}.`)))
}

export function checkCounts(
  step: Step,
  operation: Operation,
  preview: Operation | undefined,
): void {
  assert.equal(operation.state, 'OPERATION_STATE_SUCCEEDED', operation.error?.message ?? '')
  const { least, most } = countEffects(step)
  for (const { succeededCount, dryRun } of [operation, preview ?? operation]) {
    const count = Number(succeededCount)
    const claim = `the ${dryRun ? 'dry run' : 'operation'} counted ${count}`
    assert.ok(
      least <= count && count <= most,
      `REPAIR-4: ${claim}, but ${least} to ${most} changed`,
    )
  }
  if (preview === undefined || preview.kind === 'OPERATION_KIND_DELETE_SCHEDULES') return
  const startedCount = listCreatedWork(step).reduce((sum, work) => {
    const originals = listNamedTasks(step).filter((task) => workOf(task) === work)
    const counts = originals.map(({ started }) => started?.totalCount ?? 0)
    return sum + (counts.length === 0 ? 0 : Math.min(...counts))
  }, 0)
  assert.ok(
    countAffected(preview) >= least + startedCount,
    `REPAIR-4: the dry run left out ${startedCount} children that copies start`,
  )
  const spreads = listCancelled(step).some(
    ({ before }) => before && !step.action.names(before, step.before),
  )
  const isAnnounced = preview.notes.some(({ code }) => code === 'HAS_CHILDREN')
  assert.ok(isAnnounced || !spreads, 'REPAIR-4: the dry run did not mention the cancelled children')
}

/** Counts what `max_affected` limits, which includes the children that copies will start. */
export function countAffected({ succeededCount, notes }: Operation): number {
  return (
    Number(succeededCount) + Number(notes.find(({ code }) => code === 'STARTED_AGAIN')?.count ?? 0)
  )
}

export function listCreatedWork({ changes }: Step): string[] {
  return changes.flatMap(({ before, after }) => (!before && after?.task) || []).map(workOf)
}

export function listCancelled({ changes }: Step): Change[] {
  return changes.filter(
    ({ after, paths }) => stateOf(after?.task) === 'CANCELLED' && paths.includes('state'),
  )
}

/**
 * Counts what an operation has done to the records that it names. The result is a range, because a
 * named task may also have changed by following another one.
 */
function countEffects(step: Step): { least: number; most: number } {
  const { action, changes } = step
  const isOfSchedules = changes.some(({ before, after }) => before?.schedule && !after)
  const counted = changes.filter(({ before, after, paths }) => {
    if (!before) return true
    if (before.queue || action.intent === 'trigger' || (isOfSchedules && before.task)) return false
    return (
      action.names(before, step.before) &&
      (!after || without(paths, [...versionPaths, 'awaited', 'started']).length > 0)
    )
  })
  const own = counted.filter(
    ({ before }) => !before || !listFollowingPaths(step, before).includes('state'),
  )
  return { least: own.length, most: counted.length }
}
