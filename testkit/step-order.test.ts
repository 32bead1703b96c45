// A step's start is the cluster's time minus the step's real duration, and the test clock stands
// still meanwhile. A failure means that a user's test sees the steps of a job out of order.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { application, job } from '#sdk'
import { startRecordingCluster } from './testing/recorded-cluster.ts'

test('steps that take real time are listed in the order in which they ran', async (t) => {
  const charge = job('charge', { run() {} })
  const order = job('order', {
    async run(_: void, { step }): Promise<void> {
      await step.call('first', charge.with())
      await step.run('second', () => delay(10))
      await step.run('third', () => delay(50))
    },
  })
  const { schedd, client, clock } = await startRecordingCluster(t)
  await schedd.work(application({ name: 'shop', jobs: [charge, order] }), { log() {} })
  await order.enqueue(undefined, { id: 'order' })
  await clock.advance('1m')
  const names = (await client.getTaskSteps('order')).map(({ name }) => name)
  assert.deepEqual(names, ['first', 'second', 'third'])
})
