// If this breaks, some command treats a family or a digest otherwise than the manual says.

import { test } from 'node:test'
import { play } from './play.ts'

const { SEED, SEEDS = '100', FIRST_SEED = '1' } = process.env

test('the state machine agrees with the model of families and digests', async () => {
  const [first, count] = SEED ? [Number(SEED), 1] : [Number(FIRST_SEED), Number(SEEDS)]
  for (let seed = first; seed < first + count; seed += 1) await play(seed)
})
