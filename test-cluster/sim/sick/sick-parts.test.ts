// Runs each row of the table of sick parts. A failure means that a part which half works delays
// healthy tasks, uses up their attempts or goes unreported, or that a false alarm moves leaders.
// Run: slow

import { test } from 'node:test'
import { listSeeds } from '#seeds'
import { sickParts } from './sick-parts.ts'
import { playSickRun } from './sick-run.ts'

for (const seed of listSeeds(1)) {
  for (const [name, part] of Object.entries(sickParts)) {
    // The name varies the seed, so that one seed covers clusters of both sizes.
    test(`SICK-1: ${name}, with seed ${seed}`, () => playSickRun(part, seed + name.length))
  }
}
