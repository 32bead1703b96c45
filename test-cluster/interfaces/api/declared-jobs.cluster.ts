// Deploys an application to three real nodes, one of which dies. If this breaks, a deploy makes
// dead letters, a failover or a restore forgets a declaration, or `schedctl job` is wrong.

import assert from 'node:assert/strict'
import test from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { shardOf } from '#proto'
import type { SchedulerClient } from '#sdk'
import { backUp, schedctl } from '#test-cluster/operations/backup/operator'
import { clientFor, clusterFor, eventually, startFixture } from '#test-cluster/rig/cluster-fixture'
import { RawWorker } from '#test-cluster/rig/raw-worker'
import { setUpSchedctl } from '../../../cli/testing/schedctl-process.ts'

const { run } = setUpSchedctl()
const unreadable = { failed: { unreadable: true, permanent: true, message: 'no such enum value' } }

function declare(client: SchedulerClient, revision: string, seconds: number) {
  const retryPolicy = { maxAttempts: 1, maxAge: { seconds: 7_200 } }
  const taskTemplate = { attemptTimeout: { seconds }, retryPolicy }
  const inputSchema = JSON.stringify({ type: 'object', properties: { to: { type: 'string' } } })
  const jobs = [{ jobId: 'mail', taskTemplate, inputSchema }]
  return client.call('DeclareApplication', { application: 'shop', revision, jobs })
}

function awaitTimeout(client: SchedulerClient, seconds: number): Promise<unknown> {
  return eventually(`the job has a timeout of ${seconds} s`, async () => {
    const { job } = await client.call('GetJob', { jobId: 'mail' })
    const found = Number(job?.declaration?.taskTemplate?.attemptTimeout?.seconds)
    return found === seconds || `it has ${found}`
  })
}

test('a rolling deploy survives a failover and a restore', async (t) => {
  const { cluster, client } = await startFixture(t, { client: { deadlineMs: 60_000 } })
  const ctl = async (...args: string[]): Promise<{ text: string }> => {
    const { stdout, stderr } = await run(['-e', cluster.endpoints.join(), 'job', ...args])
    return { text: stderr + stdout }
  }
  const leader = (await client.call('GetShard', { shardId: 0 })).shard?.leaderNodeId ?? 0
  const [first = '', second = ''] = cluster.endpoints.filter((_, at) => at + 1 !== leader)
  const startWorker = async (address: string, revision: string, reads: (id: string) => boolean) => {
    const labels = { 'schedd/application': 'shop', 'schedd/revision': revision }
    const hello = { workerId: `w-${revision}`, labels, leaseTtl: { seconds: '30' } }
    const worker: RawWorker = new RawWorker(address, hello, {
      credits: 10,
      keepaliveMs: 2_000,
      onSaid({ assignment }) {
        if (!assignment) return
        worker.report(assignment, reads(assignment.task.taskId) ? { completed: {} } : unreadable)
        worker.write({ credit: { count: 1 } })
      },
    })
    t.after(() => worker.vanish())
    await eventually('the worker is connected', async () => worker.welcome ?? 'not yet')
    return worker
  }
  await declare(client, '1', 100)
  const old = await startWorker(first, '1', () => false)
  assert.equal((await declare(client, '2', 200)).deferred.length, 1)

  await t.test('new payloads wait for the new worker, and only a bad one fails', async () => {
    const ids = ['bad', ...Array.from({ length: 20 }, (_, at) => `new-${at}`)]
    await client.batchCreateTasks(ids.map((taskId) => ({ taskId, worker: { handler: 'mail' } })))
    await eventually('the old worker has had them', async () => old.assigned.length >= 21 || 'no')
    await startWorker(second, '2', (id) => id !== 'bad')
    for (const taskId of ids) {
      const { task } = await client.call('WaitTask', { taskId })
      const state = taskId === 'bad' ? 'TASK_STATE_FAILED' : 'TASK_STATE_COMPLETED'
      assert.deepEqual([task?.state, task?.attemptCount], [state, 1], taskId)
    }
    assert.ok(old.assigned.length < 5 * ids.length, `it was offered ${old.assigned.length} times`)
  })

  await t.test('schedctl lists, shows and runs the job', async () => {
    assert.match((await ctl('list')).text, /\nmail +default +0 +0 +1 +5% of 21 .* 2\n/)
    const { text: details } = await ctl('get', 'mail')
    assert.match(details, /retries: +attempts 1; max age 2h\n/)
    assert.match(details, /1m40s[^]*recent failures: +bad, .*no such enum/)
    assert.match((await ctl('run', 'mail', '--data', 'oops')).text, /--data is not JSON/)
    assert.match((await ctl('run', 'nobody')).text, /there is no job default\/nobody/)
    const unfit = await ctl('run', 'mail', '--data', '{"to":7}', '--id', 'by-hand')
    assert.match(unfit.text, /does not fit the job mail[^]*to: expected string, received number/)
    const ran = await ctl('run', 'mail', '--data', '{}', '--id', 'by-hand', '--in', '1h')
    assert.match(ran.text, /task\/by-hand created for shop/)
    assert.equal((await client.getTask('by-hand')).attemptTimeoutMs, 100_000)
  })

  await t.test('a backlog that is too large to count is a lower bound', async () => {
    const task = { worker: { handler: 'mail' }, delayMs: 3_600_000 }
    const waiting = async () => (await client.call('GetJob', { jobId: 'mail' })).job?.stats
    // Each shard reads only its 625 earliest and 625 newest tasks, so it is enough to fill one.
    const tasks = Array.from({ length: 24_000 }, (_, at) => ({ ...task, taskId: `t${at}` })).filter(
      ({ taskId }) => shardOf('default', taskId, 16) === 1,
    )
    await client.batchCreateTasks(tasks.slice(0, 99))
    assert.partialDeepStrictEqual(await waiting(), { waitingCount: '100', lowerBound: false })
    await client.batchCreateTasks(tasks.slice(99))
    const { waitingCount, lowerBound } = (await waiting()) ?? {}
    assert.ok(lowerBound && Number(waitingCount) >= 625, `it has counted ${waitingCount}`)
  })

  const location = temporaryDirectory(t)
  const backupId = await backUp(client, location)

  await t.test('a new leader applies the declaration when the old worker has gone', async () => {
    await cluster.process(leader).kill()
    old.vanish()
    await awaitTimeout(client, 200)
    await eventually('the change is in the audit log', async () => {
      const { auditEvents } = await client.call('ListAuditEvents', {})
      return JSON.stringify(auditEvents).includes('attempt_timeout') || JSON.stringify(auditEvents)
    })
  })

  await t.test('a restored cluster has the job and the waiting declaration', async () => {
    await cluster.killAll()
    const restored = await clusterFor(t, { name: 'restored', nodes: 1 })
    const { configPath } = restored.process(1)
    const args = ['backup', 'restore', backupId, '-d', location, '-c', configPath]
    const { code, text } = await schedctl(t, ...args)
    assert.equal(code, 0, text)
    await restored.start()
    const reader = clientFor(t, restored)
    await awaitTimeout(reader, 100)
    await startWorker(restored.endpoints[0] ?? '', '2', () => true)
    await awaitTimeout(reader, 200)
  })
})
