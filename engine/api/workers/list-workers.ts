// Implements ListWorkers, which lists the workers that are connected to or polling any node. The
// workers of a node that does not respond are left out.

import type { NodeId } from '#base/brand'
import { labelsMatch, parseSelector } from '#engine/kernel/label-selector'
import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { joinKey } from '#machine'
import type { ApiNode } from '../cluster/api-node.ts'
import type { Methods } from '../request/methods.ts'
import { checkPaging } from '../request/paging.ts'
import { paginateMessages } from '../request/resource-calls.ts'
import { checkNamespaceOrAll } from '../service/checks.ts'
import type { WorkerInfo } from './worker-info.ts'

/** A worker's status. It is sent between nodes, so its properties must not be renamed. */
export interface ListedWorker
  extends Omit<WorkerInfo, 'sessionId' | 'ttlMs' | 'reportsStops' | 'reportsTimeouts'> {
  readonly credits: number
  readonly inFlightCount: number
  readonly seenAtMs: number
  readonly nodeId: number
  readonly draining: boolean
  readonly overdueCount?: number
  readonly polls?: boolean
  /** The further queues in which it runs its jobs (JOB-6). */
  readonly adoptedQueues?: readonly string[]
}

export async function listAllWorkers(
  node: Pick<ApiNode, 'nodeIds' | 'cluster'>,
): Promise<ListedWorker[]> {
  const answers = node.nodeIds().map((id) => node.cluster.tryCall(id, 'workers', {}))
  return (await Promise.all(answers)).flatMap((answer) => answer?.workers ?? []) as ListedWorker[]
}

/** The list of a node that stands aside may be this old in a queue's statistics. */
const listAgeMsMax = 5_000

/** Returns a `listAllWorkers` for frequent calls, which must not wait for a sick node each time. */
export function createQuickWorkerList(
  node: Pick<ApiNode, 'nodeIds' | 'cluster' | 'peers' | 'clock'>,
): () => Promise<ListedWorker[]> {
  const latest = new Map<NodeId, { atMs: number; workers: readonly object[] }>()
  const fetchList = async (id: NodeId): Promise<readonly object[]> => {
    const { workers = [] } = (await node.cluster.tryCall(id, 'workers', {})) ?? {}
    latest.set(id, { atMs: node.clock.monotonicMs(), workers })
    return workers
  }
  const readList = async (id: NodeId): Promise<readonly object[]> => {
    const [known, fetching] = [latest.get(id), fetchList(id)]
    const isRecent = known !== undefined && node.clock.monotonicMs() - known.atMs < listAgeMsMax
    return isRecent && node.peers.isAside(id) ? known.workers : await fetching
  }
  return async () => (await Promise.all(node.nodeIds().map(readList))).flat() as ListedWorker[]
}

export const workerListMethods: Methods<'WorkerService', ApiNode> = {
  async ListWorkers(node, request) {
    const v = new Violations()
    const namespace = checkNamespaceOrAll(v, request.namespace)
    const paging = checkPaging(v, request)
    const selector = parseSelector(v, 'label_selector', request.labelSelector)
    v.check()
    const { queues } = request
    const found = (await listAllWorkers(node))
      .filter((worker) => namespace === '-' || worker.namespace === namespace)
      .filter((worker) => queues.length === 0 || worker.queues.some((one) => queues.includes(one)))
      .filter(({ labels }) => labelsMatch(selector, labels))
    const page = paginateMessages(
      found,
      paging,
      (one) => `${joinKey(one.namespace, one.workerId)}/${one.nodeId}`,
      { message: 'Worker', toWire },
    )
    return { workers: page.items, nextPageToken: page.nextPageToken }
  },
}

function toWire({ connectedAtMs, seenAtMs, ...worker }: ListedWorker): Output<'Worker'> {
  const { overdueCount = 0, polls = false } = worker
  return {
    ...worker,
    overdueCount,
    polls,
    connectTime: toTimestamp(connectedAtMs),
    lastSeenTime: toTimestamp(seenAtMs),
  }
}
