// Reads cluster events and the audit log from the local metadata replica.

import type { Clock } from '#base/clock'
import type { EventsAnswer } from '#engine/leader/shard-calls'
import { type EventsRequest, readEvents } from '#engine/shard/read-events'
import type { AuditLog } from './audit-log.ts'
import type { MetadataGroup } from './metadata-group.ts'

export class MetadataReader {
  private readonly metadata: () => Pick<MetadataGroup, 'machine' | 'client'>
  private readonly clock: Clock

  constructor(metadata: () => Pick<MetadataGroup, 'machine' | 'client'>, clock: Clock) {
    this.metadata = metadata
    this.clock = clock
  }

  /**
   * Reads cluster events. A list or a new stream first catches up with the leader. A running stream
   * continues from the local replica, whichever node leads.
   */
  async events(request: EventsRequest, timeoutMs: number): Promise<EventsAnswer> {
    const { machine, client } = this.metadata()
    if (request.backwards || request.after === undefined) await client.refresh(timeoutMs)
    const found = await readEvents(machine.events, this.clock, request)
    const tasks = found.events.map(() => undefined)
    return { ...found, tasks, clockMs: this.clock.wallMs() }
  }

  /**
   * Lists audit records. With `timeoutMs` the read is linearizable, and without it may be stale.
   */
  async audits(
    query: Parameters<AuditLog['list']>[0],
    timeoutMs: number | undefined,
  ): ReturnType<AuditLog['list']> {
    const { machine, client } = this.metadata()
    if (timeoutMs !== undefined) await client.refresh(timeoutMs)
    return await machine.audits.list(query)
  }
}
