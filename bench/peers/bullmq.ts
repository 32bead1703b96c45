// The benchmark adapter for BullMQ, on a single Redis server or on one with two replicas. It uses
// the best documented settings for this workload.

import { startRedis } from '../../test-cluster/rig/servers/redis.ts'
import type { ServerProcess } from '../../test-cluster/rig/servers/server-process.ts'
import { buildOrder } from '../realistic/customers.ts'
import { payload } from '../registration.ts'
import { dailyAt, type DueTask, runSuffix } from '../subject.ts'
import { peerPackage } from './peer-packages.ts'
import type { Deliver, Peer, PeerClient } from './peer.ts'
import { connectRedis, startPrimary, startReplica } from './redis-replicas.ts'

interface JobData extends DueTask {
  readonly payload: string
}

interface JobOptions {
  readonly jobId: string
  readonly delay: number
  readonly removeOnComplete: boolean
}

interface Queue {
  add(name: string, data: JobData, options: JobOptions): Promise<unknown>
  addBulk(jobs: readonly { name: string; data: JobData; opts: JobOptions }[]): Promise<unknown>
  upsertJobScheduler(id: string, repeat: object, template: object): Promise<unknown>
  remove(id: string): Promise<unknown>
  getJobCounts(...types: string[]): Promise<Record<string, number>>
  getRanges(types: readonly string[], start: number, end: number): Promise<string[]>
  close(): Promise<void>
}

interface BullMq {
  readonly Queue: new (name: string, options: object) => Queue
  readonly Worker: new (
    name: string,
    process: (job: { readonly data: JobData; readonly attemptsMade: number }) => Promise<void>,
    options: object,
  ) => { waitUntilReady(): Promise<unknown> }
}

const queueName = 'bench'
const concurrencyDefault = 200
const pageSize = 10_000

export function bullMq(fsync: 'always' | 'everysec'): Peer {
  return {
    id: `bullmq-${fsync}`,
    name: `BullMQ, Redis fsync ${fsync}`,
    durability: fsync === 'always' ? 'D2' : 'D1',
    workers: 2,
    startServer: (): Promise<ServerProcess> => startRedis(['--appendfsync', fsync]),
    connect,
    work,
  }
}

/** Callers wait for one of the two replicas. Workers do not: BullMQ has no option for that. */
export const replicatedBullMq: Peer = {
  ...bullMq('always'),
  id: 'bullmq-replicas',
  name: 'BullMQ, Redis with 2 replicas',
  durability: 'D3',
  startServer: startPrimary,
  startReplica,
  connect: (port) => connect(port, true),
}

async function connect(port: number, hasReplicas = false): Promise<PeerClient> {
  const { Queue } = await peerPackage<BullMq>('bullmq')
  const { redis: connection, kept } = await connectRedis(port, hasReplicas)
  const queue = new Queue(queueName, { connection })
  return {
    addMany: async (tasks) => {
      await kept(queue.addBulk(tasks.map((task) => ({ name: 'call', ...toJob(task) }))))
    },
    add: async (task) => {
      const { data, opts } = toJob(task)
      await kept(queue.add('call', data, opts))
      return task.taskId
    },
    addDaily: (schedule) => {
      const { taskId, at } = schedule
      const { data } = toJob({ ...schedule, taskId: taskId + runSuffix(at) })
      const template = {
        name: 'call',
        data,
        opts: { removeOnComplete: true, ...chooseRetries(schedule) },
      }
      return kept(queue.upsertJobScheduler(taskId, { pattern: dailyAt(at), tz: 'UTC' }, template))
    },
    cancel: (id) => kept(queue.remove(id)),
    openCount: async () => {
      const counts = await queue.getJobCounts('waiting', 'active', 'prioritized')
      return Object.values(counts).reduce((sum, count) => sum + count, 0)
    },
    waitingIds: async function* () {
      for (let from = 0; ; from += pageSize) {
        const ids = await queue.getRanges(['delayed'], from, from + pageSize - 1)
        yield* ids
        if (ids.length < pageSize) return
      }
    },
    close: () => queue.close().finally(() => connection.disconnect()),
  }
}

/**
 * Converts a task to a job. BullMQ takes a delay instead of a due time. Finished jobs are removed
 * at once, which is its cheapest setting.
 */
function toJob(task: DueTask): { data: JobData; opts: JobOptions } {
  return {
    data: { ...task, payload: task.customer === undefined ? payload.toString() : buildOrder(task) },
    opts: {
      jobId: task.taskId,
      delay: Math.max(0, task.at - Date.now()),
      removeOnComplete: true,
      ...chooseRetries(task),
    },
  }
}

/** Only customers' hosts fail, so other jobs need not carry a policy. */
function chooseRetries({ url = '' }: DueTask): object {
  if (!url.startsWith('https:')) return {}
  return { attempts: 10, backoff: { type: 'exponential', delay: 1_000 } }
}

async function work(
  port: number,
  deliver: Deliver,
  concurrency = concurrencyDefault,
): Promise<void> {
  const { Worker } = await peerPackage<BullMq>('bullmq')
  const worker = new Worker(
    queueName,
    (job) => deliver(job.data, job.data.payload, job.attemptsMade + 1),
    {
      connection: { host: '127.0.0.1', port },
      concurrency,
    },
  )
  await worker.waitUntilReady()
}
