// Runs the programs of sdk/examples and clients/python/examples as users would. A failure means
// that they do not work, or that they lose or repeat work when a node dies.

import assert from 'node:assert/strict'
import { type ChildProcess, execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { freePorts } from '#engine/kernel/free-ports'
import type { SchedulerClient } from '#sdk'
import { eventually, within } from '#test-cluster/rig/cluster-fixture'
import { shareCluster } from '#test-cluster/rig/reused-cluster'
import { startPostgres } from '#test-cluster/rig/servers/postgresql'
import { pythonClient, pythonEnv, pythonFor } from '#test-cluster/rig/servers/python'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { run, start } from './programs.ts'

const examples = join(pythonClient, 'examples')
const timeoutMs = 90_000
const joinCluster = shareCluster({ nodes: 3 })
const options = { client: { namespace: 'default', deadlineMs: timeoutMs } }

interface Setting {
  readonly t: TestContext
  readonly python: string
  readonly client: SchedulerClient
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
}

const startPython = ({ t, python, cwd, env }: Setting, args: readonly string[]): ChildProcess =>
  start(t, [python, ...args], { cwd, env })

/** Starts a worker, and has it count until it has shown progress. */
async function startCounting(setting: Setting, file: string, endpoints: readonly string[]) {
  const { client } = setting
  const program = startPython(setting, [join(examples, file), ...endpoints])
  // More tasks than one worker has room for reach the second worker, too.
  const tasks = await Promise.all(
    [1, 2, 3, 4].map(() =>
      client.createTask({
        worker: { handler: 'count' },
        payload: { to: 10_000 },
        attemptTimeoutMs: 3_600_000,
      }),
    ),
  )
  const taskIds = tasks.map(({ taskId }) => taskId)
  await Promise.all(taskIds.map((taskId) => progressOf(client, taskId, 0)))
  return { program, taskIds }
}

/** Waits until the task's first attempt has counted beyond `least`. */
function progressOf(client: SchedulerClient, taskId: string, least: number): Promise<number> {
  const ask = async (): Promise<number | string> => {
    const { task } = await client.call('GetTask', { taskId, view: 'VIEW_FULL' })
    assert.ok((task?.attemptCount ?? 0) <= 1, `${taskId} was run again`)
    const counted = Number.parseInt(task?.inFlightAttempt?.progress ?? '', 10)
    return counted > least ? counted : `it is at ${counted}`
  }
  return eventually('progress', ask, { timeoutMs, everyMs: 200 })
}

async function startReceiver(setting: Setting, args: (port: number) => string[]) {
  const [port = 0] = await freePorts(1)
  startPython(setting, args(port))
  const url = `http://127.0.0.1:${port}`
  const charges = (): Promise<string[] | string> =>
    fetch(`${url}/charges`).then(async (answer) => (await answer.json()) as string[], String)
  await eventually('the receiver', charges, { timeoutMs, everyMs: 200 })
  return { hook: `${url}/hooks/charge`, charges }
}

type Receiver = Awaited<ReturnType<typeof startReceiver>>

/** Each task is sent twice, since its rule takes the first 200 for a failure. */
async function chargeTwice(client: SchedulerClient, { hook, charges }: Receiver, name: string) {
  const forged = { 'webhook-id': 'forged', 'webhook-timestamp': '1', 'webhook-signature': 'v1,' }
  assert.equal((await fetch(hook, { method: 'POST', headers: forged, body: '{}' })).status, 401)
  const taskIds = Array.from({ length: 8 }, (_, at) => `${name}.${at}`)
  const rules = [{ statuses: [200], action: 'RETRY' }] as const
  const retry = { maxAttempts: 2, minBackoffMs: 100, rules }
  const task = { webhook: hook, payload: { cents: 5 } }
  await Promise.all(taskIds.map((taskId) => client.createTask({ ...task, taskId, retry })))
  for (const taskId of taskIds) {
    assert.equal((await client.waitTask(taskId, { timeoutMs })).attemptCount, 2)
  }
  assert.deepEqual(Array.from(await charges()).sort(), taskIds)
  const { taskId } = await client.createTask(task)
  const { result } = await client.waitTask(taskId, { timeoutMs })
  assert.equal(Buffer.from(result?.data ?? []).toString(), '{"charged":5}')
}

test('the TypeScript worker answers its producer, and finishes its task after SIGTERM', async (t) => {
  const { cluster, client } = await joinCluster(t, options)
  const place = { cwd: join(import.meta.dirname, '../../../sdk/examples'), env: process.env }
  const program = start(t, [process.execPath, 'worker.ts', ...cluster.endpoints], place)
  const greeting = await run([process.execPath, 'greet.ts', 'Ada', ...cluster.endpoints], place)
  assert.match(greeting, /^COMPLETED {"greeting":"hello Ada"}\n/)
  const { taskId } = await client.createTask({ worker: { handler: 'count' }, payload: { to: 20 } })
  await progressOf(client, taskId, 0)
  program.kill('SIGTERM')
  assert.deepEqual(await once(program, 'exit'), [0, null])
  assert.equal((await client.getTask(taskId)).state, 'COMPLETED')
})

test('the Python examples outlast the node that they talk to', async (t) => {
  const python = await pythonFor(t)
  const postgres = python === undefined ? undefined : await serverFor(t, startPostgres)
  if (python === undefined || postgres === undefined) return
  const { cluster, client } = await joinCluster(t, options)
  const { secret } = await client.call('CreateWebhookSecret', { secretId: 'default' })
  const DATABASE_URL = `postgresql://postgres@127.0.0.1:${postgres.port}`
  const env = { ...process.env, ...pythonEnv, WEBHOOK_SECRET: secret, DATABASE_URL }
  const setting = { t, python, client, env, cwd: mkdtempSync(join(cluster.directory, 'shop-')) }
  const endpoints = cluster.nodes.map(({ admin }) => admin)

  const uvicorn = ['-m', 'uvicorn', '--app-dir', examples, 'fastapi_receiver:app', '--port']
  const runserver = [join(examples, 'django_receiver.py'), 'runserver', '--noreload']
  const [fastapi, django] = await Promise.all([
    startReceiver(setting, (port) => [...uvicorn, `${port}`]),
    startReceiver(setting, (port) => [...runserver, `127.0.0.1:${port}`]),
  ])
  const workers = [
    await startCounting(setting, 'worker.py', endpoints),
    await startCounting(setting, 'async_worker.py', endpoints),
  ]
  const counting = workers.flatMap(({ taskIds }) => taskIds)
  await cluster.process(1).kill()

  await t.test('FastAPI books each charge once', () => chargeTwice(client, fastapi, 'fastapi'))
  await t.test('Django books each charge once', () => chargeTwice(client, django, 'django'))

  await t.test('workers keep their tasks, and hear of cancellations', async () => {
    const goesOn = async (taskId: string): Promise<unknown> =>
      await progressOf(client, taskId, await progressOf(client, taskId, 0))
    await Promise.all(counting.map(goesOn))
    await Promise.all(counting.map((taskId) => client.cancelTask(taskId)))
    const greet = [join(examples, 'greet.py'), 'Ada', ...endpoints]
    const { stdout } = await promisify(execFile)(python, greet, { env })
    assert.equal(stdout, "COMPLETED {'greeting': 'hello Ada'}\n")
  })

  await t.test('the workers finish their tasks after SIGTERM', async () => {
    const { taskId } = await client.createTask({
      worker: { handler: 'count' },
      payload: { to: 25 },
    })
    await client.waitTask(taskId, { states: ['RUNNING', 'COMPLETED'], timeoutMs })
    const exits = workers.map(({ program }) => once(program, 'exit'))
    for (const { program } of workers) program.kill('SIGTERM')
    const codes = await within(timeoutMs, 'their end', Promise.all(exits))
    assert.deepEqual(codes.flat(), [0, null, 0, null])
    const { state, attemptCount } = await client.getTask(taskId)
    assert.deepEqual([state, attemptCount], ['COMPLETED', 1])
  })
})
