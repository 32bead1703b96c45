// Checks that a replica that is not the leader never presents stale data as current (PITFALL-14).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { until } from '#engine/testing/solo-raft-group'
import { anyDefinition, startSoloShard } from '#engine/testing/solo-shard'
import type { Command } from '#machine'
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

const creation: Command = { type: 'CreateTask', key, definition: anyDefinition, requestHash: 1 }
const cancel: Command = { type: 'CancelTask', key, expectedVersion: 0, requestHash: 2 }

function write(shard: LocalShard, command: Command): Promise<unknown> {
  const commands = [commandToFields(command)]
  return shard.write({ commands, bytes: 100, returnTasks: [], returnSchedules: [] }, timeoutMs)
}

async function waitForCancel(shard: LocalShard): Promise<string | undefined> {
  const wait = { key, states: ['CANCELLED'], maxMs: 600_000 }
  const { tasks } = await shard.read({ tasks: [key], schedules: [], stale: false, wait }, timeoutMs)
  return tasks[0]?.state
}

test('a wait needs no read index if an entry that is newer than the call ends it', async (t) => {
  const { local, core } = await startSoloShard(t)
  const readIndex = t.mock.method(core, 'readIndex')
  await write(local, creation)
  const [state] = await Promise.all([waitForCancel(local), write(local, cancel)])
  assert.deepEqual([state, readIndex.mock.callCount()], ['CANCELLED', 0])
})

test('a wait that an older entry ends, or has ended, confirms the leader', async (t) => {
  const { local, core, log } = await startSoloShard(t)
  const readIndex = t.mock.method(core, 'readIndex')
  await write(local, creation)
  log.hold()
  const { lastIndex } = core
  const cancelled = write(local, cancel)
  await until(() => core.lastIndex > lastIndex)
  const waiting = waitForCancel(local)
  log.letThrough()
  await cancelled
  assert.deepEqual([await waiting, readIndex.mock.callCount()], ['CANCELLED', 1])
  assert.deepEqual([await waitForCancel(local), readIndex.mock.callCount()], ['CANCELLED', 2])
})

test('a follower without a leader refuses a wait', async (t) => {
  const { local } = await startSoloShard(t, { leads: false })
  await assert.rejects(waitForCancel(local), { code: 'NO_LEADER' })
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
