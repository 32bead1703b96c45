// The methods of the services of resources and operations, by their names.
// Owns: the table, and what a namespace holds.  Does not: implement methods.

import type { GroupId } from '#base/brand'
import { CalendarService } from './calendars/calendar-service.ts'
import { calendarUsers } from './calendars/calendar-users.ts'
import { ConnectionService } from './connections/connection-service.ts'
import { connectionUsers } from './connections/connection-users.ts'
import { NamespaceService } from './namespaces/namespace-service.ts'
import { OperationService } from './operations/operation-service.ts'
import { queueHandlers } from './queues/queue-handlers.ts'
import type { ResourceContext } from './request/resource-calls.ts'
import type { CallContext, Handler } from './request/status.ts'
import type { ServiceContext } from './tasks/task-service.ts'
import { usageReader } from './tasks/usage-reader.ts'

export function resourceHandlers(
  resources: ResourceContext,
  context: ServiceContext,
): Readonly<Record<string, Handler>> {
  const operations = new OperationService(resources)
  const calendars = new CalendarService({
    ...resources,
    users: calendarUsers(context),
    awaitsFiles: context.followsCalendars === true,
  })
  const contentCount = (namespace: string, call: CallContext): Promise<number> =>
    countContent(context, namespace, call)
  const namespaces = new NamespaceService({
    ...resources,
    contentCount,
    usage: usageReader(context),
  })
  return {
    ...queueHandlers(resources, context, operations),
    ...connectionHandlers(resources, context),
    'OperationService/GetOperation': (request, call) => operations.get(request, call),
    'OperationService/ListOperations': (request, call) => operations.list(request, call),
    'OperationService/WaitOperation': (request, call) => operations.wait(request, call),
    'OperationService/CancelOperation': (request, call) => operations.cancel(request, call),
    'OperationService/BulkCancelTasks': (request, call) =>
      operations.startOnTasks(request, call, {
        kind: 'OPERATION_KIND_CANCEL_TASKS',
        what: 'cancels tasks',
      }),
    'OperationService/BulkDeleteTasks': (request, call) =>
      operations.startOnTasks(request, call, {
        kind: 'OPERATION_KIND_DELETE_TASKS',
        what: 'deletes tasks that have ended',
      }),
    'OperationService/BulkRunTasks': (request, call) =>
      operations.startOnTasks(request, call, {
        kind: 'OPERATION_KIND_RUN_TASKS',
        what: 'makes tasks due now',
      }),
    'OperationService/BulkUpdateTaskLabels': (request, call) =>
      operations.startLabels(request, call),
    'OperationService/BulkPauseSchedules': (request, call) => operations.startPauses(request, call),
    'OperationService/BulkResumeSchedules': (request, call) =>
      operations.startResumptions(request, call),
    'OperationService/BulkDeleteSchedules': (request, call) =>
      operations.startDeletions(request, call),
    'QueueService/RedriveDeadLetters': (request, call) =>
      operations.startOnDeadLetters(request, call, {
        kind: 'OPERATION_KIND_REDRIVE',
        what: 'starts dead letters anew',
      }),
    'QueueService/PurgeDeadLetters': (request, call) =>
      operations.startOnDeadLetters(request, call, {
        kind: 'OPERATION_KIND_PURGE_DEAD_LETTERS',
        what: 'deletes dead letters',
      }),
    'CalendarService/CreateCalendar': (request, call) => calendars.create(request, call),
    'CalendarService/GetCalendar': (request, call) => calendars.get(request, call),
    'CalendarService/ListCalendars': (request, call) => calendars.list(request, call),
    'CalendarService/UpdateCalendar': (request, call) => calendars.update(request, call),
    'CalendarService/DeleteCalendar': (request, call) => calendars.delete(request, call),
    'NamespaceService/CreateNamespace': (request, call) => namespaces.create(request, call),
    'NamespaceService/GetNamespace': (request, call) => namespaces.get(request, call),
    'NamespaceService/ListNamespaces': (request, call) => namespaces.list(request, call),
    'NamespaceService/GetNamespaceUsage': (request, call) => namespaces.usage(request, call),
    'NamespaceService/UpdateNamespace': (request, call) => namespaces.update(request, call),
    'NamespaceService/DeleteNamespace': (request, call) => namespaces.delete(request, call),
  }
}

function connectionHandlers(
  resources: ResourceContext,
  context: ServiceContext,
): Readonly<Record<string, Handler>> {
  const connections = new ConnectionService({
    ...resources,
    users: connectionUsers(context),
    test: context.testConnection ?? unreachable,
  })
  return {
    'ConnectionService/CreateConnection': (request, call) => connections.create(request, call),
    'ConnectionService/GetConnection': (request, call) => connections.get(request, call),
    'ConnectionService/ListConnections': (request, call) => connections.list(request, call),
    'ConnectionService/UpdateConnection': (request, call) => connections.update(request, call),
    'ConnectionService/DeleteConnection': (request, call) => connections.delete(request, call),
    'ConnectionService/TestConnection': (request, call) => connections.test(request, call),
  }
}

function unreachable(): Promise<never> {
  return Promise.reject(new Error('this process connects to no brokers'))
}

/** Whether a namespace holds anything: at least the first task or schedule of each shard. */
async function countContent(
  { router, clock, shardCount }: ServiceContext,
  namespace: string,
  call: CallContext,
): Promise<number> {
  const deadlineMs = clock.monotonicMs() + call.timeoutMs
  const first = { namespace, afterId: '', scanMax: 1, limit: 1, filter: {}, stale: false }
  const asked: Promise<number>[] = []
  for (let shard = 1; shard <= shardCount(); shard += 1) {
    for (const kind of ['task', 'schedule'] as const) {
      const list = router.list(shard as GroupId, { ...first, kind }, deadlineMs)
      asked.push(list.then(({ tasks, schedules }) => tasks.length + schedules.length))
    }
  }
  return (await Promise.all(asked)).reduce((sum, count) => sum + count, 0)
}
