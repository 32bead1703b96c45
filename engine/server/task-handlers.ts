// Binds all methods on tasks to one context, so that they share the quotas.

import { type Handlers, serve } from '#engine/api/request/methods'
import { deadLetterMethods } from '#engine/api/tasks/dead-letter-service'
import { failureMethods } from '#engine/api/tasks/reads/failure-counts'
import { groupMethods } from '#engine/api/tasks/groups/group-service'
import { receiverMethods } from '#engine/api/tasks/reads/receiver-list'
import { bulkRerunMethods, rerunMethods } from '#engine/operations/tasks/rerun-service'
import { taskActionMethods } from '#engine/api/tasks/task-actions'
import { taskListMethods } from '#engine/api/tasks/reads/task-list'
import { taskLogMethods } from '#engine/api/tasks/reads/task-log'
import { TaskQuotas } from '#engine/api/tasks/calls/task-quotas'
import { type TaskReadContext, taskReadMethods } from '#engine/api/tasks/reads/task-reads'
import { taskWriteMethods } from '#engine/api/tasks/task-service'
import { bulkDeadLetterMethods, bulkTaskMethods } from '#engine/operations/tasks/task-steps'
import { undoMethods } from '#engine/operations/tasks/undo-service'
import { usageReader } from '#engine/api/tasks/calls/usage-reader'
import { signalMethods } from '#engine/api/tasks/signal-service'
import { stepMethods } from '#engine/api/tasks/step-service'
import { explainUnstoredRun } from '#engine/api/schedules/unstored-run'
import { createScheduleContext } from './schedule-handlers.ts'

export function taskService(node: TaskReadContext, nodeCount?: () => number): Handlers {
  const context = {
    ...node,
    quotas: new TaskQuotas(node, usageReader(node), nodeCount),
    explainUnstoredRun: explainUnstoredRun.bind(undefined, createScheduleContext(node)),
  }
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
