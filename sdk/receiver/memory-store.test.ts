// Tests the in-memory dedupe store. A failure means that a receiver forgets a task and handles it
// twice.
// Run: slow

import assert from 'node:assert/strict'
import test from 'node:test'
import { type RegisterTest, suiteLeaseMs, testStore } from '../testing/store-suite.ts'
import { leasedStore } from './leased-store.ts'
import { memoryStore } from './memory-store.ts'

test('the memory store passes the suite for all stores', async (t) => {
  const ask: RegisterTest = (question, check) => t.test(question, check)
  await testStore(ask, async ({ keepMs }) => memoryStore({ keepMs, leaseMs: suiteLeaseMs }))
})

// If this broke, a receiver would forget what it did instead of saying that it is full.
test('a full store refuses new ids, and still remembers the old ones', async () => {
  const store = memoryStore({ keysMax: 2 })
  const once = (key: string) =>
    store.once({ key, token: 1, control: new AbortController() }, async () => ({
      answer: key,
      final: true,
    }))
  await once('a')
  await once('b')
  await assert.rejects(once('c'), /holds 2 keys already \(keysMax\)/)
  assert.deepEqual(await once('a'), { type: 'REPEATED', answer: 'a' })
})

// If this broke, a short outage of the store would cause finished work to be repeated.
test('work counts as done even if recording it fails, and is recorded later', async () => {
  let failures = 2
  let remembered: string | undefined
  const store = leasedStore({
    claim: async () => ({ type: 'HELD' }),
    renew: async () => true,
    release: async () => assert.fail('it was let go: another attempt would follow'),
    answer: async ({ answer }) => {
      if (failures > 0) {
        failures -= 1
        throw new Error('connection lost')
      }
      remembered = answer
      return true
    },
  })
  const work = async () => ({ answer: 'done', final: true })
  const once = () => store.once({ key: 'a', token: 1, control: new AbortController() }, work)
  assert.deepEqual(await once(), { type: 'WORKED', answer: 'done' })
  assert.equal(remembered, 'done')
  failures = Number.POSITIVE_INFINITY
  assert.deepEqual(await once(), { type: 'WORKED', answer: 'done' })
})
