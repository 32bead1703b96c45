// Multiplies the shards of a real node, as docs/operate/scale.md describes. A failure means that
// the cutover loses or repeats work, or accepts a backup that lacks acknowledged writes.

import assert from 'node:assert/strict'
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parseEnv } from 'node:util'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { Worker } from '#sdk'
import { headerOf, startReceiver } from '#test-cluster/rig/receiver/receiver'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { connectTo, machineFor } from '#test-cluster/rig/machine'

test('a cutover to more shards keeps tasks, keys and leases, and the client goes on', async (t) => {
  const [machine, receiver] = [await machineFor(t, 'a'), await startReceiver()]
  t.after(() => receiver.close())
  const here = '--address 127.0.0.1'
  const settings = `--shards 2 --allow-network 127.0.0.1/32 --backup ${temporaryDirectory(t)}`
  await machine.setUp(`init ${here} ${settings}`)
  await machine.start().event('backupCompleted')
  const client = connectTo(machine)
  t.after(() => client.close())
  const backUp = async (): Promise<string> => {
    await machine.run('backup create --wait')
    const { backups } = await client.call('ListBackups', {})
    const id = backups.find(({ backupId }) => !seen.has(backupId))?.backupId ?? ''
    seen.add(id)
    return id
  }
  const seen = new Set((await client.call('ListBackups', {})).backups.map((one) => one.backupId))
  const rehearse = (options: string): Promise<string> =>
    machine.run(`restore ${machine.etc}/recovery.yaml --dry-run ${options}`).catch(String)

  // This receiver takes its task over. No pause waits for it, and it reports to the new cluster.
  const takenOver = Promise.withResolvers<string>()
  const slow = await startReceiver({
    respond: ({ head }) => {
      takenOver.resolve(headerOf(head, 'task-report-token') ?? '')
      return { status: 202, headers: { 'task-report-within': '3600' } }
    },
  })
  t.after(() => slow.close())
  await client.createTask({ webhook: slow.url })
  const awaited = { report: { reportToken: await takenOver.promise } }

  const early = await backUp()
  assert.match(await rehearse(`--cutover ${early}`), /began before every node refused writes/)
  await machine.run('cluster pause --refuse-writes')
  const health = await machine.run('cluster health').catch(({ stdout }) => stdout)
  assert.match(health, /dispatch +is paused.*, and writes are refused/)
  const impatient = connectTo(machine, 1)
  t.after(() => impatient.close())
  await assert.rejects(impatient.call('HeartbeatTask', awaited), /refuses writes/)
  const abandoned = await backUp()
  await machine.run('cluster resume')
  assert.match(await rehearse(`--cutover ${early}`), /needs the last backup/)

  const [started, mayEnd] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  let runCount = 0
  const handler = (): Promise<void> => {
    runCount += 1
    started.resolve()
    return mayEnd.promise
  }
  const worker = new Worker({ client, handlers: { handler }, leaseTtlMs: 120_000 })
  t.after(() => worker.stop())
  await worker.start()
  await client.createTask({
    taskId: 'long',
    worker: { handler: 'handler' },
    attemptTimeoutMs: 600_000,
  })
  await started.promise
  await machine.run('cluster pause')
  const target = { webhook: { url: receiver.url } }
  const keys = ['a', 'b', 'c', 'd', 'e', 'f']
  for (const key of keys) {
    await client.createTask({ webhook: receiver.url, deliveryGuarantee: 'AT_MOST_ONCE' })
    await client.call('CreateTask', { task: { target, dedupe: { key } } })
    await client.call('CreateTask', { task: { target, orderingKey: key } })
    const children = [{ name: 'child', task: { target } }]
    await client.call('CreateGroup', { task: { taskId: `group-${key}`, target }, children })
  }
  const { nextPageToken: pageToken } = await client.call('ListTasks', { pageSize: 3 })
  await eventually('the archive has the tasks', async () => {
    const report = await rehearse('--shards 4')
    return /and its archive[^]*4, instead of 2\n +overdue: +24 tasks/.test(report) || report
  })
  assert.match(await rehearse(`--cutover ${abandoned}`), /prod was resumed after/)
  assert.match(await rehearse('--shards 3'), /or a multiple/)

  const ticking = {
    spec: { cron: ['* * * * * *'] },
    taskTemplate: { target: { worker: { handler: 'none' } } },
  }
  await client.call('CreateSchedule', { schedule: { scheduleId: 'tick', ...ticking } })
  const readTicks = async (): Promise<string> =>
    JSON.stringify((await client.call('GetSchedule', { scheduleId: 'tick' })).schedule?.stats)
  await machine.run('cluster pause --refuse-writes --force')
  const last = await backUp()
  const ticks = await readTicks()
  mayEnd.resolve()
  const retried = client.createTask({ taskId: 'retried', webhook: receiver.url })
  await machine.run('cluster status')
  await machine.kill()
  writeFileSync(join(machine.etc, 'private.pem'), 'a private CA')
  writeFileSync(join(machine.etc, 'environment'), `NODE_EXTRA_CA_CERTS=${machine.etc}/private.pem`)
  for (const folder of [machine.etc, machine.data]) renameSync(folder, `${folder}.old`)
  const restore = `restore ${machine.etc}.old/recovery.yaml --cutover ${last} --shards 6 ${here}`
  assert.match(await machine.setUp(restore), /kept: +everything[^]*in doubt: +0 /)
  const environment = parseEnv(readFileSync(join(machine.etc, 'environment'), 'utf8'))
  assert.equal(readFileSync(environment['NODE_EXTRA_CA_CERTS'] ?? '', 'utf8'), 'a private CA')
  await machine.start().event('ready')
  await retried
  await client.call('CompleteTask', awaited)

  await assert.rejects(client.call('ListTasks', { pageToken }), /shards were multiplied/)
  for (const key of keys) {
    const dedupe = { key, onConflict: 'DEDUPE_CONFLICT_REJECT' } as const
    const duplicate = client.call('CreateTask', { task: { target, dedupe } })
    await assert.rejects(duplicate, { code: 'DEDUPE_KEY_HELD' })
  }
  assert.equal(await readTicks(), ticks, 'schedules wait for the resume')
  await machine.run('cluster resume')
  await eventually('the schedule goes on', async () => (await readTicks()) !== ticks || ticks)
  await eventually('all tasks complete', async () => {
    const { count } = await client.countTasks({ states: ['COMPLETED'] })
    return count === 33 || `${count} have`
  })
  assert.deepEqual([receiver.stats().count, runCount], [31, 1])
  await worker.stop()
})
