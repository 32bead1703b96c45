// The benchmark adapter for Graphile Worker on one PostgreSQL server. It uses the best documented
// settings for this workload.

import { Pool } from 'pg'
import { payload } from '../registration.ts'
import type { DueTask } from '../subject.ts'
import { peerPackage } from './peer-packages.ts'
import type { Deliver, Peer, PeerClient } from './peer.ts'
import { postgresAddress, startTunedPostgres } from './postgresql.ts'

interface Job extends DueTask {
  readonly payload: string
}

interface Spec {
  readonly runAt: Date
}

export interface GraphileWorker {
  makeWorkerUtils(
    this: void,
    options: object,
  ): Promise<{
    migrate(): Promise<void>
    addJob(name: string, job: object, spec?: Spec): Promise<{ readonly id: string }>
    addJobs(
      jobs: readonly ({ identifier: string; payload: object } & Partial<Spec>)[],
    ): Promise<unknown>
    completeJobs(ids: readonly string[]): Promise<unknown>
    release(): Promise<void>
  }>
  run(this: void, options: object): Promise<{ stop(): Promise<void> }>
  readonly Logger: new (factory: () => () => void) => object
}

const taskName = 'call'
/**
 * These are the settings of the authors' published benchmark, except for the poll interval below.
 */
const concurrentJobs = 24
const localQueueSize = 500
/**
 * How often a worker looks for jobs that have become due. Graphile Worker's default is two seconds.
 */
const pollInterval = 100

export const graphileWorker: Peer = {
  id: 'graphile-worker',
  name: 'Graphile Worker, PostgreSQL',
  durability: 'D2',
  workers: 2,
  startServer: startTunedPostgres,
  connect,
  work,
}

async function connect(port: number): Promise<PeerClient> {
  const { makeWorkerUtils, Logger } = await peerPackage<GraphileWorker>('graphile-worker')
  const pool = new Pool({ connectionString: postgresAddress(port), max: 16 })
  const failed = (error: Error): void => console.error(`Graphile Worker: ${error.message}`)
  pool.on('error', failed).on('connect', (connection) => void connection.on('error', failed))
  const utils = await makeWorkerUtils({ pgPool: pool, logger: new Logger(() => () => {}) })
  await utils.migrate()
  const jobs = 'graphile_worker._private_jobs'
  return {
    addMany: async (tasks) => {
      const specs = tasks.map((task) => ({
        identifier: taskName,
        payload: toJob(task),
        runAt: new Date(task.at),
      }))
      await utils.addJobs(specs)
    },
    add: async (task) => {
      const { id } = await utils.addJob(taskName, toJob(task), { runAt: new Date(task.at) })
      return id
    },
    cancel: async (id) => void (await utils.completeJobs([id])),
    openCount: async () => {
      const found = await pool.query<{ count: string }>(
        `SELECT count(*) AS count FROM ${jobs} WHERE run_at <= now()`,
      )
      return Number(found.rows[0]?.count)
    },
    waitingIds: async function* () {
      const found = await pool.query<{ id: string }>(
        `SELECT payload ->> 'taskId' AS id FROM ${jobs} WHERE run_at > now()`,
      )
      for (const { id } of found.rows) yield id
    },
    close: async () => {
      await utils.release()
      await pool.end()
    },
  }
}

function toJob({ taskId, at }: DueTask): Job {
  return { taskId, at, payload: payload.toString() }
}

async function work(port: number, deliver: Deliver): Promise<void> {
  const { run, Logger } = await peerPackage<GraphileWorker>('graphile-worker')
  await run({
    taskList: { [taskName]: async (job: Job) => await deliver(job, job.payload) },
    preset: {
      worker: {
        connectionString: postgresAddress(port),
        concurrentJobs,
        maxPoolSize: concurrentJobs + 1,
        pollInterval,
        localQueue: { size: localQueueSize, refetchDelay: { durationMs: 10 } },
        completeJobBatchDelay: 0,
        failJobBatchDelay: 0,
        logger: new Logger(() => () => {}),
      },
    },
  })
}
