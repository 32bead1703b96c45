// Tests how a node compares itself with its peers. A failure means that a starved node takes its
// leaderships back, or that a recovered one never does.

import assert from 'node:assert/strict'
import test from 'node:test'
import { findSlowAnswers, findSlowDisk } from './symptoms.ts'

function isSlow(ownMs: number, othersMs: number, wasSlow: boolean): boolean {
  const seenBeside = (other: number) => ({
    links: [
      { node: 1, silentMs: 0, delayMs: ownMs },
      { node: other, silentMs: 0, delayMs: othersMs },
    ],
  })
  const peers = new Map([2, 3].map((peer) => [peer, seenBeside(5 - peer)]))
  return findSlowAnswers({ self: 1, peers, noiseMs: 100 } as never, wasSlow) !== undefined
}

test('a slow node has recovered only when it answers about as fast as its peers', () => {
  assert.equal(isSlow(400, 2, false), true)
  assert.equal(isSlow(80, 2, false), false)
  assert.equal(isSlow(80, 2, true), true)
  assert.equal(isSlow(10, 2, true), false)
  assert.equal(isSlow(80, 60, true), false)
})

test('slow writes are blamed on the disk only if the thread has time, or if they hang', () => {
  const peers = new Map([[2, { writeMs: 1 }]])
  const judge = (isSaturated: boolean, isHanging: boolean) => {
    const comparison = { own: { links: [], writeMs: 400 }, peers, noiseMs: 50, isSaturated }
    return findSlowDisk(comparison as never, { isStalling: true, isHanging, medianMs: 400 })
      ?.severity
  }
  assert.deepEqual(
    [judge(false, false), judge(true, false), judge(true, true)],
    ['MILD', undefined, 'GRAVE'],
  )
})
