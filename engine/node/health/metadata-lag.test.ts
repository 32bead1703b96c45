// Tests when a node's metadata counts as behind. A failure means that a node runs a paused queue,
// or that healthy nodes give up their leaderships.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { WireVitals } from '#engine/cluster/transport/wire'
import { lagMsMax, MetadataLag } from './metadata-lag.ts'

/** Each check is this node's index and its peer's. They come half of `lagMsMax` apart. */
function judgeAll(
  checks: readonly (readonly [number | undefined, number | undefined])[],
): boolean[] {
  const lag = new MetadataLag()
  return checks.map(([ours, theirs], at) => {
    const own = { metadataIndex: ours } as WireVitals
    const peers = new Map([[2, { metadataIndex: theirs } as WireVitals]])
    return lag.judge((at * lagMsMax) / 2, { own, peers }) !== undefined
  })
}

const repeat = <T>(make: (at: number) => T): T[] => Array.from({ length: 4 }, (_, at) => make(at))

test('a node is behind while it lacks what a peer had applied some time ago', () => {
  assert.deepEqual(judgeAll([...repeat(() => [5, 6] as const), [6, 6]]), [
    false,
    false,
    true,
    true,
    false,
  ])
  assert.equal(judgeAll(repeat((at) => [at, 100])).at(-1), true)
})

test('ASIDE-5: a busy or idle group, a starting node and an older peer are no evidence', () => {
  assert.ok(!judgeAll(repeat((at) => [at, at + 1])).includes(true))
  assert.ok(!judgeAll(repeat(() => [5, 5])).includes(true))
  assert.ok(!judgeAll(repeat(() => [undefined, 5])).includes(true))
  assert.ok(!judgeAll(repeat(() => [5, undefined])).includes(true))
})
