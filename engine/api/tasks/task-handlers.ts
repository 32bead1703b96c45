// Binds all methods on tasks to one context, so that they share the quotas.

import { type Handlers, serve } from '../request/methods.ts'
import { deadLetterMethods } from './dead-letter-service.ts'
import { failureMethods } from './reads/failure-counts.ts'
import { groupMethods } from './groups/group-service.ts'
import { receiverMethods } from './reads/receiver-list.ts'
import { bulkRerunMethods, rerunMethods } from './bulk/rerun-service.ts'
import { taskActionMethods } from './task-actions.ts'
import { taskListMethods } from './reads/task-list.ts'
import { taskLogMethods } from './reads/task-log.ts'
import { TaskQuotas } from './calls/task-quotas.ts'
import { type TaskReadContext, taskReadMethods } from './reads/task-reads.ts'
import { taskWriteMethods } from './task-service.ts'
import { bulkDeadLetterMethods, bulkTaskMethods } from './bulk/task-steps.ts'
import { undoMethods } from './bulk/undo-service.ts'
import { usageReader } from './calls/usage-reader.ts'
import { signalMethods } from './signal-service.ts'
import { stepMethods } from './step-service.ts'

export function taskService(node: TaskReadContext, nodeCount?: () => number): Handlers {
  const context = { ...node, quotas: new TaskQuotas(node, usageReader(node), nodeCount) }
  const tables = [
    taskWriteMethods,
    taskActionMethods,
    rerunMethods,
    taskReadMethods,
    taskListMethods,
    stepMethods,
    signalMethods,
  ]
  return {
    ...serve('TaskService', context, ...tables, taskLogMethods, failureMethods, groupMethods),
    ...serve('QueueService', context, deadLetterMethods, bulkDeadLetterMethods),
    ...serve('TargetService', context, receiverMethods),
    ...serve('OperationService', context, bulkTaskMethods, bulkRerunMethods, undoMethods),
  }
}
