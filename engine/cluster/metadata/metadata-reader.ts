// What the directory has written down beside the resources, read on this node.
// Owns: how fresh it is.  Does not: keep it (shard/event-log.ts, audit-log.ts).

import type { Clock } from '#base/clock'
import type { EventsAnswer } from '#engine/scheduler/local-shard'
import { type EventsRequest, readEvents } from '#engine/shard/read-events'
import type { AuditLog } from './audit-log.ts'
import type { MetadataGroup } from './metadata-group.ts'

export class MetadataReader {
  private readonly part: () => Pick<MetadataGroup, 'directory' | 'door'>
  private readonly clock: Clock

  constructor(part: () => Pick<MetadataGroup, 'directory' | 'door'>, clock: Clock) {
    this.part = part
    this.clock = clock
  }

  /** Every node has the directory: who follows it goes on here, whoever leads. */
  async events(request: EventsRequest, timeoutMs: number): Promise<EventsAnswer> {
    const { directory, door } = this.part()
    if (request.backwards || request.after === undefined) await door.refresh(timeoutMs)
    const found = await readEvents(directory.events, this.clock, request)
    const tasks = found.events.map(() => undefined)
    return { ...found, tasks, schedules: [], clockMs: this.clock.wallMs() }
  }

  /** `timeoutMs` undefined: as this node knows it. */
  async audits(
    query: Parameters<AuditLog['list']>[0],
    timeoutMs: number | undefined,
  ): ReturnType<AuditLog['list']> {
    const { directory, door } = this.part()
    if (timeoutMs !== undefined) await door.refresh(timeoutMs)
    return await directory.audits.list(query)
  }
}
