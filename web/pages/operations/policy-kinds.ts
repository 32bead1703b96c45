// Defines the bulk actions that run finished tasks again, and that change the policy of unfinished
// ones. Both apply to all tasks that match a filter.

import { schedctl } from '#web/text/schedctl'
import { buildPolicyChange, policyFields, readPolicyOptions } from '../tasks/parts/policy-fields.ts'
import { readForce } from '../tasks/parts/task-actions.ts'
import { type FilterKind, unfinished } from './bulk-kinds.ts'

export const rerun: FilterKind = {
  verb: 'Rerun',
  done: 'run again as copies, with new ids and idempotency keys',
  noun: 'task',
  states: /COMPLETED|FAILED|CANCELLED|EXPIRED/,
  groupNote: 'Failed runs and failed members of groups are retried in their place instead.',
  fields: policyFields,
  all: {
    method: 'OperationService/BulkRerunTasks',
    path: 'tasks:bulkRerun',
    note: 'Cancelled and expired tasks are copied only if you have chosen those states.',
    perSecond: 10,
    request: (values) => ({ ...buildPolicyChange(values), ...readForce(values) }),
    command: (options, values) =>
      schedctl('task rerun', [], {
        ...options,
        ...readPolicyOptions(values),
        ...readForce(values),
      }),
  },
}

export const changePolicy: FilterKind = {
  verb: 'Set the policy of',
  done: 'given a new timeout or retry policy',
  noun: 'task',
  states: unfinished,
  fields: policyFields,
  all: {
    method: 'OperationService/BulkUpdateTaskPolicy',
    path: 'tasks:bulkUpdatePolicy',
    request: (values) => buildPolicyChange(values) ?? {},
    command: (options, values) =>
      schedctl('task policy', [], { ...options, ...readPolicyOptions(values) }),
  },
}
