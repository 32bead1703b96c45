// Checks that a replica that is not the leader never presents stale data as current (PITFALL-14).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startSoloShard } from '#engine/testing/solo-shard'
import type { LocalShard } from './local-shard.ts'

const timeoutMs = 5_000
const key = 'default/a'
const scope = { namespace: 'default', queue: 'default', filter: {} }
const page = { ...scope, afterId: '', scanMax: 100, limit: 100 }

/** Everything that can be asked of a shard. */
const questions: Readonly<Record<string, (shard: LocalShard, stale: boolean) => Promise<unknown>>> =
  {
    read: (shard, stale) => shard.read({ tasks: [key], schedules: [], stale }, timeoutMs),
    tasks: (shard, stale) => shard.queries.list({ ...page, kind: 'task', stale }, timeoutMs),
    schedules: (shard, stale) =>
      shard.queries.list({ ...page, kind: 'schedule', stale }, timeoutMs),
    occurrences: (shard, stale) =>
      shard.queries.list({ ...page, kind: 'occurrence', stale }, timeoutMs),
    count: (shard, stale) => shard.queries.count({ ...scope, stale }, timeoutMs),
    deadLetters: (shard, stale) =>
      shard.queries.deadLetters(
        { ...scope, from: undefined, limit: 10, scanMax: 10, stale },
        timeoutMs,
      ),
    queueStats: (shard, stale) => shard.queries.queueStats({ ...scope, stale }, timeoutMs),
    queueKeys: (shard, stale) =>
      shard.queries.queueKeys({ ...scope, after: '', prefix: '', limit: 10, stale }, timeoutMs),
    usage: (shard, stale) =>
      shard.queries.usage({ ...scope, countsSchedules: true, stale }, timeoutMs),
  }

const events = { limit: 10, waitMs: 0 }
const position = { index: 0, place: 0 }

test('a follower refuses linearizable reads and answers stale ones', async (t) => {
  const { local } = await startSoloShard(t, { leads: false })
  for (const [name, ask] of Object.entries(questions)) {
    await assert.rejects(ask(local, false), { code: 'NO_LEADER' }, name)
    await ask(local, true)
  }
})

test('a follower serves no events', async (t) => {
  const { local } = await startSoloShard(t, { leads: false })
  for (const [after, backwards] of [
    [undefined, true],
    [undefined, false],
    [position, false],
  ] as const) {
    const asked = local.queries.events({ ...events, after, backwards }, timeoutMs)
    await assert.rejects(asked, { code: 'NO_LEADER' }, `${backwards}`)
  }
})
