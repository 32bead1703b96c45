// Tests retries of a create request that has a dedupe key. A failure means that the request takes
// effect twice: first on the task that held the key, and then as a new task.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

const url = 'https://example.com/hook'
const hourMs = 3_600_000

interface Created {
  readonly task: { readonly taskId: string } | null
  readonly existing: boolean
}

const answers: Readonly<Record<string, number>> = { '/returned': 2, '/debounced': 4 }

function create(fixture: ScheduleFixture, requestId: string, path: string): Promise<Created> {
  const dedupe = { key: 'order 7', onConflict: answers[path] ?? 3 }
  const task = { queue: 'mail', target: { webhook: { url: url + path } }, dedupe }
  return fixture.ask<Created>('TaskService/CreateTask', { task, requestId })
}

async function taskCount(fixture: ScheduleFixture): Promise<number> {
  const { tasks } = await fixture.ask<{ tasks: object[] }>('TaskService/ListTasks', {})
  return tasks.length
}

for (const path of ['/replaced', '/debounced', '/returned']) {
  test(`who changed the holder of a dedupe key makes no second task: ${path}`, async (t) => {
    const fixture = await ScheduleFixture.start(t)
    await fixture.ask('QueueService/CreateQueue', { queue: { queueId: 'mail' } })
    const first = await create(fixture, 'r1', '/first')
    const id = first.task?.taskId ?? ''
    const changed = await create(fixture, 'r2', path)
    assert.deepEqual([changed.task?.taskId, changed.existing], [id, true])
    // The answer is lost. The task that holds the key then finishes, which frees the key.
    await fixture.run(id, 'SUCCEEDED')
    const again = await create(fixture, 'r2', path)
    assert.deepEqual([again.task?.taskId, again.existing], [id, true])
    assert.equal(await taskCount(fixture), 1)
    // This also holds after a restart.
    const later = await fixture.restart({ flush: true })
    assert.equal((await create(later, 'r2', path)).task?.taskId, id)
    // A different request creates a new task.
    const other = await create(later, 'r3', path)
    assert.notEqual(other.task?.taskId, id)
    assert.equal(await taskCount(later), 2)
    // A retry still finds the new task after the earlier one has been deleted.
    await later.pass(25 * hourMs)
    assert.equal((await create(later, 'r3', path)).task?.taskId, other.task?.taskId)
  })
}
