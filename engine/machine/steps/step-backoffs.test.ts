// Compares random histories of a job with a model of STEP-15. A failure means that a branch is held
// up by its neighbour, or that a step is retried early, beyond its limits or not at all.

import { test } from 'node:test'
import { listSeeds } from '#seeds'
import { BackoffRun } from '../testing/backoff-run.ts'

test('STEP-15: each branch of a job keeps its own times and limits', () => {
  for (const seed of listSeeds(800)) {
    const run = new BackoffRun(seed)
    try {
      run.play()
    } catch (cause) {
      throw new Error(`SEED=${seed} fails after:\n${run.history.join('\n')}`, { cause })
    }
  }
})
