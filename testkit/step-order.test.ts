// Shows a known fault of the test cluster, which docs/guides/testing.md states. A step's start is the
// cluster's time minus the step's real duration, and the test clock stands still meanwhile. If the
// steps are listed in the order in which they ran, correct that page and this test.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { application, job } from '#sdk'
import { startRecordingCluster } from './testing/recorded-cluster.ts'

test('known fault: a step that takes real time is listed before an earlier one', async (t) => {
  const charge = job('charge', { run() {} })
  const order = job('order', {
    async run(_: void, { step }): Promise<void> {
      await step.call('first', charge.with())
      await step.run('second', () => delay(10))
    },
  })
  const { schedd, client, clock } = await startRecordingCluster(t)
  await schedd.work(application({ name: 'shop', jobs: [charge, order] }), { log() {} })
  await order.enqueue(undefined, { id: 'order' })
  await clock.advance('1m')
  const names = (await client.getTaskSteps('order')).map(({ name }) => name)
  assert.deepEqual(names, ['second', 'first'])
})
