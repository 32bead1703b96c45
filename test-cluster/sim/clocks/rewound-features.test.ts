// Rewinds a cluster whose clocks were fast while it used ordering keys, digests, long
// attempts and new schedules. A failure means that the repair reorders or repeats work, or leaves
// it waiting for the wrong time (PRESENT-2, REWIND-1 to REWIND-4).
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import { playScene, type Scene, type SceneAnswer, webhookTo } from '../scene.ts'

const hourMs = 3_600_000
const lone = { nodes: 1, shards: 1 }

async function setClock(scene: Scene, aheadMs: number): Promise<void> {
  for (const { clock } of scene.cluster.machines) clock.set(aheadMs, 1)
  await scene.pass(3)
}

/** The task makes the shard's clock follow the node's. */
async function jumpAhead(scene: Scene): Promise<void> {
  await setClock(scene, 2 * hourMs)
  await scene.createTasks('jump', 1)
  await scene.awaitArrivals('jump', 1)
}

async function rewind(scene: Scene, moveDelays = false) {
  const operation = await scene.awaitOperation(await scene.call('RewindClocks', { moveDelays }))
  assert.equal(operation.state, 'OPERATION_STATE_SUCCEEDED')
  return operation
}

test('a backlog of one ordering key keeps its order, although it fills several pages', async () => {
  const answer = (url: string): SceneAnswer => (url.endsWith('/0') ? { delayMs: 15_000 } : {})
  await playScene({ shards: 1, answer }, async (scene) => {
    await jumpAhead(scene)
    const describe = (at: number) => ({
      taskId: '',
      orderingKey: 'k',
      ...webhookTo('app', `${at}`),
    })
    await scene.createTasks('', 250, describe)
    await scene.createTasks('past-the-key', 1)
    await scene.call('CreateNamespace', { namespace: { namespace: 'other' } })
    await scene.call('CreateTask', { task: { namespace: 'other', ...webhookTo('app') } })
    await setClock(scene, 0)
    const { succeededCount, unchangedCount } = await rewind(scene)
    assert.deepEqual([succeededCount, unchangedCount], ['253', '0'], 'each task is read once')
    const order = (await scene.awaitArrivals('o-', 30)).map(({ url }) => url.split('/').at(-1))
    assert.equal(order.join(), [...order.keys()].join())
  })
})

test('the leader proposes no lease that an ordering key makes the shard refuse', async () => {
  await playScene(lone, async (scene) => {
    const task = { queue: 'ordered', orderingKey: 'k', ...webhookTo('app') }
    await scene.call('CreateQueue', { queue: { queueId: 'ordered', slowStart: toDuration(0) } })
    await scene.call('PauseQueue', { queueId: 'ordered' })
    await setClock(scene, 2 * hourMs)
    await scene.call('CreateTask', { task })
    await jumpAhead(scene)
    await setClock(scene, 0)
    const scheduleTime = toTimestamp(scene.nowMs + hourMs)
    await scene.call('CreateTask', { task: { ...task, scheduleTime } })
    await scene.call('ResumeQueue', { queueId: 'ordered' })
    const readIndex = async (): Promise<number> =>
      Number((await scene.call('GetShard', { shardId: 1 })).shard?.commitIndex)
    const before = await readIndex()
    await scene.pass(0.5)
    const entryCount = (await readIndex()) - before
    assert.ok(entryCount < 20, `${entryCount} entries were written`)
    await rewind(scene)
    await scene.pass(5)
    assert.equal(scene.requests('o-').length, 1)
  })
})

test('a digest that has taken events since the correction is still counted and moved', async () => {
  await playScene(lone, async (scene) => {
    const dedupe = { key: 'k', onConflict: 'DEDUPE_CONFLICT_COLLECT' } as const
    const payload = Buffer.from('1')
    const task = { ...webhookTo('app'), dedupe, payload, delay: toDuration(30_000) }
    await jumpAhead(scene)
    await scene.call('CreateTask', { task })
    await setClock(scene, 0)
    await scene.call('CreateTask', { task })
    assert.equal((await rewind(scene)).notes[0]?.code, 'DELAY_KEPT')
    await rewind(scene, true)
    assert.equal((await rewind(scene, true)).succeededCount, '0')
    await scene.awaitArrivals('d-', 1)
  })
})

test('an attempt that began before the jump keeps its deadline', async () => {
  const accepted = { outcome: 'ACCEPTED', status: 202, backoffMs: 2 * hourMs + 30_000 } as const
  const answer = (url: string): SceneAnswer => (url.endsWith('/long') ? accepted : {})
  await playScene({ ...lone, answer }, async (scene) => {
    await scene.createTasks('long', 1, webhookTo('app', 'long'))
    await scene.pass(1)
    await jumpAhead(scene)
    await setClock(scene, 0)
    await rewind(scene)
    await scene.pass(60)
    const { task } = await scene.call('GetTask', { taskId: 'long-0' })
    assert.deepEqual([task?.state, task?.attemptCount], ['TASK_STATE_RUNNING', 1])
  })
})

test('a schedule of the wrong clock runs, although it was paused since the correction', async () => {
  await playScene(lone, async (scene) => {
    const scheduleId = 'new'
    const spec = { intervals: [{ every: toDuration(60_000) }] }
    await jumpAhead(scene)
    await scene.call('CreateSchedule', {
      schedule: { scheduleId, spec, taskTemplate: webhookTo('app') },
    })
    await setClock(scene, 0)
    await scene.call('PauseSchedule', { scheduleId })
    await scene.call('ResumeSchedule', { scheduleId })
    await rewind(scene)
    await scene.awaitArrivals('new@', 1)
  })
})

test('an older schedule runs, although it was updated before and after the correction', async () => {
  await playScene(lone, async (scene) => {
    const spec = { intervals: [{ every: toDuration(60_000) }] }
    const schedule = { scheduleId: 'old', spec, taskTemplate: webhookTo('app') }
    const yearly = { cron: ['0 0 29 2 *'] }
    await scene.call('CreateSchedule', { schedule: { ...schedule, spec: yearly } })
    await jumpAhead(scene)
    await scene.call('UpdateSchedule', { schedule, updateMask: { paths: ['spec'] } })
    await setClock(scene, 0)
    await scene.call('UpdateSchedule', { schedule, updateMask: { paths: ['task_template'] } })
    await rewind(scene)
    await scene.awaitArrivals('old@', 1)
  })
})

test('a rewind does not repeat the run of a schedule that has moved west', async () => {
  await playScene(lone, async (scene) => {
    const at = new Date(scene.nowMs + 90_000)
    const spec = { cron: [`${at.getUTCMinutes()} ${at.getUTCHours()} * * *`] }
    const schedule = { scheduleId: 'daily', spec, taskTemplate: webhookTo('app') }
    await scene.call('CreateSchedule', { schedule })
    await scene.awaitArrivals('daily@', 1)
    const moved = { ...schedule, spec: { ...spec, timeZone: 'America/Lima' } }
    await scene.call('UpdateSchedule', { schedule: moved, updateMask: { paths: ['spec'] } })
    assert.equal((await rewind(scene)).succeededCount, '0')
  })
})

test('a task waits for its date, even if the shard clock has stopped exactly there', async () => {
  await playScene(lone, async (scene) => {
    await jumpAhead(scene)
    await setClock(scene, 0)
    // While a shard is ahead, it stamps the end of a task with its clock.
    await scene.createTasks('stamped', 1)
    await scene.pass(1)
    const { task } = await scene.call('GetTask', { taskId: 'stamped-0' })
    await scene.createTasks('dated', 1, { scheduleTime: task?.endTime ?? assert.fail('no end') })
    await scene.pass(2)
    await rewind(scene)
    await scene.pass(2)
    assert.deepEqual(scene.requests('dated'), [])
  })
})

test('a pause that began under the wrong clock is corrected, although it was renewed', async () => {
  await playScene(lone, async (scene) => {
    const scheduleId = 'once'
    const spec = { times: [toTimestamp(scene.nowMs + 2 * hourMs + 30_000) ?? {}] }
    const schedule = { scheduleId, spec, taskTemplate: webhookTo('app') }
    await scene.call('CreateSchedule', { schedule })
    await jumpAhead(scene)
    await scene.call('PauseSchedule', { scheduleId })
    await scene.pass(40)
    await setClock(scene, 0)
    await scene.call('PauseSchedule', { scheduleId, reason: 'still paused' })
    assert.equal((await rewind(scene)).succeededCount, '2', 'the task and the schedule')
  })
})

test('SIGNAL-1: a rewind counts the future runs whose signals it drops', async () => {
  await playScene(lone, async (scene) => {
    const spec = { times: [toTimestamp(scene.nowMs + 2 * hourMs + 30_000) ?? {}] }
    const taskTemplate = { target: { worker: { handler: 'review' } } }
    for (const scheduleId of ['pending', 'buffered', 'unsignalled']) {
      const jittered = { ...spec, jitter: toDuration(12 * hourMs) }
      await scene.call('CreateSchedule', { schedule: { scheduleId, spec: jittered, taskTemplate } })
    }
    await jumpAhead(scene)
    await scene.pass(40)
    const { tasks } = await scene.call('ListTasks', {})
    for (const { taskId } of tasks.filter((task) => /^(?:pending|buffered)@/.test(task.taskId)))
      await scene.call('SignalTask', { taskId, name: 'veto', value: 'true' })
    await scene.call('PauseSchedule', { scheduleId: 'buffered' })
    await setClock(scene, 0)
    const { notes } = await rewind(scene)
    assert.equal(notes.map(({ code, count }) => `${code} ${count}`).join(), 'SIGNALS_DROPPED 2')
  })
})
