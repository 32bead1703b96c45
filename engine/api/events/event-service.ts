// Implements EventService, which serves events as a resumable stream (event-watch.ts) and in pages
// (event-list.ts).

import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { eventTypes } from '#engine/shard/event-log'
import type { MessageOutputs } from '#proto'
import type { CallContext } from '../request/context.ts'
import { checkPaging } from '../request/paging.ts'
import { checkNamespaceOrAll } from '../service/checks.ts'
import { tooManyStreams } from '../service/errors.ts'
import { parseTaskFilter } from '../tasks/reads/filter-input.ts'
import { listEvents } from './event-list.ts'
import { type EventContext, eventSources, readEvents } from './event-source.ts'
import { eventLimits, EventWatch, type WatchCall } from './event-watch.ts'
import { readToken, compileEventFilter, writeToken } from './event-wire.ts'

/** Only the metadata group records these events. */
const clusterTypes = /^EVENT_TYPE_(?:CLUSTER|NODE|CLOCK|LEADER|BACKUP)_/

export class EventService {
  private readonly context: EventContext
  private watchers = 0

  constructor(context: EventContext) {
    this.context = context
  }

  /** Sends events until the caller disconnects. */
  async watch(call: WatchCall): Promise<void> {
    const v = new Violations()
    const { request } = call
    const namespace = checkNamespaceOrAll(v, request.namespace)
    const filter = parseTaskFilter({ v, field: 'task_filter' }, request.taskFilter)
    if (filter.includesDescendants) {
      v.add('task_filter.include_descendants', 'is not for events; filter by a label of the tasks')
    }
    if (filter.payload) v.add('task_filter.payload', 'is not for events; list the tasks instead')
    if (filter.retryingKinds) {
      v.add('task_filter.retrying_kinds', 'is not for events; list the tasks instead')
    }
    if (filter.awaitedSignal) {
      v.add('task_filter.awaited_signal', 'is not for events; list the tasks instead')
    }
    checkTypes(v, request.types)
    const positions = readToken(v, 'resume_token', request.resumeToken)
    v.check()
    if (this.watchers >= eventLimits.watchersMax) throw tooManyStreams('watchersMax')
    const { types, includeTask } = request
    const permitted = {
      ...filter,
      ...(call.isRedacted && filter.errorContains && { searchesRedacted: true }),
    }
    const wanted = compileEventFilter({ namespace, types, filter: permitted, includeTask })
    this.watchers += 1
    try {
      await new EventWatch(this.context, call, wanted).run(positions)
    } finally {
      this.watchers -= 1
    }
  }

  async list(
    request: MessageOutputs['ListEventsRequest'],
    call: CallContext,
  ): Promise<Output<'ListEventsResponse'>> {
    const v = new Violations()
    const namespace = checkNamespaceOrAll(v, request.namespace)
    const { pageSize } = checkPaging(v, request)
    checkTypes(v, request.types)
    const positions = readToken(v, 'page_token', request.pageToken)
    v.check()
    const { types, taskId, scheduleId, time } = request
    const wanted = compileEventFilter({ namespace, types, filter: {}, taskId, scheduleId, time })
    const deadlineMs = this.context.clock.monotonicMs() + call.timeoutMs
    // A busy shard's scan would end the page before it has reached a rare event of the cluster.
    const isOfCluster = types.length > 0 && types.every((type) => clusterTypes.test(type))
    const shards = eventSources(this.context).filter((shard) => shard === 0 || !isOfCluster)
    const { events, next } = await listEvents(
      (shard, query) => readEvents(this.context, shard, query, deadlineMs),
      { shards, from: positions, wanted, pageSize },
    )
    return { events, nextPageToken: next === undefined ? '' : writeToken(next) }
  }
}

/** Rejects event types that this version never emits, since a watcher would wait forever. */
function checkTypes(v: Violations, types: readonly string[]): void {
  for (const [i, type] of types.entries()) {
    const name = type.replace('EVENT_TYPE_', '')
    if (eventTypes.some((known) => known === name)) continue
    v.add(
      `types[${i}]`,
      `${name} is not emitted by this version; it emits ${eventTypes.join(', ')}`,
    )
  }
}
