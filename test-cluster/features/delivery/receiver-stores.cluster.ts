// Tests the SDK's dedupe stores against real Redis and PostgreSQL servers, including a server's
// death.

import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import { Redis } from 'ioredis'
import { Pool, type PoolClient } from 'pg'
import {
  type Claim,
  type DedupeStore,
  type Done,
  postgresStore,
  postgresStoreSchema,
  redisStore,
} from '#sdk/receiver'
import { type OpenStore, suiteLeaseMs, testStore } from '../../../sdk/testing/store-suite.ts'
import { startPostgres } from '#test-cluster/rig/servers/postgresql'
import { startRedis } from '#test-cluster/rig/servers/redis'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import type { ServerProcess } from '#test-cluster/rig/servers/server-process'

const claimOf = (key: string, token = 1): Claim => ({ key, token, control: new AbortController() })

const runSuite = (t: TestContext, open: OpenStore): Promise<void> =>
  testStore((question, check) => t.test(question, check), open)

// If this broke, two receivers on two machines could do the same task.
test('Redis is a store', async (t) => {
  const server = await serverFor(t, startRedis)
  if (server === undefined) return
  const redis = new Redis(server.port, '127.0.0.1')
  t.after(() => redis.disconnect())
  await runSuite(t, async ({ keepMs }) => redisStore(redis, { keepMs, leaseMs: suiteLeaseMs }))
})

interface Database {
  readonly server: ServerProcess
  readonly pool: Pool
  readonly store: DedupeStore<PoolClient>
  /** Returns the texts that handlers have written, in alphabetical order. */
  readonly effects: () => Promise<string[]>
}

async function databaseFor(t: TestContext): Promise<Database | undefined> {
  const server = await serverFor(t, startPostgres)
  if (server === undefined) return undefined
  const pool = new Pool({ host: '127.0.0.1', port: server.port, user: 'postgres', max: 20 })
  pool.on('error', () => {})
  t.after(() => pool.end())
  // The schema must be idempotent, because an application may run it at every start.
  await pool.query(postgresStoreSchema())
  await pool.query(postgresStoreSchema())
  await pool.query('create table effects (text text not null)')
  return {
    server,
    pool,
    store: postgresStore({ connect: () => pool.connect() }),
    async effects() {
      const { rows } = await pool.query<{ text: string }>('select text from effects order by text')
      return rows.map((row) => row.text)
    },
  }
}

const write = (client: PoolClient, text: string): Promise<unknown> =>
  client.query('insert into effects values ($1)', [text])

const done: Done = { answer: 'done', final: true }

test('PostgreSQL is a store, in the transaction of the work', async (t) => {
  const database = await databaseFor(t)
  if (database === undefined) return
  const { pool, store, effects } = database
  await runSuite(t, async ({ keepMs }) => postgresStore({ connect: () => pool.connect(), keepMs }))

  // If this broke, a task could be marked as done without its effect, or done twice.
  await t.test('what failed has written nothing, and is not remembered as done', async () => {
    const failing = store.once(claimOf('a'), async (client) => {
      await write(client, 'half')
      throw new Error('broken')
    })
    await assert.rejects(failing, /^Error: broken$/)
    const swallowing = store.once(claimOf('a'), async (client) => {
      await write(client, 'half')
      await client.query('select 1 / 0').catch(() => {})
      return done
    })
    await assert.rejects(swallowing, /current transaction is aborted/)
    assert.deepEqual(await effects(), [])
    await store.once(claimOf('a'), async (client) => {
      await write(client, 'a')
      return done
    })
    assert.deepEqual(await effects(), ['a'])
  })

  // If this broke, work that was given up could write into the next task's transaction
  // (RECEIVER-11).
  await t.test('work that was given up can write nothing more', async () => {
    const claim = claimOf('late')
    const written = Promise.withResolvers<unknown>()
    const givenUp = store.once(claim, async (client) => {
      await write(client, 'late 1')
      setTimeout(() => written.resolve(write(client, 'late 2')), 50)
      claim.control.abort(new Error('too long'))
      throw claim.control.signal.reason
    })
    await assert.rejects(givenUp, /too long/)
    await assert.rejects(written.promise, /closed|terminated/i)
    assert.deepEqual(await effects(), ['a'])
  })

  await t.test('a handler that commits by itself is told so', async () => {
    const committing = store.once(claimOf('own'), async (client) => {
      await client.query('commit')
      return done
    })
    await assert.rejects(committing, /RELEASE SAVEPOINT can only be used in transaction blocks/)
  })

  await t.test('keys whose time is over are cleared away', async () => {
    const hasty = postgresStore({ connect: () => pool.connect(), keepMs: 1 })
    for (let i = 0; i < 250; i++) await hasty.once(claimOf(`short ${i}`), async () => done)
    const { rows } = await pool.query<{ count: string }>(
      "select count(*) from schedd_done where key like 'short%'",
    )
    assert.ok(Number(rows[0]?.count) <= 100, `${rows[0]?.count} of 250 are left`)
  })
})

// If this broke, the death of the database would end the receiver, or split an effect from its
// mark.
test('PostgreSQL dies in the middle of work: nothing of it stays, it is done later', async (t) => {
  const database = await databaseFor(t)
  if (database === undefined) return
  const { server, store, effects } = database
  const dying = store.once(claimOf('a'), async (client) => {
    await write(client, 'a')
    await server.end('SIGKILL')
    return done
  })
  await assert.rejects(dying)
  await server.start()
  assert.deepEqual(await effects(), [])
  const again = await store.once(claimOf('a', 2), async (client) => {
    await write(client, 'a')
    return done
  })
  assert.equal(again.type, 'WORKED')
  assert.deepEqual(await effects(), ['a'])
})
