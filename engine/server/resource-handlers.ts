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
} from '#engine/api/calendars/calendar-service'
import { applicationDeletionMethods } from '#engine/api/config/application-deletion'
import { applicationMethods } from '#engine/api/config/application-service'
import { ConfigApply } from '#engine/api/config/config-apply'
import { configMethods } from '#engine/api/config/config-service'
import {
  type ConnectionContext,
  connectionMethods,
  createConnectionUserFinder,
} from '#engine/api/connections/connection-service'
import { namespaceMethods } from '#engine/api/namespaces/namespace-service'
import { ruleMethods } from '#engine/api/notifications/rule-service'
import { keyMethods } from '#engine/api/queues/key-service'
import { queueMethods } from '#engine/api/queues/queue-service'
import type { QueueContext } from '#engine/api/queues/queue-stats-reader'
import { type Handlers, serve } from '#engine/api/request/methods'
import { scheduleService } from './schedule-handlers.ts'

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
