// Runs a simple example for each promise of the manual. A failure means that the promise is broken,
// or that its checker observes nothing.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { examples } from './examples.ts'
import type { Case } from './options.ts'
import { queuePromises } from './promises/queues.ts'
import { play } from './story.ts'
import { findBrokenPromises, completeCase, formatTimeline, promises } from './verdicts.ts'

/** Sixteen shards cost three times as much, so only the examples of queues and workers get them. */
function chooseShardCount(title: string, { limit, target, event }: Partial<Case>): number {
  // Its tasks fall due in the same millisecond, so on several shards the first to be announced
  // wins.
  if (title === 'priority and fairness') return 1
  if (limit !== undefined) return 16
  const isOfQueue = title === 'order' || queuePromises.some(({ name }) => name === title)
  return isOfQueue || event === 'queue pause' || target === 'worker' ? 16 : 1
}

for (const [title, chosen] of Object.entries(examples)) {
  test(`the manual's promise holds: ${title}`, async () => {
    const history = await play(completeCase(chosen), chooseShardCount(title, chosen))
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
