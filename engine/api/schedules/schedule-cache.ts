// Gives all API methods and bulk operations of a node one cache of compiled times. Leaders have
// their own, so that listing many schedules does not evict those that are about to fire.

import type { ResourceStore } from '#engine/catalog/resource-store'
import { createTimeSources, ScheduleCache } from '#engine/leader/schedules/schedule-times'
import type { ServiceContext } from '../request/context.ts'

/** The scratch store of a dry run may have other calendars, so each store has its own cache. */
const caches = new WeakMap<ResourceStore, ScheduleCache>()

export function scheduleCacheOf(
  context: Pick<ServiceContext, 'store' | 'view' | 'random'>,
): ScheduleCache {
  const { store, view, random } = context
  const cache = caches.get(store) ?? new ScheduleCache(createTimeSources(() => view, random))
  caches.set(store, cache)
  return cache
}
