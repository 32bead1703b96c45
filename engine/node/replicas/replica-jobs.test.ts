// Tests the background job that backfills a replica's index. A failure means that the backfill
// takes the time that late tasks need, or a peak ends it for good. The other jobs need whole nodes,
// and are tested in test-cluster/sim/peak.test.ts.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { creationIndexFormat, lacksEntries } from '#engine/shard/creation-index'
import { append, DrivenReplica } from '#engine/testing/driven-replica'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import type { Entry } from '#raft/core'
import { createBackfillJob } from './replica-jobs.ts'

test('a backfill stops for a peak, and goes on after it', async (t) => {
  const clock = new FrozenClock()
  const driven = await DrivenReplica.open(await temporaryStore(t), clock)
  const { replica } = driven
  const { background } = replica
  const node = { clock, background, stateFormat: () => driven.stateFormat }
  const job = createBackfillJob(node, new Map([[1, { replica }]]))
  const log: Entry[] = []
  driven.stateFormat = 2
  append(log, [{ type: 'CreateTask', key: 'default/a', definition: anyDefinition, requestHash: 0 }])
  await driven.follow(log)
  await replica.waitUntilFlushed()
  assert.equal(job.isEnabled?.(), false)

  driven.stateFormat = creationIndexFormat
  // The peak begins during the job's first step, which is a flush.
  replica.listen({ flushed: () => (background.load.isPeak = true) })
  await job.run()
  await job.run()
  assert.equal(replica.durable.backfill?.afterKey, '', 'it neither goes on nor starts again')

  background.load.isPeak = false
  assert.equal(job.isEnabled?.(), true)
  await job.run()
  assert.equal(lacksEntries(replica.durable, creationIndexFormat), false)
  assert.equal(job.isEnabled?.(), false)

  driven.stateFormat = 4
  assert.equal(job.isEnabled?.(), true, 'the next format has another index')
})
