// Polls the cluster's status, without the details of shards. The same poll detects when the node
// that serves the dashboard stops responding.

import { apiEvents, get } from '#web/api/api'
import { type Live, useEvent, useLive } from '#web/api/live'
import type { Message } from '#web/messages'
import type { Session } from '#web/api/session'

export type Status = Message<'GetClusterStatusResponse'>

/** A node that hangs keeps its connections open, so only a timeout can detect it. */
const answerMsMax = 20_000

/** The value is empty for users who may not view the cluster. */
export function useStatus(session: Session): Live<Status> {
  const mayLook = session.mayCall('ClusterService/GetClusterStatus')
  const live = useLive(`status ${mayLook}`, 3_000, async (stop): Promise<Status> => {
    const signal = AbortSignal.any([stop, AbortSignal.timeout(answerMsMax)])
    if (!mayLook) return await get<'GetCallerResponse'>('/v1/caller', {}, signal).then(() => ({}))
    return await get<'GetClusterStatusResponse'>(
      '/v1/cluster/status',
      { omitShards: 'true' },
      signal,
    )
  })
  // Reload after every change, so that the banner appears as soon as the user pauses the cluster.
  useEvent(apiEvents, 'changed', live.reload)
  return live
}
