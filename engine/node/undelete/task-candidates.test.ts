// Tests how removed tasks are judged. A failure means that an undelete silently sends a task under
// an idempotency key that its owner has given up, so that the receiver drops it as a repeat.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RaftGroupId } from '#base/brand'
import { MemoryRecords } from '#engine/machine/testing/memory-records'
import { anyDefinition as definition, temporaryStore } from '#engine/testing/solo-shard'
import { type Command, createMachine } from '#machine'
import { RemovalLog } from './removal-log.ts'
import { ReplayedShard } from './replayed-shard.ts'
import { listTaskCandidates } from './task-candidates.ts'
import { TaskSelection } from './task-selection.ts'

test('a task with a renewed idempotency key is created again only on request', async (t) => {
  const id = 1 as RaftGroupId
  const stores = { state: await temporaryStore(t), removed: await temporaryStore(t) }
  const records = new MemoryRecords()
  const machine = createMachine({ records, meta: records.meta })
  const selection = new TaskSelection('n', {}, 0)
  const batch = stores.removed.batch()
  const log = new RemovalLog(id, machine, selection, ({ key, value }) => batch.put(key, value))
  machine.observe(log)
  const commands: Command[] = [{ type: 'RaiseLevel', level: 13 }]
  for (const key of ['n/plain', 'n/renewed']) {
    const target = { key, expectedVersion: 0, requestHash: 0 }
    commands.push(
      { type: 'CreateTask', key, definition, requestHash: 0 },
      { type: 'UpdateTask', ...target, definition, renewsKey: key === 'n/renewed' },
      { type: 'DeleteTask', ...target, force: true, memoryMs: 1_000 },
    )
  }
  machine.apply({ index: 1, term: 1 }, { atMs: 1_000, commands })
  await stores.removed.write(batch)
  const shard = new ReplayedShard(id, stores, log, true)
  const [plain, renewed] = await listTaskCandidates([shard], selection)
  assert.deepEqual([plain?.id, plain?.repeat], ['plain', undefined])
  assert.match(renewed?.repeat ?? '', /renewed idempotency key/)
})
