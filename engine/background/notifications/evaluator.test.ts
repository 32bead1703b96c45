// Tests when alerts fire and resolve. A failure means that a problem is not reported, is reported
// too often, or is wrongly reported as resolved.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { schedulesPerPageMax } from '#engine/shard/stats/schedule-troubles'
import {
  NotificationFixture,
  startEndpoint,
  target,
} from '#engine/api/testing/notification-fixture'

const minuteMs = 60_000
const deadLetters = {}

test('an alert waits for fire_after and resolve_after, and does not flap', async (t) => {
  const f = await NotificationFixture.start(t)
  // Each flap is a new dead letter, which would update the alert after the usual interval.
  const groupInterval = { seconds: '3600' }
  await f.addRule({ deadLetters, fireAfter: null, resolveAfter: null, groupInterval })
  await f.addDeadLetter('brief')
  assert.deepEqual([await f.summariesAfter(0), await f.summariesAfter(minuteMs - 1)], [[], []])
  await f.removeTask('brief')
  assert.deepEqual(await f.summariesAfter(1), [])
  await f.addDeadLetter('a')
  assert.deepEqual(await f.summariesAfter(1), [])
  assert.deepEqual(await f.summariesAfter(minuteMs), ['firing default'])
  for (let flap = 0; flap < 3; flap += 1) {
    await f.removeTask('a')
    assert.deepEqual([await f.summariesAfter(1), await f.summariesAfter(4 * minuteMs)], [[], []])
    await f.addDeadLetter('a')
    assert.deepEqual(await f.summariesAfter(1), [])
  }
  await f.removeTask('a')
  assert.deepEqual(await f.summariesAfter(1), [])
  assert.deepEqual(await f.summariesAfter(5 * minuteMs), ['cleared default'])
  assert.equal(f.context.store.table.countOf('ruleState'), 0)
})

test('queues are grouped into one alert, which is updated when it grows', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addRule({ deadLetters })
  await f.addDeadLetter('a1', 'a')
  for (const id of ['b1', 'b2']) await f.addDeadLetter(id, 'b')
  assert.deepEqual(await f.summariesAfter(0), ['firing b,a'])
  await f.addDeadLetter('c1', 'c')
  assert.deepEqual(await f.summariesAfter(minuteMs), [])
  assert.deepEqual(await f.summariesAfter(4 * minuteMs), ['firing b,a,c'])
  const { generation } = f.context.store.table
  assert.deepEqual(await f.summariesAfter(60 * minuteMs), [])
  assert.equal(f.context.store.table.generation, generation, 'a quiet round writes nothing')
  await f.addDeadLetter('c2', 'c')
  assert.deepEqual(await f.summariesAfter(1), ['firing b,c,a'], 'old ones do not hide a new one')
  for (const id of ['c3', 'c4', 'c5']) await f.addDeadLetter(id, 'c')
  assert.deepEqual(await f.summariesAfter(5 * minuteMs), ['firing c,b,a'])
  for (let at = 0; at < 10; at += 1) await f.addDeadLetter(`x${at}`, `x${at}`)
  const [many] = await f.after(5 * minuteMs)
  assert.equal(many?.title, '[FIRING] dead letters: 13 queues (namespace default, cluster test)')
  assert.match(many.text, /^- queue c: 5 dead letters\n(.*\n){9}- and 3 more\n/)
})

test('a rule sees its own queue, namespace and threshold, and reminds if asked', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addDeadLetter('a1', 'a')
  for (const id of ['b1', 'b2']) await f.addDeadLetter(id, 'b')
  await f.addRule({ queue: 'a', deadLetters: { minCount: 2 }, repeatInterval: { seconds: 3_600 } })
  const namespace = 'other'
  await f.ask('NamespaceService/CreateNamespace', { namespace: { namespace } })
  await f.addChannel({ namespace, channelId: 'hook', webhook: { url: f.endpoint.url } })
  await f.addRule({ namespace, deadLetters })
  await f.addRule({ ruleId: 'wide', lateTasks: {} })
  assert.deepEqual(await f.summariesAfter(0), [])
  await f.addDeadLetter('a2', 'a')
  assert.deepEqual(await f.summariesAfter(0), ['firing a'])
  assert.deepEqual(
    [await f.summariesAfter(59 * minuteMs), await f.summariesAfter(minuteMs)],
    [[], ['firing a']],
  )
})

test('NOTIFY-1: an unread shard resolves nothing, but hides no problem of another', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addRule({ deadLetters, lateTasks: {}, pausedSchedules: {} })
  f.isShardDown = true
  await f.addDeadLetter('a')
  assert.deepEqual(await f.summariesAfter(0), ['firing default'])
  await f.removeTask('a')
  assert.deepEqual(
    [await f.summariesAfter(minuteMs), await f.summariesAfter(60 * minuteMs)],
    [[], []],
  )
  assert.match((await f.rule()).warnings.join(), /not every shard can be read/)
  f.isShardDown = false
  assert.deepEqual(await f.summariesAfter(0), ['cleared default'])
  assert.deepEqual((await f.rule()).warnings, [])
})

test('NOTIFY-1: time without an answer does not count towards resolve_after', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addRule({ deadLetters, resolveAfter: { seconds: 120 } })
  await f.addDeadLetter('a')
  await f.after(0)
  await f.removeTask('a')
  assert.deepEqual([await f.summariesAfter(0), await f.summariesAfter(minuteMs)], [[], []])
  f.isShardDown = true
  await f.after(10 * minuteMs)
  f.isShardDown = false
  assert.deepEqual(await f.summariesAfter(10 * minuteMs), [])
  assert.deepEqual(await f.summariesAfter(minuteMs), ['cleared default'])
})

test('NOTIFY-3: a new leader repeats nothing that was sent, and sends what is owed', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addRule({ deadLetters })
  await f.addDeadLetter('a')
  const [fired] = await f.after(0)
  f.failOver()
  assert.deepEqual(await f.summariesAfter(minuteMs), [])
  await f.removeTask('a')
  await f.evaluate()
  f.failOver()
  const [resolved, ...more] = await f.after(0)
  assert.deepEqual([resolved?.status, resolved?.alertKey, more], ['resolved', fired?.alertKey, []])
  assert.notEqual(resolved?.id, fired?.id)
})

test('NOTIFY-2, NOTIFY-4: a failing channel backs off, shows why, and gets the end', async (t) => {
  const f = await NotificationFixture.start(t)
  const healthy = await startEndpoint(t)
  await f.addChannel({ channelId: 'healthy', webhook: { url: healthy.url } })
  await f.addRule({ deadLetters, channels: ['hook', 'healthy'] })
  f.endpoint.answer = { status: 503 }
  await f.addDeadLetter('a')
  const tries = []
  for (const ms of [0, 999, 1, 1_999, 1]) tries.push(await f.after(ms))
  assert.deepEqual(
    tries.map((each) => each.length),
    [1, 0, 1, 0, 1],
  )
  assert.equal(new Set(tries.flat().map(({ id }) => id)).size, 1)
  const deliveries = (await f.rule()).alerts[0]?.deliveries ?? []
  assert.deepEqual(
    deliveries.map(({ delivered }) => delivered),
    [false, true],
  )
  assert.match(deliveries[0]?.lastError ?? '', /^127.0.0.1:\d+ answered 503$/)
  assert.deepEqual(f.cluster.warnings, ['a notification was not delivered'])
  f.endpoint.answer = { status: 429, headers: { 'retry-after': '120' } }
  await f.removeTask('a')
  assert.deepEqual(await f.summariesAfter(minuteMs), ['cleared default'])
  f.endpoint.answer = { status: 200 }
  assert.deepEqual(await f.summariesAfter(2 * minuteMs - 1), [])
  assert.deepEqual(await f.summariesAfter(1), ['cleared default'])
  assert.deepEqual([(await f.rule()).alerts, healthy.posted.length], [[], 2])
})

test('a message that is refused for good is tried hourly, but a new one soon', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addRule({ deadLetters })
  f.endpoint.answer = { status: 404 }
  await f.addDeadLetter('a')
  for (let i = 0; i < 13; i += 1) assert.equal((await f.after(60 * minuteMs)).length, 1)
  assert.deepEqual(await f.summariesAfter(60 * minuteMs - 1), [])
  assert.deepEqual(await f.summariesAfter(1), ['firing default'])
  await f.ask('UpdateNotificationChannel', { channel: { channelId: 'hook', description: 'new' } })
  assert.deepEqual(await f.summariesAfter(0), ['firing default'])
  f.endpoint.answer = { status: 429 }
  await f.removeTask('a')
  assert.deepEqual(await f.summariesAfter(1_000), ['cleared default'])
  f.endpoint.answer = { status: 200 }
  assert.deepEqual(await f.summariesAfter(2 * minuteMs - 1), [])
  assert.deepEqual(await f.summariesAfter(1), ['cleared default'])
})

test('an alert that ends while its first message is in flight is still resolved', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addRule({ deadLetters })
  await f.addDeadLetter('a')
  await f.evaluate()
  const { promise, resolve } = Promise.withResolvers<void>()
  f.endpoint.answer = { status: 200, until: promise }
  const sending = f.dispatch()
  await f.removeTask('a')
  await f.evaluate()
  resolve()
  await sending
  assert.deepEqual(await f.summariesAfter(0), ['cleared default'])
})

test('a rule that is changed, disabled or deleted closes its alerts', async (t) => {
  const f = await NotificationFixture.start(t)
  const other = await startEndpoint(t)
  await f.addChannel({ channelId: 'other', webhook: { url: other.url } })
  await f.addRule({ deadLetters })
  await f.addDeadLetter('a')
  await f.after(0)
  const toldOf = async (path: string, changes: object): Promise<string[]> => {
    const rule = { ruleId: 'r', ...changes }
    await f.ask('UpdateNotificationRule', { rule, updateMask: { paths: [path] } })
    return await f.summariesAfter(1)
  }
  assert.deepEqual(await toldOf('description', { description: 'new' }), [])
  assert.deepEqual(await toldOf('channels', { channels: ['other'] }), ['closed default'])
  assert.deepEqual(await toldOf('channels', { channels: ['hook'] }), ['firing default'])
  assert.equal(other.posted.length, 2)
  assert.deepEqual(await toldOf('disabled', { disabled: true }), ['closed default'])
  assert.deepEqual(await toldOf('disabled', {}), ['firing default'])
  const remove = () => f.ask('DeleteNotificationChannel', { channelId: 'hook' })
  await assert.rejects(remove(), /is used by rule r/)
  await f.ask('DeleteNotificationRule', { ruleId: 'r' })
  await assert.rejects(remove(), /has yet to be notified/)
  f.endpoint.answer = { status: 410 }
  assert.deepEqual(await f.summariesAfter(1), ['closed default'])
  await remove()
  await f.after(1)
  assert.equal(f.context.store.table.countOf('ruleState'), 0)
})

test('a receiver counts as failing until its retries succeed, also after a failover', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addRule({ failingReceivers: {} })
  const ids = ['a', 'b', 'c', 'd', 'e']
  const runAll = async (
    queue: string,
    outcome: 'SUCCEEDED' | 'FAILED_RETRYABLE',
  ): Promise<void> => {
    for (const id of ids) {
      await f.addTask(`${queue}-${outcome}-${id}`, queue)
      await f.cluster.run(`${queue}-${outcome}-${id}`, outcome)
    }
  }
  await runAll('mostly-well', 'FAILED_RETRYABLE')
  await runAll('mostly-well', 'SUCCEEDED')
  await f.addTask('sixth', 'mostly-well')
  await f.cluster.run('sixth', 'SUCCEEDED')
  await runAll('sick', 'FAILED_RETRYABLE')
  const detail = '5 of 5 attempts failed in the last minute; 5 tasks waiting for a retry'
  assert.deepEqual((await f.after(0))[0]?.subjects, [{ id: 'sick', detail }])
  assert.deepEqual(await f.summariesAfter(10 * minuteMs), [])
  f.failOver()
  assert.deepEqual(await f.summariesAfter(10 * minuteMs), [])
  await f.cluster.run('sick-FAILED_RETRYABLE-a', 'SUCCEEDED')
  assert.deepEqual(await f.summariesAfter(0), ['cleared sick'])
})

async function addBacklog(f: NotificationFixture): Promise<void> {
  const tasks = Array.from({ length: 200 }, (_, at) => ({ taskId: `t${at}`, target }))
  await f.ask('TaskService/BatchCreateTasks', { tasks })
  await f.cluster.pass(1_000)
}

test("a held task is found late behind another queue's backlog", async (t) => {
  const f = await NotificationFixture.start(t)
  await addBacklog(f)
  await f.addTask('late', 'small')
  await f.cluster.pass(0)
  const { due } = f.cluster.shard.replica
  // Hold the tasks back, as the leader's scheduler does while the namespace is paused.
  for (const { key } of due.takeReady(10_000)) due.park(key, 'default/')
  await f.addRule({ queue: 'small', lateTasks: {} })
  assert.deepEqual(await f.summariesAfter(5 * minuteMs), [])
  const [fired] = await f.after(1_500)
  const detail = 'a task has been due for 5 minutes 1 second'
  assert.deepEqual(fired?.subjects, [{ id: 'small', detail }])
  await f.cluster.run('late', 'SUCCEEDED')
  assert.deepEqual(await f.summariesAfter(0), ['cleared small'])
})

test('NOTIFY-1: a late task behind a backlog keeps its alert open', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addTask('first', 'small')
  await f.cluster.pass(1_000)
  await addBacklog(f)
  await f.addTask('hidden', 'small')
  await f.addRule({ queue: 'small', lateTasks: {} })
  assert.deepEqual(await f.summariesAfter(6 * minuteMs), ['firing small'])
  await f.cluster.run('first', 'SUCCEEDED')
  assert.deepEqual(await f.summariesAfter(minuteMs), [])
})

test('paused schedules: automatic pauses by default, on any page of the scan', async (t) => {
  const f = await NotificationFixture.start(t)
  const add = (scheduleId: string, more: object = {}) => {
    const schedule = { scheduleId, spec: { cron: ['@yearly'] }, taskTemplate: { target }, ...more }
    return f.cluster.schedules('CreateSchedule', { schedule })
  }
  const length = schedulesPerPageMax
  await Promise.all(Array.from({ length }, (_, at) => add(`a${at}`)))
  await add('manual', { initialPauseReason: 'not\nyet' })
  await add('sick', { pausePolicy: { afterConsecutiveFailures: 1 } })
  await f.cluster.schedules('TriggerSchedule', { scheduleId: 'sick' })
  const { tasks } = await f.ask<{ tasks: { taskId: string }[] }>('TaskService/ListTasks', {})
  await f.cluster.run(tasks[0]?.taskId ?? '', 'FAILED_PERMANENT')
  await f.addRule({ pausedSchedules: {} })
  await f.addRule({ ruleId: 's', pausedSchedules: { includeManual: true } })
  const sick = { id: 'sick', detail: 'paused itself (1 runs failed in a row)' }
  const manual = { id: 'manual', detail: 'paused by a user (not yet)' }
  assert.deepEqual(
    (await f.after(0)).map(({ subjects }) => subjects),
    [[sick], [sick, manual]],
  )
  // A new leader of the shard has to find them again.
  f.cluster.shard.local.queries.leadershipChanged()
  assert.deepEqual([await f.summariesAfter(0), await f.summariesAfter(0)], [[], []])
  await f.cluster.schedules('ResumeSchedule', { scheduleId: 'sick' })
  assert.deepEqual([await f.summariesAfter(0), await f.summariesAfter(0)], [['cleared sick'], []])
  await f.cluster.schedules('DeleteSchedule', { scheduleId: 'manual' })
  assert.deepEqual(
    [await f.summariesAfter(0), await f.summariesAfter(0)],
    [['cleared sick,manual'], []],
  )
})
