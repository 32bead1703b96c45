// Bulk operations on tasks: the methods that start them, and the command of each kind.

import { isDeepStrictEqual } from 'node:util'
import type { OperationKind } from '#engine/catalog/operation-record'
import { Violations } from '#engine/kernel/violations'
import { decodeSpec, withSpec } from '#engine/shard/codec/task-spec'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import type { TaskRecord } from '#machine'
import { apiLimits, type MessageOutputs, snakeCase } from '#proto'
import {
  type BulkPage,
  bulkStep,
  changeRecords,
  type CommandFor,
  deletionMemory,
  failureOf,
  reasonOf,
  unconditional,
} from '../operations/bulk-step.ts'
import type { OperationStep, OperationSteps } from '../operations/operation-runner.ts'
import { checkBulk, type Started, startOperation } from '../operations/operation-service.ts'
import type { CallContext, ServiceContext, ShardContext } from '../request/context.ts'
import { checkLabels } from '../request/label-input.ts'
import type { Methods, RequestOf } from '../request/methods.ts'
import { filterOf, timeFields } from './filter-input.ts'
import { cancellation } from './task-actions.ts'
import {
  checkOverrides,
  type Overrides,
  storedOverrides,
  withStoredOverrides,
} from './task-overrides.ts'

/** Records that one page scans, matching or not. */
const scanPerPageMax = 5_000
/** Retries of a label update on a task that keeps changing, before it counts as failed. */
const triesPerPageMax = 5

export const bulkTaskMethods: Methods<'OperationService'> = {
  BulkCancelTasks: starter('OPERATION_KIND_CANCEL_TASKS', 'cancels tasks'),
  BulkDeleteTasks: starter('OPERATION_KIND_DELETE_TASKS', 'deletes tasks that have ended'),
  BulkRunTasks: starter('OPERATION_KIND_RUN_TASKS', 'makes tasks due now'),

  async BulkUpdateTaskLabels(context, request, call) {
    const v = new Violations()
    const { setLabels, removeLabels } = request
    checkLabels(setLabels, { violations: v, path: '', nowMs: 0 })
    if (Object.keys(setLabels).length + removeLabels.length === 0) {
      v.add('set_labels', 'say what to set or to remove')
    }
    v.check()
    const labels = { setLabels, removeLabels }
    const start = starter('OPERATION_KIND_UPDATE_TASK_LABELS', 'changes labels of tasks', labels)
    return await start(context, request, call)
  },
}

export const bulkDeadLetterMethods: Methods<'QueueService'> = {
  RedriveDeadLetters: deadLetterStarter('OPERATION_KIND_REDRIVE', 'redrives dead letters'),
  PurgeDeadLetters: deadLetterStarter('OPERATION_KIND_PURGE_DEAD_LETTERS', 'deletes dead letters'),
}

type DeadLetterRequest = RequestOf<'PurgeDeadLetters'> & { readonly overrides?: Overrides | null }

function starter(kind: OperationKind, what: string, more: Started['details'] = {}) {
  return async (context: ServiceContext, request: RequestOf<'BulkRunTasks'>, call: CallContext) => {
    const v = new Violations()
    const namespace = checkBulk(v, request)
    if (request.filter === null) v.add('filter', 'is required; an empty one means every task')
    const details = { ...more, filter: strictFilterOf(v, request.filter) }
    v.check()
    return await startOperation(context, { kind, what, namespace, details }, request.options, call)
  }
}

function deadLetterStarter(kind: OperationKind, what: string) {
  return async (context: ServiceContext, request: DeadLetterRequest, call: CallContext) => {
    const v = new Violations()
    const namespace = checkBulk(v, request)
    const { queueId, overrides = null } = request
    if (request.filter === null && queueId === '') {
      v.add('filter', 'is required without a queue_id; an empty one means every dead letter')
    }
    const given = strictFilterOf(v, request.filter)
    if (given.states !== undefined) v.add('filter.states', 'must be empty: dead letters are FAILED')
    checkOverrides(v, overrides, { payloadBytesMax: context.payloadBytesMax?.() })
    v.check()
    const filter = {
      ...given,
      ...(queueId === '' ? {} : { queues: [queueId] }),
      states: ['FAILED'],
    }
    const details = { filter, ...storedOverrides(overrides) }
    return await startOperation(context, { kind, what, namespace, details }, request.options, call)
  }
}

/** Refuses a time range without bounds: the caller meant to narrow the change, and did not. */
function strictFilterOf(v: Violations, wire: MessageOutputs['TaskFilter'] | null): TaskFilter {
  const filter = filterOf({ v, field: 'filter' }, wire)
  for (const name of timeFields) {
    if (filter[name] === undefined || Object.keys(filter[name]).length > 0) continue
    v.add(`filter.${snakeCase(name)}`, 'has neither from nor until: give one, or leave it out')
  }
  return filter
}

export function taskSteps(context: ShardContext): OperationSteps {
  return {
    OPERATION_KIND_CANCEL_TASKS: stepOf(context, cancelCommand),
    OPERATION_KIND_PURGE_QUEUE: stepOf(context, cancelCommand),
    OPERATION_KIND_DELETE_TASKS: stepOf(context, deleteCommand),
    OPERATION_KIND_PURGE_DEAD_LETTERS: stepOf(context, deleteCommand),
    OPERATION_KIND_RUN_TASKS: stepOf(context, runCommand),
    OPERATION_KIND_REDRIVE: stepOf(context, redriveCommand),
    OPERATION_KIND_UPDATE_TASK_LABELS: stepOf(context, labelsCommand),
  }
}

export function stepOf(context: ShardContext, commandFor: CommandFor<TaskRecord>): OperationStep {
  return bulkStep(context, async (page) => {
    const { shard, afterId, limit, deadlineMs } = page
    const { kind, namespace, details } = page.request
    const query = { kind: 'task', namespace, filter: details['filter'] as TaskFilter } as const
    const list = { ...query, afterId, limit, scanMax: scanPerPageMax, stale: false }
    const { tasks, nextAfterId } = await context.router.call(shard, 'list', list, deadlineMs)
    const conflicts = await changeRecords(context, page, tasks, commandFor)
    if (kind === 'OPERATION_KIND_UPDATE_TASK_LABELS') await relabel(context, page, conflicts)
    else page.tally.unchanged += conflicts.length
    return nextAfterId
  })
}

/** An attempt began or ended since these tasks were listed. Their labels must change regardless. */
async function relabel(context: ShardContext, page: BulkPage, conflicts: string[]): Promise<void> {
  let keys = conflicts
  for (let tries = 0; tries < triesPerPageMax && keys.length > 0; tries += 1) {
    const read = { tasks: keys, schedules: [], stale: false }
    const { tasks } = await context.router.call(page.shard, 'read', read, page.deadlineMs)
    const existing = tasks.filter((task) => task !== undefined)
    page.tally.unchanged += keys.length - existing.length
    keys = await changeRecords(context, page, existing, labelsCommand)
  }
  page.tally.failures.push(...keys.map((key) => failureOf(key, 'it was refused: VERSION_MISMATCH')))
}

export const cancelCommand: CommandFor<TaskRecord> = (task, request) => {
  if (task.endedAtMs !== 0) return undefined
  return cancellation(task.key, unconditional, reasonOf(request))
}

/** Only tasks that have ended are deleted; the others must be cancelled first. */
const deleteCommand: CommandFor<TaskRecord> = (task) => {
  if (task.endedAtMs === 0) return undefined
  return { type: 'DeleteTask', key: task.key, ...unconditional, force: false, ...deletionMemory }
}

const runCommand: CommandFor<TaskRecord> = (task, _request, nowMs) => {
  const waits = task.state === 'PENDING' || task.state === 'RETRYING'
  if (!waits || task.nextAttemptAtMs <= nowMs) return undefined
  return { type: 'RunTask', key: task.key, ...unconditional, atMs: nowMs }
}

const redriveCommand: CommandFor<TaskRecord> = (task, request, nowMs) => {
  if (task.state !== 'FAILED') return undefined
  // The version keeps a repeated command from redriving a task that has failed again.
  const expectedVersion = task.version
  const definition = withStoredOverrides(task.definition, request)
  const retry = { key: task.key, expectedVersion, fireAtMs: nowMs, requestHash: 0 }
  return { type: 'RetryTask', ...retry, ...(definition && { definition }) }
}

const labelsCommand: CommandFor<TaskRecord> = (task, request) => {
  if (task.endedAtMs !== 0) return undefined
  const spec = decodeSpec(task.definition.spec)
  const set = (request.details['setLabels'] ?? {}) as Readonly<Record<string, string>>
  const removed = new Set((request.details['removeLabels'] ?? []) as readonly string[])
  const remaining = Object.entries(spec.labels).filter(([name]) => !removed.has(name))
  const labels = { ...Object.fromEntries(remaining), ...set }
  const isSame = isDeepStrictEqual(labels, { ...spec.labels })
  if (isSame || Object.keys(labels).length > apiLimits.labelCountMax) return undefined
  const definition = withSpec(task.definition, { ...spec, labels })
  const { key, version: expectedVersion } = task
  return { type: 'UpdateTask', key, expectedVersion, definition, requestHash: 0 }
}
