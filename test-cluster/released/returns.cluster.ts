// If this breaks, who goes back from this version to the released one finds a node that does not
// start, or that has forgotten what it had.

import assert from 'node:assert/strict'
import test from 'node:test'
import { some } from '../delivery-check.ts'
import { differences } from './differences.ts'
import { startNodeAt } from './node-at.ts'
import { answersTo } from './questions.ts'
import { unpackReleased } from './released-program.ts'
import { readRecording, unpackData } from './stored.ts'

const secondsApart = 5

test('a node of the released version becomes this one, goes back, and comes again', async (t) => {
  const { atMs, answers } = readRecording()
  const directory = unpackData(t)
  const released = await unpackReleased()
  t.after(() => released.remove())
  // What this test asks for is on record there.
  const questions = Object.keys(answers).filter((question) => question !== 'auditEvents')
  const { folder } = released
  for (const [turn, program] of [folder, undefined, folder, undefined].entries()) {
    const { cluster, address } = await startNodeAt({
      directory,
      atMs: atMs + turn * secondsApart * 1_000,
      ...(program === undefined ? {} : { program }),
    })
    t.after(() => cluster.killAll())
    const now = await answersTo(address, questions)
    const changed = questions.flatMap((one) => differences(answers[one] ?? {}, now[one] ?? {}, one))
    assert.equal(changed.length, 0, `turn ${turn}: ${some(changed, 20)}`)
    assert.equal(await cluster.process(1).stop(), 0)
  }
})
