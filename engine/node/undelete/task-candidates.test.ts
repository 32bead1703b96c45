// Tests how removed tasks are judged. A failure means that an undelete silently sends a task under
// an idempotency key that its owner has given up, so that the receiver drops it as a repeat, or
// that a receiver does a task's work twice.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { RaftGroupId } from '#base/brand'
import { MemoryRecords } from '#engine/machine/testing/memory-records'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { anyDefinition as definition, temporaryStore } from '#engine/testing/solo-shard'
import { type Command, createMachine } from '#machine'
import type { TaskCandidate } from './candidates.ts'
import { RemovalLog } from './removal-log.ts'
import { ReplayedShard } from './replayed-shard.ts'
import { listTaskCandidates } from './task-candidates.ts'
import { TaskSelection } from './task-selection.ts'

/** Applies each list of commands as one entry, and judges the tasks that they have removed. */
async function judge(t: TestContext, entries: readonly Command[][]): Promise<TaskCandidate[]> {
  const id = 1 as RaftGroupId
  const stores = { state: await temporaryStore(t), removed: await temporaryStore(t) }
  const records = new MemoryRecords()
  const machine = createMachine({ records, meta: records.meta })
  const selection = new TaskSelection('n', {}, 0)
  const batch = stores.removed.batch()
  const log = new RemovalLog(id, machine, selection, ({ key, value }) => batch.put(key, value))
  machine.observe(log)
  machine.beginLoad(86_400_000)
  machine.endLoad()
  for (const [at, commands] of entries.entries()) {
    machine.apply({ index: at + 1, term: 1 }, { atMs: 1_000, commands })
  }
  await stores.removed.write(batch)
  return await listTaskCandidates([new ReplayedShard(id, stores, log, true)], selection)
}

test('a task with a renewed idempotency key is created again only on request', async (t) => {
  const commands: Command[] = [{ type: 'RaiseLevel', level: 13 }]
  for (const key of ['n/plain', 'n/renewed']) {
    const target = { key, expectedVersion: 0, requestHash: 0 }
    commands.push(
      { type: 'CreateTask', key, definition, requestHash: 0 },
      { type: 'UpdateTask', ...target, definition, renewsKey: key === 'n/renewed' },
      { type: 'DeleteTask', ...target, force: true, memoryMs: 1_000 },
    )
  }
  const [plain, renewed] = await judge(t, [commands])
  assert.deepEqual([plain?.id, plain?.repeat], ['plain', undefined])
  assert.match(renewed?.repeat ?? '', /renewed idempotency key/)
})

test('so is a webhook with an unknown outcome, since it would get another stamp', async (t) => {
  const target = { webhook: { url: 'https://receiver.example/', method: 1, headers: {} } }
  const spec = encodeSpec({
    target,
    payload: Buffer.of(),
    contentType: '',
    labels: {},
    metadata: {},
  })
  const webhook = { ...definition, fireAtMs: 1_000, spec }
  const key = 'n/a'
  const judgeAfter = async (status: number): Promise<string | undefined> => {
    const failure = {
      outcome: 'FAILED_RETRYABLE',
      status,
      error: '',
      response: Buffer.of(),
    } as const
    const times = { startedAtMs: 1_000, endedAtMs: 1_000, retryAfterMs: 0, jitter: 0 }
    const [candidate] = await judge(t, [
      [
        { type: 'RaiseLevel', level: 13 },
        { type: 'CreateTask', key, definition: webhook, requestHash: 0 },
        { type: 'OpenSession', sessionId: 7, nodeId: 1, ttlMs: 60_000 },
        { type: 'AdvanceClock', clockMs: 1_000, sparesSessions: false },
      ],
      [{ type: 'GrantLeases', sessionId: 7, start: true, keys: [key] }],
      [
        {
          type: 'CompleteAttempts',
          sessionId: 7,
          results: [{ task: 1, token: 2, ...failure, ...times }],
        },
      ],
      [
        {
          type: 'DeleteTask',
          key,
          expectedVersion: 0,
          requestHash: 0,
          force: true,
          memoryMs: 1_000,
        },
      ],
    ])
    return candidate?.repeat
  }
  assert.equal(await judgeAfter(500), undefined)
  assert.match((await judgeAfter(504)) ?? '', /may have processed/)
})

test('a copy that was cancelled with its dead letter counts as cancelled on purpose', async (t) => {
  const key = 'n/a'
  const source = { key, number: 1, version: 3, isBulk: false, unlinkedKeys: [] }
  const failure = {
    outcome: 'FAILED_PERMANENT',
    status: 0,
    error: '',
    response: Buffer.of(),
  } as const
  const times = { startedAtMs: 1_000, endedAtMs: 1_000, retryAfterMs: 0, jitter: 0 }
  const commands: Command[] = [
    { type: 'RaiseLevel', level: 17 },
    { type: 'CreateTask', key, definition: { ...definition, fireAtMs: 1_000 }, requestHash: 0 },
    { type: 'OpenSession', sessionId: 7, nodeId: 1, ttlMs: 60_000 },
    { type: 'AdvanceClock', clockMs: 1_000, sparesSessions: false },
    { type: 'GrantLeases', sessionId: 7, start: true, keys: [key] },
    {
      type: 'CompleteAttempts',
      sessionId: 7,
      results: [{ task: 1, token: 5, ...failure, ...times }],
    },
    { type: 'CreateTask', key: 'n/copy', definition, requestHash: 0, source },
    { type: 'CancelTask', key, expectedVersion: 0, requestHash: 5, endsDeadLetter: true },
    {
      type: 'DeleteTask',
      key: 'n/copy',
      expectedVersion: 0,
      requestHash: 0,
      force: false,
      memoryMs: 1_000,
    },
  ]
  const entries = commands.map((command) => [command])
  const [copy] = await judge(t, entries)
  assert.deepEqual([copy?.id, copy?.intent], ['copy', 'it was cancelled by its id'])
})
