// Helpers for testing groups (a parent task and its children) on a test cluster through raw API
// calls. The test acts as the worker, and each task's handler has the same name as the task.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { startRecordingCluster } from './recorded-cluster.ts'

export const work = (handler: string, more: object = {}) => ({
  target: { worker: { handler } },
  ...more,
})
export const child = (name: string, more: object = {}) => ({ name, task: work(name), ...more })

export async function familyRig(
  t: TestContext,
  options: Parameters<typeof startRecordingCluster>[1] = {},
) {
  const cluster = await startRecordingCluster(t, options)
  const { client, clock } = cluster
  const get = async (taskId = '') => {
    const { task } = await client.call('GetTask', { taskId })
    assert.ok(task)
    return task
  }
  /** Returns the task's state, followed by its end reason unless it has none or succeeded. */
  const stateOf = async (taskId = ''): Promise<string> => {
    const { state, endReason } = await get(taskId)
    return `${state} ${endReason}`.replaceAll(
      /TASK_STATE_| END_REASON_(UNSPECIFIED|SUCCEEDED)|END_REASON_/g,
      '',
    )
  }
  /** Creates a group whose parent has the id `parent`, and returns the ids of the children. */
  const group = async (children: object[], more: object = {}): Promise<string[]> => {
    const task = work('parent', { taskId: 'parent' })
    return (await client.call('CreateGroup', { task, children, ...more })).childIds
  }
  const offered = async (...handlers: string[]) => {
    await clock.advance(10)
    const wanted = { workerId: 'w', queues: ['default'], handlers }
    return (await client.call('LeaseTasks', wanted)).assignments
  }
  const lease = async (handler: string) => {
    const [{ task, attempt } = {}] = await offered(handler)
    assert.ok(task && attempt, `${handler} is due`)
    return { taskId: task.taskId, leaseToken: attempt.leaseToken }
  }
  const complete = async (handler: string): Promise<void> => {
    const completed = { data: Buffer.from(`"by ${handler}"`) }
    await client.call('CompleteTask', { report: await lease(handler), completed })
  }
  const fail = async (handler: string): Promise<void> => {
    const failed = { message: `${handler} broke`, permanent: true }
    await client.call('FailTask', { report: await lease(handler), failed })
  }
  const explain = async (taskId = ''): Promise<string> => {
    const { explanations } = await client.call('ExplainTask', { taskId })
    return explanations.map(({ message }) => message).join('\n')
  }
  return { ...cluster, get, stateOf, group, offered, lease, complete, fail, explain }
}
