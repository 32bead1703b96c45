// The case that kills the real node. It runs after the others, for all clients at once.

import assert from 'node:assert/strict'
import type { DriverProcess } from './driver-process.ts'
import type { RealNode } from './real-node.ts'
import { Session } from './session.ts'
import { assertDoneOnce, startRunningTask } from './worker-cases.ts'

/** On a busy machine, a restart can take longer than the deadline that the other cases use. */
const deadlineMs = 120_000

export async function checkRestart(
  real: RealNode,
  drivers: readonly DriverProcess[],
): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const sessions = drivers.map((driver) => stack.use(new Session(real, driver)))
  for (const s of sessions) {
    await s.open()
    await startRunningTask(s)
  }
  await real.cluster.killAll()
  const task = { payload: 'hi', dueMs: 2_000_000_000_000, deadlineMs }
  const created = Promise.all(sessions.map((s) => s.ok('createTask', task, deadlineMs)))
  for (const s of sessions) {
    await s.finish(await s.started(), { type: 'return', text: 'done' })
    await Promise.race([created, s.script.waitForCalls('create')])
  }
  await real.cluster.restart(1)
  for (const [at, s] of sessions.entries()) {
    const taskId = (await created)[at]?.taskId ?? ''
    await assertDoneOnce(s)
    assert.deepEqual(await s.taskIds(), [taskId, 'a'].sort())
  }
}
