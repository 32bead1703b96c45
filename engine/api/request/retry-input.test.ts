// Tests retry policies and their defaults. A failure means that tasks give up during an ordinary
// outage, or that one failing run blocks its schedule's later runs.

import assert from 'node:assert/strict'
import test from 'node:test'
import { defaultRetryPolicy } from '#engine/shard/codec/definition-codec'
import { createTestSchedule, minuteMs, start, template } from '../testing/schedule-requests.ts'

const hourMs = 60 * minuteMs
const dayMs = 24 * hourMs

test('a task that says nothing is tried soon after an outage ends, for days', async (t) => {
  const { fixture } = await start(t)
  await fixture.ask('TaskService/CreateTask', { task: { ...template, taskId: 'a' } })
  const task = () => fixture.shard.replica.machine.readTask('default/a')
  const dueMs = fixture.nowMs
  const triedMs: number[] = []
  for (;;) {
    await fixture.lead()
    triedMs.push(fixture.nowMs - dueMs)
    await fixture.run('a', 'FAILED_RETRYABLE')
    const { state, nextAttemptAtMs = 0 } = task() ?? {}
    if (state !== 'RETRYING') break
    await fixture.pass(nextAttemptAtMs - fixture.nowMs)
  }
  assert.equal(task()?.endReason, 'MAX_AGE')
  assert.ok((triedMs.at(-1) ?? 0) > 3 * dayMs - 10 * minuteMs)
  for (const [at, ms] of triedMs.entries()) {
    const beforeMs = triedMs[at - 1] ?? 0
    // The wait after an outage is at most as long as the outage, and at most ten minutes.
    assert.ok(ms - beforeMs <= Math.min(10 * minuteMs, beforeMs + 2_000), `${beforeMs} to ${ms}`)
  }
})

test('a run that holds up later ones is tried until the next one is due', async (t) => {
  const { fixture } = await start(t)
  const policyOf = async (scheduleId: string, schedule: object) => {
    await createTestSchedule(fixture, { scheduleId, ...schedule })
    return fixture.shard.replica.machine.readSchedule(`default/${scheduleId}`)?.template.retry
  }
  const cron = (line: string) => ({ spec: { cron: [line] } })
  const ages: Record<string, readonly [schedule: object, maxAgeMs: number]> = {
    minutely: [cron('* * * * *'), 10 * minuteMs],
    hourly: [cron('0 * * * *'), hourMs],
    // The limit is the shortest gap between two runs, regardless of today's weekday.
    weekdays: [cron('0 9 * * 1-5'), dayMs],
    monthly: [cron('0 2 15 * *'), defaultRetryPolicy.maxAgeMs],
    beside: [{ overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL' }, defaultRetryPolicy.maxAgeMs],
  }
  for (const [id, [schedule, maxAgeMs]] of Object.entries(ages)) {
    assert.deepEqual(await policyOf(id, schedule), { ...defaultRetryPolicy, maxAgeMs }, id)
  }
  const own = { retryPolicy: { maxAge: { seconds: '7200' } } }
  const told = await policyOf('own', { taskTemplate: { ...template, ...own } })
  assert.equal(told?.maxAgeMs, 2 * hourMs)
  const counted = { retryPolicy: { maxAttempts: 4 } }
  const four = await policyOf('counted', { taskTemplate: { ...template, ...counted } })
  assert.deepEqual([four?.maxAttempts, four?.maxAgeMs], [4, 0], 'no age cuts them off')
})

test('a queue is refused retry rules that would make every one of its tasks invalid', async (t) => {
  const { fixture } = await start(t)
  const queue = { queueId: 'q', retryPolicy: { rules: [{ httpStatuses: [{ first: 5 }] }] } }
  await assert.rejects(
    fixture.ask('QueueService/CreateQueue', { queue }),
    /rules\[0\]\.http_statuses/,
  )
})
