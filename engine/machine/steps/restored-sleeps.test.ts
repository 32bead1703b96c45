// Checks which at-most-once calls a restored job may make. A failure means that such a call runs
// twice, or that a restore makes every sleeping job fail when it wakes (RESTORED-4).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NewChild } from '../command.ts'
import type { StepReport } from '../records/step-records.ts'
import { buildWriteTarget, child, once, plain, Shard } from '../testing/family-shard.ts'

function awaitStep(
  shard: Shard,
  given: Pick<StepReport, 'kind' | 'endedAtMs'>,
  called?: NewChild,
): void {
  shard.grant('job', 'worker')
  const { key, lease } = shard.task('job')
  const blank = { result: new Uint8Array(0), error: '', errorType: '', startedAtMs: 0, log: [] }
  const step: StepReport = {
    ...blank,
    ...given,
    name: given.kind,
    state: 'WAITING',
    task: called?.key ?? '',
  }
  assert.equal(
    shard.apply({ type: 'SaveStep', key, token: lease?.token ?? 0, step, child: called }),
    'ok',
  )
  shard.run('job', 'SNOOZED', { awaitsSteps: true, agesAnew: true })
}

for (const [begins, endedAtMs, expected] of [
  ['before', 5_000, 'OUTCOME_UNKNOWN'],
  ['before', 5_001, 'RUNNING'],
  ['after', 10_000, 'OUTCOME_UNKNOWN'],
] as const) {
  test(`a call is ${expected} if a sleep until ${endedAtMs} began ${begins} the restore`, () => {
    const shard = new Shard()
    shard.apply({ type: 'CreateTask', ...buildWriteTarget('job'), definition: plain })
    if (begins === 'after') shard.restore()
    awaitStep(shard, { kind: 'SLEEP', endedAtMs })
    if (begins === 'before') shard.restore()
    shard.advance(10_000)
    awaitStep(shard, { kind: 'CALL', endedAtMs: 0 }, child('bill', { definition: once }))
    assert.equal(shard.grant('bill'), expected)
  })
}
