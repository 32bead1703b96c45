// Tests the pacing of the forecast's search for schedule runs. A failure means that schedules whose
// times are hard to find stall the node that forecasts them.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { apiCodec } from '#proto'
import { plainSources } from '../schedules/schedule-times.ts'
import { paceLimits, Pacer } from './pacer.ts'
import { RunPlan } from './run-plan.ts'
import type { ScheduleGroup } from './schedule-groups.ts'

/** A clock on which every measured step appears to take a whole time slice. */
class SlowClock extends FrozenClock {
  override monotonicMs(): number {
    this.monotonic += paceLimits.sliceMax / 1_000 + 1
    return this.monotonic
  }
}

test('FORECAST-2: a plan rests after each search that takes far longer than estimated', async (t) => {
  const clock = new SlowClock()
  const codec = apiCodec('Schedule')
  const message = codec.decode(codec.encode({ spec: { cron: ['0 * * * *'], timeZone: 'UTC' } }))
  const group: ScheduleGroup = {
    key: 'default/hourly',
    stored: { message, anchorMs: 0, jitter: { maxMs: 0, isRandom: false } },
    queue: 'default/default',
    times: '0 * * * *',
    afterMs: clock.wallMs(),
    runsMax: Infinity,
    nextMs: 0,
    byOffset: new Map([[0, { count: 1, ids: ['hourly'] }]]),
  }
  const grouped = { groups: [group], changedIds: [], changedCount: 0, scheduleCount: 1 }
  const pacer = new Pacer(new BackgroundScheduler(clock, assert.ifError))
  const rests = t.mock.method(pacer, 'waitForNextSlice')
  const hours = 5
  await RunPlan.build(grouped, clock.wallMs() + hours * 3_600_000, { sources: plainSources, pacer })
  assert.equal(rests.mock.callCount(), hours + 1)
})
