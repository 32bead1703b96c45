// Checks that no pair of options, or of an option and an event, breaks a promise of the manual.
// Every seed covers all pairs, but combines them into different cases.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { firstSeed } from '#seeds'
import { generateCases } from './cases.ts'
import { play } from './story.ts'
import { findBrokenPromises, formatTimeline, formatCase } from './verdicts.ts'

for (const [at, c] of generateCases(firstSeed).entries()) {
  test(`case ${at} of seed ${firstSeed} breaks no promise of the manual`, async () => {
    const replay = `npm run find-bugs -- option-pairs '${formatCase(c)}'`
    const history = await play(c).catch((cause: unknown) =>
      assert.fail(`${replay}\n${String(cause)}`),
    )
    const broken = findBrokenPromises(history)
    assert.ok(broken.length === 0, [...broken, ...formatTimeline(history), replay].join('\n'))
  })
}
