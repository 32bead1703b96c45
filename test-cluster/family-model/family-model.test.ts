// Compares the state machine with a naive model of task families and digests. A failure means that
// some command contradicts the manual.

import { test } from 'node:test'
import { runComparison } from './play.ts'

// The seeds are fixed, since some mutants are noticed only here. `npm run fuzz:families` has more.
const { SEED, SEEDS = '100' } = process.env

test('the state machine agrees with the model of families and digests', async () => {
  const [first, count] = SEED ? [Number(SEED), 1] : [1, Number(SEEDS)]
  for (let seed = first; seed < first + count; seed += 1) await runComparison(seed)
})
