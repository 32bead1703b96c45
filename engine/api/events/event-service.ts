// EventService: what happens, as a stream that can be taken up again, and as a list.
// Owns: requests, the number of streams.  Does not: send a stream (event-watch.ts), join what the
// shards keep to pages (event-list.ts), keep events (shard/event-log.ts).

import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { eventTypes } from '#engine/shard/event-log'
import type { MessageOutputs } from '#proto'
import { checkPaging } from '../request/paging.ts'
import type { CallContext } from '../request/status.ts'
import { checkNamespace } from '../request/validate.ts'
import { filterOf } from '../tasks/filter-input.ts'
import { listEvents } from './event-list.ts'
import { askEvents, type EventContext, eventSources } from './event-source.ts'
import { eventLimits, EventWatch, type WatchCall } from './event-watch.ts'
import { readToken, wantedOf, writeToken } from './event-wire.ts'

export class EventService {
  private readonly context: EventContext
  private watchers = 0

  constructor(context: EventContext) {
    this.context = context
  }

  /** Sends events until the caller hangs up. Rejects with what ended it otherwise. */
  async watch(call: WatchCall): Promise<void> {
    const v = new Violations()
    const { request } = call
    const namespace =
      request.namespace === '-' ? '-' : checkNamespace(v, 'namespace', request.namespace)
    const filter = filterOf({ v, field: 'task_filter' }, request.taskFilter)
    checkTypes(v, request.types)
    const positions = readToken(v, 'resume_token', request.resumeToken)
    v.check()
    if (this.watchers >= eventLimits.watchersMax) {
      throw new SchedulerError('OVERLOADED', 'this node serves as many streams as it may', {
        metadata: { limit: 'watchersMax' },
        retryAfterMs: 1_000,
      })
    }
    const { types, includeTask } = request
    const wanted = wantedOf({ namespace, types, filter, includeTask })
    this.watchers += 1
    try {
      await new EventWatch(this.context, call, wanted).run(positions)
    } finally {
      this.watchers -= 1
    }
  }

  /** What is kept, the newest first. */
  async list(request: MessageOutputs['ListEventsRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const namespace =
      request.namespace === '-' ? '-' : checkNamespace(v, 'namespace', request.namespace)
    const { pageSize } = checkPaging(v, request)
    checkTypes(v, request.types)
    const positions = readToken(v, 'page_token', request.pageToken)
    v.check()
    const { types, taskId, scheduleId, time } = request
    const wanted = wantedOf({ namespace, types, filter: {}, taskId, scheduleId, time })
    const deadlineMs = this.context.clock.monotonicMs() + call.timeoutMs
    const shards = eventSources(this.context)
    const { events, next } = await listEvents(
      (shard, asked) => askEvents(this.context, shard, asked, deadlineMs),
      { shards, from: positions, wanted, pageSize },
    )
    return { events, nextPageToken: next === undefined ? '' : writeToken(next) }
  }
}

/** Whoever waits for what this version never tells would wait for ever. */
function checkTypes(v: Violations, types: readonly string[]): void {
  for (const [i, type] of types.entries()) {
    const name = type.replace('EVENT_TYPE_', '')
    if (eventTypes.some((known) => known === name)) continue
    v.add(`types[${i}]`, `${name} is not told by this version; told are ${eventTypes.join(', ')}`)
  }
}
