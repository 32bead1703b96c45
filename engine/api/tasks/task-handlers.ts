// Binds all methods on tasks to one context, so that they share the quotas.

import { type Handlers, serve } from '../request/methods.ts'
import { deadLetterMethods } from './dead-letter-service.ts'
import { failureMethods } from './failure-counts.ts'
import { groupMethods } from './group-service.ts'
import { receiverMethods } from './receiver-list.ts'
import { bulkRerunMethods, rerunMethods } from './rerun-service.ts'
import { taskActionMethods } from './task-actions.ts'
import { taskListMethods } from './task-list.ts'
import { taskLogMethods } from './task-log.ts'
import { TaskQuotas } from './task-quotas.ts'
import { type TaskReadContext, taskReadMethods } from './task-reads.ts'
import { taskWriteMethods } from './task-service.ts'
import { bulkDeadLetterMethods, bulkTaskMethods } from './task-steps.ts'
import { undoMethods } from './undo-service.ts'
import { usageReader } from './usage-reader.ts'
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
  ]
  return {
    ...serve('TaskService', context, ...tables, taskLogMethods, failureMethods, groupMethods),
    ...serve('QueueService', context, deadLetterMethods, bulkDeadLetterMethods),
    ...serve('TargetService', context, receiverMethods),
    ...serve('OperationService', context, bulkTaskMethods, bulkRerunMethods, undoMethods),
  }
}
