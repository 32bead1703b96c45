// Tests tasks that arrive while their queue is being deleted. A failure means that they outlive the
// queue and wait forever (RESOURCE-4). The tests use the real services, router, state machine and
// LevelDB, with a manual clock.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { until } from '#engine/testing/solo-raft-group'
import { ScheduleFixture } from '#engine/api/testing/schedule-fixture'

interface Begun {
  readonly operation: { readonly operationId: string } | null
}

test('a task that comes when its queue is DRAINING already goes with it', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const mail = { queueId: 'mail' }
  const target = { webhook: { url: 'http://127.0.0.1:9/hook' } }
  const create = (taskId: string) =>
    fixture.ask('TaskService/CreateTask', { task: { taskId, queue: 'mail', target } })
  await fixture.ask('QueueService/CreateQueue', { queue: mail })
  await create('a')
  const { local, replica } = fixture.shard
  const known = replica.machine.readTask('default/a')
  assert.ok(known)
  const { operation } = await fixture.ask<Begun>('QueueService/DeleteQueue', {
    ...mail,
    force: true,
  })
  const id = operation?.operationId ?? ''
  // A create that passed validation earlier commits only after all existing tasks have been
  // cancelled.
  const write = local.write.bind(local)
  local.write = async (...asked) => {
    local.write = write
    const answer = await write(...asked)
    const { definition } = known
    await fixture.apply({ type: 'CreateTask', key: 'default/late', definition, requestHash: 0 })
    return answer
  }
  await until(() => {
    fixture.operate()
    return fixture.operation(id)?.state === 'OPERATION_STATE_SUCCEEDED'
  })
  for (const name of ['a', 'late']) {
    assert.equal(replica.machine.readTask(`default/${name}`)?.state, 'CANCELLED', name)
  }
})
