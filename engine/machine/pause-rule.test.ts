// Tests a pause of a schedule that is paused for longer already. A failure means that a client's
// retry stops a schedule that an operator has resumed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { latestLevel } from './level.ts'
import { buildWriteTarget, plain } from './testing/family-shard.ts'
import { ModelShell } from './testing/model-shell.ts'
import { createPlainSchedule } from './testing/plain-schedule.ts'

test('the retry of a pause that changed nothing does not pause a resumed schedule', () => {
  const shell = new ModelShell(createPrng(1), {})
  const target = buildWriteTarget('s')
  const long = { type: 'PauseSchedule', ...target, reason: '', by: '', untilMs: 0 } as const
  const short = { ...long, untilMs: 5_000, requestHash: 7 }
  shell.apply(1, {
    atMs: 1_000,
    commands: [
      { type: 'RaiseLevel', level: latestLevel },
      createPlainSchedule({
        ...target,
        spec: new Uint8Array(1),
        template: plain,
        nextNominalMs: 9_000,
      }),
      long,
      short,
      { type: 'ResumeSchedule', ...target, atMs: 1_000, catchUp: false, isManual: true },
      short,
    ],
  })
  assert.equal(shell.machine.readSchedule(target.key)?.paused, false)
})
