// A test cluster with an application called `shop`, driven through the API as any client would.

import type { TestContext } from 'node:test'
import type { RequestOf } from '#sdk'
import { startShardedCluster } from './recorded-cluster.ts'

type Declaration = RequestOf<'DeclareApplication'>
type Task = NonNullable<RequestOf<'CreateTask'>['task']>

export const forJob = (handler: string, more: Task = {}): Task => ({
  target: { worker: { handler } },
  ...more,
})

export async function openShop(t: TestContext) {
  const { client, clock } = await startShardedCluster(t)
  const declare = (revision: string, more: Partial<Declaration>) =>
    client.call('DeclareApplication', { application: 'shop', revision, ...more })

  /** Polls as a worker of this revision. With `maxTasks` -1, the worker only shows itself. */
  const lease = async (revision: string, more: Partial<RequestOf<'LeaseTasks'>> = {}) => {
    const labels = { 'schedd/application': 'shop', 'schedd/revision': revision }
    const request = { workerId: `w-${revision}`, queues: ['default'], labels, ...more }
    const { assignments } = await client.call('LeaseTasks', request)
    return assignments.map(({ task, attempt }) => ({
      task,
      report: { taskId: task?.taskId ?? '', leaseToken: attempt?.leaseToken ?? '' },
    }))
  }
  const showUp = (revision: string) => lease(revision, { maxTasks: -1 })

  /** Creates a task, and returns its id. */
  const create = async (task: Task) =>
    (await client.call('CreateTask', { task })).task?.taskId ?? ''

  /** Ends every due task of these handlers. `errorOf` returns undefined for a success. */
  const work = async (handlers: string[], errorOf: (name: string) => string | undefined) => {
    await clock.advance(10)
    for (const { task, report } of await lease('1', { handlers, maxTasks: 100 })) {
      const message = errorOf(task?.parent?.name ?? task?.taskId ?? '')
      if (message === undefined) await client.call('CompleteTask', { report })
      else await client.call('FailTask', { report, failed: { message, permanent: true } })
    }
  }
  return { client, clock, declare, lease, showUp, create, work }
}
