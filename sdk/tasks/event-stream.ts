// The event watch: one stream that resumes on another node after a failure.
//   CLIENT-15. A reconnect resumes after the last yielded batch: no event is skipped, and an event
//       repeats only if its message did not arrive whole.

import type {
  Event__Output,
  WatchEventsRequest,
  WatchEventsResponse__Output,
} from '../../proto/index.ts'
import type { EventBatch, SchedulerEvent, WatchOptions } from '../calls/client-types.ts'
import type { Cluster } from '../calls/cluster.ts'
import { SchedulerError } from '../base/errors.ts'
import { attemptOf, taskOf } from '../generated/from-wire.ts'
import { methodOf } from '../calls/methods.ts'
import type { ClientSettings } from '../calls/options.ts'
import { type Budget, pause, Retries } from '../calls/call-retry-state.ts'
import { dateOf, optionalName, shortName } from '../base/wire-values.ts'

/**
 * A stream that is silent for this long is considered broken. The server sends a heartbeat every 10
 * seconds.
 */
const silentMs = 30_000

export async function* watchEvents(
  cluster: Cluster,
  { namespace, retry }: ClientSettings,
  options: WatchOptions,
): AsyncGenerator<EventBatch, void, undefined> {
  const { types = [], queues = [], labelSelector = '', includeTask = false } = options
  const request: WatchEventsRequest = {
    namespace: options.namespace ?? namespace,
    types: types.map((type) => `EVENT_TYPE_${type}` as 'EVENT_TYPE_UNSPECIFIED'),
    taskFilter: { queues: [...queues], labelSelector },
    includeTask,
    resumeToken: options.resumeToken ?? '',
  }
  const method = methodOf('WatchEvents')
  const signal = options.signal ?? new AbortController().signal
  // A watch has no deadline; each outage gets a fresh retry count.
  const budget: Budget = { endsMs: Number.POSITIVE_INFINITY, signal, requestId: '' }
  let retries = new Retries(retry, true)
  for (;;) {
    const connection = cluster.anyNode()
    try {
      for await (const answer of connection.stream(method, request, { silentMs, signal })) {
        const { events, resumeToken } = answer as WatchEventsResponse__Output
        connection.markResponsive()
        retries = new Retries(retry, true)
        yield { events: events.map(toSchedulerEvent), resumeToken }
        request.resumeToken = resumeToken
      }
      // A watch has no end. Count this as a failure, so that the next try waits like any other.
      const ended = { code: 14, details: 'the stream ended' }
      throw connection.toSchedulerError(ended, { endpoint: connection.address })
    } catch (error) {
      if (cluster.isClosed && !signal.aborted) return
      const isNew =
        error instanceof SchedulerError && cluster.learnFromFailure(error, connection, 0)
      const after = retries.recordFailure(error, budget, isNew)
      if (typeof after !== 'number') throw after
      await pause(after, budget, false)
    }
  }
}

function toSchedulerEvent(wire: Event__Output): SchedulerEvent {
  return {
    eventId: wire.eventId,
    type: shortName('EVENT_TYPE_', wire.type),
    at: dateOf(wire.time),
    namespace: wire.namespace,
    message: wire.message,
    taskId: wire.taskId,
    scheduleId: wire.scheduleId,
    queueId: wire.queueId,
    shard: wire.shard,
    taskState: optionalName('TASK_STATE_', wire.taskState),
    attempt: wire.attempt === null ? undefined : attemptOf(wire.attempt),
    task: wire.task === null ? undefined : taskOf(wire.task),
  }
}
