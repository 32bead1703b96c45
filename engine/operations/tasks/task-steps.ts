// Cancels, deletes, runs, redrives or edits all tasks that match a filter. This file has the API
// methods that start these long-running operations, and the steps that carry them out page by page.

import type { OperationKind } from '#engine/catalog/operation-record'
import { Violations } from '#engine/kernel/violations'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { isBlocked, isKnownDone, type TaskRecord, isSuspended } from '#machine'
import { type MessageOutputs, snakeCase } from '#proto'
import {
  type BulkKind,
  bulkStep,
  changeRecords,
  type CommandFor,
  deletionMemory,
  buildFailure,
  isDeleted,
  reasonOf,
} from '../runner/bulk-step.ts'
import { unconditional } from '#engine/api/request/shard-calls'
import type {
  BulkPage,
  Listed,
  OperationStep,
  OperationSteps,
} from '#engine/api/operations/operation-page'
import {
  checkBulk,
  findOperationByRequestId,
  type NewOperation,
  startOperation,
} from '#engine/api/operations/operation-service'
import { describeSelection } from '../runner/selection.ts'
import type { CallContext, ServiceContext, ShardContext } from '#engine/api/request/context'
import { checkLabels } from '#engine/api/request/label-input'
import type { Methods, RequestOf } from '#engine/api/request/methods'
import { type BulkEdit, labelEdit, policyEdit } from './bulk-edits.ts'
import { type Preview, noteSnoozed, previewCancels, previewDeletions } from './bulk-previews.ts'
import {
  type FamilyOrder,
  listInOrder,
  waitersFirst,
  waitersLast,
} from '#engine/api/tasks/groups/family-order'
import { excludesStarted, isCancellable, namesDeadLetters } from './cancel-selection.ts'
import { withBufferedRuns } from './buffered-run-pages.ts'
import {
  applyScreen,
  type Screen,
  screenPurge,
  createRedriveScreen,
} from './dead-letter-selection.ts'
import { parseTaskFilter, timeFields } from '#engine/api/tasks/reads/filter-input'
import { resolveFilter } from '#engine/api/tasks/reads/filter-resolution'
import {
  changesPolicy,
  checkPolicyChange,
  encodePolicyChange,
} from '#engine/api/tasks/input/policy-change'
import { checkDifferences } from './redrive-differences.ts'
import { buildCancelCommand, buildNamedCancelCommand } from '#engine/api/tasks/calls/task-calls'
import {
  admitOverrides,
  encodeOverrides,
  findOverridesProblem,
  readStoredOverrides,
  withOverrides,
} from '#engine/api/tasks/input/task-overrides'
import { encodeForce } from '#engine/api/tasks/reads/step-repairs'
import { listUnlinkedReruns } from '#engine/api/tasks/reads/unlinked-copies'

/** The maximum number of records that one page scans, whether or not they match. */
const scanPerPageMax = 5_000
/** How often an edit is retried on a task that keeps changing, before it counts as failed. */
const triesPerPageMax = 5

export const bulkTaskMethods: Methods<'OperationService'> = {
  BulkCancelTasks: createBulkMethod('OPERATION_KIND_CANCEL_TASKS', 'cancels tasks'),
  BulkDeleteTasks: createBulkMethod('OPERATION_KIND_DELETE_TASKS', 'deletes tasks that have ended'),
  BulkRunTasks: createBulkMethod('OPERATION_KIND_RUN_TASKS', 'makes tasks due now'),

  async BulkUpdateTaskLabels(context, request, call) {
    const v = new Violations()
    const { setLabels, removeLabels } = request
    checkLabels(setLabels, { violations: v, path: '', nowMs: 0 })
    if (Object.keys(setLabels).length + removeLabels.length === 0) {
      v.add('set_labels', 'say what to set or to remove')
    }
    v.check()
    const labels = { setLabels, removeLabels }
    const start = createBulkMethod(
      'OPERATION_KIND_UPDATE_TASK_LABELS',
      'changes labels of tasks',
      labels,
    )
    return await start(context, request, call)
  },

  async BulkUpdateTaskPolicy(context, request, call) {
    const v = new Violations()
    if (!changesPolicy(request)) v.add('attempt_timeout', 'is required without a retry_policy')
    checkPolicyChange(v, '', request)
    v.check()
    const start = createBulkMethod(
      'OPERATION_KIND_UPDATE_TASK_POLICY',
      'changes the timeout or retry policy of tasks',
      encodePolicyChange(request),
    )
    return await start(context, request, call)
  },
}

export const bulkDeadLetterMethods: Methods<'QueueService'> = {
  RedriveDeadLetters: createDeadLetterMethod('OPERATION_KIND_REDRIVE', 'redrives dead letters'),
  PurgeDeadLetters: createDeadLetterMethod(
    'OPERATION_KIND_PURGE_DEAD_LETTERS',
    'deletes dead letters',
  ),
}

type DeadLetterRequest = Omit<RequestOf<'PurgeDeadLetters'>, 'onlySettled'> &
  Partial<RequestOf<'PurgeDeadLetters'> & RequestOf<'RedriveDeadLetters'>>

function createBulkMethod(kind: OperationKind, what: string, more: NewOperation['details'] = {}) {
  return async (context: ServiceContext, request: RequestOf<'BulkRunTasks'>, call: CallContext) => {
    const v = new Violations()
    const { filter, ...selected } = await resolveBulkSelection(context, v, request, call)
    const started = { ...selected, kind, what, details: { ...more, filter } }
    return await startOperation(context, started, request.options, call)
  }
}

/** Validates a bulk request, and returns its filter for the shards and in words. */
export async function resolveBulkSelection(
  context: ServiceContext,
  v: Violations,
  request: RequestOf<'BulkRunTasks'>,
  call: CallContext,
): Promise<{ namespace: string; filter: TaskFilter; selection: string }> {
  const namespace = checkBulk(v, request)
  if (request.filter === null) v.add('filter', 'is required; an empty one means every task')
  const given = parseBulkFilter(v, request.filter)
  v.check()
  const filter = await resolveFilter(context, namespace, given, call)
  return { namespace, filter, selection: describeSelection('TaskFilter', request.filter) }
}

function createDeadLetterMethod(kind: OperationKind, what: string) {
  return async (context: ServiceContext, request: DeadLetterRequest, call: CallContext) => {
    const v = new Violations()
    const namespace = checkBulk(v, request)
    const { queueId, options, overrides = null, onDifference, onlySettled = false } = request
    if (request.filter === null && queueId === '') {
      v.add('filter', 'is required without a queue_id; an empty one means every dead letter')
    }
    const given = parseBulkFilter(v, request.filter)
    if (given.states !== undefined) v.add('filter.states', 'must be empty: dead letters are FAILED')
    if (queueId !== '' && given.queues?.includes(queueId) === false) {
      v.add('filter.queues', `does not include the queue_id "${queueId}"; give only one of them`)
    }
    await admitOverrides(context, v, { namespace, overrides }, call)
    const inQueue = queueId === '' ? {} : { queues: [queueId] }
    const failed = { ...given, ...inQueue, states: ['FAILED'] } as const
    const filter = await resolveFilter(context, namespace, failed, call)
    // Skip the check for a retried request. It must return its existing operation, whatever has
    // happened to the tasks since.
    const isNew = findOperationByRequestId(context, options?.requestId ?? '', call) === undefined
    const redrive = overrides && isNew && { namespace, filter, overrides, onDifference }
    const { warnings = [], comparedHash } = redrive
      ? await checkDifferences(context, redrive, call)
      : {}
    const unlinkedReruns = listUnlinkedReruns(context.store.table, namespace)
    const screening = { onlySettled, ...encodeForce(request), unlinkedReruns }
    const details = {
      filter,
      ...encodeOverrides(overrides),
      ...screening,
      ...(comparedHash !== undefined && { comparedHash }),
    }
    const selection = describeSelection('TaskFilter', { ...request.filter, ...inQueue })
    const description = onlySettled ? `${what} whose work a rerun has done` : what
    const started = { kind, what: description, selection, namespace, details }
    return { ...(await startOperation(context, started, options, call)), warnings }
  }
}

/**
 * Parses a filter, and rejects a time range without bounds. The caller evidently meant to narrow
 * the selection, and would change more tasks than intended.
 */
function parseBulkFilter(v: Violations, wire: MessageOutputs['TaskFilter'] | null): TaskFilter {
  const filter = parseTaskFilter({ v, field: 'filter' }, wire)
  for (const name of timeFields) {
    if (filter[name] === undefined || Object.keys(filter[name]).length > 0) continue
    v.add(`filter.${snakeCase(name)}`, 'has neither from nor until: give one, or leave it out')
  }
  return filter
}

export function taskSteps(context: ShardContext) {
  const deletion = { isDone: isDeleted, order: waitersFirst, preview: previewDeletions }
  return {
    OPERATION_KIND_CANCEL_TASKS: cancelStep(context),
    OPERATION_KIND_PURGE_QUEUE: cancelStep(context),
    OPERATION_KIND_DELETE_TASKS: createTaskStep(context, deleteCommand, deletion),
    OPERATION_KIND_PURGE_DEAD_LETTERS: createTaskStep(context, deleteCommand, {
      ...deletion,
      screen: screenPurge,
    }),
    OPERATION_KIND_RUN_TASKS: createTaskStep(context, runCommand),
    OPERATION_KIND_REDRIVE: createTaskStep(context, redriveCommand, {
      order: waitersLast,
      screen: createRedriveScreen(context.clock),
    }),
    OPERATION_KIND_UPDATE_TASK_LABELS: editStep(context, labelEdit),
    OPERATION_KIND_UPDATE_TASK_POLICY: editStep(context, policyEdit),
  } satisfies OperationSteps
}

export function cancelStep(context: ShardContext): OperationStep {
  return createTaskStep(context, cancelCommand, {
    isDone: (task) => task?.state === 'CANCELLED',
    order: waitersFirst,
    preview: previewCancels,
  })
}

/**
 * Creates the step that edits unfinished tasks. It compares definitions to see whether a task is
 * done, because an attempt also changes the task's version.
 */
function editStep(context: ShardContext, edit: BulkEdit): OperationStep {
  return (request, cursor, options) => {
    const step = bulkStep<TaskRecord>(context, {
      commandFor: createEditCommand(edit),
      isDone: (task) => task !== undefined && edit.apply(task.definition, request) === undefined,
      list: (page) => listTasks(context, page),
      noteCounted: noteSnoozed,
      read: (page, keys) => readTasks(context, page, keys),
      change: (page, tasks) => editTasks(context, page, tasks, edit),
    })
    return step(request, cursor, options)
  }
}

function createEditCommand(edit: BulkEdit): CommandFor<TaskRecord> {
  return ({ key, version: expectedVersion, endedAtMs, definition: before }, request) => {
    const definition = endedAtMs === 0 ? edit.apply(before, request) : undefined
    return definition && { type: 'UpdateTask', key, expectedVersion, definition, requestHash: 0 }
  }
}

/**
 * Edits the tasks. It retries on those whose version changed after they were listed, for example
 * because an attempt began or ended.
 */
async function editTasks(
  context: ShardContext,
  page: BulkPage,
  listed: readonly TaskRecord[],
  edit: BulkEdit,
): Promise<void> {
  const findProblem = ({ definition }: TaskRecord): string | undefined => {
    const after = edit.apply(definition, page.request)
    return after && edit.findProblem(after, page.request)
  }
  const change = (tasks: readonly TaskRecord[]): Promise<string[]> =>
    changeRecords(context, page, dropRefused(page, tasks, findProblem), createEditCommand(edit))
  let keys = await change(listed)
  for (let tries = 0; tries < triesPerPageMax && keys.length > 0; tries += 1) {
    const existing = (await readTasks(context, page, keys)).filter((task) => task !== undefined)
    page.tally.unchanged += keys.length - existing.length
    keys = await change(existing)
  }
  page.tally.failures.push(
    ...keys.map((key) => buildFailure(key, 'it was refused: VERSION_MISMATCH')),
  )
}

interface StepOptions {
  readonly isDone?: BulkKind<TaskRecord>['isDone']
  readonly order?: FamilyOrder
  readonly screen?: Screen
  readonly preview?: Preview
}

function createTaskStep(
  context: ShardContext,
  commandFor: CommandFor<TaskRecord>,
  { isDone, order, screen, preview }: StepOptions = {},
): OperationStep {
  const kind: BulkKind<TaskRecord> = {
    commandFor,
    isDone,
    noteCounted: noteSnoozed,
    async list(page) {
      const list = async (afterId: string, idPrefix = ''): Promise<Listed<TaskRecord>> => {
        const listed = await listTasks(context, { ...page, afterId }, idPrefix)
        return screen === undefined ? listed : await applyScreen(context, page, listed, screen)
      }
      if (page.onlyCounts && preview) {
        const listed = await list(page.afterId)
        return { ...listed, records: await preview(context, page, listed.records, screen) }
      }
      if (order === undefined || page.onlyCounts) return list(page.afterId)
      const needsChange = (task: TaskRecord): boolean =>
        commandFor(task, page.request, context.clock.wallMs()) !== undefined
      return listInOrder({ list, needsChange, order }, page.afterId)
    },
    read: (page, keys) => readTasks(context, page, keys),
    async change(page, tasks) {
      const overrides = readStoredOverrides(page.request)
      const suited = dropRefused(page, tasks, (task) =>
        findOverridesProblem(task.definition, overrides),
      )
      const conflicts = await changeRecords(context, page, suited, commandFor)
      page.tally.unchanged += conflicts.length
    },
  }
  if (commandFor !== cancelCommand) return bulkStep(context, kind)
  return bulkStep(context, { ...kind, list: withBufferedRuns(context, kind.list) })
}

export async function listTasks(
  { router }: ShardContext,
  page: BulkPage,
  idPrefix = '',
): Promise<Listed<TaskRecord>> {
  const { request, shard, afterId, limit, deadlineMs } = page
  const { namespace, details } = request
  const given = details['filter'] as TaskFilter
  const filter = idPrefix.length > (given.idPrefix?.length ?? 0) ? { ...given, idPrefix } : given
  const query = { kind: 'task', namespace, filter } as const
  const list = { ...query, afterId, limit, scanMax: scanPerPageMax, stale: false }
  const { tasks, nextAfterId, scanned = 0 } = await router.call(shard, 'list', list, deadlineMs)
  if (filter.payload !== undefined) page.tally.scanned = (page.tally.scanned ?? 0) + scanned
  return { records: tasks, nextAfterId }
}

export async function readTasks(
  { router }: ShardContext,
  { shard, deadlineMs }: BulkPage,
  keys: readonly string[],
): Promise<readonly (TaskRecord | undefined)[]> {
  const read = { tasks: keys, schedules: [], stale: false }
  return (await router.call(shard, 'read', read, deadlineMs)).tasks
}

/** Counts the tasks that have a problem as failed, and returns the others. */
function dropRefused(
  { tally }: BulkPage,
  tasks: readonly TaskRecord[],
  findProblem: (task: TaskRecord) => string | undefined,
): TaskRecord[] {
  return tasks.filter((task) => {
    const problem = findProblem(task)
    if (problem !== undefined) tally.failures.push(buildFailure(task.key, problem))
    return problem === undefined
  })
}

export const cancelCommand: CommandFor<TaskRecord> = (task, request) => {
  if (!isCancellable(task, request)) return undefined
  const build = namesDeadLetters(request) ? buildNamedCancelCommand : buildCancelCommand
  const command = build(task.key, unconditional, reasonOf(request))
  return excludesStarted(request) ? { ...command, sparesStarted: true } : command
}

/** Only tasks that have ended are deleted; the others must be cancelled first. */
export const deleteCommand: CommandFor<TaskRecord> = (task) => {
  if (task.endedAtMs === 0) return undefined
  return { type: 'DeleteTask', key: task.key, ...unconditional, force: false, ...deletionMemory }
}

export const runCommand: CommandFor<TaskRecord> = (task, _request, nowMs) => {
  const waits = task.state === 'PENDING' || task.state === 'RETRYING'
  if (!waits || isBlocked(task) || isSuspended(task) || task.nextAttemptAtMs <= nowMs)
    return undefined
  // Check the version of a task in a group. It may start to wait for other tasks before the command
  // is applied, and RunTask would cut that wait short.
  const expectedVersion = task.extra?.family === undefined ? 0 : task.version
  return { type: 'RunTask', key: task.key, ...unconditional, expectedVersion, atMs: nowMs }
}

export const redriveCommand: CommandFor<TaskRecord> = (task, request, nowMs) => {
  // A task that failed because of its dependencies resumes automatically when they are redriven.
  if (task.state !== 'FAILED' || task.endReason === 'DEPENDENCY_FAILED') return undefined
  if (isKnownDone(task)) return undefined
  const overrides = readStoredOverrides(request)
  // The version keeps a repeated command from redriving a task that has failed again.
  const expectedVersion = task.version
  const retry = { key: task.key, expectedVersion, fireAtMs: nowMs, requestHash: 0, isBulk: true }
  if (overrides === undefined) return { type: 'RetryTask', ...retry }
  const definition = withOverrides(task.definition, overrides)
  const renewsKey = overrides.newIdempotencyKey || undefined
  return { type: 'RetryTask', ...retry, definition, renewsKey }
}
