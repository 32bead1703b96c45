// Tests `schedctl bench` on a running cluster. A failure means that it wrongly reports lost tasks,
// or leaves thousands of its own behind.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'node:test'
import { exitCodes } from '../../../cli/process/exit-codes.ts'
import { Schedctl } from '../../../cli/testing/schedctl-process.ts'
import { eventually, startFixture } from '#test-cluster/rig/cluster-fixture'

interface Result {
  readonly namespace: string
  readonly created: number
  readonly lost: number
  readonly doubled: number
  readonly latenessMs: { readonly p50: number; readonly max: number }
}

test('bench measures a load and deletes its namespace, also after Ctrl-C', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-bench-'))
  t.after(() => rmSync(directory, { recursive: true }))
  const [rootKeyFile, apiKey] = [join(directory, 'root.key'), 'root'.repeat(10)]
  writeFileSync(rootKeyFile, apiKey)
  const { client, cluster } = await startFixture(t, {
    cluster: { nodes: 1, access: { rootKeyFile } },
    client: { apiKey },
  })
  const schedctl = new Schedctl()
  await schedctl.start()
  t.after(() => schedctl.stop())
  const env = { SCHEDCTL_ENDPOINTS: cluster.endpoints.join(','), SCHEDCTL_API_KEY: apiKey }
  const namespaces = async (): Promise<readonly string[]> =>
    (await client.call('ListNamespaces', {})).namespaces.map(({ namespace }) => namespace)
  const before = await namespaces()

  const args = ['bench', '--rate', '50', '-o', 'json']
  const whole = await schedctl.run([...args, '--for', '1s'], { env })
  assert.equal(whole.code, exitCodes.ok, whole.stderr)
  const { created, lost, doubled, latenessMs } = JSON.parse(whole.stdout) as Result
  assert.deepEqual({ created, lost, doubled }, { created: 50, lost: 0, doubled: 0 })
  assert.ok(latenessMs.p50 <= latenessMs.max)
  assert.deepEqual(await namespaces(), before)

  const hasTasks = async (): Promise<true | string> => {
    const namespace = (await namespaces()).find((name) => !before.includes(name))
    if (namespace === undefined) return 'there is no namespace'
    const { count } = await client.call('CountTasks', { namespace })
    if (Number(count) === 0) return 'there is no task'
    // Like a task that the run has given up on, this one is still waiting when the cleanup begins.
    const task = { namespace, target: { worker: {} }, delay: { seconds: '3600' } }
    await client.call('CreateTask', { task })
    return true
  }
  const broken = await schedctl.run([...args, '--for', '10m'], {
    env,
    whileRunning: (child) => {
      void eventually('tasks are sent', hasTasks).finally(() => child.kill('SIGINT'))
    },
  })
  assert.equal(broken.code, exitCodes.interrupted, broken.stderr)
  const result = JSON.parse(broken.stdout) as Result
  assert.equal(result.lost, 0, 'what was sent before Ctrl-C is waited for')
  assert.deepEqual(await namespaces(), before)
})
