// A polling worker for the compatibility test data (`workerTasks` in fill/tasks.ts).

import { eventually } from '#test-cluster/rig/cluster-fixture'
import { workerTasks } from '../fill/tasks.ts'
import { getList } from '../answers/questions.ts'
import { ask, type JsonObject, asString } from '../rest.ts'

/** Completes, fails and snoozes one task each, and leaves the fourth running. */
export async function work(address: string, namespace = 'default'): Promise<void> {
  const home = `POST /v1/namespaces/${namespace}/tasks`
  const lease = { workerId: 'tester', queues: ['work'], maxTasks: 10, leaseTtl: '43200s' }
  const tokens = new Map<string, string>()
  await eventually('a worker has all that is for it', async () => {
    for (const assignment of getList(await ask(address, `${home}:lease`, lease), 'assignments')) {
      const { task, attempt } = assignment as Readonly<Record<string, JsonObject>>
      tokens.set(asString(task?.['taskId']), asString(attempt?.['leaseToken']))
    }
    return tokens.size === workerTasks.length || `${tokens.size} of ${workerTasks.length}`
  })
  const report = async (taskId: string, how: string, body: object): Promise<void> => {
    const held = { taskId, leaseToken: tokens.get(taskId) }
    await ask(address, `${home}/${taskId}:${how}`, { report: held, ...body })
  }
  const data = Buffer.from('{"width":100}').toString('base64')
  const completed = { data, contentType: 'application/json' }
  await report('done-by-worker', 'complete', { completed })
  const failed = { message: 'no such image', errorType: 'NotFound', stack: 'at resize' }
  await report('dead-by-worker', 'fail', { failed: { ...failed, permanent: true } })
  await report('snoozed-by-worker', 'snooze', { snoozed: { delay: '259200s' } })
  await report('running-at-worker', 'heartbeat', { progress: { progress: 'half of it' } })
}

/** Leases one task of the queue `default`, and returns its lease token. */
export async function lease(address: string, home: string, request: object): Promise<string> {
  const { attempt } = await eventually('a worker has the task', async () => {
    const body = { queues: ['default'], ...request }
    const answer = await ask(address, `POST ${home}/tasks:lease`, body)
    return getList(answer, 'assignments')[0] ?? 'not yet'
  })
  return asString((attempt as JsonObject)['leaseToken'])
}
