// Tests how a failed parent task is reported. A failure means that a receiver that did its work is
// blamed for the failure of its children.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { child, familyRig } from './testing/family-rig.ts'
import { app, hourMs } from './testing/recorded-cluster.ts'

test('failures and problems of a parent name its children, not its receiver', async (t) => {
  const { client, clock, fail } = await familyRig(t, {
    async answer({ headers }): Promise<undefined> {
      const taskId = headers.get('idempotency-key') ?? ''
      const leaseToken = headers.get('task-fencing-token') ?? ''
      await client.call('AddChildren', { taskId, leaseToken, children: [child('a')] })
    },
  })
  await client.queues.create({ queueId: 'runs' })
  const task = { webhook: app, queue: 'runs' }
  await client.createSchedule({ scheduleId: 'nightly', cron: '30 0 * * *', task })
  await clock.advance(hourMs)
  await fail('a')
  await clock.advance(5_000)
  const { groups } = await client.call('CountFailures', { filter: { queues: ['runs'] } })
  assert.partialDeepStrictEqual(groups, [{ kind: 'FAILURE_KIND_DEPENDENCY', httpStatus: 0 }])
  const filter = groups[0]?.deadLetterFilter ?? null
  assert.equal((await client.call('ListDeadLetters', { filter })).deadLetters.length, 1)
  const { problems } = await client.call('ListProblems', {})
  const details = problems.map(({ detail }) => detail).join('\n')
  assert.match(details, /It failed because of tasks that it waited for/)
  assert.match(details, /The children that it started failed/)
  assert.doesNotMatch(details, /app\.example\.com/)
})
