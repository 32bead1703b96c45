// Runs a simple example for each promise of the manual. A failure means that the promise is broken,
// or that its checker observes nothing.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { examples } from './examples.ts'
import { play } from './story.ts'
import { findBrokenPromises, completeCase, formatTimeline, promises } from './verdicts.ts'

for (const [title, chosen] of Object.entries(examples)) {
  test(title, async () => {
    const history = await play(completeCase(chosen))
    const broken = findBrokenPromises(history)
    assert.ok(broken.length === 0, [...broken, ...formatTimeline(history)].join('\n'))
    const own = promises.find(({ name }) => title.startsWith(name))
    assert.notDeepEqual([...(own?.judge(history) ?? [])], [], 'its promise judged nothing')
  })
}

test('every promise has an example', () => {
  const left = promises.map(({ name }) => name).filter((name) => !(name in examples))
  assert.deepEqual(left, [])
})
