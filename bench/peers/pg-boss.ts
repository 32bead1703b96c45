// The benchmark adapter for pg-boss on one PostgreSQL server. It uses the best documented settings
// for this workload.

import { Pool } from 'pg'
import { payload } from '../registration.ts'
import type { DueTask } from '../subject.ts'
import { peerPackage } from './peer-packages.ts'
import type { Deliver, Peer, PeerClient } from './peer.ts'
import { postgresAddress, startTunedPostgres } from './postgresql.ts'

interface Job extends DueTask {
  readonly payload: string
}

interface Boss {
  start(): Promise<unknown>
  stop(options: object): Promise<void>
  on(event: 'error', listener: (error: Error) => void): void
  createQueue(name: string, options: object): Promise<void>
  insert(name: string, jobs: readonly { data: Job; startAfter: Date }[]): Promise<unknown>
  send(name: string, job: Job, options: { startAfter: Date }): Promise<string | null>
  cancel(name: string, id: string): Promise<unknown>
  work(
    name: string,
    options: object,
    handler: (jobs: readonly { readonly data: Job }[]) => Promise<void>,
  ): Promise<string>
}

interface PgBossPackage {
  readonly PgBoss: new (options: object) => Boss
}

const queueName = 'bench'
const batchSize = 200
const localConcurrency = 2
/** The shortest polling interval that pg-boss accepts. */
const pollingIntervalSeconds = 0.5

export const pgBoss: Peer = {
  id: 'pg-boss',
  name: 'pg-boss, PostgreSQL',
  durability: 'D2',
  workers: 2,
  startServer: startTunedPostgres,
  connect,
  work,
}

async function open(port: number, max: number): Promise<Boss> {
  const { PgBoss } = await peerPackage<PgBossPackage>('pg-boss')
  const boss = new PgBoss({ connectionString: postgresAddress(port), max })
  boss.on('error', (error) => console.error(`pg-boss: ${error.message}`))
  await boss.start()
  return boss
}

async function connect(port: number): Promise<PeerClient> {
  const boss = await open(port, 16)
  await boss.createQueue(queueName, { partition: true })
  const pool = new Pool({ connectionString: postgresAddress(port), max: 2 })
  const isOpen = `name = '${queueName}' AND state < 'completed'`
  return {
    addMany: async (tasks) => {
      const jobs = tasks.map((task) => ({ data: toJob(task), startAfter: new Date(task.at) }))
      await boss.insert(queueName, jobs)
    },
    add: async (task) => {
      const id = await boss.send(queueName, toJob(task), { startAfter: new Date(task.at) })
      if (id === null) throw new Error(`pg-boss did not take ${task.taskId}`)
      return id
    },
    cancel: async (id) => void (await boss.cancel(queueName, id)),
    openCount: async () => {
      const found = await pool.query<{ count: string }>(
        `SELECT count(*) AS count FROM pgboss.job WHERE ${isOpen} AND start_after <= now()`,
      )
      return Number(found.rows[0]?.count)
    },
    waitingIds: async function* () {
      const found = await pool.query<{ id: string }>(
        `SELECT data ->> 'taskId' AS id FROM pgboss.job WHERE ${isOpen} AND start_after > now()`,
      )
      for (const { id } of found.rows) yield id
    },
    close: async () => {
      await boss.stop({ graceful: false })
      await pool.end()
    },
  }
}

function toJob({ taskId, at }: DueTask): Job {
  return { taskId, at, payload: payload.toString() }
}

async function work(port: number, deliver: Deliver): Promise<void> {
  const boss = await open(port, localConcurrency + 2)
  const options = { batchSize, localConcurrency, pollingIntervalSeconds, burstWhenBatchFull: true }
  await boss.work(queueName, options, async (jobs) => {
    await Promise.all(jobs.map(({ data }) => deliver(data, data.payload)))
  })
}
