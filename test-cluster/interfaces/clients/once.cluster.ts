// Checks the outbox writers and the deduplication of Python and Go against PostgreSQL and a real
// node, together with the TypeScript SDK's relay and deduplication. It uses the driver commands
// `writeOutbox` and `startOnceWorker`, which test-cluster/interfaces/conformance/README.md describes.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { Pool, type PoolClient } from 'pg'
import { z } from 'zod'
import {
  application,
  createOutboxRelay,
  dedupe,
  job,
  RetryAfter,
  type SchedulerClient,
  type TaskInput,
  Worker,
} from '#sdk'
import { type DriverOptions, DriverProcess } from '../conformance/driver-process.ts'
import { postgresStore, postgresStoreSchema } from '../../../sdk/receiver/index.ts'
import { clientFor, clusterFor, within } from '#test-cluster/rig/cluster-fixture'
import { startPostgres } from '#test-cluster/rig/servers/postgresql'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { buildGoDriver, findPythonDriver } from './drivers.ts'

interface Setting {
  /** Starts a driver that is connected to the node. */
  readonly startDriver: () => Promise<DriverProcess>
  readonly databaseUrl: string
  readonly namespace: string
  readonly client: SchedulerClient
  readonly pool: Pool
}

const timeoutMs = 90_000
const url = 'http://127.0.0.1:9/'

const expected: readonly TaskInput[] = [
  {
    webhook: { url, method: 'PUT', headers: { x_one: '1' }, unsigned: true },
    payload: Buffer.from(String.raw`{"id":1234567890123456789,"text":"é\u0000%s"}`),
    contentType: 'application/json',
    // The programs pass a fraction of a millisecond, which must be rounded up.
    at: Date.UTC(new Date().getUTCFullYear() + 2, 0, 1) + 1,
    priority: 3,
    labels: { snake_case: 'kept' },
    metadata: { target: 'kept' },
    retry: {
      maxAttempts: 4,
      waitsMs: [1_000, 86_400_000],
      jitter: 0,
      rules: [{ statuses: [[500, 503]], kinds: ['HTTP_STATUS'], action: 'FAIL' }],
    },
    startDeadlineMs: 60_000,
    attemptTimeoutMs: 1_500,
    deliveryGuarantee: 'AT_LEAST_ONCE',
    retentionMs: 3_600_000,
    callbacks: [
      {
        events: ['DEAD_LETTER', 'MISSED'],
        worker: { handler: 'full:failure' },
        includePayload: true,
      },
    ],
    concurrencyKey: 'customer',
    fairness: { key: 'tenant', weight: 2 },
  },
  {
    worker: { handler: 'keyed' },
    payload: Buffer.of(0, 255),
    contentType: 'application/octet-stream',
    delayMs: 3_600_000,
    dedupe: { key: 'key', windowMs: 60_000, onConflict: 'RETURN_EXISTING' },
    jitter: { maxMs: 1_000, mode: 'RANDOM' },
  },
  { worker: { handler: 'a' }, payload: '42' },
]

test('outboxes and deduplication with PostgreSQL', { concurrency: true }, async (t) => {
  const blocking = await findPythonDriver(t, 'blocking')
  const asyncio = await findPythonDriver(t, 'asyncio')
  const go = await buildGoDriver(t, { withPostgres: true })
  const postgres = await serverFor(t, startPostgres)
  if (!blocking || !asyncio || !go || !postgres) return
  const cluster = await clusterFor(t, { nodes: 1 })
  await cluster.start()
  await using pools = new AsyncDisposableStack()
  const connect = (database: string, namespace: string): Omit<Setting, 'startDriver'> => {
    const databaseUrl = `postgres://postgres@127.0.0.1:${postgres.port}/${database}?sslmode=disable`
    const pool = pools.adopt(new Pool({ connectionString: databaseUrl }), (one) => one.end())
    return {
      databaseUrl,
      namespace,
      pool,
      client: clientFor(t, cluster, { namespace, deadlineMs: timeoutMs }),
    }
  }
  const admin = connect('postgres', 'default')
  const buildSetting = (options: DriverOptions, database: string, namespace: string): Setting => ({
    ...connect(database, namespace),
    async startDriver() {
      const driver = new DriverProcess(options)
      t.after(() => driver.kill())
      await driver.connect(cluster.nodes[0]?.admin ?? '', namespace)
      return driver
    },
  })
  const drivers = Object.entries({ blocking, asyncio, go })
  // All drivers write their outbox for the default namespace, so they take turns.
  for (const [name, options] of drivers) {
    await admin.pool.query(`create database ${name}`)
    await admin.client.namespaces.create(name)
    await t.test(`${name}: only committed rows become tasks`, () =>
      checkOutbox(buildSetting(options, name, 'default')),
    )
  }
  await Promise.all(
    drivers.map(([name, options]) =>
      t.test(`${name}: a killed worker leaves one row for each task`, (sub) =>
        checkDedupe(sub, buildSetting(options, name, name)),
      ),
    ),
  )
  await t.test('a TypeScript job commits no writes of an attempt that throws', () =>
    checkJob(admin),
  )
})

async function checkJob({ client, pool }: Pick<Setting, 'client' | 'pool'>): Promise<void> {
  await pool.query(`create table paid (cents float, attempt int); ${postgresStoreSchema()}`)
  const pay = job('pay', {
    input: z.number(),
    output: z.int(),
    retry: { after: ['100ms', '100ms'] },
    retryOn: [RangeError],
    once: postgresStore({ connect: () => pool.connect() }),
    async run(cents, { transaction, attemptNumber }) {
      await transaction.query('insert into paid values ($1, $2)', [cents, attemptNumber])
      if (attemptNumber === 1) throw new RangeError('the bank is down')
      // A serialization failure is retried, although `retryOn` does not name it.
      if (attemptNumber === 2)
        await transaction.query('do $$ begin raise serialization_failure; end $$')
      return cents
    },
  })
  await using _worker = await application({ name: 'shop', jobs: [pay], client }).start({
    onHandlerError() {},
  })
  const [good, unfit] = [await pay.enqueue(900), await pay.enqueue(0.5)]
  assert.equal(await good.result(), 900)
  await assert.rejects(unfit.result(), { code: 'INVALID_RESULT' })
  assert.deepEqual((await pool.query('select * from paid order by cents')).rows, [
    { cents: 0.5, attempt: 3 },
    { cents: 900, attempt: 3 },
  ])
}

async function checkOutbox({ startDriver, databaseUrl, client, pool }: Setting): Promise<void> {
  // The outbox row with the same id will replace this task.
  await client.createTask({ taskId: 'full', worker: { handler: 'earlier' } })
  const driver = await startDriver()
  const { taskIds } = await driver.ask<{ taskIds: string[] }>('writeOutbox', { databaseUrl })
  const [fullId = '', keyedId, textId = ''] = taskIds
  assert.deepEqual([fullId, keyedId], ['full', ''])
  const relay = createOutboxRelay({ client, connect: () => pool.connect() })
  assert.deepEqual(await relay.forward(), { doneCount: expected.length, left: [] })
  assert.equal((await pool.query('select * from schedd_outbox')).rowCount, 0)
  await assert.rejects(client.getTask('undone'), { code: 'TASK_NOT_FOUND' })

  const { tasks } = await client.call('ListTasks', {})
  const keyed = tasks.find(({ taskId }) => taskId !== fullId && taskId !== textId)
  for (const [at, taskId] of [fullId, keyed?.taskId ?? '', textId].entries()) {
    const input = expected[at] as TaskInput
    const definitionOf = async (id: string): Promise<object> => {
      const fields = Object.entries(await client.getTask(id))
      const varies = /^(taskId|shard|etag|version|state|blockedBy)$|Time$/
      const isKept = (name: string) => (name === 'scheduleTime' ? input.at : !varies.test(name))
      return Object.fromEntries(fields.filter(([name]) => isKept(name)))
    }
    const forwarded = await definitionOf(taskId)
    // Deleting the task frees its dedupe key for the copy below.
    await client.deleteTask(taskId, { force: true })
    const copy = await client.createTask(input)
    assert.deepEqual(forwarded, await definitionOf(copy.taskId))
    await client.deleteTask(copy.taskId, { force: true })
  }
}

async function checkDedupe(t: TestContext, setting: Setting): Promise<void> {
  const { startDriver, databaseUrl, client, pool } = setting
  await pool.query(`${postgresStoreSchema()} create table effects (name text)`)
  const start = async (role: string): Promise<DriverProcess> => {
    const driver = await startDriver()
    t.after(() => driver.kill())
    // A driver that kills itself may do so before it has answered.
    await Promise.race([driver.ended, driver.ask('startOnceWorker', { databaseUrl, role })])
    return driver
  }
  const dies = async (role: string): Promise<void> =>
    assert.equal(await within(timeoutMs, role, (await start(role)).ended), 'SIGKILL')
  const create = (taskId: string, payload = taskId) =>
    client.createTask({ taskId, payload, worker: { handler: 'charge' }, retry: quickly })
  const authorOf = async (taskId: string): Promise<unknown> => {
    assert.equal((await client.waitTask(taskId, { timeoutMs })).state, 'COMPLETED')
    const { result } = await client.getTask(taskId)
    return (JSON.parse(Buffer.from(result?.data ?? []).toString()) as { by: string }).by
  }
  const effects = async (): Promise<string[]> =>
    (await pool.query<{ name: string }>('select * from effects order by 1')).rows.map((r) => r.name)

  await create('killed')
  await dies('die-in-handler')
  assert.deepEqual(await effects(), [])
  await dies('die-after-commit')
  assert.deepEqual(await effects(), ['killed'])
  await whileNodeWorks(setting, async () => {
    assert.equal(await authorOf('killed'), 'die-after-commit')
    // A task that reuses an id gets its own dedupe key. The Node.js worker commits its effect, but
    // does not complete the task.
    await client.deleteTask('killed')
    await create('killed', 'reused by Node')
    await client.waitTask('killed', { timeoutMs, states: ['RETRYING'] })
  })

  await start('work')
  await client.runTask('killed')
  assert.equal(await authorOf('killed'), 'Node')
  await client.deleteTask('killed')
  await create('killed', 'reused again')
  assert.equal(await authorOf('killed'), 'work')

  await pool.query(`insert into schedd_done values ('shop/stale', 1e15, null, 'infinity')`)
  const retry = { maxAttempts: 1 }
  await client.createTask({ taskId: 'stale', payload: '-', worker: { handler: 'charge' }, retry })
  const { lastError } = await client.waitTask('stale', { timeoutMs })
  assert.match(lastError?.message ?? '', /a later attempt has come/)
  assert.deepEqual(await effects(), ['killed', 'reused again', 'reused by Node'])
}

const quickly = { minBackoffMs: 100, maxBackoffMs: 100 }

/**
 * Runs `body` while a Node.js worker is active. If that worker commits a task's effect itself, it
 * fails the attempt and delays the retry, as if its report had been lost.
 */
async function whileNodeWorks(
  { client, namespace, pool }: Setting,
  body: () => Promise<void>,
): Promise<void> {
  const charge = dedupe<PoolClient, string, { by: string }>(
    async ({ payload }, _, transaction) => {
      await transaction.query('insert into effects values ($1)', [payload])
      return { by: 'Node' }
    },
    postgresStore({ connect: () => pool.connect() }),
    { scope: 'shop/' },
  )
  const failing: typeof charge = async (task, context) => {
    const result = await charge(task, context)
    if (result.by === 'Node') throw new RetryAfter(timeoutMs, 'the report is lost')
    return result
  }
  const worker = new Worker({ client, namespace, handlers: { charge: failing } })
  await worker.start()
  try {
    await body()
  } finally {
    await worker.stop()
  }
}
