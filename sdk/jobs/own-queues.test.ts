// Tests how a producer recognizes a missing queue. A failure means that a deploy whose web servers
// start before its workers cannot enqueue jobs.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerClient } from '../client.ts'
import { FakeNode, type FakeRefusal } from '../testing/fake-node.ts'
import { OwnQueues } from './own-queues.ts'

function refuse(violation: { description: string; reason?: string }, metadata = {}): FakeRefusal {
  const fieldViolations = [{ field: 'task.queue', ...violation }]
  const refusal = { refuse: 'INVALID_ARGUMENT', grpc: 'INVALID_ARGUMENT', tryAgain: 'no' } as const
  const details = [{ type: 'BadRequest', fieldViolations }] as const
  return { ...refusal, message: 'refused', metadata, details }
}

const reason = 'QUEUE_NOT_FOUND'
const cases = {
  'its reason code, whatever the words': {
    refusal: refuse({ description: 'reworded', reason }, { missing_queues: 'foreign,mail' }),
    created: ['mail'],
  },
  'the words of a server of 0.12.0': {
    refusal: refuse({ description: 'there is no queue mail in namespace default: create it' }),
    created: ['mail'],
  },
  'nothing else': {
    refusal: refuse({ description: 'queue mail is being deleted and takes no tasks' }),
    created: [],
  },
}

for (const [name, { refusal, created }] of Object.entries(cases)) {
  test(`a missing queue is recognized by ${name}`, async (t) => {
    const node = await new FakeNode().start()
    using client = new SchedulerClient({ endpoints: [node.address] })
    t.after(() => node.stop())
    node.answers = { CreateTask: [refusal, {}], CreateQueue: { queue: { queueId: 'mail' } } }
    const queues = new OwnQueues({ name: 'shop', client, queueNames: ['mail'] }, {})
    const sent = queues.send(() => client.call('CreateTask', { task: { queue: 'mail' } }))
    await (created.length > 0 ? sent : assert.rejects(sent, { code: 'INVALID_ARGUMENT' }))
    const creations = node.calls.filter(({ method }) => method === 'CreateQueue')
    assert.deepEqual(
      creations.map(({ request }) => (request['queue'] as { queueId: string }).queueId),
      created,
    )
  })
}
