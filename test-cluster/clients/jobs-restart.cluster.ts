// Tests jobs on a real node. A failure means that a restart of the node loses a job's result or
// log, ends a wait for it, or keeps an application from starting; or `once` commits the writes of a
// job that has failed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import pg from 'pg'
import { z } from 'zod'
import { application, job } from '#sdk'
import { postgresStore, postgresStoreSchema } from '#sdk/receiver'
import { testCluster } from '../../testkit/index.ts'
import { clientFor, clusterFor } from '../rig/cluster-fixture.ts'
import { startPostgres } from '../servers/postgresql.ts'
import { serverFor } from '../servers/server-for.ts'

test('a job, its log, its watchers and a start all outlast a restart of the node', async (t) => {
  const cluster = await clusterFor(t, { nodes: 1, shards: 1 })
  await cluster.start()
  const client = clientFor(t, cluster, { deadlineMs: 4_000 })
  const gate = Promise.withResolvers<void>()
  const slow = job('slow', {
    timeout: '5m',
    async run(_, { log, attemptNumber }) {
      log.info('before')
      await gate.promise
      log.info('during')
      return attemptNumber
    },
  })
  const app = application({ name: 'shop', jobs: [slow], client })
  await using _running = await app.start({ leaseTtlMs: 120_000 })
  const handle = await slow.enqueue()
  const result = handle.result()
  const late = application({ name: 'late', jobs: [job('tick', { every: '1d', run() {} })], client })
  const lines: string[] = []
  for await (const update of handle.watch()) {
    lines.push(...update.lines.map(({ message }) => message))
    if (update.lines[0]?.message !== 'before') continue
    await cluster.killAll()
    gate.resolve()
    // The outage lasts until a call has used up its own retries.
    const complained = Promise.withResolvers<void>()
    const starting = late.start({ log: () => complained.resolve() })
    await complained.promise
    await cluster.restart(1)
    await (await starting).stop()
  }
  assert.deepEqual([await result, lines], [1, ['before', 'during']])
  assert.equal((await client.schedules.get('late:tick')).state, 'ACTIVE')
})

test('with once, only the writes of the attempt that succeeds are committed', async (t) => {
  const server = await serverFor(t, startPostgres)
  if (server === undefined) return
  const pool = new pg.Pool({ host: '127.0.0.1', port: server.port, user: 'postgres' })
  try {
    await pool.query(`create table paid (cents float, attempt int); ${postgresStoreSchema()}`)
    const pay = job('pay', {
      input: z.number(),
      output: z.int(),
      once: postgresStore({ connect: () => pool.connect() }),
      async run(cents, { transaction, attemptNumber }) {
        await transaction.query('insert into paid values ($1, $2)', [cents, attemptNumber])
        if (attemptNumber === 1) throw new Error('the bank is down')
        return cents
      },
    })
    await using schedd = await testCluster({ attemptWait: '1h' })
    await schedd.work(application({ name: 'shop', jobs: [pay] }), { onHandlerError() {} })
    const [good, unfit] = [await pay.enqueue(900), await pay.enqueue(0.5)]
    await schedd.clock.advance('1m')
    assert.equal(await good.result(), 900)
    await assert.rejects(unfit.result(), { code: 'INVALID_RESULT' })
    assert.deepEqual((await pool.query('select * from paid order by cents')).rows, [
      { cents: 0.5, attempt: 2 },
      { cents: 900, attempt: 2 },
    ])
  } finally {
    await pool.end()
  }
})
