// Binds all methods on schedules to one context.

import { LimitView } from '#engine/dispatch/scopes/limit-view'
import { createTimeSources } from '#engine/leader/schedules/schedule-times'
import { forecastMethods } from '../forecast/forecast-service.ts'
import type { ServiceContext } from '../request/context.ts'
import { type Handlers, serve } from '../request/methods.ts'
import { bulkScheduleMethods } from './bulk-schedules.ts'
import { matchingTimeMethods } from './matching-times.ts'
import { occurrenceMethods } from './occurrences.ts'
import { scheduleActionMethods } from './schedule-actions.ts'
import { backfillMethods } from './schedule-backfill.ts'
import { scheduleBatchMethods } from './schedule-batch.ts'
import { scheduleCacheOf } from './schedule-cache.ts'
import { explainMethods } from './schedule-explain.ts'
import { scheduleReadMethods } from './schedule-reads.ts'
import { scheduleWriteMethods } from './schedule-service.ts'

export function scheduleService(node: ServiceContext, { keepsCompleted = false } = {}): Handlers {
  const sources = createTimeSources(() => node.view, node.random)
  const context = { ...node, sources, cache: scheduleCacheOf(node), keepsCompleted }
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
