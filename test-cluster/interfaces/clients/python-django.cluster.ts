// Tests the Django integration with PostgreSQL. A failure means that a project that has installed
// the wheel enqueues the jobs of a rollback, loses those of a commit, or cannot run them.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cpSync, globSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Pool } from 'pg'
import { freePorts } from '#engine/kernel/free-ports'
import { createOutboxRelay } from '#sdk'
import { packClientWheel } from '../../../scripts/package-wheels.ts'
import { clientFor, clusterFor, eventually, within } from '#test-cluster/rig/cluster-fixture'
import { startPostgres } from '#test-cluster/rig/servers/postgresql'
import { pythonClient, pythonFor } from '#test-cluster/rig/servers/python'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { run, start } from './programs.ts'
import { createPythonPlace, pytest } from './python-place.ts'

const timeoutMs = 90_000
const { cwd: scratch, env: plainEnv } = createPythonPlace()

/** The programs of a virtual environment that has the wheel, and sees Django and pytest. */
async function installWheel(base: string): Promise<string> {
  const place = { cwd: scratch, env: plainEnv }
  const offline = ['--isolated', '--no-index', '--no-cache-dir', '--disable-pip-version-check']
  packClientWheel(scratch)
  await run([base, '-m', 'venv', '--without-pip', 'venv'], place)
  // A virtual environment does not inherit the libraries of the one that has created it.
  const [libraries = ''] = globSync(join(base, '../../lib/*/site-packages'))
  const [own = ''] = globSync(join(scratch, 'venv/lib/*/site-packages'))
  writeFileSync(join(own, 'libraries.pth'), libraries)
  const programs = join(scratch, 'venv/bin')
  const wheels = globSync(join(scratch, '*.whl'))
  await run(
    [join(programs, 'python'), '-m', 'pip', 'install', '--no-compile', ...offline, ...wheels],
    place,
  )
  return programs
}

test('a Django project with PostgreSQL', async (t) => {
  const base = await pythonFor(t)
  const postgres = base === undefined ? undefined : await serverFor(t, startPostgres)
  if (base === undefined || postgres === undefined) return
  const cluster = await clusterFor(t, { nodes: 1 })
  const [programs] = await Promise.all([installWheel(base), cluster.start()])
  const client = clientFor(t, cluster, { deadlineMs: timeoutMs })
  const cwd = join(scratch, 'shop')
  cpSync(join(pythonClient, 'examples/django_shop'), cwd, { recursive: true })
  const database = { PGHOST: '127.0.0.1', PGPORT: `${postgres.port}`, PGUSER: 'postgres' }
  const env = { ...plainEnv, ...database, SCHEDD_ENDPOINTS: cluster.nodes[0]?.admin }
  const python = join(programs, 'python')
  await run([python, 'manage.py', 'migrate'], { cwd, env })
  const worker = start(t, [python, 'manage.py', 'schedd_worker'], { cwd, env })
  const pool = new Pool({ host: '127.0.0.1', port: postgres.port, user: 'postgres' })
  // PostgreSQL may stop before the pool does.
  pool.on('error', () => {})
  t.after(() => pool.end())
  const count = async (from: string) => (await pool.query(`select * from ${from}`)).rowCount
  const taskCount = async () => (await client.countTasks({})).count

  const serve = async (more: NodeJS.ProcessEnv) => {
    const [port = 0] = await freePorts(1)
    const command = [python, 'manage.py', 'runserver', '--noreload', `127.0.0.1:${port}`]
    start(t, command, { cwd, env: { ...env, ...more } })
    const url = `http://127.0.0.1:${port}`
    await eventually('Django', () => fetch(url).catch(String), { timeoutMs, everyMs: 200 })
    return async (total: number) => {
      const answer = await fetch(`${url}/orders?total=${total}`, { method: 'POST' })
      assert.equal(answer.status, total < 0 ? 400 : 200)
      return (answer.ok ? await answer.json() : {}) as Record<
        'charge' | 'review' | 'receipt',
        string
      >
    }
  }
  const resultOf = async (taskId: string): Promise<string> => {
    const { state, result, lastError } = await client.waitTask(taskId, { timeoutMs })
    assert.equal(state, 'COMPLETED', lastError?.message)
    return Buffer.from(result?.data ?? []).toString()
  }
  const [order, orderByOutbox] = await Promise.all([serve({}), serve({ OUTBOX: '1' })])

  await t.test('the worker declares its schedule', async () => {
    const get = () => client.schedules.get('shop:remove_empty_orders').catch(String)
    const { cron, timeZone } = await eventually('the schedule', get, { timeoutMs, everyMs: 200 })
    assert.deepEqual([cron, timeZone], [['0 3 * * *'], 'Europe/Berlin'])
  })

  await t.test('a rollback enqueues nothing, with the outbox or without', async () => {
    const before = await taskCount()
    await Promise.all([order(-1), orderByOutbox(-1)])
    assert.deepEqual([await taskCount(), await count('schedd_outbox')], [before, 0])
  })

  await t.test('blocking and async jobs share a pool of two connections', async () => {
    const orders = await Promise.all(Array.from({ length: 12 }, () => order(5)))
    await Promise.all(orders.map(({ review }) => client.call('RunTask', { taskId: review })))
    for (const { charge, review, receipt } of orders) {
      const results = await Promise.all([charge, review, receipt].map(resultOf))
      assert.deepEqual(results, ['"5"', '', '"5.00 (attempt 1)"'])
      const { lines } = await client.call('GetTaskLog', { taskId: charge })
      assert.deepEqual(
        lines.map(({ message }) => message),
        ['charged 5'],
      )
    }
    assert.equal(await count('shop_note'), 24)
  })

  await t.test('the outbox holds the jobs of a commit until the relay runs', async () => {
    const { charge } = await orderByOutbox(7)
    assert.equal(await count('schedd_outbox'), 3)
    await assert.rejects(client.getTask(charge), { code: 'TASK_NOT_FOUND' })
    await createOutboxRelay({ client, connect: () => pool.connect() }).forward()
    assert.equal(await resultOf(charge), '"7"')
  })

  await t.test('the worker ends at SIGTERM', async () => {
    const exit = once(worker, 'exit')
    worker.kill('SIGTERM')
    assert.deepEqual(await within(timeoutMs, 'its end', exit), [0, null])
  })

  await t.test('its own tests pass, on the test clock', async () => {
    const before = await taskCount()
    assert.match(await run([python, '-m', 'pytest', '-q'], { cwd, env }), /^6 passed in/m)
    assert.equal(await taskCount(), before)
  })

  await t.test('the tests of the backend for django.tasks pass', async () => {
    const project = join(pythonClient, 'tests/django_cases')
    const own = { ...plainEnv, ...database, PYTHONPATH: project }
    await run([python, ...pytest, '--ds', 'settings', project], { cwd: scratch, env: own })
  })

  await t.test('the wheel has the worker command', async () => {
    const command = [join(programs, 'schedd-worker'), 'nowhere:app']
    await assert.rejects(run(command, { cwd, env }), /there is no module nowhere/)
  })
})
