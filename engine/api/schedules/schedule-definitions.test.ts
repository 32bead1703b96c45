// Tests the validation of schedule definitions. A failure means that an expression copied from
// another system selects the wrong days, or that a previously accepted schedule can no longer be
// updated.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeSchedule, encodeSchedule } from '#engine/shard/codec/schedule-spec'
import { lifeOf } from '#machine'
import type { MessageOutputs } from '#proto'
import type { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { get, createTestSchedule, start } from '../testing/schedule-requests.ts'

const quartz = '0 0 9 ? * 2-6'

/** Changes the spec of schedule `s` without validation, as if an older version had accepted it. */
async function storeUnchecked(fixture: ScheduleFixture, changes: object): Promise<void> {
  const { machine } = fixture.shard.replica
  const schedule = machine.readSchedule('default/s')
  assert.ok(schedule !== undefined)
  const stored = decodeSchedule(schedule.spec)
  const { spec } = stored.message
  assert.ok(spec !== null)
  const message = { ...stored.message, spec: { ...spec, ...changes } }
  const { key, version: expectedVersion, template, nextNominalMs } = schedule
  const { policy, settledMs } = lifeOf(schedule)
  await fixture.apply({
    type: 'DefineSchedule',
    key,
    expectedVersion,
    template,
    nextNominalMs,
    policy,
    settledMs,
    spec: encodeSchedule({ ...stored, message }),
    skippedSpec: new Uint8Array(0),
    awaitsEnd: false,
    updatesRuns: false,
    requestHash: 0,
  })
}

test('weekdays that can be read in two ways are refused, not where they stand', async (t) => {
  const { fixture } = await start(t)
  const refused = /schedule\.spec\.cron\[0\]: day of week "2-6": is MON-FRI in Quartz/
  await assert.rejects(createTestSchedule(fixture, { spec: { cron: [quartz] } }), refused)
  const asked = fixture.schedules('ListScheduleMatchingTimes', { spec: { cron: [quartz] } })
  await assert.rejects(asked, /spec\.cron\[0\]: day of week "2-6"/)
  await createTestSchedule(fixture, { spec: { cron: ['0 0 9 ? * TUE-SAT'] } })
  await storeUnchecked(fixture, { cron: [quartz] })
  const change = { scheduleId: 's', description: 'mornings' }
  await fixture.schedules('UpdateSchedule', {
    schedule: change,
    updateMask: { paths: ['description'] },
  })
  const { description, spec: kept } = await get(fixture)
  assert.deepEqual([description, kept.cron], ['mornings', [quartz]])
})

type Explained = MessageOutputs['ExplainScheduleResponse']

const taskTemplate = { target: { worker: { handler: 'bill' } } }

async function explained(fixture: ScheduleFixture, code: string): Promise<string | undefined> {
  const answer = await fixture.schedules<Explained>('ExplainSchedule', { scheduleId: 's' })
  return answer.explanations.find((one) => one.code === code)?.message
}

test('BST is refused in a new definition; a stored one stays, and is explained', async (t) => {
  const { fixture } = await start(t)
  const cron = ['0 9 * * *']
  const refused = /spec\.time_zone: "BST" .* stands for Asia\/Dhaka; write .*"Europe\/London"/
  await assert.rejects(createTestSchedule(fixture, { spec: { cron, timeZone: 'BST' } }), refused)
  await createTestSchedule(fixture, { spec: { cron } })
  await storeUnchecked(fixture, { timeZone: 'BST' })
  const update = { schedule: { scheduleId: 's', description: 'mornings' } }
  const updated = await fixture.schedules('UpdateSchedule', update)
  assert.partialDeepStrictEqual(updated, { warnings: [{ code: 'AMBIGUOUS_ZONE' }] })
  const [next] = (await get(fixture)).nextTimes
  assert.equal(Number(next?.seconds) % 86_400, 3 * 3_600, '09:00 in Dhaka')
  assert.match((await explained(fixture, 'AMBIGUOUS_ZONE')) ?? '', refused)
})

test('instalments on the 31st: short months are named, and only the runs left are listed', async (t) => {
  const { fixture } = await start(t)
  const schedule = { scheduleId: 's', spec: { cron: ['0 9 31 * *'] }, maxRuns: '2', taskTemplate }
  for (const validateOnly of [true, false]) {
    const made = await fixture.schedules<MessageOutputs['CreateScheduleResponse']>(
      'CreateSchedule',
      { schedule, validateOnly },
    )
    assert.partialDeepStrictEqual(made.warnings, [{ field: 'schedule.spec.cron[0]' }])
    assert.equal(made.schedule?.nextTimes.length, 2)
  }
  assert.match((await explained(fixture, 'SHORT_MONTHS')) ?? '', /February, April.* short_months/)
  for (const request of [{ scheduleId: 's' }, { schedule }]) {
    const { nextTimes, explanations } = await fixture.schedules<Explained>(
      'ExplainSchedule',
      request,
    )
    assert.equal(nextTimes.length, 2)
    assert.partialDeepStrictEqual(explanations, [{ code: 'SHORT_MONTHS' }])
  }
})

test('instances that start together can all create or update one schedule', async (t) => {
  const { fixture } = await start(t)
  const schedule = { scheduleId: 's', spec: { cron: ['0 4 1 1 *'] }, taskTemplate }
  const calls = ['a', 'b', 'c'].map((requestId) =>
    fixture.schedules('UpdateSchedule', { schedule, allowMissing: true, requestId }),
  )
  const all = { isOpen: true }
  const settled = Promise.all(calls).finally(() => (all.isOpen = false))
  settled.catch(() => {})
  // The calls that lost the race pause before they retry.
  while (all.isOpen) await fixture.pass(20)
  await settled
  assert.equal(fixture.shard.replica.machine.readSchedule('default/s')?.version, 3)
})

test('a run that no worker takes is named, since it holds up later ones', async (t) => {
  const { fixture } = await start(t)
  const schedule = { scheduleId: 's', spec: { cron: ['* * * * *'] }, taskTemplate }
  await fixture.schedules('CreateSchedule', { schedule })
  assert.equal(await explained(fixture, 'RUN_NOT_TAKEN'), undefined)
  await fixture.pass(60_000)
  assert.match((await explained(fixture, 'RUN_NOT_TAKEN')) ?? '', /handler bill .* are skipped/)
})
