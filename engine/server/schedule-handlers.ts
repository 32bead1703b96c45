// Binds all methods on schedules to one context.

import { LimitView } from '#engine/dispatch/scopes/limit-view'
import { createTimeSources } from '#engine/leader/schedules/schedule-times'
import { forecastMethods } from '#engine/api/forecast/forecast-service'
import type { ServiceContext } from '#engine/api/request/context'
import { type Handlers, serve } from '#engine/api/request/methods'
import { bulkScheduleMethods } from '#engine/operations/schedules/bulk-schedules'
import { matchingTimeMethods } from '#engine/api/schedules/matching-times'
import { occurrenceMethods } from '#engine/api/schedules/occurrences'
import { scheduleActionMethods } from '#engine/api/schedules/schedule-actions'
import { backfillMethods } from '#engine/operations/schedules/schedule-backfill'
import { scheduleBatchMethods } from '#engine/api/schedules/schedule-batch'
import { scheduleCacheOf } from '#engine/api/schedules/schedule-cache'
import type { ScheduleContext } from '#engine/api/schedules/schedule-calls'
import { explainMethods } from '#engine/api/schedules/schedule-explain'
import { scheduleReadMethods } from '#engine/api/schedules/schedule-reads'
import { scheduleWriteMethods } from '#engine/api/schedules/schedule-service'

export function createScheduleContext(
  node: ServiceContext,
  keepsCompleted = false,
): ScheduleContext {
  const sources = createTimeSources(() => node.view, node.random)
  return { ...node, sources, cache: scheduleCacheOf(node), keepsCompleted }
}

export function scheduleService(node: ServiceContext, { keepsCompleted = false } = {}): Handlers {
  const context = createScheduleContext(node, keepsCompleted)
  const writes = [
    scheduleWriteMethods,
    scheduleBatchMethods,
    scheduleActionMethods,
    backfillMethods,
  ]
  const reads = [scheduleReadMethods, matchingTimeMethods, occurrenceMethods, explainMethods]
  const limits = new LimitView({ table: () => node.store.table })
  return {
    ...serve('ScheduleService', { ...node, limits }, forecastMethods),
    ...serve('ScheduleService', context, ...writes, ...reads),
    ...serve('OperationService', context, bulkScheduleMethods),
  }
}
