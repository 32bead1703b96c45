// Tests the scheduler's pacing of schedules. A failure means that due schedules crowd out calls.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPlainSchedule } from '#engine/machine/testing/plain-schedule'
import { until } from '#engine/testing/solo-raft-group'
import { propose } from '#engine/testing/solo-matcher'
import { anyDefinition } from '#engine/testing/solo-shard'
import { type Fixture, spec, startScheduler } from './testing/solo-scheduler.ts'

/** Returns whether it proposed an entry. */
async function step({ scheduler }: Fixture): Promise<boolean> {
  await until(() => scheduler.isSettled)
  scheduler.runPass()
  const hasProposed = !scheduler.isSettled
  await until(() => scheduler.isSettled)
  return hasProposed
}

test('a step takes only the schedules that the node allows, and none is forgotten', async (t) => {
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
