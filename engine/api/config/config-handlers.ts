// The methods of ConfigService by their names.
// Owns: the table, and the services on whichever resources are given.  Does not: implement methods.

import type { ResourceStore } from '#engine/catalog/resource-store'
import { ResourceView } from '#engine/catalog/resource-view'
import type { ResourceContext } from '../request/resource-calls.ts'
import type { Handler } from '../request/status.ts'
import { resourceHandlers } from '../resource-handlers.ts'
import { scheduleHandlers } from '../schedules/schedule-handlers.ts'
import type { ServiceContext } from '../tasks/task-calls.ts'
import { TaskDefaults } from '../tasks/task-defaults.ts'
import { ConfigApply } from './config-apply.ts'
import { ConfigService } from './config-service.ts'

export function configHandlers(
  context: ServiceContext,
  resources: ResourceContext,
): Readonly<Record<string, Handler>> {
  const handlersOn = (door: ResourceStore): Readonly<Record<string, Handler>> => {
    const these = { ...resources, door, view: new ResourceView(door) }
    // On a copy of the resources nobody reads files.
    const followsCalendars = door === resources.door && context.followsCalendars === true
    const of = { ...context, defaults: new TaskDefaults(these), followsCalendars }
    return {
      ...resourceHandlers(these, of),
      ...scheduleHandlers(of, these, { heedsCompleted: true }),
    }
  }
  const config = new ConfigService(new ConfigApply({ ...resources, handlersOn }))
  return {
    'ConfigService/ExportResources': (request, call) => config.exportResources(request, call),
    'ConfigService/ApplyResources': (request, call) => config.applyResources(request, call),
  }
}
