// Backs up three nodes while they fail and under load, destroys them, and restores a new cluster
// after the mistakes that an operator can make.

import assert from 'node:assert/strict'
import { existsSync, globSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import type { ProcessCluster } from '#cli/local-cluster'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { checkTasksEnded, listAll } from '#test-cluster/rig/checkers/records-check'
import { startReceiver } from '#test-cluster/rig/receiver/receiver'
import { clientFor, clusterFor, eventually, type Fixture } from '#test-cluster/rig/cluster-fixture'
import { Load } from '#test-cluster/rig/load'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import {
  awaitOperation,
  awaitScheduledBackup,
  backUp,
  mountPrivately,
  onlyOnce,
  patiently,
  readBackupMetric,
  reload,
  schedctl,
  schedctlWith,
  startWith,
} from './operator.ts'

const shards = 2

test('the backups of three nodes', async (t) => {
  const [location, unshared] = [temporaryDirectory(t), temporaryDirectory(t)]
  const launcher = await orSkip(t, mountPrivately(unshared))
  if (launcher === undefined) return
  const of = (node: number) => (node === 2 ? { launcher } : {})
  const { cluster, client } = await startWith(t, { shards, of }, {})
  const receiver = await startReceiver()
  t.after(() => receiver.close())
  const run = (...args: string[]) =>
    schedctl(t, '-e', cluster.endpoints.join(), '--timeout', '60s', ...args)

  await t.test('health says that none is scheduled, which is not a problem', async () => {
    assert.match((await run('cluster', 'health')).text, /^! +backups +no backups are scheduled/m)
    const { problems } = await client.call('ListProblems', { namespace: '-' })
    assert.doesNotMatch(JSON.stringify(problems), /backups/)
  })

  await t.test('a backup that can not be made says why', async () => {
    await assert.rejects(client.call('CreateBackup', {}), /location: is required/)
    await assert.rejects(client.call('CreateBackup', { location: 'here' }), /an absolute path/)
    const nowhere = '/proc/no-such-place'
    const { operation } = await client.call('CreateBackup', { location: nowhere })
    assert.match(await awaitOperation(client, operation?.operationId ?? ''), /no-such-place/)
    await assert.rejects(
      client.call('RestoreBackup', { location: nowhere }),
      /schedctl backup restore/,
    )
  })

  await t.test('every try of a request names the backup that is made', async () => {
    const request = { location: temporaryDirectory(t), requestId: 'repeated' }
    const create = () => client.call('CreateBackup', request)
    for (const { operation, backup } of [
      ...(await Promise.all([create(), create()])),
      await create(),
    ]) {
      assert.equal(await awaitOperation(client, operation?.operationId), '')
      assert.deepEqual(readdirSync(request.location), [backup?.backupId])
    }
  })

  await t.test('a backup fails if one node lacks the share (BACKUP-19)', async () => {
    const { operation } = await client.call('CreateBackup', { location: unshared })
    assert.match(
      await awaitOperation(client, operation?.operationId),
      /node \d: .* check the mount/,
    )
    assert.deepEqual(readdirSync(unshared), [])
  })

  await t.test('a scheduled backup outlasts the death of its leader', async () => {
    const lead = () => client.call('TransferLeader', { shardId: 0, targetNodeId: 1 }).catch(String)
    await eventually('node 1 leads the metadata group', lead, patiently)
    reload(cluster, { location, ...onlyOnce, bytesPerSecond: 1_000 })
    const isWriting = (): boolean => globSync(join(location, '*/shard*tmp')).length > 0
    await eventually('a part is being written', async () => isWriting() || 'none is', {
      ...patiently,
      everyMs: 20,
    })
    await cluster.process(1).kill()
    const doneMs = await awaitScheduledBackup(cluster, 0, 2)
    const [id = '', ...others] = readdirSync(location)
    assert.deepEqual(others, [])
    await eventually('no leftover stays', async () => !isWriting() || 'one does', patiently)
    const verified = await schedctl(t, 'backup', 'verify', '-d', location)
    assert.match(verified.text, new RegExp(`backup/${id} of cluster local restores whole`))
    assert.equal(await awaitScheduledBackup(cluster, 0, 3), doneMs)
    assert.equal(await readBackupMetric(cluster, 'interval_seconds', 3), 360 * 86_400)
    assert.equal(await readBackupMetric(cluster, 'failures_total', 3), 0)
    const isProved = async (): Promise<true | string> => {
      const read = (node: number) => readBackupMetric(cluster, 'restorable_timestamp_seconds', node)
      return (await read(2)) > 0 || (await read(3)) > 0 || 'not yet'
    }
    await eventually('the new leader finds it restorable', isProved, patiently)
  })

  reload(cluster, { location, ...onlyOnce })
  const manual = await run('backup', 'create', '--wait')
  assert.equal(manual.code, 0, manual.text)
  const [scheduledId = '', manualId = ''] = readdirSync(location).sort()
  await t.test('retention deletes scheduled backups, but no manual one', async () => {
    reload(cluster, { location, every: '2s', keepLast: 1 })
    const isDeleted = async () => !existsSync(join(location, scheduledId)) || 'not yet'
    await eventually('the first backup is deleted', isDeleted, patiently)
    assert.ok(existsSync(join(location, manualId, 'manifest.json')))
  })

  reload(cluster, {})
  await cluster.start()
  await t.test('a new cluster goes on from a backup of a lost one', () =>
    loseAndRestore(t, { cluster, client, receiver }, [manualId, '-d', location]),
  )
})

/**
 * A restore must not lose acknowledged tasks, repeat finished ones, or reuse fencing tokens
 * (PITFALL-30). `older` has the arguments that select an earlier backup.
 */
async function loseAndRestore(
  t: TestContext,
  { cluster, client, receiver }: Fixture,
  older: readonly string[],
): Promise<void> {
  const location = temporaryDirectory(t)
  await client.createSchedule({
    scheduleId: 'often',
    intervals: [{ everyMs: 1_000 }],
    catchup: { mode: 'SKIP' },
    task: { webhook: receiver.url, payload: 'often' },
  })
  await client.queues.create({ queueId: 'held' })
  await client.queues.pause('held')
  const load = new Load({
    client,
    prefix: 'b',
    count: 20_000,
    perSecond: 30,
    // Some are done before the backup, some run while it is made, and some wait for the restore.
    task: (_, at) => ({ webhook: receiver.url, queue: at % 3 === 0 ? 'held' : 'default' }),
    dueInMs: () => 100,
  })
  const running = load.run()
  t.after(() => load.stop())
  const listDone = async (): Promise<Set<string> | string> => {
    const tasks = [...(await listAll(client)).values()].filter(({ state }) => state === 'COMPLETED')
    return tasks.length > 30 ? new Set(tasks.map(({ taskId }) => taskId)) : 'too few are'
  }
  const done = await eventually('some tasks are done', listDone, patiently)
  const before = new Map(load.acknowledged)
  const backupId = await backUp(client, location)
  load.stop()
  await running
  const verified = await client.call('VerifyBackup', { backupId, location })
  assert.equal(await awaitOperation(client, verified.operation?.operationId ?? ''), '')
  const listed = (await client.call('ListBackups', { location })).backups
  assert.equal(listed[0]?.backupId, backupId)
  assert.ok(listed[0]?.completeTime && listed[0].verifyTime)
  await cluster.killAll()

  const restored = await restoreAfterMistakes(t, ['-d', location], older)
  const lostAt = receiver.arrivals.count
  const highest = Math.max(...[...receiver.arrivals].map(({ token }) => token))
  await restored.start()
  const reader = clientFor(t, restored, { deadlineMs: 60_000 })
  await reader.queues.resume('held')
  await eventually('the earlier tasks end', () => checkTasksEnded(reader, before), patiently)
  const after = [...receiver.arrivals].slice(lostAt)
  assert.ok(after.length > 0)
  for (const { taskId, token } of after) {
    assert.ok(token > highest, `token ${token} of ${taskId} was given out before`)
    assert.ok(!done.has(taskId), `${taskId} had ended before the backup, and came again`)
  }
  const more = after.length
  await eventually(
    'the schedule goes on',
    async () => {
      const times = new Set<number>()
      for await (const one of reader.schedules.occurrences('often')) {
        assert.ok(!times.has(one.nominalTime.getTime()), 'an occurrence is there twice')
        times.add(one.nominalTime.getTime())
      }
      return receiver.arrivals.count > lostAt + more + 2 || `${times.size} occurrences`
    },
    patiently,
  )

  // A node of the old cluster comes back, and mistakes a new node for its peer.
  const old = cluster.process(1)
  const config = JSON.parse(readFileSync(old.configPath, 'utf8'))
  config.cluster.nodes[1] = restored.nodes[1]
  writeFileSync(old.configPath, JSON.stringify(config))
  old.start()
  await old.event('recovered')
  const { taskId } = await reader.createTask({ webhook: receiver.url })
  assert.equal((await reader.waitTask(taskId, { timeoutMs: 60_000 })).state, 'COMPLETED')
  assert.equal(
    old.count('ready', () => true),
    0,
    'the old node has no cluster',
  )
}

/**
 * Returns two restored nodes that are not running. The second was first left unrestored, and then
 * given another backup. Both times they refuse to form a cluster (BACKUP-18), and it is enough to
 * restore that one node again.
 */
async function restoreAfterMistakes(
  t: TestContext,
  right: readonly string[],
  wrong: readonly string[],
): Promise<ProcessCluster> {
  const restored = await clusterFor(t, { nodes: 2, shards, replicationFactor: 1, name: 'new' })
  const [first, second] = [restored.process(1), restored.process(2)]
  const restore = (answer: string) =>
    schedctlWith(t, answer, ['backup', 'restore', ...right, '-c', first.configPath, '--confirm'])
  const restoreSecond = async (backup: readonly string[]): Promise<void> => {
    await restored.killAll()
    rmSync(join(second.directory, 'data'), { recursive: true })
    assert.match(
      (await schedctl(t, 'backup', 'restore', ...backup, '-c', second.configPath)).text,
      /restored for cluster new/,
    )
  }
  const declined = await restore('n\n')
  assert.match(declined.text, /overdue: +\d[^]*may repeat: \d[^]*Continue with this restore/)
  assert.ok(declined.code !== 0 && !declined.text.includes('restored for cluster'), declined.text)
  assert.equal((await restore('y\n')).code, 0)

  // In this order, the unrestored node introduces itself before it is asked.
  first.start()
  await first.event('warning', (line) => JSON.stringify(line).includes('waits for node 2'))
  second.start()
  assert.equal(await first.ended(), 78)
  assert.match(first.lastLines(), /node 2 was not restored/)

  await restoreSecond(wrong)
  const refused = await Promise.race(
    restored.processes.map(async (node) => {
      node.start()
      return { node, code: await node.ended() }
    }),
  )
  assert.equal(refused.code, 78)
  assert.match(refused.node.lastLines(), /was restored from backup .*, but node \d from backup/)
  await restoreSecond(right)
  return restored
}
