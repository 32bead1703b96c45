// Tests the Go client's jobs. A failure means that a job in Go goes wrong on the test clock, or
// when its node or its worker stops.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { DriverProcess, workCommand } from '../conformance/driver-process.ts'
import { eventually, startFixture, within } from '../rig/cluster-fixture.ts'
import { goFor, writeTestServerScript } from '../servers/go.ts'
import { buildGoDriver } from './drivers.ts'

const module = join(import.meta.dirname, '../../clients/go')
const scratch = mkdtempSync(join(tmpdir(), 'schedd-go-jobs-'))
after(() => rmSync(scratch, { recursive: true }))

test('jobs pass their tests on the test clock', async (t) => {
  const go = await goFor(t)
  if (go === undefined) return
  const env = { SCHEDD_TESTING_BIN: writeTestServerScript(scratch) }
  const output = await go.run('go test -count=1 -timeout 3m -v ./scheddtest', module, env)
  assert.match(output, /--- PASS: TestJobs /)
})

test('a worker and a watcher outlast their node, and a second signal ends the worker', async (t) => {
  const driver = await buildGoDriver(t)
  if (driver === undefined) return
  const { cluster, client } = await startFixture(t, { cluster: { nodes: 1, shards: 1 } })
  const env = { ...driver.env, SCHEDD_ENDPOINTS: `http://${cluster.nodes[0]?.admin}` }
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
