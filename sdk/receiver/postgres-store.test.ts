// Tests how the PostgreSQL dedupe store handles a failed rollback. A failure means that the pool
// hands out a connection with an open transaction. The store's contract is tested against a real
// server in test-cluster/features/delivery/receiver-stores.cluster.ts.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type PostgresClient, postgresStore } from './index.ts'

test('a connection whose rollback failed is closed', async () => {
  const closed: unknown[] = []
  const client: PostgresClient = {
    query: async (text) => {
      if (text.startsWith('rollback')) throw new Error('statement timeout')
      return { rows: [{}] }
    },
    release: (close) => void closed.push(close),
  }
  const claim = { key: 'a', token: 1, control: new AbortController() }
  const store = postgresStore({ connect: async () => client })
  await store.once(claim, async () => ({ answer: '', final: false }))
  assert.deepEqual(closed, [true])
})
