// Tests SDK workers over real streams to two gateways of one shard. A failure means that stopping a
// node loses its workers' attempts, or that a draining worker receives more tasks.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { Server, ServerCredentials } from '@grpc/grpc-js'
import { createPrng } from '#base/prng'
import { Router } from '#engine/cluster/router'
import { soloRaftGroup, soloNode, until } from '#engine/testing/solo-raft-group'
import { createWork, type SoloMatcher, startSoloMatcher } from '#engine/testing/solo-matcher'
import { serviceDefinition } from '#proto'
import { Worker, type WorkerContext } from '#sdk'
import { serverStream } from '#engine/api/request/status'
import { WorkerGateway } from './gateway.ts'
import { type PollCall, PollStream } from './poll-stream.ts'

interface Endpoint {
  readonly gateway: WorkerGateway
  readonly address: string
}

async function openEndpoint(t: TestContext, { clock, local }: SoloMatcher): Promise<Endpoint> {
  const router = new Router({
    self: soloNode,
    clock,
    shards: new Map([[soloRaftGroup, local]]),
    replicasOf: () => [soloNode],
    remote: () => Promise.reject(new Error('there is no other node')),
  })
  const random = createPrng(1).range
  const gateway = new WorkerGateway({
    nodeId: soloNode,
    router,
    random,
    clock,
    shardCount: () => 1,
  })
  const server = new Server()
  const poll = serverStream(
    (call, demand) => new PollStream(gateway, call as unknown as PollCall, demand).run(),
    assert.fail,
  )
  server.addService(serviceDefinition('WorkerService'), { PollTasks: poll } as never)
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    )
  })
  t.after(() => {
    gateway.close()
    server.forceShutdown()
  })
  return { gateway, address: `127.0.0.1:${port}` }
}

interface Fixture {
  readonly shard: SoloMatcher
  readonly servers: readonly [Endpoint, Endpoint]
  readonly worker: Worker
  readonly contexts: WorkerContext[]
  readonly end: (result: string) => void
}

/** Starts two servers and a worker with two slots. The test decides when the handlers return. */
async function start(t: TestContext): Promise<Fixture> {
  const shard = await startSoloMatcher(t)
  const servers = [await openEndpoint(t, shard), await openEndpoint(t, shard)] as const
  const { promise, resolve: end } = Promise.withResolvers<string>()
  const contexts: WorkerContext[] = []
  const worker = new Worker({
    endpoints: servers.map(({ address }) => address),
    concurrency: 2,
    handlers: {
      '*': (_, context) => {
        contexts.push(context)
        return promise
      },
    },
  })
  t.after(() => worker.stop({ deadlineMs: 0 }))
  await worker.start()
  return { shard, servers, worker, contexts, end }
}

const hasWorker = ({ gateway }: Endpoint): boolean => gateway.workers.size === 1

test('a node stops: its workers go on at another one, with what they hold', async (t) => {
  const { shard, servers, contexts, end } = await start(t)
  const [first, second] = hasWorker(servers[0]) ? servers : [servers[1], servers[0]]
  await createWork(shard, 'a')
  await until(() => contexts.length === 1)
  first.gateway.stop(5_000)
  await until(() => hasWorker(second) && !hasWorker(first))
  await createWork(shard, 'b')
  await until(() => contexts.length === 2)
  end('done')
  const stateOf = (id: string): unknown => shard.replica.machine.readTask(`default/${id}`)?.state
  await until(() => stateOf('a') === 'COMPLETED' && stateOf('b') === 'COMPLETED')
  const task = shard.replica.machine.readTask('default/a')
  assert.deepEqual([task?.attemptCount, contexts[0]?.signal.aborted], [1, false])
})

test('a worker that drains gets nothing more, and ends what it has', async (t) => {
  const { shard, servers, worker, contexts, end } = await start(t)
  await createWork(shard, 'a')
  await until(() => contexts.length === 1)
  const stopped = worker.stop()
  const [connected] = servers.flatMap(({ gateway }) => [...gateway.workers.values()])
  await until(() => connected?.isDraining === true)
  await createWork(shard, 'b')
  end('done')
  await stopped
  const { machine } = shard.replica
  assert.equal(machine.readTask('default/a')?.state, 'COMPLETED')
  assert.deepEqual([machine.readTask('default/b')?.attemptCount, contexts.length], [0, 1])
})
