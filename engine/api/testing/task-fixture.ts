// The task methods for tests, over a real router and one real shard. The namespace `other` and the
// queue `q` exist.

import type { TestContext } from 'node:test'
import { defined } from '#base/assert'
import type { NodeId } from '#base/brand'
import { createPrng } from '#base/prng'
import { ResourceView } from '#engine/catalog/resource-view'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { Router } from '#engine/cluster/router'
import { type SoloShard, startSoloShard } from '#engine/testing/solo-shard'
import { apiCodec, type MessageName } from '#proto'
import { taskService } from '#engine/server/task-handlers'

export interface TaskFixture {
  readonly shard: SoloShard
  readonly router: Router
  /** Calls a method by its name, with the request as the server would decode it. */
  readonly rpc: (method: string, request: object) => Promise<object>
}

export async function startTaskFixture(t: TestContext): Promise<TaskFixture> {
  const shard = await startSoloShard(t)
  const { clock, local } = shard
  const router = new Router({
    self: 1 as NodeId,
    clock,
    shards: new Map([[local.group, local]]),
    replicasOf: () => [],
    remote: () => Promise.reject(new Error('there is no other node')),
  })
  const store = new SoloTable()
  const value = new Uint8Array(0)
  const other = { kind: 'namespace', key: 'other', expected: 'absent', value } as const
  const queue = { kind: 'queue', key: 'default/q', expected: 'absent', value } as const
  store.table.apply({ changes: [other, queue], requestHash: 0, atMs: 1 })
  const view = new ResourceView(store)
  const random = createPrng(1).range
  const context = { store, view, clock, random, router, shardCount: () => 1 }
  const handlers = taskService({ ...context, workers: async () => [] })
  const rpc = (method: string, request: object): Promise<object> => {
    const handler = handlers[`TaskService/${method}`] ?? handlers[`QueueService/${method}`]
    const codec = apiCodec(`${method}Request` as MessageName)
    const decoded = codec.decode(codec.encode(request))
    return defined(handler, method)(decoded as never, { timeoutMs: 5_000 })
  }
  return { shard, router, rpc }
}
