// Rewinds a shard at moments that a simulated cluster hardly ever hits. A failure means that a
// rewind strands a cancel, or repeats an at-most-once task after a restore (GROUP-3, RESTORED-1).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Command } from '../command.ts'
import { limits } from '../limits.ts'
import { lifeOf } from '../records/schedule-records.ts'
import { buildWriteTarget, child, once, plain, Shard } from '../testing/family-shard.ts'
import { createPlainSchedule, fireOccurrence } from '../testing/plain-schedule.ts'

const wrongMs = 500_000
const rightMs = 2_000
const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g']

function rewind({ shell }: Shard): void {
  const commands: Command[] = [{ type: 'RewindClock' }]
  shell.apply(shell.machine.appliedIndex + 1, { atMs: rightMs, commands })
  assert.equal(shell.machine.clockMs, rightMs)
}

function correct(shard: Shard, id: string): void {
  const key = `n/${id}`
  shard.apply({ type: 'CorrectTaskTimes', key, rewoundFromMs: wrongMs, movesDelays: false })
}

for (const isRunning of [false, true]) {
  const parent = isRunning ? 'a running parent' : 'a group'
  test(`the cancel of ${parent} goes on after a rewind`, () => {
    const shard = new Shard()
    const children = names.map((name) => child(name))
    shard.advance(wrongMs)
    shard.group(isRunning ? [child('parent')] : children)
    if (isRunning) {
      assert.equal(shard.grant('parent', 'worker'), 'RUNNING')
      assert.equal(shard.add('parent', children), 'ok')
    }
    const id = isRunning ? 'parent' : 'root'
    shard.apply({ type: 'CancelTask', ...buildWriteTarget(id) })
    rewind(shard)
    correct(shard, id)
    for (const at of names.keys()) shard.advance(rightMs + at)
    assert.equal(shard.stateOf('a'), 'PARENT_CANCELLED')
  })
}

test('an at-most-once task of the wrong clock stays in doubt after a restore and a rewind', () => {
  const shard = new Shard()
  shard.advance(wrongMs)
  shard.group([child('a', { definition: { ...once, fireAtMs: wrongMs } })])
  shard.restore()
  rewind(shard)
  shard.advance(9_000)
  correct(shard, 'a')
  assert.equal(shard.grant('a'), 'OUTCOME_UNKNOWN')
})

test('a child that the wrong clock has kept for its parent is not kept longer for that', () => {
  const shard = new Shard()
  shard.group([child('a', { definition: { ...plain, retentionMs: 1_000 } }), child('b')])
  shard.run('a')
  shard.advance(wrongMs)
  rewind(shard)
  correct(shard, 'a')
  assert.equal(shard.task('a').extra?.family?.keptUntilMs, rightMs + limits.retentionRenewalMs)
})

test('a pause of the queue under the wrong clock does not hold the runs after a rewind', () => {
  const shard = new Shard()
  const key = 'n/s'
  const fields = { key, spec: plain.spec, template: plain, requestHash: 0 }
  shard.apply(createPlainSchedule({ ...fields, nextNominalMs: wrongMs }))
  shard.advance(wrongMs)
  const times = { nominalMs: wrongMs, fireAtMs: wrongMs, nextNominalMs: 2 * wrongMs }
  const fired = fireOccurrence({ key, expectedVersion: 1, ...times })
  assert.equal(shard.apply({ ...fired, step: { ...fired.step, isHeld: true } }), 'ok')
  rewind(shard)
  shard.apply({ type: 'CorrectScheduleTimes', key })
  const schedule = shard.shell.machine.readSchedule(key) ?? assert.fail('the schedule is gone')
  assert.equal(lifeOf(schedule).heldUntilMs, rightMs)
})
