// Joins the workers that the API lists into the processes that users have started. A process has
// one worker for each of its pools, and a pool's id is that of the process with a suffix.

import { applicationLabel } from '#web/browser/application-label'
import type { Message } from '#web/messages'

export type Worker = Message<'Worker'>

export interface Pool extends Worker {
  /** What the pool's slots are reserved for, such as `queue mail`. It is '' for the main pool. */
  readonly purpose: string
}

export interface WorkerProcess {
  readonly key: string
  readonly id: string
  /** The address without its port, since pools may have connections of their own. */
  readonly host: string
  /** These three come from the labels that the worker of an application has. Others have ''. */
  readonly application: string
  readonly revision: string
  readonly version: string
  /** The labels that the user has set. */
  readonly labels: Readonly<Record<string, string | undefined>>
  readonly pools: readonly Pool[]
}

export function groupIntoProcesses(workers: readonly Worker[]): WorkerProcess[] {
  const processes = new Map<string, WorkerProcess>()
  for (const worker of workers) {
    const { id, purpose } = parsePoolId(worker)
    const host = (worker.address ?? '').replace(/:\d+$/, '')
    const {
      [applicationLabel]: application = '',
      'schedd/revision': revision = '',
      'schedd/version': version = '',
      'schedd/steps': _replaysSteps,
      ...labels
    } = worker.labels ?? {}
    // Users can choose ids, so two hosts, or an old and a new version, may have the same one.
    const key = JSON.stringify([id, host, application, revision, version])
    const pools = [...(processes.get(key)?.pools ?? []), { ...worker, purpose }]
    processes.set(key, { key, id, host, application, revision, version, labels, pools })
  }
  return [...processes.values()]
}

function parsePoolId({ workerId = '', queues, handlers }: Worker): { id: string; purpose: string } {
  const [, id, kind, name = ''] = /^(.+?):(queue|job):(.+)$/.exec(workerId) ?? []
  // An id that the user has chosen, such as `billing:job:1`, only looks like that of a pool.
  const isPool = id !== undefined && (kind === 'queue' ? queues : handlers)?.includes(name)
  return isPool ? { id, purpose: `${kind} ${name}` } : { id: workerId, purpose: '' }
}

/** Returns the different values that the pools have in one of their lists. */
export function collectFromPools({ pools }: WorkerProcess, list: 'queues' | 'handlers'): string[] {
  return [...new Set(pools.flatMap((pool) => pool[list] ?? []))]
}
