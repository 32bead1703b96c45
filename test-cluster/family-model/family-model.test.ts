// If this breaks, some command treats a family or a digest otherwise than the manual says.

import { test } from 'node:test'
import { play } from './play.ts'

// The seeds are fixed, since some mutants are noticed only here. `npm run fuzz:families` has more.
const { SEED, SEEDS = '100' } = process.env

test('the state machine agrees with the model of families and digests', async () => {
  const [first, count] = SEED ? [Number(SEED), 1] : [1, Number(SEEDS)]
  for (let seed = first; seed < first + count; seed += 1) await play(seed)
})
