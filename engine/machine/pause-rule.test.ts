// Tests pauses and resumes of a schedule that change nothing. A failure means that a client's retry
// undoes what an operator has done since.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { latestLevel } from './level.ts'
import { buildWriteTarget, plain } from './testing/family-shard.ts'
import { ModelShell } from './testing/model-shell.ts'
import { createPlainSchedule } from './testing/plain-schedule.ts'

test('the retry of a pause or a resume that changed nothing does not undo a later one', () => {
  const shell = new ModelShell(createPrng(1), {})
  const target = buildWriteTarget('s')
  const long = { type: 'PauseSchedule', ...target, reason: '', by: '', untilMs: 0 } as const
  const short = { ...long, untilMs: 5_000, requestHash: 7 }
  const resume = {
    type: 'ResumeSchedule',
    ...target,
    atMs: 1_000,
    catchUp: false,
    isManual: true,
  } as const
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
      resume,
      short,
    ],
  })
  assert.equal(shell.machine.readSchedule(target.key)?.paused, false)
  const idle = { ...resume, requestHash: 8 }
  shell.apply(2, { atMs: 1_000, commands: [idle, long, idle] })
  assert.equal(shell.machine.readSchedule(target.key)?.paused, true)
})
