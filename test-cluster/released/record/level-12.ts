// Brings the tasks of fill/level-12.ts into the states that a fixed list of steps cannot reach,
// because each call needs the answer to an earlier one.

import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { level12Home } from '../fill/level-12.ts'
import { runOperation } from '../checks/level-12.ts'
import { type NodeAt, rootKey } from '../node-at.ts'
import { ask } from '../rest.ts'
import { lease } from '../executors/work.ts'

export async function interruptAttempts(address: string): Promise<void> {
  const start = async (taskId: string, leaseTtl = '43200s') => {
    const worker = { workerId: taskId, handlers: [taskId], leaseTtl }
    const report = { leaseToken: await lease(address, level12Home, worker) }
    return (verb: string, body: object) =>
      ask(address, `POST ${level12Home}/tasks/${taskId}:${verb}`, { ...body, report })
  }
  const stopping = await start('stopping')
  await stopping('heartbeat', { stopping: true })
  const lost = await start('lease-lost')
  await lost('fail', { failed: { message: 'the cluster was away', leaseLost: true } })
  const snoozed = await start('snoozed')
  await snoozed('heartbeat', { progress: { log: [{ lineNumber: 1, message: 'not yet' }] } })
  await snoozed('snooze', { snoozed: { delay: '2d', keepAge: true } })

  // The first lease expires, and its success arrives while the second attempt runs.
  const first = await start('overtaken', '5s')
  await start('overtaken')
  await first('complete', { completed: { acceptLate: true, dataText: 'late' } }).catch(
    (error: Error) => {
      if (!error.message.includes('STALE_LEASE')) throw error
    },
  )
}

/** Leaves one bulk cancel in force, undoes another, and returns the id of a bulk delete. */
export async function removeInBulk(address: string): Promise<string> {
  const run = (verb: string, taskIdPrefix: string): Promise<string> =>
    runOperation(address, verb, { filter: { taskIdPrefix } })
  await run('bulkCancel', 'marked')
  await runOperation(address, 'uncancel', { cancelledBy: await run('bulkCancel', 'uncancelled') })
  await run('bulkCancel', 'undeleted')
  return await run('bulkDelete', 'undeleted')
}

/** Lets the release's own `schedctl` take the deleted task from the archive. */
export async function undoDeletion(node: NodeAt, program: string, id: string): Promise<void> {
  const env = {
    SCHEDCTL_ENDPOINTS: node.cluster.endpoints.join(),
    SCHEDCTL_API_KEY: rootKey,
    XDG_CONFIG_HOME: node.cluster.directory,
    SCHEDD_TEST_CLOCK_AHEAD_MS: String(node.nowMs() - Date.now()),
  }
  const schedctl = [
    '--import',
    import.meta.resolve('../clock-hook.ts'),
    join(program, 'cli/main.ts'),
  ]
  const args = [...schedctl, 'op', 'undo', id, '--namespace', 'level-12']
  await promisify(execFile)(process.execPath, args, { env })
  await ask(node.address, `GET ${level12Home}/tasks/undeleted`)
}
