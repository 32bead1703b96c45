// Runs generated programs of steps under faults. A failure means that a job repeats finished work,
// wakes early, never ends, or returns something other than an undisturbed run would.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { firstSeed, listSeeds } from '#seeds'
import { playScene } from '#test-cluster/sim/scene'
import { ModelRun } from './model-run.ts'

const seeds = listSeeds(4)
const seen = new Set<string>()

for (const seed of seeds) {
  test(`jobs with steps survive the faults of seed ${seed}`, () =>
    playScene({ shards: 2 }, (scene) => new ModelRun(scene, seed, seen).play()))
}

if (firstSeed === 1 && seeds.length >= 4) {
  test('the seeds have met the hard cases', () => {
    const wanted = [
      'a stale step',
      'a stop between steps',
      'a redriven call',
      'a replayed catch',
      'a replayed race',
      'a new key',
      'an early signal',
      'an awaited signal',
      'a repeated signal',
      'a late signal',
      'a signal for a running handler',
      'a wait that times out',
      'an unknown wait',
      'restore',
      'undo',
      'rollback',
    ]
    assert.deepEqual(
      wanted.filter((one) => !seen.has(one)),
      [],
    )
  })
}
