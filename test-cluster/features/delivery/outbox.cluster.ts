// Tests the outbox with a real PostgreSQL and a real node. Each committed row must become exactly
// one task.

import assert from 'node:assert/strict'
import test from 'node:test'
import { Pool, type PoolClient } from 'pg'
import {
  createOutboxRelay,
  enqueueTasks,
  job,
  outboxSchema,
  type SchedulerClient,
  SchedulerError,
  type TaskInput,
  unchecked,
} from '#sdk'
import { startFixture } from '#test-cluster/rig/cluster-fixture'
import { startPostgres } from '#test-cluster/rig/servers/postgresql'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import type { ServerProcess } from '#test-cluster/rig/servers/server-process'

const delayMs = 3_600_000

interface Outbox {
  readonly pool: Pool
  readonly database: ServerProcess
  readonly client: SchedulerClient
  readonly webhook: string
  readonly connect: () => Promise<PoolClient>
}

test('an outbox becomes tasks', async (t) => {
  const database = await serverFor(t, startPostgres)
  if (database === undefined) return
  const pool = new Pool({ host: '127.0.0.1', port: database.port, user: 'postgres' })
  pool.on('error', () => {})
  t.after(() => pool.end())
  await Promise.all([pool.query(outboxSchema()), pool.query(outboxSchema())])
  const { client, receiver } = await startFixture(t, { cluster: { nodes: 1 } })
  const connect = () => pool.connect()
  const outbox: Outbox = { pool, database, client, webhook: receiver.url, connect }
  for (const [name, check] of Object.entries(checks)) await t.test(name, () => check(outbox))
})

async function transaction(
  { pool }: Outbox,
  tasks: readonly TaskInput[],
  end: 'commit' | 'rollback' = 'commit',
): Promise<string[]> {
  const connection = await pool.connect()
  try {
    await connection.query('begin')
    const ids = await enqueueTasks(connection, tasks)
    await connection.query(end)
    return ids
  } finally {
    connection.release()
  }
}

/** Returns the rejection reason of each remaining row, or null if it was not rejected. */
async function left({ pool }: Outbox): Promise<(string | null)[]> {
  const query = 'select refused from schedd_outbox order by id'
  const { rows } = await pool.query<{ refused: string | null }>(query)
  return rows.map(({ refused }) => refused)
}

/** Returns a client that notes the label `step` of each task that it has created. */
function noteSteps({ client }: Outbox, steps: string[]): Pick<SchedulerClient, 'batchCreateTasks'> {
  return {
    async batchCreateTasks(tasks, options) {
      const results = await client.batchCreateTasks(tasks, options)
      steps.push(
        ...tasks.flatMap(({ labels }, at) => (results[at]?.error ? [] : (labels?.['step'] ?? ''))),
      )
      return results
    },
  }
}

const checks: Readonly<Record<string, (outbox: Outbox) => Promise<void>>> = {
  // If this broke, a task would run for an order that was never placed, or be another than was
  // meant.
  'what is rolled back never was; what is committed arrives as it is': async (outbox) => {
    const { client, webhook, connect } = outbox
    await transaction(outbox, [{ taskId: 'ghost', webhook, delayMs }], 'rollback')
    const relay = createOutboxRelay({ connect, client })
    const at = new Date('2030-01-01T00:00:00.123Z')
    const payload = Uint8Array.of(0, 255, 13)
    const [madeId = ''] = await transaction(outbox, [
      { webhook, delayMs, payload: { text: 'ünï \u0000 1.0' }, labels: { a: 'b' } },
      { taskId: 'bytes', webhook, at, payload },
    ])
    assert.deepEqual(await relay.forward(), { doneCount: 2, left: [] })
    assert.deepEqual(await relay.forward(), { doneCount: 0, left: [] })
    const made = await client.getTask(madeId)
    assert.deepEqual(JSON.parse(Buffer.from(made.payload).toString()), { text: 'ünï \u0000 1.0' })
    assert.deepEqual(made.labels, { a: 'b' })
    const bytes = await client.getTask('bytes')
    assert.deepEqual([...bytes.payload], [...payload])
    assert.equal(bytes.scheduleTime?.getTime(), at.getTime())
    assert.equal((await client.countTasks()).count, 2)
  },

  'the events of a digest are collected once, although the relay repeats them': async (outbox) => {
    const { client, connect } = outbox
    const notify = job('notify', { input: unchecked<string>(), digest: { wait: delayMs } })
    await transaction(outbox, await Promise.all(['a', 'a', 'b'].map((one) => notify.toTask(one))))
    let taskId = ''
    const batchCreateTasks: SchedulerClient['batchCreateTasks'] = async (...call) => {
      taskId = (await client.batchCreateTasks(...call))[0]?.taskId ?? ''
      throw new Error('the relay dies')
    }
    const dying = createOutboxRelay({ connect, rowsMax: 2, client: { batchCreateTasks } })
    await assert.rejects(dying.forward())
    // The first two rows stay locked until PostgreSQL notices that their relay has gone.
    const relay = createOutboxRelay({ connect, client })
    while ((await left(outbox)).length > 0) assert.deepEqual((await relay.forward()).left, [])
    assert.equal(Buffer.from((await client.getTask(taskId)).payload).toString(), '["a","a","b"]')
  },

  // If this broke, each death of a relay would double tasks, or leave them behind (OUTBOX-1,
  // OUTBOX-2).
  'a relay that dies after the cluster said yes, before it could note it': async (outbox) => {
    const { client, webhook, connect } = outbox
    const before = (await client.countTasks()).count
    const tasks = Array.from({ length: 150 }, (_, i) => ({ taskId: `t${i}`, webhook, delayMs }))
    const dedupe = { key: 'once', windowMs: delayMs }
    // Identical rows must still become three tasks. The cluster assigns their ids.
    const same = { webhook, delayMs, orderingKey: 'account 7' }
    const ordered = [same, same, same]
    await transaction(outbox, [{ webhook, delayMs, dedupe }, ...ordered, ...tasks])
    await outbox.pool.query('insert into schedd_outbox (task) values ($1)', [{ webhook, delayMs }])
    const dying = createOutboxRelay({
      connect,
      rowsMax: 100,
      client: {
        async batchCreateTasks(...call) {
          const results = await client.batchCreateTasks(...call)
          assert.ok(results.every(({ error }) => error === undefined))
          await outbox.database.end('SIGKILL')
          return results
        },
      },
    })
    await assert.rejects(dying.forward())
    await outbox.database.start()
    assert.equal((await left(outbox)).length, 155)
    // Resume with two concurrent relays and different batch sizes.
    const others = [7, 30].map((rowsMax) => createOutboxRelay({ connect, client, rowsMax }))
    while ((await left(outbox)).length > 0) {
      for (const { left: failed } of await Promise.all(others.map((other) => other.forward()))) {
        assert.deepEqual(failed, [])
      }
    }
    assert.equal((await client.countTasks()).count, before + 155)
  },

  'a row keeps or replaces a task, and has its retry waits and callbacks': async (outbox) => {
    const { client, connect } = outbox
    const worker = { handler: 'later' }
    const task = { taskId: 'natural', worker, delayMs, retry: { waitsMs: [1_000, 60_000] } }
    const callbacks = [{ events: ['DEAD_LETTER'], worker }] as const
    await transaction(outbox, [
      { ...task, priority: 1 },
      { ...task, priority: 2, ifExists: 'REPLACE', callbacks },
      { ...task, priority: 3, ifExists: 'KEEP' },
    ])
    assert.equal((await createOutboxRelay({ connect, client }).forward()).doneCount, 3)
    const stored = await client.getTask('natural')
    assert.equal(stored.priority, 2)
    assert.deepEqual(stored.retry?.waitsMs, task.retry.waitsMs)
    assert.deepEqual(stored.callbacks[0]?.worker, worker)
    await client.deleteTask('natural', { force: true })
  },

  'the usual mistakes are refused at the write': async (outbox) => {
    const wrong: Readonly<Record<string, TaskInput>> = {
      taskId: { taskId: 'a b' },
      queue: { queue: 'a/b' },
      ifExists: { ifExists: 'KEEP' },
      priority: { priority: 10 },
      delayMs: { at: new Date(), delayMs },
      payload: { payload: new Uint8Array(2 ** 20 + 1) },
    }
    for (const [field, task] of Object.entries(wrong)) {
      const written = enqueueTasks(outbox.pool, [{ ...task, webhook: outbox.webhook }])
      await assert.rejects(written, new RegExp(`${field}: `))
    }
  },

  // If this broke, one task that nobody can take would hold up all behind it (OUTBOX-3).
  'what is refused stays with its reason, and stops nobody': async (outbox) => {
    const { client, webhook, connect } = outbox
    assert.throws(() => outboxSchema('x; drop table y'), /not a plain name/)
    const wrong = { webhook, delay: 5 } as TaskInput
    await assert.rejects(transaction(outbox, [wrong]), /delay: is not a field/)
    const refused: string[] = []
    const telling = createOutboxRelay({
      connect,
      client,
      onRefused: ({ taskId }, { code }) => refused.push(`${taskId} ${code}`),
    })
    await transaction(outbox, [
      { taskId: 'no-url', webhook: 'nowhere', delayMs },
      { taskId: 't1', webhook, delayMs, payload: 'another t1' },
      { taskId: 'behind', webhook, delayMs },
    ])
    assert.equal((await telling.forward()).doneCount, 1)
    assert.equal((await telling.forward()).doneCount, 0)
    assert.deepEqual(refused, ['no-url INVALID_ARGUMENT', 't1 REQUEST_REUSED'])
    const reasons = await left(outbox)
    assert.match(reasons[0] ?? '', /^INVALID_ARGUMENT: .*url/i)
    assert.equal((await client.getTask('behind')).state, 'PENDING')
  },

  // If this broke, a long account number could be rounded and a refund misdirected (OUTBOX-4).
  'a payload that SQL has built keeps its digits': async ({ pool, client, webhook, connect }) => {
    await pool.query(
      `insert into schedd_outbox (task) values (json_build_object('taskId', 'digits', 'webhook',
         $1::text, 'delayMs', 3600000, 'payload', json_build_array(1234567890123456789, 1.10)))`,
      [webhook],
    )
    await createOutboxRelay({ connect, client }).forward()
    const { payload, contentType } = await client.getTask('digits')
    assert.equal(Buffer.from(payload).toString(), '[1234567890123456789, 1.10]')
    assert.equal(contentType, 'application/json')
  },

  // If this broke, one trigger with a NULL column would stop all tasks of the database (OUTBOX-3).
  'malformed rows are refused one by one': async (outbox) => {
    const { pool, client, webhook, connect } = outbox
    await pool.query('delete from schedd_outbox')
    const malformed = [
      null,
      { webhook, payloadBase64: null },
      { webhook, retry: { rules: [{ statuses: 5, action: 'FAIL' }] } },
      { webhook, retry: { rules: [{ kinds: ['NO_SUCH_KIND'], action: 'FAIL' }] } },
      { webhook, 'a\0b': 1 },
    ]
    const texts = malformed.map((task) => JSON.stringify(task))
    await pool.query('insert into schedd_outbox (task) select unnest($1::text[])::json', [texts])
    await transaction(outbox, [{ taskId: 'well-formed', webhook, delayMs }])
    const onRefused = (): never => assert.fail('a callback may throw')
    await assert.rejects(createOutboxRelay({ connect, client, onRefused }).forward(), /may throw/)
    const codes = (await left(outbox)).map((reason) => reason?.split(':')[0])
    assert.deepEqual(codes, Array(malformed.length).fill('INVALID_ARGUMENT'))
    assert.equal((await client.getTask('well-formed')).state, 'PENDING')
  },

  // If this broke, a reminder that was withdrawn and set again would never be sent.
  'an id is one task while that exists, and free once it is deleted': async (outbox) => {
    const { pool, client, webhook, connect } = outbox
    await pool.query('delete from schedd_outbox')
    const relay = createOutboxRelay({ connect, client, onRefused: () => {} })
    const at = new Date('2030-01-01T00:00:00Z')
    const headers = { 'X-Shop': 'a', Authorization: 'Bearer b' }
    const reminders: TaskInput[] = [
      { taskId: 'cart', webhook: { url: webhook, headers }, delayMs, payload: { cart: 5 } },
      { taskId: 'trial', worker: {}, at, jitter: { maxMs: delayMs }, labels: { a: 'b' } },
    ]
    await transaction(outbox, [...reminders, ...reminders])
    assert.deepEqual(await relay.forward(), { doneCount: 4, left: [] })
    await client.deleteTask('cart', { force: true })
    await transaction(outbox, reminders)
    assert.deepEqual(await relay.forward(), { doneCount: 2, left: [] })
    assert.equal((await client.getTask('cart')).state, 'PENDING')
    await transaction(outbox, [{ ...reminders[0], delayMs: 2 * delayMs }])
    await relay.forward()
    assert.match((await left(outbox)).join(), /^REQUEST_REUSED: .* differs in its time/)
  },

  // If this broke, an order's cancel could run before its creation (OUTBOX-6).
  'a second relay passes a slow one only with the rows of other keys': async (outbox) => {
    const { pool, webhook, connect } = outbox
    await pool.query('delete from schedd_outbox')
    const kinds: Readonly<Record<string, TaskInput>> = {
      order: { orderingKey: 'kundé <7>', payload: '\0' },
      edit: { dedupe: { key: 'page', onConflict: 'DEBOUNCE' } },
      id: { taskId: 'replaced', ifExists: 'REPLACE' },
    }
    const write = (step: string, fields: TaskInput) =>
      transaction(outbox, [{ webhook, delayMs, labels: { step }, ...fields }])
    for (const round of [1, 2]) {
      for (const [kind, fields] of Object.entries(kinds)) await write(`${kind}-${round}`, fields)
    }
    // Another language's writer escapes the key, and spells out the defaults.
    const row = {
      webhook,
      delayMs,
      labels: { step: 'order-3' },
      namespace: 'default',
      queue: 'default',
    }
    const text = String.raw`{"orderingKey": "kund\u00e9 \u003c7>", ${JSON.stringify(row).slice(1)}`
    await pool.query('insert into schedd_outbox (task) values ($1)', [text])
    await write('other', { orderingKey: 'other' })
    await write('plain', {})
    const steps: string[] = []
    const client = noteSteps(outbox, steps)
    const second = createOutboxRelay({ connect, client, rowsMax: 2 })
    const batchCreateTasks: SchedulerClient['batchCreateTasks'] = async (...call) => {
      for (let round = 0; round < 3; round++) assert.deepEqual((await second.forward()).left, [])
      return await client.batchCreateTasks(...call)
    }
    await createOutboxRelay({ connect, client: { batchCreateTasks }, rowsMax: 3 }).forward()
    while ((await left(outbox)).length > 0) await second.forward()
    assert.equal(steps.join(), 'other,plain,order-1,edit-1,id-1,order-2,edit-2,id-2,order-3')
  },

  // If this broke, several relays would be much slower than one (OUTBOX-7).
  'a blocked relay searches for other keys only once the relay ahead has stalled': async (
    outbox,
  ) => {
    const { pool, webhook, connect } = outbox
    const tasks = 'aaaaaab'.split('').map((step) => ({
      webhook,
      delayMs,
      orderingKey: step,
      labels: { step },
    }))
    await transaction(outbox, tasks)
    const steps: string[] = []
    const client = noteSteps(outbox, steps)
    const stop = new AbortController()
    const stopAfterBatch: SchedulerClient['batchCreateTasks'] = (...call) => {
      stop.abort()
      return client.batchCreateTasks(...call)
    }
    const options = { connect, rowsMax: 2, pollMs: 10 }
    const second = createOutboxRelay({ ...options, client: { batchCreateTasks: stopAfterBatch } })
    let waitedMs = 0
    const batchCreateTasks: SchedulerClient['batchCreateTasks'] = async (...call) => {
      const startedMs = performance.now()
      await second.run(stop.signal)
      waitedMs = performance.now() - startedMs
      return await client.batchCreateTasks(...call)
    }
    await createOutboxRelay({ ...options, client: { batchCreateTasks } }).forward()
    assert.equal(steps.join(), 'b,a,a')
    assert.ok(waitedMs >= 1_000, `it searched after ${waitedMs} ms`)
    await pool.query('delete from schedd_outbox')
  },

  'a row that keeps failing holds up only its key, and a refused one nothing': async (outbox) => {
    const { webhook, connect, pool } = outbox
    // Three of these rows fill a request, so the fourth is sent after them, or not at all.
    const stuck = { webhook, delayMs, orderingKey: 'stuck', payload: 'x'.repeat(250_000) }
    const other = { webhook, delayMs, orderingKey: 'other' }
    await transaction(outbox, [
      ...['a', 'b', 'c', 'd'].map((step) => ({ ...stuck, labels: { step } })),
      { ...other, webhook: 'nowhere' },
      { ...other, labels: { step: 'other' } },
    ])
    const steps: string[] = []
    const client = noteSteps(outbox, steps)
    const error = new SchedulerError('INTERNAL', 'a fault', { tryAgain: 'no', answered: true })
    const batchCreateTasks: SchedulerClient['batchCreateTasks'] = async (tasks, options) =>
      tasks[0]?.labels?.['step'] === 'a'
        ? tasks.map(() => ({ taskId: '', error, existing: false, task: undefined }))
        : await client.batchCreateTasks(tasks, options)
    const options = { connect, rowsMax: 4, onRefused: () => {} }
    await createOutboxRelay({ ...options, client: { batchCreateTasks } }).forward()
    await createOutboxRelay({ ...options, client }).forward()
    assert.equal(steps.join(), 'other,a,b,c,d')
    assert.equal((await pool.query('delete from schedd_outbox')).rowCount, 1)
  },

  // If this broke, a backlog of digests would hold up every payment (OUTBOX-5).
  'a full queue takes its oldest rows, and holds up no other': async (outbox) => {
    const { pool, client, webhook, connect } = outbox
    await pool.query('delete from schedd_outbox')
    await client.queues.create({ queueId: 'small', maxTasks: 3 })
    const digest = { queue: 'small', webhook, delayMs, payload: '\0' }
    const digests = Array.from({ length: 25 }, (_, i) => ({ ...digest, taskId: `digest-${i}` }))
    await transaction(outbox, [...digests, { taskId: 'payment', webhook, delayMs }])
    const relay = createOutboxRelay({ connect, client, rowsMax: 10 })
    const waiting = async (): Promise<string[]> => {
      const { tasks } = await client.listTasks({ queues: ['small'] })
      return tasks.map(({ taskId }) => taskId).toSorted()
    }
    assert.equal((await relay.forward()).doneCount, 4)
    assert.equal((await client.getTask('payment')).state, 'PENDING')
    assert.deepEqual(await waiting(), ['digest-0', 'digest-1', 'digest-2'])
    await client.deleteTask('digest-0', { force: true })
    assert.equal((await relay.forward()).doneCount, 1)
    assert.deepEqual(await waiting(), ['digest-1', 'digest-2', 'digest-3'])
    assert.deepEqual(await left(outbox), Array(21).fill(null))
  },
}
