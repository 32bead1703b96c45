// Reads events from their sources. Every shard is a source, and the metadata group is source 0.

import type { RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { MetadataReader } from '#engine/cluster/metadata/metadata-reader'
import type { Router } from '#engine/cluster/router'
import type { EventsAnswer } from '#engine/leader/shard-calls'
import type { EventsRequest } from '#engine/shard/read-events'

export interface EventContext {
  readonly router: Router
  readonly clock: Clock
  readonly shardCount: () => number
  /** Reads cluster events. It is absent if there is no metadata group. */
  readonly metadata?: Pick<MetadataReader, 'events'>
}

export function eventSources({ shardCount, metadata }: EventContext): number[] {
  const shards = Array.from({ length: shardCount() }, (_, i) => i + 1)
  return metadata === undefined ? shards : [0, ...shards]
}

export async function readEvents(
  { router, clock, metadata }: EventContext,
  source: number,
  request: EventsRequest,
  deadlineMs: number,
): Promise<EventsAnswer> {
  if (source !== 0 || metadata === undefined) {
    return await router.call(source as RaftGroupId, 'events', request, deadlineMs)
  }
  return await metadata.events(request, Math.max(1, deadlineMs - clock.monotonicMs()))
}
