// A schedule from before feature level 17 has a template whose seven days of retention may be our
// default or a user's choice. Only the choice may remove its dead letters (DEAD-1). The state
// machine can read neither the schedule's message nor its queue, so the leader tells it with the
// schedule's next step, and the machine marks the template once.

import type { ResourceView } from '#engine/catalog/resource-view'
import { durationMs } from '#engine/kernel/wire-time'
import { readOwnRetentionMs } from '#engine/shard/codec/schedule-spec'
import { hasDefaultRetention, namespaceOf, type ScheduleRecord } from '#machine'

export type RetentionView = Pick<ResourceView, 'queue' | 'namespace'>

/** Returns whether a user has set the very retention that the template holds as the default. */
export function hasUnmarkedRetention(
  { key, spec, template }: ScheduleRecord,
  view: RetentionView | undefined,
): boolean {
  if (!hasDefaultRetention(template)) return false
  const namespace = namespaceOf(key)
  const inherited =
    view?.queue(namespace, template.queue)?.message.retention?.maxAge ??
    view?.namespace(namespace)?.message.retention?.maxAge
  return (readOwnRetentionMs(spec) ?? durationMs(inherited)) === template.retentionMs
}
