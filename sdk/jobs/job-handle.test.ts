// Checks that waiting for a job's result takes one call, and never invents an empty result.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerClient } from '../client.ts'
import { FakeNode } from '../testing/fake-node.ts'
import { JobHandle } from './job-handle.ts'

test('result() makes a second call only if the node has hidden the result', async (t) => {
  const node = await new FakeNode().start()
  const client = new SchedulerClient({ endpoints: [node.address] })
  t.after(() => {
    client.close()
    node.stop()
  })
  const task = { state: 'TASK_STATE_COMPLETED', target: { worker: { handler: 'add' } } }
  const denied = 'PERMISSION_DENIED'
  node.answers = {
    WaitTask: [{ task: { ...task, result: { data: Buffer.from('7') } } }, { task }],
    GetTaskResult: { refuse: denied, grpc: denied, tryAgain: 'no' },
  }
  const handle = new JobHandle({ name: 'add', output: undefined, client: () => client }, 'a')
  assert.equal(await handle.result(), 7)
  await assert.rejects(handle.result(), { code: denied })
})
