// Tests which limits apply to a task. A failure means that a limit is ignored, or is applied to the
// wrong queue.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { apiCodec } from '#proto'
import { LimitView, toHostScope } from './limit-view.ts'
import { Ledger } from '../coordinator/ledger.ts'

const messages = {
  queue: 'Queue',
  key: 'Key',
  namespace: 'Namespace',
  hostLimit: 'HostLimit',
} as const

function put(store: SoloTable, kind: keyof typeof messages, key: string, message: object): void {
  const value = apiCodec(messages[kind]).encode(message)
  const expected = store.table.get(kind, key) === undefined ? 'absent' : 'any'
  const set = { changes: [{ kind, key, expected, value } as const], requestHash: 0, atMs: 1 }
  assert.ok(store.table.apply(set).ok)
}

test('a task stands in its key and its queue, each with its own limit or the one above', () => {
  const store = new SoloTable()
  const view = new LimitView({ table: () => store.table })
  assert.deepEqual(view.scopesOf('n/t', 'mail', 'k'), [])
  put(store, 'queue', 'n/mail', {
    rateLimit: { maxDispatchesPerSecond: 2.5 },
    slowStart: { seconds: '0', nanos: 0 },
  })
  assert.deepEqual(view.scopesOf('n/t', 'mail', 'k'), ['n/mail'])
  assert.deepEqual(view.scopesOf('nn/t', 'mail', 'k'), [])
  assert.deepEqual(view.limitOf('n/mail'), {
    ratePerSecond: 2.5,
    burst: 2,
    concurrentMax: Number.POSITIVE_INFINITY,
    slowStartMs: 0,
  })
  put(store, 'queue', 'n/mail', { defaultKeyLimit: { maxConcurrentDispatches: 3 } })
  assert.deepEqual(view.scopesOf('n/t', 'mail', 'a/b'), ['n/mail/a/b'])
  assert.equal(view.limitOf('n/mail/a/b')?.concurrentMax, 3)
  put(store, 'key', 'n/mail/a/b', { limit: { maxConcurrentDispatches: 1 } })
  assert.equal(view.limitOf('n/mail/a/b')?.concurrentMax, 1)
  assert.equal(view.limitOf('n/mail/c')?.concurrentMax, 3)
  put(store, 'key', 'n/mail/a/b', { limit: { maxConcurrentDispatches: 0 } })
  assert.deepEqual(view.scopesOf('n/t', 'mail', 'a/b'), [], 'its own limit says: none')
})

test('quotas of attempts hold for every task of a namespace, and for no other', () => {
  const store = new SoloTable()
  const view = new LimitView({ table: () => store.table })
  put(store, 'namespace', 'n', {
    quotas: { maxDispatchesPerSecond: 5, maxConcurrentDispatches: 2 },
  })
  put(store, 'queue', 'n/mail', { rateLimit: { maxConcurrentDispatches: 1 } })
  assert.deepEqual(view.scopesOf('n/t', 'mail'), ['n/mail', 'n/'])
  assert.deepEqual(view.scopesOf('n/t', 'other', 'k'), ['n/'])
  assert.deepEqual(view.scopesOf('m/t', 'mail'), [])
  const limit = { ratePerSecond: 5, burst: 5, concurrentMax: 2, slowStartMs: 0 }
  assert.deepEqual(view.limitOf('n/'), limit)
  put(store, 'namespace', 'n', { quotas: { maxLiveTasks: '7' } })
  assert.deepEqual(view.scopesOf('n/t', 'other'), [])
})

test('hosts have limits beside those of queues', () => {
  const store = new SoloTable()
  const view = new LimitView({ table: () => store.table })
  assert.equal(view.limitedHosts().size, 0)
  const place = toHostScope('n/https://api.example:8443')
  put(store, 'hostLimit', place, { limit: { maxConcurrentDispatches: 4 } })
  const hosts = view.limitedHosts()
  assert.deepEqual([...hosts], [place])
  assert.equal(view.limitOf(place)?.concurrentMax, 4)
  put(store, 'hostLimit', place, { limit: { maxConcurrentDispatches: 5 } })
  put(store, 'queue', 'n/mail', { rateLimit: { maxConcurrentDispatches: 1 } })
  assert.equal(view.limitOf(place)?.concurrentMax, 5)
  assert.deepEqual(view.scopesOf('n/t', 'mail'), ['n/mail'], 'no queue has the name of a host')
})

test('a home issues nothing for a limit that it does not know yet (LIMIT-19)', () => {
  const [store, clock] = [new SoloTable(), new FrozenClock()]
  const view = new LimitView({ table: () => store.table })
  const ledger = new Ledger({ view, clock, sinceMs: 0, term: 1, isComplete: () => true })
  assert.equal(ledger.findBlockingLimit('n/mail'), 'concurrency')
  put(store, 'queue', 'n/mail', { rateLimit: { maxDispatchesPerSecond: 5 } })
  assert.equal(ledger.findBlockingLimit('n/mail'), undefined)
})
