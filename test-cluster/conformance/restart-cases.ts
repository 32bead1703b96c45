// Cases that kill the real node, and therefore run alone.

import assert from 'node:assert/strict'
import type { Case } from './session.ts'
import { assertDoneOnce, startRunningTask } from './worker-cases.ts'

/** On a busy machine, a restart can take longer than the deadline that the other cases use. */
const deadlineMs = 120_000

export const restartCases: readonly Case[] = [
  {
    name: 'restart: a write and a result that are made during an outage arrive after it',
    async run(s) {
      const run = await startRunningTask(s)
      await s.real.cluster.killAll()
      const task = { payload: 'hi', dueMs: 2_000_000_000_000, deadlineMs }
      const created = s.ok('createTask', task, deadlineMs)
      await s.finish(run, { type: 'return', text: 'done' })
      await Promise.race([created, s.script.waitForCalls('create')])
      await s.real.cluster.restart(1)
      const { taskId } = await created
      await assertDoneOnce(s)
      assert.deepEqual(await s.taskIds(), [taskId, 'a'].sort())
    },
  },
]
