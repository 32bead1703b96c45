// Tests the defaults that a task inherits. A failure means that it ignores its queue's retry
// policy, enters a queue that does not exist, or is rejected although its namespace creates queues
// on first use.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import type { ResourceKind } from '#engine/catalog/resource-table'
import { ResourceView } from '#engine/catalog/resource-view'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { Violations } from '#engine/kernel/violations'
import type { WireTask } from '#engine/kernel/wire-types'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { apiCodec, type MessageInputs } from '#proto'
import type { ResourceContext } from '#engine/api/request/context'
import { checkReferences, inherit, resolveReferences } from './task-defaults.ts'

const random = createPrng(1).range

const call = { timeoutMs: 1_000 }

function fixture() {
  const store = new SoloTable()
  const view = new ResourceView(store)
  const context: ResourceContext = { store, view, clock: new FrozenClock(), random }
  const put = (kind: ResourceKind, key: string, value: Uint8Array): void => {
    const expected = store.table.get(kind, key) === undefined ? 'absent' : 'any'
    store.table.apply({ changes: [{ kind, key, expected, value }], requestHash: 0, atMs: 1 })
  }
  return {
    view,
    context,
    queue: (message: MessageInputs['Queue']) =>
      put('queue', `${message.namespace}/${message.queueId}`, apiCodec('Queue').encode(message)),
    namespace: (message: MessageInputs['Namespace']) =>
      put('namespace', message.namespace ?? '', apiCodec('Namespace').encode(message)),
  }
}

function inherited(context: ResourceContext, task: WireTask, namespace = 'default') {
  const v = new Violations()
  const place = { namespace, queue: task.queue ?? '' }
  checkReferences(context, place, { violations: v, path: 'task.' })
  const full = inherit(context, namespace, task)
  return { full, said: v.any ? v.toError().violations.map(({ field }) => field) : [] }
}

const seconds = (count: number) => ({ seconds: String(count), nanos: 0 })

test('what is unset comes from the queue field by field, then from the namespace', () => {
  const { context, queue, namespace } = fixture()
  const retryPolicy = { maxAttempts: 4, minBackoff: seconds(2), jitter: 0.5 }
  queue({ namespace: 'default', queueId: 'mail', retryPolicy, attemptTimeout: seconds(7) })
  namespace({ namespace: 'default', retention: { maxAge: seconds(99) } })
  const { full } = inherited(context, { queue: 'mail', retryPolicy: { maxAttempts: 2 } })
  assert.equal(full.retryPolicy?.maxAttempts, 2)
  assert.deepEqual(full.retryPolicy?.minBackoff, seconds(2))
  assert.equal(full.retryPolicy?.jitter, 0.5)
  assert.deepEqual(full.attemptTimeout, seconds(7))
  assert.deepEqual(full.retention, seconds(99))
  const own = { attemptTimeout: seconds(1), retention: seconds(5), retryPolicy: { jitter: 0 } }
  const kept = inherited(context, { queue: 'mail', ...own }).full
  assert.deepEqual([kept.attemptTimeout, kept.retention], [seconds(1), seconds(5)])
  assert.equal(kept.retryPolicy?.jitter, 0)
})

test('where nothing was configured a task stays the object that it is', () => {
  const { context } = fixture()
  const task: WireTask = { taskId: 't' }
  assert.equal(inherited(context, task).full, task)
})

test('a queue or namespace that there is not is named; one that drains takes nothing', () => {
  const { context, queue } = fixture()
  queue({ namespace: 'default', queueId: 'old', state: 'QUEUE_STATE_DRAINING' })
  assert.deepEqual(inherited(context, { queue: 'none' }).said, ['task.queue'])
  assert.deepEqual(inherited(context, {}, 'nobody').said, ['task.namespace'])
  assert.deepEqual(inherited(context, { queue: 'old' }).said, ['task.queue'])
})

test('queues are made on use where the namespace says so, once, and nowhere else', async () => {
  const { context, namespace, view } = fixture()
  namespace({ namespace: 'free', createQueuesOnUse: true })
  namespace({ namespace: 'strict' })
  const places = ['free', 'strict', 'free'].map((name) => ({ namespace: name, queue: 'q' }))
  await Promise.all([
    resolveReferences(context, places, call),
    resolveReferences(context, places, call),
  ])
  assert.notEqual(view.queue('free', 'q'), undefined)
  assert.equal(view.queue('strict', 'q'), undefined)
  assert.deepEqual(inherited(context, { queue: 'q' }, 'free').said, [])
})
