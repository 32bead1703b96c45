// Implements ListReceivers. A receiver is a webhook host or a broker connection. The list combines
// the shard leaders' delivery statistics with the stored disabled URLs and host limits.

import { compareText } from '#base/order'
import { targetCodec } from '#engine/catalog/disabled-targets'
import { Violations } from '#engine/kernel/violations'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import {
  joinReceivers,
  emptyReceiverStats,
  receiverLimits,
  type ReceiverStats,
} from '#engine/dispatch/admissions/receiver-stats'
import { keyPrefix } from '#machine'
import { apiCodec, type MessageOutputs } from '#proto'
import type { Methods } from '#engine/api/request/methods'
import { checkPaging } from '#engine/api/request/paging'
import { paginateMessages, refresh } from '#engine/api/request/resource-calls'
import { onEveryShard } from '#engine/api/request/shard-calls'
import { checkNamespace } from '#engine/api/request/validate'

type ReceiverState = MessageOutputs['Receiver']['state']

export const receiverMethods: Methods<'TargetService'> = {
  async ListReceivers(context, request, call) {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const paging = checkPaging(v, request)
    v.check()
    await refresh(context, call)
    const answers = await onEveryShard(context, call, (shard, deadlineMs) =>
      context.router.call(shard, 'receivers', { namespace }, deadlineMs),
    )
    const { table } = context.store
    const limits = new Map(
      table
        .list('hostLimit', keyPrefix(namespace))
        .map(({ value }) => apiCodec('HostLimit').decode(value))
        .map((one) => [one.host, one]),
    )
    const disabled = Map.groupBy(
      table.list('disabledTarget', keyPrefix(namespace)),
      ({ value }) => URL.parse(targetCodec.decode(value).url)?.origin ?? '',
    )
    const configured = [...limits.keys(), ...disabled.keys()].map(emptyReceiverStats)
    const all = joinReceivers([...answers.flatMap(({ receivers }) => receivers), ...configured])
    all.sort((a, b) => compareText(a.host, b.host))
    const page = paginateMessages(all, paging, ({ host }) => host, {
      message: 'Receiver',
      toWire: (stats) => ({
        namespace,
        ...receiverToWire(stats, disabled.get(stats.host)?.length ?? 0),
        limit: limits.get(stats.host)?.limit ?? null,
        connections: limits.get(stats.host)?.connections ?? null,
      }),
    })
    const window = toDuration(receiverLimits.windowMs)
    return { receivers: page.items, nextPageToken: page.nextPageToken, window }
  },
}

function receiverToWire(
  stats: ReceiverStats,
  disabledCount: number,
): Omit<Output<'Receiver'>, 'namespace' | 'limit' | 'connections'> {
  const { host } = stats
  return {
    host,
    target: URL.parse(host)?.host ?? host.replace('connection ', ''),
    state: classifyReceiver(stats, disabledCount),
    attemptCount: String(stats.attemptCount),
    failureCount: String(stats.failureCount),
    waitingCount: String(stats.waitingCount),
    lastSuccessTime: toTimestamp(stats.lastSuccessMs),
    lastFailureTime: toTimestamp(stats.lastFailureMs),
    lastError: stats.lastError,
    openTime: toTimestamp(stats.openSinceMs),
    nextProbeTime: toTimestamp(stats.nextProbeMs),
    disabledCount,
    allowedConnections: stats.connectionsMax ?? 0,
  }
}

export function classifyReceiver(stats: ReceiverStats, disabledCount: number): ReceiverState {
  const { reason, attemptCount, failureCount } = stats
  if (reason === 'SILENT') return 'RECEIVER_STATE_CIRCUIT_OPEN'
  if (reason === 'THROTTLED') return 'RECEIVER_STATE_THROTTLED'
  if (disabledCount > 0) return 'RECEIVER_STATE_DISABLED'
  if (attemptCount === 0) return 'RECEIVER_STATE_IDLE'
  const isFailing = 2 * failureCount >= attemptCount && stats.lastFailureMs > stats.lastSuccessMs
  return isFailing ? 'RECEIVER_STATE_FAILING' : 'RECEIVER_STATE_OK'
}
