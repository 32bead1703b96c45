// Tests which requests are kept from old clusters. A failure means that such a cluster drops a
// condition of a bulk cancel, and so cancels more than it was asked to.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerClient } from '../client.ts'
import { FakeNode } from '../testing/fake-node.ts'

test('a narrowing filter is sent only to a cluster that is known to apply it', async (t) => {
  const node = await new FakeNode().start()
  t.after(() => node.stop())
  using client = new SchedulerClient({ endpoints: [node.address] })
  const narrow = { filter: { retryingKinds: ['RETRYING_KIND_SNOOZED' as const] } }
  node.answers = { GetShardMap: { featureLevel: 15 }, BulkCancelTasks: {} }
  await assert.rejects(client.call('BulkCancelTasks', narrow), {
    code: 'UPGRADE_NOT_FINALIZED',
    message: /^filter\.retrying_kinds needs schedd 0\.12\.0/,
  })
  assert.equal(node.calls.length, 0)
  await client.call('BulkCancelTasks', { filter: { labelSelector: 'a=b' } })
  node.answers['GetShardMap'] = { featureLevel: 16 }
  await client.call('BulkCancelTasks', narrow)
  assert.equal(node.calls.length, 2)
})

test('an older cluster gets the last instant of an end date, in the zone of the request', async (t) => {
  const node = await new FakeNode().start()
  t.after(() => node.stop())
  using client = new SchedulerClient({ endpoints: [node.address] })
  node.answers = { GetShardMap: { featureLevel: 16 }, CreateSchedule: {} }
  const create = (endDate: string) =>
    client.call('CreateSchedule', { schedule: { spec: { endDate, timeZone: 'Europe/Berlin' } } })
  // The clocks go forward on this day, so it has 23 hours.
  await create('2029-03-25')
  const seconds = String(Date.parse('2029-03-25T23:59:59+02:00') / 1_000)
  const spec = { endTime: { seconds, nanos: 999_000_000 } }
  assert.partialDeepStrictEqual(node.calls.at(-1)?.request, { schedule: { spec } })
  await assert.rejects(create('2029-02-30'), /until then, write/)
})
