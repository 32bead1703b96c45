// Tests jobs on a real node. A failure means that a restart of the node loses a job's result or
// log, ends a wait for it, or keeps an application from starting.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { application, job } from '#sdk'
import { DriverProcess, workCommand } from '../conformance/driver-process.ts'
import { eventually, within } from '#test-cluster/rig/cluster-fixture'
import { shareCluster } from '#test-cluster/rig/reused-cluster'
import { buildGoDriver } from './drivers.ts'

const joinCluster = shareCluster({ nodes: 1 })

test('a job, its log, its watchers and a start all outlast a restart of the node', async (t) => {
  const { cluster, client } = await joinCluster(t, { client: { deadlineMs: 4_000 } })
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

test('a Go worker and a watcher outlast their node, and a second signal ends the worker', async (t) => {
  const driver = await buildGoDriver(t)
  if (driver === undefined) return
  const { cluster, client, namespace } = await joinCluster(t)
  const env = {
    ...driver.env,
    SCHEDD_ENDPOINTS: `http://${cluster.nodes[0]?.admin}`,
    SCHEDD_NAMESPACE: namespace,
  }
  const producer = new DriverProcess({ ...driver, env })
  t.after(() => producer.kill())
  type Watched = { state?: string; lines?: { message: string }[] }
  const ask = (op: string, fields: object) =>
    producer.ask<Watched>(op, { job: 'report', ...fields }, 120_000)

  await cluster.process(1).kill()
  const worker = spawn(driver.command, { env })
  worker.stdin.end(workCommand)
  const exited = once(worker, 'close')
  t.after(() => worker.kill('SIGKILL'))
  let log = ''
  worker.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()))
  const complains = async () => log.includes('could not declare yet') || log
  await eventually('the worker waits for its node', complains, { timeoutMs: 60_000 })
  await cluster.restart(1)

  await ask('enqueue', { taskId: 'short', input: { millis: 3_000 } })
  await ask('watch', { taskId: 'short', lines: 2 })
  const watched = ask('watch', { taskId: 'short', lines: Number.MAX_SAFE_INTEGER })
  const result = ask('result', { taskId: 'short' })
  await cluster.process(1).kill()
  cluster.process(1).start()
  const [{ state, lines = [] }] = await Promise.all([watched, result])
  assert.deepEqual([state, lines.at(-1)?.message], ['COMPLETED', 'done'])
  const { attemptCount } = await client.getTask('short')
  assert.equal(lines.filter(({ message }) => message === 'odd').length, attemptCount)

  await ask('enqueue', { taskId: 'long', input: { millis: 3_600_000 } })
  await ask('watch', { taskId: 'long', lines: 2 })
  // Signals that come together count as one, so they are repeated.
  const signals = setInterval(() => worker.kill('SIGTERM'), 200)
  t.after(() => clearInterval(signals))
  assert.deepEqual(await within(20_000, 'the exit', exited), [null, 'SIGTERM'])
})
