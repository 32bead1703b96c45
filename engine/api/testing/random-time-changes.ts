// Changes the time zone, hour, day and start time of a daily or monthly schedule at random moments.
// It checks that no day or month gets two runs or none unless the update warned about it. A run
// belongs to its local date in the schedule's time zone at that moment.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { createPrng } from '#base/prng'
import { lifeOf, type ScheduleRecord } from '#machine'
import { startAtLevel } from './run-actions.ts'
import { at, createTestSchedule } from './schedule-requests.ts'

const hourMs = 3_600_000
/** No two of these zones are a whole day apart. */
const zones = ['Asia/Tokyo', 'Asia/Kolkata', 'Europe/Berlin', 'UTC', 'America/Los_Angeles']
const actionsPerCase = 40

export async function playTimeChanges(t: TestContext, seed: number): Promise<void> {
  const { fixture } = await startAtLevel(t)
  const prng = createPrng(seed)
  const isMonthly = prng.pick([true, false])
  const changesZoneOnly = prng.pick([true, false])
  const drawCron = (): string => `0 ${prng.range(4, 24)} ${isMonthly ? prng.range(1, 29) : '*'} * *`
  let spec = { cron: [drawCron()], timeZone: prng.pick(zones), startTime: at(1_000) }
  await createTestSchedule(fixture, { spec, overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL' })
  const read = (): ScheduleRecord =>
    fixture.shard.replica.machine.readSchedule('default/s') as ScheduleRecord
  const log = [`SEED=${seed}`, JSON.stringify(spec)]
  const warned = new Set<string>()
  let [runCount, lastPeriod] = [0, NaN]

  for (let action = 0; action < actionsPerCase; action += 1) {
    const leftMs = read().nextNominalMs - fixture.nowMs
    if (prng.pick([true, false])) {
      const someMs = prng.range(1, 12) * hourMs
      await fixture.pass(
        Math.max(0, Math.min(leftMs, prng.pick([leftMs, someMs, leftMs - someMs]))),
      )
    } else {
      const ofZone = [{}, { timeZone: prng.pick(zones) }]
      const startTime = at(fixture.nowMs + prng.range(0, 30) * hourMs)
      const others = [{ cron: [drawCron()] }, { cron: [drawCron()], ...ofZone[1] }, { startTime }]
      spec = { ...spec, ...prng.pick(changesZoneOnly ? ofZone : [...ofZone, ...others]) }
      const request = { schedule: { scheduleId: 's', spec }, updateMask: { paths: ['spec'] } }
      type Answer = { readonly warnings: readonly { readonly code: string }[] }
      const { warnings } = await fixture.schedules<Answer>('UpdateSchedule', request)
      for (const { code } of warnings) warned.add(code)
      log.push(`${new Date(fixture.nowMs).toISOString()} ${JSON.stringify([spec, [...warned]])}`)
      assert.ok(!changesZoneOnly || warned.size === 0, `a needless warning:\n${log.join('\n')}`)
      await fixture.lead()
    }
    for (const nominalMs of lifeOf(read()).runs.slice(runCount)) {
      const date = new Date(nominalMs).toLocaleDateString('sv', { timeZone: spec.timeZone })
      const month = Number(date.slice(0, 4)) * 12 + Number(date.slice(5, 7))
      const period = isMonthly ? month : Date.parse(date) / (24 * hourMs)
      log.push(`ran for ${date}`)
      if (period <= lastPeriod) assert.ok(warned.has('PERIOD_REPEATED'), log.join('\n'))
      if (period > lastPeriod + 1) assert.ok(warned.has('PERIOD_DROPPED'), log.join('\n'))
      warned.clear()
      lastPeriod = period
      runCount += 1
    }
  }
}
