// Compares the state machine with a naive model of task families and digests. A failure means that
// some command contradicts the manual.
// Run: slow

import { test } from 'node:test'
import { listSeeds } from '#seeds'
import { runComparison } from './play.ts'

test('the state machine agrees with the model of families and digests', async () => {
  for (const seed of listSeeds(100)) await runComparison(seed)
})
