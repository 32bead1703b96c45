// Tests the SDK's dedupe stores against real Redis and PostgreSQL servers, including a server's
// death.

import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import { Redis } from 'ioredis'
import { Pool, type PoolClient } from 'pg'
import { enqueueTasks, outboxSchema } from '#sdk'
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

  // If this broke, each instance of a rolling deploy would stop all others.
  await t.test('creating the tables again waits for no open transaction', async () => {
    await pool.query(outboxSchema())
    await store.once(claimOf('long'), async (client) => {
      await enqueueTasks(client, [{ worker: {} }])
      await pool.query(`set local lock_timeout = 1; ${postgresStoreSchema()} ${outboxSchema()}`)
      return done
    })
    await pool.query(
      `create schema acme; set local search_path = acme, public; ${postgresStoreSchema()}`,
    )
    const indexes = await pool.query(
      "select from pg_indexes where indexname ~ '_(forgotten_at|waiting)$'",
    )
    assert.equal(indexes.rowCount, 3)
  })

  // If this broke, a tenant's charge would be committed without its record (RECEIVER-13).
  await t.test('a handler may switch its role or its schema', async (t) => {
    await pool.query(`create role tenant; grant all on schedd_done to tenant; create role guest;
      alter table schedd_done enable row level security;
      create table seen (who text); create table watched (); grant all on seen, watched to public;
      create function see() returns trigger language plpgsql
        as 'begin insert into seen values (current_user); return null; end';
      create constraint trigger see after insert on watched initially deferred
        for each row execute function see()`)
    const single = new Pool({ ...pool.options, max: 1 }).on('error', () => {})
    t.after(() => single.end())
    const own = postgresStore({ connect: () => single.connect() })
    const switches = ['local role tenant', 'role guest', 'local search_path = acme, public']
    for (const setting of [...switches, 'search_path = acme, public']) {
      const deliver = () =>
        own.once(claimOf(setting), async (client) => {
          await client.query(`set ${setting}; insert into watched default values`)
          return done
        })
      assert.deepEqual([(await deliver()).type, (await deliver()).type], ['WORKED', 'REPEATED'])
    }
    const { rows } = await pool.query<{ who: string }>('select who from seen')
    assert.equal(rows.map(({ who }) => who).join(), 'tenant,guest,postgres,postgres')
  })

  // If this broke, two charges would read the same balance, and one would be lost (RECEIVER-14).
  await t.test('under serializable, only handlers that conflict fail', async (t) => {
    const options = '-c default_transaction_isolation=serializable'
    const strict = new Pool({ ...pool.options, options }).on('error', () => {})
    t.after(() => strict.end())
    const own = postgresStore({ connect: () => strict.connect() })
    await pool.query('create table accounts as select 100 as balance')
    const charge = (key: string, meanwhile?: () => Promise<unknown>) =>
      own.once(claimOf(key), async (client) => {
        const { rows } = await client.query<{ balance: number }>('select balance from accounts')
        await meanwhile?.()
        await client.query('update accounts set balance = $1 - 30', [rows[0]?.balance])
        return done
      })
    await assert.rejects(
      charge('slow', () => charge('quick')),
      { code: '40001' },
    )
    await charge('slow')
    assert.deepEqual((await pool.query('select * from accounts')).rows, [{ balance: 40 }])
    const unrelated = Array.from({ length: 150 }, (_, at) =>
      own.once(claimOf(`own ${at}`), async () => done),
    )
    for (const { type } of await Promise.all(unrelated)) assert.equal(type, 'WORKED')
    // Attempts of one task may collide in the claim, which is no error.
    for (let round = 0; round < 20; round++) {
      const attempts = Array.from({ length: 30 }, () =>
        own.once(claimOf(`shared ${round}`), async () => done),
      )
      assert.equal((await Promise.all(attempts)).filter(({ type }) => type === 'WORKED').length, 1)
    }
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
