// Tests a second pause of the same thing. A failure means that a handler's short pause resumes what
// an operator has stopped, or that an operator cannot shorten a pause.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import type { MessageOutputs } from '#proto'
import { warningsOf } from '../request/warnings.ts'
import { apply, summarizeChanges } from '../testing/config-fixture.ts'
import { runOperation, startAtLevel } from '../testing/run-actions.ts'
import { createTestSchedule } from '../testing/schedule-requests.ts'

type Answer = Record<string, Pick<MessageOutputs['Queue'], 'pause' | 'etag'>>

const kinds = [
  ['queue', 'QueueService/PauseQueue', { queueId: 'default' }],
  ['key', 'QueueService/PauseKey', { queueId: 'default', key: 'acme' }],
  ['schedule', 'ScheduleService/PauseSchedule', { scheduleId: 's' }],
] as const

for (const [kind, method, name] of kinds) {
  test(`only a caller who knows of a ${kind}'s pause shortens it`, async (t) => {
    const { fixture } = await startAtLevel(t, 12)
    await createTestSchedule(fixture, {})
    const { nowMs } = fixture
    let etag = ''
    const pause = async (reason: string, seconds?: number, more = {}): Promise<string> => {
      const until = seconds === undefined ? null : toTimestamp(nowMs + seconds * 1_000)
      const answer = await fixture.ask<Answer>(method, { ...name, reason, until, ...more })
      const kept = answer[kind]?.pause
      etag = answer[kind]?.etag ?? ''
      const left = ((timestampMs(kept?.until) ?? Infinity) - nowMs) / 1_000
      return [kept?.reason, left, ...warningsOf(answer).map(({ code }) => code)].join(' ').trim()
    }
    assert.equal(await pause('', 10), '10')
    assert.equal(await pause('', 20), '20')
    assert.equal(await pause('', 10), '20 PAUSE_KEPT')
    assert.equal(await pause('incident'), 'incident Infinity')
    assert.equal(await pause('429', 10), 'incident Infinity PAUSE_KEPT')
    assert.equal(await pause('incident', 30), 'incident 30')
    assert.equal(await pause('', 5, kind === 'key' ? { replace: true } : { etag }), '5')
  })
}

test('a bulk pause keeps a longer pause, and a resource file replaces it', async (t) => {
  const { fixture } = await startAtLevel(t, 12)
  await createTestSchedule(fixture, {})
  for (const [, method, name] of kinds) await fixture.ask(method, name)
  const pause = { until: toTimestamp(fixture.nowMs + 10_000) }
  for (const reason of ['', 'maintenance']) {
    await fixture.ask('ScheduleService/PauseSchedule', { scheduleId: 's', reason })
    const bulk = { filter: {}, ...pause, options: { reason } }
    const done = await runOperation(fixture, 'OperationService/BulkPauseSchedules', bulk)
    assert.deepEqual([done.succeededCount, done.unchangedCount], ['0', '1'])
  }
  const file = [{ queue: { queueId: 'default', pause }, keys: [{ key: 'acme', pause }] }]
  assert.deepEqual(summarizeChanges(await apply(fixture, file)), ['default UPDATE'])
  assert.deepEqual(summarizeChanges(await apply(fixture, file)), ['default NONE'])
})
