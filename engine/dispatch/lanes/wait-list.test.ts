// Tests the keys of wait lists. A failure means that one list is mistaken for another, so that its
// tasks are never released.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseWaitList, queueOfWaitList, type WaitList, waitListKey } from './wait-list.ts'

const lists: { readonly [T in WaitList['type']]: readonly (WaitList & { type: T })[] } = {
  pause: ['/', 'work/', 'host/limit', 'n/q/work|a'].map((scope) => ({ type: 'pause', scope })),
  limit: ['n/', 'n//a.example:80', 'n/q/order|'].map((scope) => ({ type: 'limit', scope })),
  host: [{ type: 'host', queue: 'n/q', breaker: 'n/a.example:80' }],
  throttle: [{ type: 'throttle', queue: 'n/q', breaker: 'n/q/a/b|c' }],
  work: ['', 'send'].map((handler) => ({ type: 'work', queue: 'n/q', handler, priority: 9 })),
  overflow: [{ type: 'overflow', scope: 'n/q' }],
  order: [{ type: 'order' }],
  handshake: [{ type: 'handshake' }],
  archive: [{ type: 'archive', untilMs: 1_800_000_000_250 }],
}

test('a wait list is read back from its key, also if its names look like other types', () => {
  for (const list of Object.values(lists).flat()) {
    const key = waitListKey(list)
    assert.deepEqual(parseWaitList(key), list)
  }
})

test('a wait list names its queue, unless it spans several', () => {
  const queues = [...lists.pause, ...lists.host, ...lists.order]
    .map(waitListKey)
    .map(queueOfWaitList)
  assert.deepEqual(queues, ['', '', 'host/limit', 'n/q', 'n/q', ''])
})
