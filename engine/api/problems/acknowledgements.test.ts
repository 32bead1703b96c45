// Tests acknowledging problems. A failure means that a new or worse problem stays hidden, a known
// problem pages people, or runs that never started page nobody.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toTimestamp } from '#engine/kernel/wire-time'
import { target } from '../testing/notification-fixture.ts'
import { ProblemFixture } from '../testing/problem-fixture.ts'

const [minuteMs, hourMs] = [60_000, 3_600_000]
const id = 'dead-letters/default'

test("a problem that is newer than the node's cached list can be acknowledged", async (t) => {
  const p = await ProblemFixture.start(t)
  // A survey is cached only if it has taken some time.
  const listing = p.list()
  await p.f.cluster.pass(200)
  await listing
  await p.f.addDeadLetter('a')
  assert.deepEqual(await p.lines(), [])
  await p.acknowledge(id)
  assert.deepEqual(await p.lines(), [`${id} 1 (known)`])
})

test('PROBLEM-3: an acknowledgement says who and why, and ends at its time', async (t) => {
  const p = await ProblemFixture.start(t)
  await assert.rejects(p.acknowledge(id), /has no problem dead-letters\/default; it may be over/)
  for (const taskId of ['a', 'b']) await p.f.addDeadLetter(taskId)
  await p.f.addDeadLetter('c', 'small')
  const inHours = (hours: number) => toTimestamp(p.f.cluster.nowMs + hours * hourMs)
  for (const until of [inHours(-1), inHours(31 * 24)]) {
    await assert.rejects(p.acknowledge(id, { until }), /until: must be within the next 30 days/)
  }
  p.f.caller = { actor: 'user/ann', grants: [{ namespace: '', role: 'ROLE_EDITOR' }] }
  await p.acknowledge(id, { note: 'in review', until: inHours(2) })
  assert.deepEqual((await p.get(id)).acknowledgement, {
    actor: 'user/ann',
    note: 'in review',
    createTime: inHours(0),
    until: inHours(2),
    endCount: '3',
  })
  assert.deepEqual(await p.lines(), ['dead-letters/small 1', `${id} 2 (known)`])
  const [summary] = (await p.list()).summaries
  assert.deepEqual([summary?.problemCount, summary?.acknowledgedCount], [1, 1])
  await p.f.cluster.pass(2 * hourMs)
  assert.equal((await p.get(id)).acknowledgement, null)
  await p.acknowledge(id)
  await p.f.ask('UnacknowledgeProblem', { problemId: id })
  assert.equal((await p.get(id)).acknowledgement, null)
  await assert.rejects(p.f.ask('UnacknowledgeProblem', { problemId: 'misspelt' }), /has no problem/)
})

test('PROBLEM-3: dead letters are back with the next one, and stay back if it goes', async (t) => {
  const p = await ProblemFixture.start(t)
  for (const taskId of ['a', 'b']) await p.f.addDeadLetter(taskId)
  await p.acknowledge(id)
  await p.f.removeTask('b')
  await p.f.prune()
  assert.deepEqual(await p.lines(), [`${id} 1 (known)`])
  await p.f.cluster.pass(1)
  await p.f.addDeadLetter('c')
  assert.deepEqual(await p.lines(), [`${id} 2`], 'although their number has not grown')
  await p.f.prune()
  await p.f.removeTask('c')
  assert.deepEqual(await p.lines(), [`${id} 1`])
})

test('PROBLEM-3: a problem that has ended and begun again is new', async (t) => {
  const p = await ProblemFixture.start(t)
  await p.f.addDeadLetter('a')
  await p.acknowledge(id)
  await p.f.removeTask('a')
  await p.f.cluster.pass(1)
  await p.f.addDeadLetter('b')
  assert.deepEqual(await p.lines(), [`${id} 1`], 'also between two rounds of the pruner')
  await p.f.removeTask('b')
  await p.f.addTask('late')
  await p.f.cluster.pass(2 * minuteMs)
  await p.acknowledge('late/default')
  await p.f.cluster.run('late', 'SUCCEEDED')
  p.f.isShardDown = true
  await p.f.prune()
  assert.equal(p.f.context.store.table.countOf('acknowledgement'), 2, 'unread is not ended')
  p.f.isShardDown = false
  await p.f.prune()
  await p.f.addTask('again')
  await p.f.cluster.pass(2 * minuteMs)
  assert.deepEqual(await p.lines(), ['late/default 1'])
})

test('NOTIFY-6: an acknowledged problem is not told of, nor told to be over', async (t) => {
  const p = await ProblemFixture.start(t)
  const { f } = p
  await f.addRule({ deadLetters: {}, repeatInterval: { seconds: 3_600 } })
  await f.addDeadLetter('a')
  await p.acknowledge(id)
  assert.deepEqual(await f.summariesAfter(0), [])
  await f.addDeadLetter('b')
  assert.deepEqual(await f.summariesAfter(0), ['firing default'])
  assert.equal((await p.list()).summaries[0]?.openAlertCount, 1)
  await p.acknowledge(id)
  assert.deepEqual(
    [await f.summariesAfter(2 * hourMs), await f.summariesAfter(2 * hourMs)],
    [[], []],
  )
  assert.deepEqual(await f.summariesAfter(24 * hourMs), ['firing default'], 'the reminder is back')
  await p.acknowledge(id)
  for (const taskId of ['a', 'b']) await f.removeTask(taskId)
  assert.deepEqual(await f.summariesAfter(0), ['cleared default'])
})

test('NOTIFY-6: a planned pause silences its late tasks, however many, until it ends', async (t) => {
  const p = await ProblemFixture.start(t)
  const { f } = p
  await f.addRule({ lateTasks: {} })
  await f.addTask('first', 'night')
  await f.ask('QueueService/PauseQueue', { queueId: 'night' })
  await f.cluster.pass(1_000)
  await p.acknowledge('queue-paused/night')
  for (const taskId of ['a', 'b', 'c']) await f.addTask(taskId, 'night')
  assert.deepEqual(await f.summariesAfter(hourMs), [])
  await f.prune()
  assert.deepEqual(await p.lines(), ['queue-paused/night 4 (known)'])
  await f.ask('QueueService/ResumeQueue', { queueId: 'night' })
  assert.deepEqual(await f.summariesAfter(0), ['firing night'])
  await f.ask('QueueService/PauseQueue', { queueId: 'night' })
  assert.deepEqual(await p.lines(), ['queue-paused/night 4'])
})

test('runs that expire or are skipped meet missed_runs for an hour', async (t) => {
  const p = await ProblemFixture.start(t)
  const { f } = p
  await f.addRule({ missedRuns: {}, lateTasks: {}, deadLetters: {} })
  await p.addSchedule('backup', {}, { startDeadline: { seconds: 1 } })
  await p.expireAfter(minuteMs)
  const [fired, ...more] = await f.after(0)
  assert.deepEqual(more, [])
  assert.equal(
    fired?.title,
    '[FIRING] missed runs: schedule backup (namespace default, cluster test)',
  )
  assert.match(fired.text, /^- schedule backup: 1 run expired in the last day \(not started within/)
  await f.cluster.schedules('PauseSchedule', { scheduleId: 'backup' })
  await p.addQueue('mail')
  await f.ask('TaskService/CreateTask', {
    task: { queue: 'mail', target, startDeadline: { seconds: 1 } },
  })
  await p.expireAfter(5 * minuteMs)
  assert.match((await f.after(0))[0]?.title ?? '', /missed runs: 2 queues and schedules /)
  assert.deepEqual(await f.summariesAfter(hourMs - 1), [])
  assert.deepEqual(await f.summariesAfter(2), ['cleared backup,mail'])
  assert.deepEqual(await p.lines(), ['expired-runs/backup 1', 'expired/mail 1'])
})

test('a rule can leave out the runs that were skipped for overlap', async (t) => {
  const p = await ProblemFixture.start(t)
  await p.f.addRule({ missedRuns: { ignoreOverlap: true } })
  await p.addSchedule('poll')
  await p.f.cluster.pass(minuteMs)
  assert.deepEqual(await p.f.summariesAfter(minuteMs), [])
  await p.f.addRule({ ruleId: 'all', missedRuns: {} })
  assert.deepEqual(await p.f.summariesAfter(0), ['firing poll'])
})
