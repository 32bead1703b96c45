// Defines the dashboard's bulk actions on tasks. Each can be applied in two ways: `all` starts an
// operation on the server for all tasks that match a filter, and `each` makes one call for each
// selected row.

import { patch, path, post, remove } from '#web/api/api'
import { type Field, FieldError, type Values } from '#web/controls/form'
import { formatEnum } from '#web/text/format'
import type { Task } from '#web/messages'
import { type CommandOptions, schedctl } from '#web/text/schedctl'
import type { Method } from '#web/api/session'
import { pairLines, parsePairLines, buildCommandWithPayload } from '#web/controls/form-input'
import { findActiveWait } from '../tasks/parts/family.ts'
import { buildPolicyChange, policyFields, readPolicyOptions } from '../tasks/parts/policy-fields.ts'
import {
  type Changes,
  newKeyField,
  buildOverrides,
  readForce,
} from '../tasks/parts/task-actions.ts'

export interface BulkKind {
  /** The verb on the button, such as "Cancel". */
  readonly verb: string
  /** The past participle for messages, such as "cancelled" in "12 tasks will be cancelled". */
  readonly done: string
  readonly noun: 'task' | 'dead letter'
  /** Matches the task states to which the action applies. */
  readonly states: RegExp
  /** Returns true for a task that the action skips even though its state matches. */
  readonly leavesOut?: (task: Task) => boolean
  /**
   * A sentence for the confirmation form that explains how the action affects parents and children.
   */
  readonly groupNote?: string
  readonly isDangerous?: boolean
  readonly fields?: readonly Field[]
  readonly all: {
    /** A sentence that the confirmation form adds. */
    readonly note?: string
    readonly method: Method
    /** The REST path, relative to the namespace. */
    readonly path: string
    readonly request?: (values: Values) => object
    readonly command: (options: CommandOptions, values: Values) => string
    /** The rate that the form proposes. If it is absent, the form proposes no limit. */
    readonly perSecond?: number
  }
  readonly each: {
    readonly method: Method
    /** Changes one task. Resolves to false if the task turned out to need no change. */
    readonly change: (task: Task, values: Values, requestId: string) => Promise<boolean>
    readonly command: (ids: readonly string[], namespace: string, values: Values) => string
  }
}

/** An action that applies to a filter, and need not be offered for selected rows. */
export type FilterKind = Omit<BulkKind, 'each'>

const pathOf = ({ namespace = '', taskId = '' }: Task): string =>
  path`/v1/namespaces/${namespace}/tasks/${taskId}`
export const unfinished: RegExp = /PENDING|READY|CLAIMED|RUNNING|RETRYING/

export const cancel: BulkKind = {
  verb: 'Cancel',
  done: 'cancelled',
  noun: 'task',
  states: /PENDING|READY|CLAIMED|RUNNING|RETRYING|FAILED/,
  isDangerous: true,
  groupNote: 'Any children are cancelled with their parents.',
  fields: [{ name: 'reason', label: 'Reason', hint: 'kept with the tasks' }],
  all: {
    method: 'OperationService/BulkCancelTasks',
    path: 'tasks:bulkCancel',
    command: (options) => schedctl('task cancel', [], options),
  },
  each: {
    method: 'TaskService/CancelTask',
    async change(task, { reason }, requestId) {
      const answer = await post<'CancelTaskResponse'>(`${pathOf(task)}:cancel`, {
        reason,
        requestId,
      })
      return formatEnum(answer.task?.state, 'TASK_STATE') === 'cancelled'
    },
    command: (ids, namespace, { reason }) => schedctl('task cancel', ids, { namespace, reason }),
  },
}

export const run: BulkKind = {
  verb: 'Run',
  done: 'made due now',
  noun: 'task',
  states: /PENDING|RETRYING/,
  leavesOut: (task) => findActiveWait(task) !== undefined,
  groupNote: 'Any that wait for other tasks are left out.',
  all: {
    method: 'OperationService/BulkRunTasks',
    path: 'tasks:bulkRun',
    command: (options) => schedctl('task run', [], options),
  },
  each: {
    method: 'TaskService/RunTask',
    change: (task, _, requestId) => post(`${pathOf(task)}:run`, { requestId }).then(Boolean),
    command: (ids, namespace) => schedctl('task run', ids, { namespace }),
  },
}

function parseLabelChanges({ set, remove: removed = '' }: Values) {
  const [setLabels, removeLabels] = [
    parsePairLines('set', set),
    removed.split(/[\s,]+/).filter(Boolean),
  ]
  if (Object.keys(setLabels).length + removeLabels.length > 0) return { setLabels, removeLabels }
  throw new FieldError('set', 'Name a label to set or to remove.')
}

export const label: BulkKind = {
  verb: 'Label',
  done: 'labelled',
  noun: 'task',
  states: unfinished,
  fields: [
    {
      name: 'set',
      label: 'Set labels',
      hint: 'team=mail',
      isLong: true,
      api: ['setLabels', 'labels'],
    },
    { name: 'remove', label: 'Remove labels', hint: 'old, unused', api: 'removeLabels' },
  ],
  all: {
    method: 'OperationService/BulkUpdateTaskLabels',
    path: 'tasks:bulkUpdateLabels',
    request: parseLabelChanges,
    command(options, values) {
      const { setLabels, removeLabels } = parseLabelChanges(values)
      return schedctl('task label', [], {
        ...options,
        set: pairLines(setLabels),
        remove: removeLabels,
      })
    },
  },
  each: {
    method: 'TaskService/UpdateTask',
    async change(task, values, requestId) {
      const { setLabels: labels, removeLabels } = parseLabelChanges(values)
      const updateMask = {
        paths: [...Object.keys(labels), ...removeLabels].map((key) => `labels.${key}`),
      }
      return await patch(pathOf(task), { task: { labels }, updateMask, requestId }).then(Boolean)
    },
    command(ids, namespace, values) {
      const { setLabels, removeLabels } = parseLabelChanges(values)
      const options = {
        namespace,
        label: [...pairLines(setLabels), ...removeLabels.map((key) => `${key}-`)],
      }
      return ids.map((id) => schedctl('task update', [id], options)).join('\n')
    },
  },
}

/**
 * Reads the changes to make to dead letters before they are retried. Empty fields change nothing.
 */
const readChanges = ({ url, host, payload, queue, newKey }: Values): Changes => ({
  newKey: newKey || undefined,
  host: host || undefined,
  url: url || undefined,
  payload: payload || undefined,
  queue: queue || undefined,
})

const fix = { section: 'Change them first', hint: 'unchanged' }

export const retry: BulkKind = {
  verb: 'Retry',
  done: 'retried with fresh attempts',
  noun: 'dead letter',
  states: /FAILED/,
  all: {
    method: 'QueueService/RedriveDeadLetters',
    path: 'deadLetters:redrive',
    note: 'Any that succeeded too late, were rerun, or failed because of others are left out.',
    // A receiver that has just recovered must not be overrun.
    perSecond: 10,
    request: (values) => ({
      overrides: buildOverrides({ ...readChanges(values), policy: buildPolicyChange(values) }),
      // Have the server refuse to overwrite values that differ between tasks, unless the user
      // allows it. A warning would arrive only after the values were lost.
      onDifference: `ON_DIFFERENCE_${values['overwrite'] ? 'OVERWRITE' : 'REFUSE'}`,
      ...readForce(values),
    }),
    command(options, values) {
      const { url, host, payload, queue: toQueue } = readChanges(values)
      const overwrite = Boolean(values['overwrite'])
      return buildCommandWithPayload(payload, 'dlq redrive', [], {
        ...options,
        host,
        url,
        toQueue,
        ...readPolicyOptions(values),
        overwrite,
        newKey: Boolean(values['newKey']),
        ...readForce(values),
      })
    },
  },
  each: {
    method: 'TaskService/RetryTask',
    change: (task, values, requestId) =>
      post(`${pathOf(task)}:retry`, { requestId, ...readForce(values) }).then(Boolean),
    command: (ids, namespace, values) =>
      ids.map((id) => schedctl('task retry', [id], { namespace, ...readForce(values) })).join('\n'),
  },
}

/**
 * The fields that change dead letters before a retry. Only the bulk operation offers them, because
 * the editor role may retry single tasks but may not change dead letters.
 */
export const fixFields: readonly Field[] = [
  {
    name: 'host',
    label: 'New host',
    help: 'Each task keeps its path and query.',
    api: 'overrides.host',
    ...fix,
  },
  {
    name: 'url',
    label: 'New URL',
    help: 'All tasks go to this one URL.',
    api: 'overrides.target',
    ...fix,
  },
  { name: 'queue', label: 'New queue', api: 'overrides.queue', ...fix },
  { name: 'payload', label: 'New payload', api: 'overrides.payload', isLong: true, ...fix },
  {
    name: 'overwrite',
    label: 'Overwrite even what differs from task to task',
    type: 'checkbox',
    offeredAfter: (refusal) => refusal?.overriddenBy === 'overwrite',
  },
  { ...newKeyField, section: fix.section },
  ...policyFields.map((field) => ({ ...field, section: fix.section })),
]

export const purge: BulkKind = {
  verb: 'Delete',
  done: 'deleted',
  noun: 'dead letter',
  states: /FAILED/,
  isDangerous: true,
  all: {
    method: 'QueueService/PurgeDeadLetters',
    path: 'deadLetters:purge',
    command: (options) => schedctl('dlq purge', [], options),
  },
  each: {
    method: 'TaskService/DeleteTask',
    // The etag prevents deleting a task that someone else has retried in the meantime.
    change: (task, _, requestId) =>
      remove(pathOf(task), { etag: task.etag ?? '', requestId }).then(() => true),
    command: (ids, namespace) => schedctl('task delete', ids, { namespace }),
  },
}
