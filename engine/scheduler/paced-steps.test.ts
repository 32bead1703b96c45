// Tests the scheduler's pacing in a peak of late tasks. A failure means that each result needs its
// own log entry or is never recorded, or that due schedules crowd out API calls.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPlainSchedule } from '#engine/machine/testing/plain-schedule'
import { peakLimits } from '#engine/kernel/background/peak'
import { lateStartMs } from '#engine/shard/entry-summary'
import { until } from '#engine/testing/solo-raft-group'
import { propose } from '#engine/testing/solo-matcher'
import { anyDefinition } from '#engine/testing/solo-shard'
import { resultsWaitMsMax } from './leader-scheduler.ts'
import { create, type Fixture, ownSession, spec, startScheduler } from './testing/solo-scheduler.ts'

/** Returns whether it proposed an entry. */
async function step({ scheduler }: Fixture): Promise<boolean> {
  await until(() => scheduler.isSettled)
  scheduler.pump()
  const hasProposed = !scheduler.isSettled
  await until(() => scheduler.isSettled)
  return hasProposed
}

test('in a peak, results wait for their shard’s next grant, but not for long', async (t) => {
  let free = 10
  const reserve = (wanted: number): number => {
    const taken = Math.min(wanted, free)
    free -= taken
    return taken
  }
  const fixture = await startScheduler(t, { slots: { reserve, release: () => {} } })
  const { clock, session, replica } = fixture
  const endOne = (): Promise<boolean> => {
    const [lease] = replica.machine.leasesOf(ownSession)
    assert.ok(lease)
    session.releaseLease(lease.number, lease.token)
    return step(fixture)
  }
  const keys = Array.from({ length: peakLimits.lateCount + 50 }, (_, i) => `default/${i}`)
  await Promise.all(keys.map((key) => create(fixture, key)))
  fixture.replica.ledTerm = fixture.replica.appliedTerm
  clock.pass(lateStartMs)
  await step(fixture)
  assert.deepEqual([await endOne(), await endOne()], [true, true], 'before the peak')

  free = peakLimits.lateCount
  for (let i = 0; i < 3; i += 1) await step(fixture)
  assert.equal(await endOne(), false)
  free = 1
  await step(fixture)
  assert.equal(session.hasResults, false, 'it went with the grant')
  assert.equal(await endOne(), false)
  clock.pass(resultsWaitMsMax)
  await step(fixture)
  assert.equal(session.hasResults, false, 'its time was up')
})

test('NODE-7: a step takes only the schedules that the node allows, and none is forgotten', async (t) => {
  let [allowed, held] = [0, 0]
  const reserve = (): number => {
    held += allowed
    return allowed
  }
  const scheduleSteps = { reserve, release: (count: number) => void (held -= count) }
  const fixture = await startScheduler(t, { scheduleSteps })
  const { clock, replica } = fixture
  const keys = ['a', 'b', 'c'].map((id) => `default/${id}`)
  const untilMs = clock.wallMs() + 100
  for (const key of keys) {
    const own = { key, requestHash: 0 }
    const nextNominalMs = untilMs + 3_600_000
    await propose(
      fixture,
      createPlainSchedule({ ...own, spec, template: anyDefinition, nextNominalMs }),
    )
    const pause = { expectedVersion: 0, reason: '', by: '', untilMs }
    await propose(fixture, { type: 'PauseSchedule', ...own, ...pause })
  }
  clock.pass(100)
  const pausedCounts: number[] = []
  for (allowed of [0, 2, 2]) {
    await step(fixture)
    pausedCounts.push(keys.filter((key) => replica.machine.readSchedule(key)?.paused).length)
  }
  assert.deepEqual(pausedCounts, [3, 1, 0])
  assert.equal(held, 0)
})
