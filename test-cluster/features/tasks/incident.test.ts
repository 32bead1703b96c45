// Tests searches of payloads, reruns and changes of policy on simulated nodes. A failure means
// that an operator who repairs an incident misses a task, repeats one, or changes the wrong ones.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MessageInputs, MessageOutputs } from '#proto'
import { playScene, type Scene, type SceneTask, webhookTo } from '#test-cluster/sim/scene'

type Task = MessageOutputs['Task']

const ofAcme = { payload: { fields: ['customer=acme'] } }
const fast = { maxPerSecond: 1_000 }
const ofCustomers = (at: number): SceneTask => ({
  payload: Buffer.from(JSON.stringify({ customer: at % 2 === 0 ? 'acme' : 'acme2' })),
})

async function list(scene: Scene, filter: MessageInputs['TaskFilter']): Promise<Task[]> {
  return (await scene.call('ListTasks', { filter, pageSize: 1_000, view: 'VIEW_FULL' })).tasks
}

async function rerun(scene: Scene, request: MessageInputs['BulkRerunTasksRequest']) {
  const started = await scene.call('BulkRerunTasks', { filter: {}, options: fast, ...request })
  const operation = await scene.awaitOperation(started)
  await scene.pass(2)
  const copies = await list(scene, { labelSelector: `schedd/rerun=${operation.operationId}` })
  return { ...operation, copies }
}

const originalsOf = (copies: readonly Task[]): string[] =>
  copies.map(({ labels }) => labels['schedd/rerun-of'] ?? '').sort()

test("RERUN-1: one customer's tasks are found and copied once, through failovers", () =>
  playScene({}, async (scene) => {
    await scene.createTasks('order', 200, ofCustomers)
    await scene.awaitArrivals('order', 200)
    await scene.pass(1)
    const found = await scene.call('ListTasks', { filter: ofAcme, pageSize: 1_000 })
    assert.deepEqual([found.tasks.length, found.scannedCount], [100, '200'])
    assert.equal((await scene.call('CountTasks', { filter: ofAcme })).count, '100')
    const dry = await rerun(scene, { filter: ofAcme, options: { dryRun: true } })
    assert.deepEqual([dry.totalCount, dry.scannedCount, dry.copies], ['100', '200', []])
    assert.equal(dry.selection, 'payload (hidden)')

    const request = { filter: ofAcme, attemptTimeout: { seconds: 120 } }
    const started = await scene.call('BulkRerunTasks', request)
    const countCopies = (): number => scene.requests().length - 200
    for (const count of [10, 40, 70]) {
      const leader = await scene.leaderOf(0)
      while (countCopies() < count) await scene.pass(0.002)
      scene.kill(leader)
      await scene.pass(1)
      await scene.start()
    }
    assert.equal((await scene.awaitOperation(started)).succeededCount, '100')
    await scene.awaitArrivals('order', 300)
    const copies = await list(scene, { labelSelector: 'schedd/rerun' })
    const expected = found.tasks.map(({ taskId }) => taskId).sort()
    assert.deepEqual(originalsOf(copies), expected)
    for (const { taskId } of copies) {
      assert.equal((await scene.call('GetTask', { taskId })).task?.attemptTimeout?.seconds, '120')
    }
    // A second try selects the copies too, and still repeats each order only once.
    assert.deepEqual(originalsOf((await rerun(scene, { filter: ofAcme })).copies), expected)
    const audit = JSON.stringify(await scene.call('ListAuditEvents', {}))
    assert.match(audit, /payload\W+not recorded/)
    assert.doesNotMatch(audit, /acme/)
  }))

test('copies keep their order and content, and say why others cannot be made', () =>
  playScene({ nodes: 1 }, async (scene) => {
    const create = (task: SceneTask) =>
      scene.call('CreateTask', { task: { ...webhookTo('app'), ...task } })
    for (let at = 0; at < 8; at += 1)
      await create({ ...webhookTo('ordered', `${at}`), orderingKey: 'k' })
    await create({
      dedupe: { key: 'once', window: { seconds: 3_600 } },
      startDeadline: { seconds: 2 },
    })
    const dedupe = { key: 'digest', onConflict: 'DEDUPE_CONFLICT_COLLECT' } as const
    for (const at of [0, 1]) await create({ ...ofCustomers(at), dedupe, delay: { seconds: 1 } })
    await create({ callbacks: [{ events: ['CALLBACK_EVENT_SUCCESS'], ...webhookTo('told') }] })
    await create({ taskId: 'unwanted', delay: { seconds: 600 } })
    await scene.call('CancelTask', { taskId: 'unwanted' })
    const children = [{ name: 'child', task: webhookTo('app') }]
    await scene.call('CreateGroup', { task: { taskId: 'parent', ...webhookTo('app') }, children })
    const schedule = {
      scheduleId: 's',
      spec: { cron: ['0 0 29 2 *'] },
      taskTemplate: webhookTo('app'),
    }
    await scene.call('CreateSchedule', { schedule })
    await scene.call('TriggerSchedule', { scheduleId: 's' })
    await scene.pass(10)

    const { copies, failures } = await rerun(scene, {})
    assert.deepEqual(
      copies.map(({ state }) => state),
      Array(13).fill('TASK_STATE_COMPLETED'),
    )
    const reasons = failures.map(({ error }) => error?.message ?? '').sort()
    assert.match(reasons.join('\n'), /^.*waited for.*$/)
    // A prefix would normally be searched in the order of the ids, which is random.
    await rerun(scene, { filter: { taskIdPrefix: 'o-' } })
    const sentTo = (host: string) => scene.requests().filter(({ url }) => url.includes(host))
    assert.equal(
      sentTo('ordered')
        .map(({ url }) => url.at(-1))
        .join(''),
      '01234567'.repeat(3),
    )
    assert.equal(sentTo('told').length, 2)
    const digests = (await list(scene, ofAcme)).map(({ payload }) =>
      Buffer.from(payload).toString(),
    )
    assert.deepEqual(digests, Array(2).fill('[{"customer":"acme"},{"customer":"acme2"}]'))
    const cancelled = await rerun(scene, { filter: { states: ['TASK_STATE_CANCELLED'] } })
    assert.deepEqual(originalsOf(cancelled.copies), ['unwanted'])
    await scene.call('DrainQueue', { queueId: 'default' })
    assert.match((await rerun(scene, {})).failures[0]?.error?.message ?? '', /is draining/)
  }))

test('RERUN-2: a rerun waits for a quota, and leaves out what ends meanwhile', () =>
  playScene({ nodes: 1, shards: 2 }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'q' } })
    await scene.createTasks('old', 20, { queue: 'q' })
    await scene.pass(5)
    await scene.call('UpdateQueue', { queue: { queueId: 'q', maxTasks: 3 } })
    await scene.call('PauseQueue', { queueId: 'q' })
    const started = await scene.call('BulkRerunTasks', { filter: {}, options: fast })
    await scene.createTasks('new', 5)
    await scene.pass(10)
    const [waiting] = (await scene.call('ListOperations', {})).operations
    assert.equal(waiting?.succeededCount, '3')
    assert.match(waiting.detail, /waiting, because max_tasks/)
    await scene.call('ResumeQueue', { queueId: 'q' })
    const { succeededCount, detail } = await scene.awaitOperation(started)
    assert.deepEqual([succeededCount, detail], ['20', 'runs finished tasks again'])
  }))

test("a queue's new timeout warns, and waiting tasks and dead letters can be given it", () =>
  playScene({ answer: () => ({ manner: 'hangs' }) }, async (scene) => {
    const retryPolicy = { maxAttempts: 1, ignoreRetryAfter: true, maxBackoff: { seconds: 5 } }
    await scene.call('CreateQueue', { queue: { queueId: 'q', retryPolicy } })
    const setTimeoutOfQueue = async (seconds: number): Promise<string[]> => {
      const queue = { queueId: 'q', attemptTimeout: { seconds } }
      return (await scene.call('UpdateQueue', { queue })).warnings.map(({ code }) => code)
    }
    assert.deepEqual(await setTimeoutOfQueue(2), [])
    await scene.createTasks('dead', 3, { queue: 'q' })
    const later = { queue: 'q', delay: { seconds: 600 }, jitter: { max: { seconds: 60 } } }
    await scene.createTasks('later', 20, (at) => ({ ...later, ...ofCustomers(at) }))
    await scene.pass(10)
    assert.deepEqual(await setTimeoutOfQueue(9), ['EXISTING_TASKS_UNCHANGED'])
    assert.deepEqual(await setTimeoutOfQueue(9), [])

    const rules = [{ httpStatuses: [{ first: 404 }], action: 'RETRY_ACTION_FAIL' as const }]
    const change = {
      attemptTimeout: { seconds: 9 },
      retryPolicy: { minBackoff: { seconds: 60 }, rules },
    }
    const tooLong = { attemptTimeout: { seconds: 3_600 } }
    const update = async (more: object) =>
      await scene.awaitOperation(
        await scene.call('BulkUpdateTaskPolicy', { filter: ofAcme, ...more }),
      )
    const before = await list(scene, ofAcme)
    assert.equal((await update(tooLong)).failedCount, '10')
    assert.equal((await update(change)).succeededCount, '10')
    assert.equal((await update(change)).unchangedCount, '10')
    const after = await list(scene, ofAcme)
    const othersOf = (task: Task) => [task.nextAttemptTime, task.payload, task.jitter, task.target]
    assert.deepEqual(after.map(othersOf), before.map(othersOf))

    const redriveOne = (overrides: object) =>
      scene.call('RedriveDeadLetter', { taskId: 'dead-0', overrides })
    const redriveAll = async (overrides: object) =>
      await scene.awaitOperation(
        await scene.call('RedriveDeadLetters', { queueId: 'q', overrides }),
      )
    await assert.rejects(redriveOne(tooLong), /at most 30 minutes/)
    assert.equal((await redriveAll(tooLong)).failedCount, '3')
    await redriveOne(change)
    assert.equal((await redriveAll(change)).succeededCount, '2')
    await scene.waitUntil(() => scene.requests('dead').length === 6)
    const durations = scene.requests('dead').map(({ fromMs, untilMs }) => untilMs - fromMs)
    assert.deepEqual(durations, [2_000, 2_000, 2_000, 9_000, 9_000, 9_000])
    for (const task of [...after, ...(await list(scene, { taskIdPrefix: 'dead' }))]) {
      const { maxAttempts, ignoreRetryAfter, maxBackoff, rules: kept } = task.retryPolicy ?? {}
      assert.deepEqual(
        [
          task.attemptTimeout?.seconds,
          maxAttempts,
          ignoreRetryAfter,
          maxBackoff?.seconds,
          kept?.[0]?.action,
        ],
        ['9', 1, true, '60', 'RETRY_ACTION_FAIL'],
      )
    }
  }))
