// Follows a long pause from the API to the outcome that its schedule keeps. A failure means that the
// skipped times cannot be listed after a change of the schedule, or that a header outlives its task.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeAnswer, encodeAnswer } from '#engine/cluster/shard-answers'
import { compileScheduleTimes, plainSources } from '#engine/leader/schedules/schedule-times'
import { toDuration } from '#engine/kernel/wire-time'
import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
import { startAtLevel } from '../testing/run-actions.ts'
import { createTestSchedule, minuteMs, url } from '../testing/schedule-requests.ts'

test("a remembered range has its times and its pause's reason, but not the template", async (t) => {
  const { fixture, startMs } = await startAtLevel(t)
  const scheduleId = 's'
  await createTestSchedule(fixture, {
    taskTemplate: { target: { webhook: { url, headers: { 'x-token': 'sesame' } } } },
    retention: { maxAge: toDuration(minuteMs) },
  })
  await fixture.schedules('PauseSchedule', { scheduleId, reason: 'dunning' })
  await fixture.pass(50 * minuteMs + 1)
  const schedule = { scheduleId, spec: { cron: ['0 0 1 1 *'] } }
  await fixture.schedules('UpdateSchedule', { schedule, updateMask: { paths: ['spec'] } })
  await fixture.pass(2 * minuteMs)
  const { shard } = await fixture.restart({ flush: true })

  const read = { tasks: [], schedules: [], outcomesOf: 'default/s', stale: false }
  const answer = await shard.local.read(read, 1_000)
  const [outcome, ...others] = answer.remembered?.outcomes ?? []
  const { times = assert.fail('it has no spec'), ...range } = outcome?.range ?? {}
  assert.deepEqual(range, { firstMs: startMs + minuteMs, count: 50 })
  assert.deepEqual([outcome?.pauseReason, others], ['dunning', []])
  assert.ok(!Buffer.from(times).includes('sesame'))
  const { evaluator } = compileScheduleTimes('default/s', decodeSchedule(times), plainSources)
  assert.equal(evaluator.next(startMs + minuteMs), startMs + 2 * minuteMs)

  const remote = await decodeAnswer(encodeAnswer(answer), () => assert.fail('all of it fits'))
  assert.equal(
    JSON.stringify((remote as typeof answer).remembered),
    JSON.stringify(answer.remembered),
  )
})
