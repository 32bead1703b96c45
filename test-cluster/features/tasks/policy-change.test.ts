// Changes the retry policy of tasks that wait for a retry. A failure means that a receiver gets
// more or fewer attempts than the operator has allowed.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MessageInputs } from '#proto'
import { playScene } from '#test-cluster/sim/scene'

const hour = { seconds: 3_600 }
const options = { nodes: 1, shards: 1, answer: () => ({ outcome: 'FAILED_RETRYABLE' }) as const }

const cases: [title: string, changes: MessageInputs['RetryPolicy'][], attemptCount: number][] = [
  ['a new backoff keeps the limit on attempts', [{ maxBackoff: { seconds: 1 } }], 3],
  [
    'a new list of waits has its own number of attempts',
    [{ waits: Array(3).fill({ seconds: 1 }) }],
    4,
  ],
  ['a lower limit on attempts stops a waiting retry', [{ maxAttempts: 1 }], 1],
  [
    'a limit can be raised again before the retry is due',
    [{ maxAttempts: 1 }, { maxAttempts: 2 }],
    2,
  ],
]

for (const [title, changes, attemptCount] of cases) {
  test(title, () =>
    playScene(options, async (scene) => {
      await scene.createTasks('charge', 1, { retryPolicy: { waits: [hour, hour] } })
      await scene.pass(2)
      for (const retryPolicy of changes)
        await scene.awaitOperation(
          await scene.call('BulkUpdateTaskPolicy', { filter: {}, retryPolicy }),
        )
      await scene.call('RunTask', { taskId: 'charge-0' })
      await scene.pass(10)
      const { task } = await scene.call('GetTask', { taskId: 'charge-0' })
      assert.deepEqual(
        [scene.requests().length, task?.endReason, task?.retryPolicy?.maxAge],
        [attemptCount, 'END_REASON_MAX_ATTEMPTS', null],
      )
    }),
  )
}
