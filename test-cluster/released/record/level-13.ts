// Reruns and edits the tasks of fill/level-13.ts, once they have had their first attempts.

import { eventually } from '#test-cluster/rig/cluster-fixture'
import { level13Home } from '../fill/level-13.ts'
import { webhook } from '../fill/step.ts'
import { awaitState, runOperation } from '../checks/level-12.ts'
import { listCopyStates } from '../checks/level-13.ts'
import { ask } from '../rest.ts'
import { lease } from '../executors/work.ts'

export async function rerunFinished(address: string): Promise<void> {
  await awaitState(address, 'copied-mended', 'FAILED', level13Home)
  await awaitState(address, 'copied-broken', 'FAILED', level13Home)
  await awaitState(address, 'copied-done', 'COMPLETED', level13Home)
  const filter = { payload: { contains: 'copied' } }
  await runOperation(address, 'bulkRerun', { filter, retryPolicy: { maxAttempts: 2 } }, level13Home)
  for (const [name, state] of Object.entries({ mended: 'COMPLETED', broken: 'FAILED' })) {
    await eventually('the copy has ended', async () => {
      const states = (await listCopyStates(address, `copied-${name}`)).join()
      return states === state || states
    })
  }
}

export async function reviseContent(address: string): Promise<void> {
  const tasks = `${level13Home}/tasks`
  const revise = (taskId: string, target: object, newIdempotencyKey: boolean) => {
    const task = { target, payloadJson: { order: 'revised' } }
    const body = { task, updateMask: 'payload,target', newIdempotencyKey }
    return ask(address, `PATCH ${tasks}/${taskId}`, body)
  }
  await awaitState(address, 'renewed', 'RETRYING', level13Home)
  await revise('renewed', webhook('ok'), true)
  const policy = { filter: { taskIdPrefix: 'renewed' }, attemptTimeout: '77s' }
  await runOperation(address, 'bulkUpdatePolicy', policy, level13Home)

  // One worker holds both leases, so the second one is marked as shared.
  const start = (handler: string): Promise<string> =>
    lease(address, level13Home, { workerId: 'busy', handlers: [handler], leaseTtl: '43200s' })
  await start('in-doubt')
  await revise('in-doubt', { worker: { handler: 'other' } }, false)
  await start('shared')
}

/** A worker cannot read its task, which therefore waits for a worker of another version. */
export async function refuseAsUnreadable(address: string): Promise<void> {
  const tasks = `POST ${level13Home}/tasks`
  const describeWorker = (revision: string) => {
    const labels = { 'schedd/application': 'shop', 'schedd/revision': revision }
    return { workerId: revision, queues: ['default'], handlers: ['unread'], labels }
  }
  await ask(address, `${tasks}:lease`, { ...describeWorker('2'), maxTasks: -1 })
  const report = { leaseToken: await lease(address, level13Home, describeWorker('1')) }
  const failed = { message: 'order is no number', unreadable: true }
  await ask(address, `${tasks}/unread:fail`, { report, failed })
  await awaitState(address, 'unread', 'READY', level13Home)
}
