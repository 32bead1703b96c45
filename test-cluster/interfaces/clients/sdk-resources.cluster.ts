// Tests queues, namespaces, calendars and declared resources through the SDK, on a real node.
// Written fields must read back unchanged, and omitted fields must keep their values.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { QueueSettings, SchedulerClient, SchedulerError } from '#sdk'
import { eventually, startFixture } from '#test-cluster/rig/cluster-fixture'

// If this broke, a program would set a limit of another size or unit than it meant.
test('resources through the SDK', async (t) => {
  const { client } = await startFixture(t, { cluster: { nodes: 1 } })
  for (const [name, check] of Object.entries(checks)) await t.test(name, () => check(client))
})

async function listOf<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = []
  for await (const item of items) list.push(item)
  return list
}

const settings: QueueSettings = {
  description: 'mail',
  labels: { team: 'shop' },
  limit: { perSecond: 0.5, burst: 3, concurrency: 7 },
  keyLimit: { perSecond: -0, burst: -0, concurrency: 1 },
  retry: { maxAttempts: 4, minBackoffMs: 1_500 },
  attemptTimeoutMs: 12_000,
  startDeadlineMs: 3_600_000,
  jitter: { maxMs: 2_000, mode: 'RANDOM' },
  retention: { maxAgeMs: 86_400_000, maxCount: 50, maxAgeMsByState: { FAILED: 172_800_000 } },
  deadLetters: { retentionMs: 604_800_000, maxCount: 9, onFull: 'DROP_OLDEST', disabled: false },
  maxTasks: 1_000,
}

const checks: Readonly<Record<string, (client: SchedulerClient) => Promise<void>>> = {
  // If this broke, a schedule would keep settings that were removed from the deployed code.
  'apply replaces the definition of a schedule, and keeps its pause': async ({ schedules }) => {
    const plain = { scheduleId: 'applied', task: { worker: { handler: 'a' } } }
    await schedules.apply({ ...plain, cron: '@yearly', timeZone: 'Asia/Tokyo', labels: { a: 'b' } })
    await schedules.pause('applied')
    const now = await schedules.apply({ ...plain, intervals: [{ everyMs: 3_600_000 }] })
    assert.deepEqual([now.cron, now.timeZone, now.labels, now.state], [[], 'UTC', {}, 'PAUSED'])
    await schedules.delete('applied')
  },

  'a queue comes back as it was made, and changes where it is told to': async ({ queues }) => {
    const made = await queues.create({ queueId: 'mail', ...settings })
    const { retry: _, ...plain } = settings
    for (const [name, value] of Object.entries(plain)) {
      assert.deepEqual(made[name as keyof typeof plain], value, name)
    }
    assert.equal(made.retry?.maxAttempts, 4)
    assert.equal(made.retry?.minBackoffMs, 1_500)
    assert.deepEqual(await queues.get('mail'), made)
    const changed = await queues.update('mail', { maxTasks: 5 }, { etag: made.etag })
    assert.deepEqual(
      { ...changed, etag: '', updateTime: 0 },
      {
        ...made,
        maxTasks: 5,
        version: made.version + 1,
        etag: '',
        updateTime: 0,
      },
    )
    const stale = queues.update('mail', { maxTasks: 6 }, { etag: made.etag })
    await assert.rejects(stale, ({ code }: SchedulerError) => code === 'VERSION_MISMATCH')
    const misspelt = { maxTask: 1 } as QueueSettings
    await assert.rejects(queues.update('mail', misspelt), /maxTask: is not a field/)
    const upserted = await queues.update('new', { description: 'x' }, { allowMissing: true })
    assert.equal(upserted.description, 'x')
    const listed = await listOf(queues.all({ labelSelector: 'team=shop' }))
    assert.deepEqual(
      listed.map(({ queueId }) => queueId),
      ['mail'],
    )
  },

  'queues and keys are paused, limited, counted, emptied and deleted': async (client) => {
    const { queues } = client
    await queues.create({ queueId: 'busy' })
    const until = new Date('2030-01-01T00:00:00Z')
    const paused = await queues.pause('busy', { reason: 'moving', until })
    assert.equal(paused.state, 'PAUSED')
    assert.equal(paused.pause?.reason, 'moving')
    assert.deepEqual(paused.pause.until, until)
    const task = { queue: 'busy', webhook: 'http://127.0.0.1:9/', concurrencyKey: 'a' }
    await client.batchCreateTasks([task, task, task])
    await eventually('all are ready', async () => {
      const { readyCount } = await queues.stats('busy')
      return readyCount === 3 || `${readyCount} are`
    })
    const limited = await queues.limitKey('busy', 'a', { concurrency: 2 })
    assert.deepEqual(limited.limit, { perSecond: -0, burst: -0, concurrency: 2 })
    assert.equal((await queues.pauseKey('busy', 'a', { reason: 'x' })).pause?.reason, 'x')
    const keys = await listOf(queues.keys('busy'))
    assert.deepEqual(
      keys.map(({ key, readyCount }) => [key, readyCount]),
      [['a', 3]],
    )
    assert.equal((await queues.resumeKey('busy', 'a')).pause, undefined)
    const purge = await queues.purge('busy', { reason: 'not needed' })
    const purged = await client.operations.wait(purge.operationId)
    assert.equal(purged.succeededCount, 3)
    assert.equal((await queues.resume('busy')).state, 'RUNNING')
    const deletion = await queues.delete('busy', { force: true })
    if (deletion !== undefined) await client.operations.wait(deletion.operationId)
    const gone = queues.get('busy')
    await assert.rejects(gone, ({ code }: SchedulerError) => code === 'RESOURCE_NOT_FOUND')
  },

  'dead letters are redriven and purged by filter': async (client) => {
    await client.queues.create({ queueId: 'dead' })
    const retry = { maxAttempts: 1 }
    const task = { queue: 'dead', webhook: 'http://127.0.0.1:9/', retry }
    const { taskId } = await client.createTask(task)
    await client.waitTask(taskId, { states: ['FAILED'] })
    const counted = await client.queues.redriveAll({ queue: 'dead' }, { dryRun: true })
    assert.equal((await client.operations.wait(counted.operationId)).succeededCount, 1)
    const purge = await client.queues.purgeDeadLetters({ queue: 'dead' })
    assert.equal((await client.operations.wait(purge.operationId)).succeededCount, 1)
    assert.deepEqual(await listOf(client.deadLetters({ queue: 'dead' })), [])
  },

  'a namespace has quotas, usage and an end': async ({ namespaces }) => {
    const quotas = { maxLiveTasks: 10, maxWritesPerSecond: 2.5 }
    const made = await namespaces.create('acme', {
      quotas,
      allowedHosts: ['*.acme.example'],
      retention: { maxAgeMs: 60_000 },
    })
    assert.equal(made.quotas.maxLiveTasks, 10)
    assert.equal(made.quotas.maxWritesPerSecond, 2.5)
    assert.deepEqual(made.allowedHosts, ['*.acme.example'])
    assert.equal(made.retention?.maxAgeMs, 60_000)
    const changed = await namespaces.update('acme', { paused: true })
    assert.equal(changed.paused, true)
    assert.equal(changed.quotas.maxLiveTasks, 10)
    assert.equal((await namespaces.usage('acme')).usage.liveTasks, 0)
    const names = (await listOf(namespaces.all())).map(({ namespace }) => namespace)
    assert.deepEqual(names, ['acme', 'default'])
    await namespaces.delete('acme')
    await namespaces.delete('acme', { allowMissing: true })
  },

  'a namespace is created from one object too, and both forms take options': async (client) => {
    const { namespaces } = client
    const input = { namespace: 'whole', quotas: { maxQueues: 3 } }
    const made = await namespaces.create(input, { requestId: 'once' })
    assert.partialDeepStrictEqual(made, input)
    const signal = AbortSignal.abort()
    await assert.rejects(namespaces.create({ namespace: 'no' }, { signal }), { code: 'CANCELLED' })
    await assert.rejects(namespaces.create('no', {}, { signal }), { code: 'CANCELLED' })
    await assert.rejects(namespaces.create({ name: 'no' } as never), /namespace.* is needed/)
    await namespaces.delete('whole')
  },

  'a calendar has days': async ({ calendars }) => {
    const days = ['2026-12-24', { date: '2026-12-31', name: 'the last one' }]
    const made = await calendars.create({ calendarId: 'bank', days, weekdays: [6, 7] })
    assert.deepEqual(made.days, [{ date: '2026-12-24', name: '' }, days[1]])
    const changed = await calendars.update('bank', { annualDays: ['12-25'] })
    assert.deepEqual([changed.annualDays, changed.weekdays], [['12-25'], [6, 7]])
    assert.deepEqual(await listOf(calendars.all()), [changed])
    await calendars.delete('bank')
  },

  'what is declared is compared, made, and pruned': async ({ config }) => {
    const labels = { owner: 'shop' }
    const declared = {
      queues: [{ queueId: 'orders', labels, maxTasks: 100 }],
      calendars: [{ calendarId: 'holidays', annualDays: ['12-25'] }],
      schedules: [
        {
          scheduleId: 'nightly',
          cron: '0 3 * * *',
          labels,
          task: { webhook: 'https://shop.example/x', queue: 'orders' },
        },
      ],
    }
    const actions = (changes: Awaited<ReturnType<typeof config.diff>>) =>
      changes.map(({ id, action, error }) => `${id} ${error ?? action}`).sort()
    const all = ['holidays CREATE', 'nightly CREATE', 'orders CREATE']
    assert.deepEqual(actions(await config.diff(declared)), all)
    assert.deepEqual(actions(await config.apply(declared)), all)
    const changed = { ...declared, queues: [{ queueId: 'orders', labels, maxTasks: 200 }] }
    const update = (await config.diff(changed)).find(({ id }) => id === 'orders')
    assert.equal(update?.action, 'UPDATE')
    assert.deepEqual(
      update.fields.map(({ from, to }) => [from, to]),
      [['"100"', '"200"']],
    )
    const resources = await listOf(config.export({ kinds: ['QUEUE', 'SCHEDULE'] }))
    const same = await config.diff({ resources })
    assert.ok(
      same.every(({ action }) => action === 'NONE'),
      JSON.stringify(same),
    )
    const schedules = declared.schedules.map((one) => ({ ...one, scheduleId: 'weekly' }))
    const fewer = { queues: declared.queues, schedules }
    const pruned = await config.apply(fewer, { prune: 'owner=shop', maxDeletions: 1 })
    assert.ok(actions(pruned).includes('nightly DELETE'), actions(pruned).join(', '))
  },
}
