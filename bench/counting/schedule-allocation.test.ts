// Checks how many bytes the API allocates in steps that it repeats for each schedule of a batch or a
// list. A failure means that such a step copies or decodes more than it needs.
// Run: own process

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { hashRequest } from '#engine/api/request/request-content'
import { compileScheduleFilter } from '#engine/api/schedules/schedule-filter'
import { nextRunMs } from '#engine/api/schedules/schedule-output'
import { ScheduleFixture } from '#engine/api/testing/schedule-fixture'
import { Violations } from '#engine/kernel/violations'
import { plainSources, ScheduleCache } from '#engine/leader/schedules/schedule-times'
import { apiCodec, wholeMessage } from '#proto'
import { allocatedBytes } from './allocation.ts'

// Code that V8 does not optimise always allocates the same amount.
setFlagsFromString('--no-opt')
setFlagsFromString('--no-maglev')

const request = {
  requestId: 'first',
  schedule: {
    scheduleId: 'nightly',
    spec: { cron: ['0 3 * * *'] },
    taskTemplate: { target: { worker: { handler: 'report' } } },
  },
}

function assertAllocatesAtMost(t: TestContext, bytesMax: number, step: () => unknown): void {
  const count = 500
  const repeat = (): void => {
    for (let i = 0; i < count; i += 1) step()
  }
  repeat()
  const bytes = Math.round(allocatedBytes(repeat) / count)
  t.diagnostic(`${bytes} bytes`)
  assert.ok(bytes <= bytesMax, `${bytes} bytes, ${bytesMax} are allowed`)
}

async function storeSchedule(t: TestContext) {
  const fixture = await ScheduleFixture.start(t)
  await fixture.schedules('CreateSchedule', request)
  const schedule = fixture.shard.replica.machine.readSchedule('default/nightly') ?? assert.fail()
  return { schedule, context: { ...fixture.context, cache: new ScheduleCache(plainSources) } }
}

test('finding the next run does not decode the definition', async (t) => {
  const { schedule, context } = await storeSchedule(t)
  const nowMs = context.clock.wallMs()
  assertAllocatesAtMost(t, 3_000, () => nextRunMs(schedule, context.cache.timesOf(schedule), nowMs))
})

test('a filter by state does not decode the definition', async (t) => {
  const { schedule, context } = await storeSchedule(t)
  const filter = wholeMessage('ScheduleFilter', { states: ['SCHEDULE_STATE_ACTIVE'] })
  const matches = compileScheduleFilter(context, new Violations(), filter)
  assertAllocatesAtMost(t, 500, () => matches(schedule))
})

test('hashing a request does not copy it', (t) => {
  const codec = apiCodec('CreateScheduleRequest')
  const decoded = codec.decode(codec.encode(request))
  assertAllocatesAtMost(t, 8_000, () => hashRequest(decoded))
})
