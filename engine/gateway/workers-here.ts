// Lists the workers that stream from or poll this node's gateway. ListWorkers asks every node for
// that.

import type { WorkerGateway } from './gateway.ts'
import type { ListedWorker } from '#engine/api/workers/list-workers'

export function workersHere({
  workers,
  pollers,
  options: { nodeId, adopted },
}: WorkerGateway): ListedWorker[] {
  const connected = [...workers.values()].map((worker) => {
    const { info, credits, leases, lastMessageWallMs, isDraining, overdueCount } = worker
    const { namespace, workerId, queues, handlers, capacity, labels } = info
    const { clientVersion, address, connectedAtMs } = info
    const listed = { namespace, workerId, queues, handlers, capacity, labels, clientVersion }
    const state = { inFlightCount: leases.size, seenAtMs: lastMessageWallMs, draining: isDraining }
    return { ...listed, ...state, address, connectedAtMs, credits, overdueCount, nodeId }
  })
  const unknown = { capacity: 0, credits: 0, clientVersion: '', draining: false }
  const polling = pollers.list().map((poller) => ({ ...unknown, ...poller, polls: true, nodeId }))
  return [...connected, ...polling].map((worker) => {
    const adoptedQueues = adopted?.listInterests(worker).map(({ queue }) => queue) ?? []
    return adoptedQueues.length === 0 ? worker : { ...worker, adoptedQueues }
  })
}
