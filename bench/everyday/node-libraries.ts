// Connects to schedd, BullMQ and Graphile Worker as their tutorials do, with default options. The
// adapters in peers/ are tuned for webhooks instead.

import pg from 'pg'
import { application, job, SchedulerClient } from '#sdk'
import type { GraphileWorker } from '../peers/graphile-worker.ts'
import { peerPackage } from '../peers/peer-packages.ts'
import { postgresAddress } from '../peers/postgresql.ts'
import { connectRedis } from '../peers/redis-replicas.ts'
import type { Handler, JobInput, NodeLibrary } from './node-queue.ts'

export async function connectSchedd(
  endpoints: readonly string[],
  name: string,
  run: Handler,
): Promise<NodeLibrary> {
  const client = new SchedulerClient({ endpoints })
  const work = job(name, { queue: name, run })
  const app = application({ name, jobs: [work], client })
  await app.declare()
  return {
    enqueue: (input) => work.enqueue(input),
    enqueueMany: (inputs) => work.enqueueMany(inputs),
    result: async (input) => await (await work.enqueue(input)).result(),
    async startWorker(concurrency) {
      const worker = await app.start({ concurrency, log() {} })
      return () => worker.stop()
    },
    close: async () => client.close(),
  }
}

interface Connected {
  waitUntilReady(): Promise<unknown>
  close(): Promise<void>
}

interface BullJob {
  readonly data: JobInput
  waitUntilFinished(events: Connected): Promise<unknown>
}

interface BullQueue extends Connected {
  add(name: string, data: JobInput): Promise<BullJob>
  addBulk(jobs: readonly object[]): Promise<unknown>
}

interface BullMq {
  readonly Queue: new (name: string, options: object) => BullQueue
  readonly QueueEvents: new (name: string, options: object) => Connected
  readonly Worker: new (name: string, run: (job: BullJob) => unknown, options: object) => Connected
}

export async function connectBullMq(
  port: number,
  name: string,
  run: Handler,
  hasReplicas = false,
): Promise<NodeLibrary> {
  const { Queue, QueueEvents, Worker } = await peerPackage<BullMq>('bullmq')
  const connection = { host: '127.0.0.1', port }
  const { redis, kept } = await connectRedis(port, hasReplicas)
  const queue = new Queue(name, { connection: redis })
  let events: Connected | undefined
  return {
    enqueue: (input) => kept(queue.add(name, input)),
    enqueueMany: (inputs) => kept(queue.addBulk(inputs.map((data) => ({ name, data })))),
    async result(input) {
      // Listening to events would slow down the scenes that need no results.
      events ??= new QueueEvents(name, { connection, lastEventId: '0' })
      const adding = queue.add(name, input)
      await kept(adding)
      return await (await adding).waitUntilFinished(events)
    },
    async startWorker(concurrency) {
      const worker = new Worker(name, async ({ data }) => run(data), { connection, concurrency })
      await worker.waitUntilReady()
      return () => worker.close()
    },
    async close() {
      await events?.close()
      await queue.close()
      redis.disconnect()
    },
  }
}

export async function connectGraphile(
  port: number,
  name: string,
  run: Handler,
): Promise<NodeLibrary> {
  const graphile = await peerPackage<GraphileWorker>('graphile-worker')
  const logger = new graphile.Logger(() => () => {})
  // The library's own pool has the same size. But it closes in the background without an error
  // handler, so stopping the server could end this process. A failed query still rejects.
  const pgPool = new pg.Pool({ connectionString: postgresAddress(port) })
  pgPool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}))
  const options = { pgPool, logger, noHandleSignals: true }
  const utils = await graphile.makeWorkerUtils(options)
  await utils.migrate()
  return {
    enqueue: (input) => utils.addJob(name, input),
    enqueueMany: (inputs) =>
      utils.addJobs(inputs.map((payload) => ({ identifier: name, payload }))),
    async startWorker(concurrency) {
      const runner = await graphile.run({ ...options, concurrency, taskList: { [name]: run } })
      return () => runner.stop()
    },
    async close() {
      await utils.release()
      await pgPool.end()
    },
  }
}
