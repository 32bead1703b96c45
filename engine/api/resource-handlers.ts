// Creates the handlers for the resources that a configuration file can define, and the
// ConfigService that applies such files. The handlers are built on the real resource store, and
// again on a scratch copy of it for each dry run.

import { defined } from '#base/assert'
import type { ResourceStore } from '#engine/catalog/resource-store'
import { ResourceView } from '#engine/catalog/resource-view'
import {
  type CalendarContext,
  calendarMethods,
  createCalendarUsageFinder,
} from './calendars/calendar-service.ts'
import { applicationDeletionMethods } from './config/application-deletion.ts'
import { applicationMethods } from './config/application-service.ts'
import { ConfigApply } from './config/config-apply.ts'
import { configMethods } from './config/config-service.ts'
import {
  type ConnectionContext,
  connectionMethods,
  createConnectionUserFinder,
} from './connections/connection-service.ts'
import { namespaceMethods } from './namespaces/namespace-service.ts'
import { ruleMethods } from './notifications/rule-service.ts'
import { keyMethods } from './queues/key-service.ts'
import { queueMethods } from './queues/queue-service.ts'
import type { QueueContext } from './queues/queue-stats-reader.ts'
import { type Handlers, serve } from './request/methods.ts'
import { scheduleService } from './schedules/schedule-handlers.ts'

export type ResourceServicesContext = QueueContext &
  Omit<CalendarContext & ConnectionContext, 'users'>

export function resourceHandlers(context: ResourceServicesContext): Handlers {
  const handlersOn = (store: ResourceStore): Handlers => {
    // Calendar files are not downloaded for a scratch copy, so a dry run must not wait for them.
    const awaitsFiles = store === context.store && context.awaitsFiles === true
    const scoped = { ...context, store, view: new ResourceView(store), awaitsFiles }
    return { ...definitionHandlers(scoped), ...scheduleService(scoped, { keepsCompleted: true }) }
  }
  const applier = new ConfigApply({ ...context, handlersOn })
  const schedules = scheduleService(context)
  const countSchedules = defined(schedules['ScheduleService/CountSchedules'], 'it is served')
  const config = { ...context, applier, countSchedules }
  return {
    ...definitionHandlers(context),
    ...schedules,
    ...serve(
      'ConfigService',
      config,
      configMethods,
      applicationMethods,
      applicationDeletionMethods,
    ),
  }
}

function definitionHandlers(context: ResourceServicesContext): Handlers {
  const connections = { ...context, users: createConnectionUserFinder(context) }
  return {
    ...serve('NamespaceService', context, namespaceMethods),
    ...serve('QueueService', context, queueMethods, keyMethods),
    ...serve(
      'CalendarService',
      { ...context, users: createCalendarUsageFinder(context) },
      calendarMethods,
    ),
    ...serve('ConnectionService', connections, connectionMethods),
    ...serve('NotificationService', context, ruleMethods),
  }
}
