// If this breaks, the backfill takes the time that late tasks need, or a peak ends it for good.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Clock } from '#base/clock'
import { creationIndexFormat, lacksEntries } from '#engine/shard/creation-index'
import { lateStartMs } from '#engine/shard/entry-summary'
import { peakLimits } from '#engine/shard/peak'
import { append, DrivenReplica } from '#engine/testing/driven-replica'
import { nextTurn, StandingClock, until } from '#engine/testing/solo-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import type { Entry } from '#raft/core'
import { IndexBackfill } from './index-backfill.ts'

/** Its timers fire when the test says so. */
class HeldClock extends StandingClock {
  readonly timers: (() => void)[] = []

  override after(_: number, act: () => void): ReturnType<Clock['after']> {
    this.timers.push(act)
    return { cancel: () => {} }
  }
}

test('a backfill stops for a peak, and goes on after it', async (t) => {
  const [clock, rests] = [new StandingClock(), new HeldClock()]
  const driven = await DrivenReplica.open(await temporaryStore(t), clock)
  const { replica } = driven
  const log: Entry[] = []
  const keys = Array.from({ length: peakLimits.lateCount }, (_, i) => `default/${i}`)
  const definition = { ...anyDefinition, fireAtMs: clock.wallMs() }
  driven.stateFormat = 2
  append(
    log,
    keys.map((key) => ({ type: 'CreateTask', key, definition, requestHash: 0 })),
  )
  await driven.follow(log)
  await replica.written()

  driven.stateFormat = creationIndexFormat
  const stateFormat = () => driven.stateFormat
  const context = { clock: rests, stateFormat, stopping: false, onFatal: assert.ifError }
  const backfill = new IndexBackfill(context, () => [replica])
  const step = async (): Promise<void> => {
    rests.timers.pop()?.()
    backfill.maintain()
    await nextTurn()
    await replica.betweenFlushes(() => {})
    await nextTurn()
  }
  backfill.maintain()
  await until(() => rests.timers.length > 0)

  clock.pass(lateStartMs)
  append(log, [
    { type: 'AdvanceClock', clockMs: clock.wallMs(), sparesSessions: false },
    { type: 'OpenSession', sessionId: 5, nodeId: 1, ttlMs: 60_000 },
  ])
  while (keys.length > 0) {
    const some = keys.splice(0, 250)
    append(log, [{ type: 'GrantLeases', sessionId: 5, start: true, keys: some }], clock.wallMs())
  }
  await driven.follow(log)
  assert.ok(replica.isInPeak)
  await step()
  await step()
  assert.equal(replica.durable.backfill?.afterKey, '', 'it neither goes on nor starts again')

  clock.pass(peakLimits.windowMs)
  await step()
  await step()
  assert.equal(lacksEntries(replica.durable), false)
})
