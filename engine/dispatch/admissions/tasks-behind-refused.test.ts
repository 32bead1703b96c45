// Tests which tasks join their lines behind a refused one, without asking (LIMIT-38). A failure
// means that blocked keys occupy a host's connections, or that other tasks are sent on a detour.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { listIds, type WebhookFields } from '#engine/testing/memory-shard'
import { createSoloLimits } from '#engine/testing/solo-limits'
import { plainDefinition } from '#machine'
import { apiCodec } from '#proto'
import { takeTasksBehindRefused } from './tasks-behind-refused.ts'
import { HostNode } from './testing/host-node.ts'

const limited: WebhookFields = {
  url: 'https://app/',
  extra: { ...plainDefinition, concurrencyKey: 'customer' },
}

/** Creates a shard whose keys have limits, and in which two tasks are asking for permits. */
function createShard() {
  const node = new HostNode()
  const shard = node.addShard()
  const catalog = new SoloTable()
  const value = apiCodec('Queue').encode({ defaultKeyLimit: { maxConcurrentDispatches: 1 } })
  const change = { kind: 'queue', key: 'default/default', value, expected: 'absent' } as const
  catalog.table.apply({ changes: [change], requestHash: 0, atMs: 1 })
  const parts = { due: shard.due(), hosts: shard.hosts }
  const limits = createSoloLimits({ clock: systemClock, replica: parts }, catalog)
  shard.create('asking', 2, limited)
  const asking = shard.due().takeReady(2)
  const answer = ({ permittedCount = 0, limit = Infinity } = {}): string[] => {
    const [permitted, refused] = [asking.slice(0, permittedCount), asking.slice(permittedCount)]
    const answered = { permitted, refused, asOfMs: node.nowMs }
    return listIds([...takeTasksBehindRefused({ ...parts, limits }, answered, limit)])
  }
  return { shard, answer }
}

test('the next tasks follow refused ones up to a limit, unless one of the queue got a permit', () => {
  const { shard, answer } = createShard()
  shard.create('next', 5, limited)
  assert.deepEqual(answer({ permittedCount: 1 }), [])
  assert.deepEqual(answer({ limit: 3 }), ['next-0', 'next-1', 'next-2'])
})

for (const [name, fields] of Object.entries({
  'for another host': { ...limited, url: 'https://other/' },
  'without a limit': { url: 'https://app/' },
})) {
  test(`a task ${name} does not follow refused ones`, () => {
    const { shard, answer } = createShard()
    shard.create('next', 1, limited)
    shard.create('other', 1, fields)
    assert.deepEqual(answer(), ['next-0'])
  })
}

test('the tasks that wait for the host follow before the ready ones', () => {
  const { shard, answer } = createShard()
  shard.create('waiting', 1, limited)
  const [task = assert.fail()] = shard.due().takeReady(1)
  shard.due().park(task.key, shard.hosts.nameWaitList(task))
  shard.create('ready', 1, limited)
  assert.deepEqual(answer(), ['waiting-0', 'ready-0'])
})
