// BullMQ on one Redis.
// Owns: its best documented settings for this work.  Does not: measure.

import { startRedis } from '../../test-cluster/servers/redis.ts'
import type { ServerProcess } from '../../test-cluster/servers/server-process.ts'
import { payload } from '../registration.ts'
import type { DueTask } from '../subject.ts'
import { peerPackage } from './peer-packages.ts'
import type { Deliver, Peer, PeerClient } from './peer.ts'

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
  remove(id: string): Promise<unknown>
  getJobCounts(...types: string[]): Promise<Record<string, number>>
  getRanges(types: readonly string[], start: number, end: number): Promise<string[]>
  close(): Promise<void>
}

interface BullMq {
  readonly Queue: new (name: string, options: object) => Queue
  readonly Worker: new (
    name: string,
    process: (job: { readonly data: JobData }) => Promise<void>,
    options: object,
  ) => { waitUntilReady(): Promise<unknown> }
}

const queueName = 'bench'
const concurrency = 200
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

async function connect(port: number): Promise<PeerClient> {
  const { Queue } = await peerPackage<BullMq>('bullmq')
  const queue = new Queue(queueName, { connection: { host: '127.0.0.1', port } })
  return {
    addMany: async (tasks) => {
      await queue.addBulk(tasks.map((task) => ({ name: 'call', ...jobOf(task) })))
    },
    add: async (task) => {
      const { data, opts } = jobOf(task)
      await queue.add('call', data, opts)
      return task.taskId
    },
    cancel: async (id) => void (await queue.remove(id)),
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
    close: () => queue.close(),
  }
}

/** A delay is what it takes; finished jobs are removed at once, which is the least work. */
function jobOf(task: DueTask): { data: JobData; opts: JobOptions } {
  return {
    data: { ...task, payload: payload.toString() },
    opts: {
      jobId: task.taskId,
      delay: Math.max(0, task.at - Date.now()),
      removeOnComplete: true,
    },
  }
}

async function work(port: number, deliver: Deliver): Promise<void> {
  const { Worker } = await peerPackage<BullMq>('bullmq')
  const worker = new Worker(queueName, async ({ data }) => await deliver(data, data.payload), {
    connection: { host: '127.0.0.1', port },
    concurrency,
  })
  await worker.waitUntilReady()
}
