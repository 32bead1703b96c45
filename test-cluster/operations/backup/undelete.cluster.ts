// Tests `schedctl backup undelete` and `op undo`. A failure means that a deleted task does not come
// back as it was, that one which has run or was cancelled is run, or that a second undelete creates
// something twice (UNDELETE-1 to UNDELETE-4).

import assert from 'node:assert/strict'
import { readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import type { ProcessCluster } from '#cli/local-cluster'
import { toTimestamp } from '#engine/kernel/wire-time'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import type { RequestOf, SchedulerClient } from '#sdk'
import { startReceiver } from '#test-cluster/rig/receiver/receiver'
import { clientFor, eventually } from '#test-cluster/rig/cluster-fixture'
import {
  awaitArchive,
  awaitScheduledBackup,
  reload,
  createEncryptionKey,
  onlyOnce,
  patiently,
  schedctl,
  startWith,
} from './operator.ts'

const dayMs = 86_400_000
type Task = NonNullable<RequestOf<'CreateTask'>['task']>

interface ArchivingNode {
  readonly cluster: ProcessCluster
  readonly location: string
  readonly key: { readonly flag: readonly string[] }
}
type Rig = Awaited<ReturnType<typeof createRig>>

// Each command waits for the next round of the archive, so the tests run side by side.
test('undelete and undo', { concurrency: 3 }, async (t) => {
  const location = temporaryDirectory(t)
  const key = await createEncryptionKey(t)
  const backup = { location, ...onlyOnce, continuous: true }
  const { cluster } = await startWith(t, { nodes: 1, shards: 2 }, backup)
  await cluster.process(1).event('backupCompleted')
  const check = (title: string, body: (rig: Rig) => Promise<void>) =>
    t.test(title, { concurrency: 1 }, async (own) =>
      body(await createRig(own, { cluster, location, key }, body.name.toLowerCase())),
    )
  await Promise.all([
    check('bulk mistakes are undone, and nothing else is', checkBulkMistakes),
    check('tasks come back as they were, and none runs twice', checkTasks),
    check('a group comes back whole, or not at all', checkGroups),
    check('a group that a refusal has left open is finished later', checkOpenGroup),
    check('schedules keep their times, pauses and limits', checkSchedules),
  ])
  // This one damages the archive, so it comes last. It also covers encryption, which is costly.
  const reloadedMs = Date.now()
  reload(cluster, { ...backup, encryptTo: [key.recipient] })
  await awaitScheduledBackup(cluster, reloadedMs)
  await check('a task does not come back if a gap in the archive may hide its run', checkGap)
})

async function createRig(
  t: TestContext,
  { cluster, location, key }: ArchivingNode,
  namespace: string,
) {
  const sdk = clientFor(t, cluster, { namespace, deadlineMs: 60_000 })
  await sdk.namespaces.create(namespace)
  const client: Pick<SchedulerClient, 'call' | 'cancelTask'> = {
    call: (method, request) => sdk.call(method, addNamespace(request, namespace) as never),
    cancelTask: sdk.cancelTask.bind(sdk),
  }
  const receiver = await startReceiver()
  t.after(() => receiver.close())
  const target = { webhook: { url: receiver.url } }
  const later = { target, scheduleTime: toTimestamp(Date.now() + dayMs) }
  const run = (...args: string[]) =>
    schedctl(t, '-e', cluster.endpoints.join(), '-n', namespace, ...args)
  const read = async (taskId: string) => (await client.call('GetTask', { taskId })).task
  return {
    t,
    cluster,
    namespace,
    client,
    location,
    target,
    later,
    run,
    read,
    create: async (task: Task) =>
      (await client.call('CreateTask', { task: { ...later, ...task } })).task?.taskId ?? '',
    remove: (taskId: string) => client.call('DeleteTask', { taskId, force: true }),
    runNow: async (taskId: string) => {
      await client.call('RunTask', { taskId })
      await client.call('WaitTask', { taskId })
    },
    /** Returns a time after all earlier writes, and before all later ones. */
    markMoment: async (): Promise<string> => {
      const atMs = Date.now() + 1
      await eventually('the time has passed', async () => Date.now() > atMs || 'no')
      return new Date(atMs).toISOString()
    },
    /** Runs a bulk command, and returns the id in its hint on how to undo it. */
    bulk: async (line: string): Promise<string> => {
      const { text } = await run(...line.split(' '), '--wait')
      return /"schedctl .*op undo ([^\s"]+).*" undoes this/.exec(text)?.[1] ?? assert.fail(text)
    },
    undo: async (...args: string[]) => (await run('op', 'undo', ...args, ...key.flag)).text,
    fail: async (taskId: string) => {
      const wanted = { workerId: 'w', queues: ['default'], handlers: [taskId] }
      const leaseAndFail = async () => {
        const [{ attempt } = {}] = (await client.call('LeaseTasks', wanted)).assignments
        if (!attempt) return 'not yet'
        const report = { taskId, leaseToken: attempt.leaseToken }
        return Boolean(await client.call('FailTask', { report, failed: { permanent: true } }))
      }
      await client.call('CreateTask', { task: { taskId, target: { worker: { handler: taskId } } } })
      await eventually('the task has failed', leaseAndFail)
    },
    /** Returns `result: detail` by id. */
    undelete: async (...args: string[]): Promise<Record<string, string>> => {
      const { text } = await run('backup', 'undelete', ...args, ...key.flag, '-o', 'jsonl')
      assert.match(text, /put back, \d+ exist/)
      const lines = text.split('\n').filter((line) => line.startsWith('{'))
      const rows = lines.map((line) => JSON.parse(line) as Record<string, string>)
      return Object.fromEntries(
        rows.map((row) => [row['id'], `${row['result']}: ${row['detail']}`]),
      )
    },
  }
}

/** A raw call names its namespace either in the request or in the message that it carries. */
function addNamespace(request: unknown, namespace: string): object {
  const fields: Record<string, unknown> = { namespace, ...(request as object) }
  for (const name of ['task', 'schedule', 'queue', 'report']) {
    const message = fields[name]
    if (typeof message === 'object') fields[name] = { namespace, ...message }
  }
  return fields
}

function assertResults(found: Record<string, string>, wanted: Record<string, RegExp>): void {
  assert.deepEqual(Object.keys(found).sort(), Object.keys(wanted).sort(), JSON.stringify(found))
  for (const [id, pattern] of Object.entries(wanted)) assert.match(found[id] ?? '', pattern, id)
}

/** Removes what the server sets anew for each creation. */
function withoutHistory(message: object | null): object {
  const times = { createTime: 0, updateTime: 0, nextAttemptTime: 0 }
  return { ...message, ...times, etag: '', version: '', awaited: null }
}

async function checkTasks(rig: Rig): Promise<void> {
  const { client, read, create, remove, runNow, markMoment, undelete } = rig
  for (const queueId of ['mail', 'gone']) await client.call('CreateQueue', { queue: { queueId } })
  const mail = { queue: 'mail' }
  await create({
    ...mail,
    taskId: 'rich',
    target: { webhook: { url: 'https://example.com/', headers: { authorization: 'secret' } } },
    payload: Buffer.from([0, 255]),
    labels: { a: 'b' },
    metadata: { c: 'd' },
    priority: 7,
    concurrencyKey: 'k',
    deliveryGuarantee: 'DELIVERY_GUARANTEE_AT_MOST_ONCE',
    callbacks: [{ events: ['CALLBACK_EVENT_SUCCESS'], target: { worker: {} } }],
  })
  const ordered = await create({ ...mail, orderingKey: 'o' })
  const keyed = await create({
    ...mail,
    dedupe: { key: 'free', onConflict: 'DEDUPE_CONFLICT_REJECT' },
  })
  const taken = await create({
    ...mail,
    dedupe: { key: 'taken', onConflict: 'DEDUPE_CONFLICT_REPLACE' },
  })
  const redone = await create({ ...mail, dedupe: { key: 'redone' } })
  const collect = { key: 'events', onConflict: 'DEDUPE_CONFLICT_COLLECT' } as const
  const digest = await create({ ...mail, dedupe: collect, payload: Buffer.from('1') })
  await create({ ...mail, dedupe: collect, payload: Buffer.from('2') })
  for (const taskId of ['ran', 'done', 'stays']) await create({ ...mail, taskId })
  await create({ ...mail, taskId: 'overdue', target: { worker: {} }, scheduleTime: null })
  await create({ taskId: 'unmatched' })
  await create({ taskId: 'homeless', queue: 'gone' })
  await runNow('done')
  const same = ['rich', ordered, keyed]
  const before = await Promise.all(same.map(read))

  const at = await markMoment()
  await runNow('ran')
  const others = [taken, redone, digest, 'ran', 'done', 'overdue', 'unmatched', 'homeless']
  for (const taskId of [...same, ...others]) await remove(taskId)
  await client.call('DeleteQueue', { queueId: 'gone' })
  const holder = await create({ ...mail, dedupe: { key: 'taken' }, payload: Buffer.from('new') })
  await runNow(await create({ ...mail, dedupe: { key: 'redone' } }))

  const selection = ['tasks', '--at', at, '--queue', 'mail,gone']
  const back = /^undeleted: due at/
  const leftOut = {
    ran: /^skipped: it has run since/,
    [redone]: /^skipped: another task with its dedupe key has run/,
    homeless: /^failed: .*there is no queue gone/,
  }
  const first = { ...leftOut, rich: back, [ordered]: back, [keyed]: back, [digest]: back }
  const overdue = /^undeleted: overdue since/
  assertResults(await undelete(...selection, '--dry-run'), { ...first, [taken]: back, overdue })
  await assert.rejects(read('rich'), /there is no task/)

  const held = { [taken]: /^skipped: another task holds the dedupe key/ }
  assertResults(await undelete(...selection, '--skip-overdue'), {
    ...first,
    ...held,
    overdue: /^skipped: it is overdue/,
  })
  const after = await Promise.all(same.map(read))
  assert.deepEqual(after.map(withoutHistory), before.map(withoutHistory))
  assert.equal(String((await read(digest))?.payload), '[1,2]')
  assert.equal(String((await read(holder))?.payload), 'new')

  // The copy runs and is gone again, as after its retention. It must not come back a second time.
  await runNow(keyed)
  await remove(keyed)
  const second = { ...leftOut, ...held, overdue, [keyed]: leftOut.ran }
  assertResults(await undelete(...selection), second)
  assertResults(await undelete(...selection, '--prefix', 'ran', '--rerun'), {
    ran: /^undeleted: .*runs again, although it has run since/,
  })
}

async function checkGap(rig: Rig): Promise<void> {
  const { cluster, location, run, create, remove, runNow, markMoment, undelete } = rig
  await create({ taskId: 'unseen' })
  const beforeGap = await markMoment()
  await awaitArchive(cluster)
  const locked = await run('backup', 'undelete', 'tasks', '--at', beforeGap, '--all')
  assert.match(locked.text, /is encrypted: give --identity/)
  assert.equal(locked.code, 1)
  const listSegments = (): string[] =>
    readdirSync(location, { recursive: true, encoding: 'utf8' })
      .map((name) => join(location, name))
      .filter((path) => path.endsWith('.log') && statSync(path).isFile())
  const known = listSegments()
  await runNow('unseen')
  await remove('unseen')
  await awaitArchive(cluster)
  for (const path of listSegments()) if (!known.includes(path)) rmSync(path)
  assertResults(await undelete('tasks', '--at', beforeGap, '--prefix', 'unseen'), {
    unseen: /^skipped: the archive is incomplete/,
  })
}

async function checkGroups(rig: Rig): Promise<void> {
  const { client, later, read, remove, runNow, markMoment, undelete } = rig
  const createGroup = async (taskId: string): Promise<string[]> => {
    const policy = { toleratedFailures: 1 }
    const children = [
      { name: 'a', task: { ...later, payload: Buffer.from('a') } },
      { name: 'b', task: later, after: ['a'], runIfFailed: true },
      { name: 'inner', task: later, group: policy },
    ]
    const made = await client.call('CreateGroup', { task: { ...later, taskId }, policy, children })
    const inner = { taskId: made.childIds[2] ?? '', children: [{ name: 'c', task: later }] }
    const { childIds } = await client.call('AddChildren', { ...inner, seal: true })
    return [taskId, ...made.childIds, ...childIds]
  }
  const removeGroup = async (ids: readonly string[]): Promise<void> => {
    await client.call('CancelTask', { taskId: ids[0] ?? '' })
    for (const taskId of ids) await client.call('WaitTask', { taskId })
    const removeOnce = (id: string) => remove(id).then(() => true, String)
    for (const id of ids) await eventually(`${id} is deleted`, () => removeOnce(id), patiently)
  }
  const [whole, partly] = [await createGroup('whole'), await createGroup('partly')]
  const before = await Promise.all(whole.map(read))
  const at = await markMoment()
  await runNow(partly[1] ?? '')
  for (const ids of [whole, partly]) await removeGroup(ids)

  const skipped = { partly: /^skipped: part of the group has run/ }
  const selection = ['tasks', '--at', at, '--all', '--include-cancelled']
  assertResults(await undelete(...selection), { ...skipped, whole: /^undeleted: a group of 4/ })
  const after = await Promise.all(whole.map(read))
  assert.deepEqual(after.map(withoutHistory), before.map(withoutHistory))
  const waits = (tasks: typeof after) =>
    tasks.map((task) => ({ ...task?.awaited, deadlineTime: 0 }))
  assert.deepEqual(waits(after), waits(before))
  assertResults(await undelete(...selection), skipped)
  const child = await undelete('tasks', '--at', at, '--prefix', partly[2] ?? '')
  assertResults(child, { [partly[2] ?? '']: /^skipped: .*only with its whole group, partly/ })
}

async function checkOpenGroup(rig: Rig): Promise<void> {
  const { client, namespace, later, read, remove, markMoment, undelete } = rig
  const children = ['a', 'b'].map((name) => ({ name, task: later }))
  const { childIds } = await client.call('CreateGroup', {
    task: { ...later, taskId: 'g' },
    children,
  })
  const at = await markMoment()
  await client.call('CancelTask', { taskId: 'g' })
  for (const taskId of childIds) await client.call('WaitTask', { taskId })
  for (const id of ['g', ...childIds]) {
    await eventually(`${id} is deleted`, () => remove(id).then(() => true, String), patiently)
  }
  const setLimit = (count: number) =>
    client.call('UpdateNamespace', {
      namespace: { namespace, quotas: { maxLiveTasks: String(count) } },
      updateMask: { paths: ['quotas'] },
    })
  const selection = ['tasks', '--at', at, '--all', '--include-cancelled']
  await setLimit(2)
  await assert.rejects(undelete(...selection, '--timeout', '3s'), /max_live_tasks/)
  assert.equal((await read('g'))?.awaited?.sealed, false)
  await setLimit(0)
  assertResults(await undelete(...selection), { g: /^undeleted: .*left it open/ })
  assert.partialDeepStrictEqual((await read('g'))?.awaited, { sealed: true, totalCount: 2 })
}

async function checkSchedules(rig: Rig): Promise<void> {
  const { client, target, markMoment, undelete } = rig
  const every = (seconds: number, anchor?: 'INTERVAL_ANCHOR_START') => ({
    intervals: [{ every: { seconds: String(seconds) }, ...(anchor && { anchor }) }],
  })
  const daily = { spec: { cron: ['0 3 * * *'] } }
  const schedules = {
    anchored: { spec: every(7_000, 'INTERVAL_ANCHOR_START'), labels: { a: 'b' } },
    paused: { ...daily, initialPauseReason: 'on hold' },
    timed: daily,
    jittered: { spec: every(1), jitter: { max: { seconds: 86_400 } } },
    limited: { ...daily, maxRuns: '5' },
    spent: { spec: every(1), maxRuns: '2', initialPauseReason: 'not yet' },
  }
  for (const [scheduleId, fields] of Object.entries(schedules)) {
    const taskTemplate = { target, payload: Buffer.from(scheduleId) }
    const schedule = { ...fields, scheduleId, taskTemplate }
    // Only a schedule that was accepted before may have a jitter beyond its next run.
    await client.call('CreateSchedule', { schedule, hasRunBefore: scheduleId === 'jittered' })
  }
  const until = toTimestamp(Date.now() + dayMs)
  await client.call('PauseSchedule', { scheduleId: 'timed', reason: 'a day off', until })
  const read = async (scheduleId: string) =>
    (await client.call('GetSchedule', { scheduleId })).schedule
  const describe = async (id: string) => {
    const { nextTimes, taskTemplate, labels, state, pause, maxRuns } = (await read(id)) ?? {}
    return [nextTimes, taskTemplate, labels, state, pause?.reason, pause?.until, maxRuns]
  }
  const kept = ['anchored', 'paused', 'timed', 'limited']
  const before = await Promise.all(kept.map(describe))
  const at = await markMoment()
  await client.call('ResumeSchedule', { scheduleId: 'spent' })
  const hasEnded = async () => (await read('spent'))?.state === 'SCHEDULE_STATE_COMPLETED' || 'no'
  await eventually('the schedule has had its runs', hasEnded, patiently)
  const waits = async () => (await read('jittered'))?.stats?.runningCount === 1 || 'no'
  await eventually('a run waits for its jitter', waits, patiently)
  for (const scheduleId of Object.keys(schedules)) {
    await client.call('DeleteSchedule', { scheduleId })
  }

  const spent = /^skipped: it has used up its max_runs/
  const results = {
    anchored: /^undeleted: active$/,
    paused: /^undeleted: paused$/,
    jittered: /^undeleted: active; .* runs \(1\), which "schedule backfill jittered --from/,
    timed: /^undeleted: paused until/,
    limited: /^undeleted: active, with max_runs 5/,
    spent,
  }
  assertResults(await undelete('schedules', '--at', at, '--all', '--dry-run'), results)
  await assert.rejects(read('paused'), /there is no schedule/)
  assertResults(await undelete('schedules', '--at', at, '--all'), results)
  assert.deepEqual(await Promise.all(kept.map(describe)), before)
  assertResults(await undelete('schedules', '--at', at, '--all'), { spent })
  await client.call('DeleteSchedule', { scheduleId: 'jittered' })
}

async function checkBulkMistakes(rig: Rig): Promise<void> {
  const { t, client, later, read, create, remove, runNow, markMoment, undelete, bulk, undo } = rig
  const readAll = (ids: string[]) =>
    Promise.all(
      ids.map(async (id) => ({ ...(await read(id)), etag: '', version: '', updateTime: 0 })),
    )
  const createHalfDone = async (taskId: string): Promise<string[]> => {
    const children = [
      { name: 'a', task: later },
      { name: 'b', task: later, after: ['a'] },
    ]
    const { childIds } = await client.call('CreateGroup', { task: { ...later, taskId }, children })
    await runNow(childIds[0] ?? '')
    return [taskId, ...childIds]
  }

  await t.test(
    '--at takes each task as it was last, and leaves out what was cancelled',
    async () => {
      for (const taskId of ['a-cancelled', 'a-forced', 'a-edited']) await create({ taskId })
      await rig.fail('a-dead')
      const kept = ['a-dead', ...(await createHalfDone('a-group'))]
      const at = await markMoment()
      await create({ taskId: 'a-newer' })
      const task = { taskId: 'a-edited', priority: 9 }
      await client.call('UpdateTask', { task, updateMask: { paths: ['priority'] } })
      await client.cancelTask('a-cancelled')
      await remove('a-forced')
      const before = await readAll(kept)
      for (const verb of ['cancel', 'delete']) await bulk(`task ${verb} --prefix a-`)
      assertResults(await undelete('tasks', '--at', at, '--prefix', 'a-'), {
        'a-cancelled': /^skipped: it was cancelled by its id/,
        'a-forced': /^skipped: it was deleted by its id/,
        'a-edited': /^undeleted/,
        'a-newer': /^undeleted/,
        'a-dead': /^undeleted: as a dead letter/,
        'a-group': /^undeleted: a group that continues/,
      })
      assert.equal((await read('a-edited'))?.priority, 9)
      assert.deepEqual(await readAll(kept), before)
    },
  )

  await t.test('--at does not guess which of two bulk cancels was the mistake', async () => {
    const at = await markMoment()
    for (const taskId of ['b-1', 'b-2'])
      await bulk(`task cancel --prefix ${await create({ taskId })}`)
    await bulk('task delete --prefix b-')
    const skipped = /^skipped: one of several operations/
    assertResults(await undelete('tasks', '--at', at, '--prefix', 'b-'), {
      'b-1': skipped,
      'b-2': skipped,
    })
  })

  await t.test('purged dead letters come back once', async () => {
    const before = await readAll(['a-dead'])
    const id = await bulk('dlq purge --queue default')
    assert.match(await undo(id, '--dry-run'), /dry run: 1 would be put back/)
    assert.match(await undo(id), /1 put back, 0 exist/)
    assert.deepEqual(await readAll(['a-dead']), before)
    await remove('a-dead')
    assert.match(await undo(id), /0 put back/)
  })

  await t.test(
    'a purge is undone after its records are gone, with more than fits a call',
    async () => {
      const ids = await createHalfDone('c-group')
      const payload = Buffer.alloc(250_000, 1)
      for (let n = 0; n < 20; n += 1) ids.push(await create({ taskId: `c-${n}`, payload }))
      await create({ taskId: 'c-unwanted' })
      const before = await readAll(ids)
      const id = await bulk('queue purge default')
      await bulk('task delete --prefix c-')
      await assert.rejects(client.cancelTask('c-unwanted'), /there is no task/)
      assert.match(await undo(id), /24 removed records put back[^]*succeeded/)
      assert.deepEqual(await readAll(ids), before)
      assert.equal((await read('c-unwanted'))?.state, 'TASK_STATE_CANCELLED')
      assert.match(await undo(id), /succeeded \(0 changed/)
    },
  )

  await t.test('schedules come back as they were last', async () => {
    const fields = { spec: { cron: ['0 3 * * *'] }, taskTemplate: { target: rig.target } }
    for (const scheduleId of ['s', 'old'])
      await client.call('CreateSchedule', { schedule: { ...fields, scheduleId } })
    await client.call('DeleteSchedule', { scheduleId: 'old' })
    await client.call('PauseSchedule', { scheduleId: 's' })
    assert.match(await undo(await bulk('schedule delete --all')), /^s +put back +paused\n(?!old)/m)
  })
}
