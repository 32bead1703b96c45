// Finds out which versions of an application could read a task that one of its workers could not.
// A worker's labels give its version. The shard's leader decides what follows (JOB-4).

import { isRollingOut, listDeclarations, revisionLabel } from '#engine/catalog/declaration-record'
import { applicationLabel } from '#engine/catalog/job-record'
import type { HeldTask, WorkerVersions } from '#engine/scheduler/work-calls'
import { splitKey } from '#machine'
import type { ServiceContext } from '../request/context.ts'
import { locate, readShard } from '../request/shard-calls.ts'

type Labels = Readonly<Record<string, string>>

/** The label for a change of code that does not change the declaration, and so the revision. */
const versionLabel = 'schedd/version'
const readTimeoutMs = 5_000

export interface ServingWorker {
  readonly namespace: string
  readonly workerId: string
  readonly queues: readonly string[]
  readonly adoptedQueues?: readonly string[]
  /** An empty list means all handlers. */
  readonly handlers: readonly string[]
  readonly labels: Labels
  readonly draining: boolean
}

export function formatVersion(labels: Labels): string {
  const declared = `${labels[applicationLabel] ?? ''} ${labels[revisionLabel] ?? ''}`
  return `${declared} ${labels[versionLabel] ?? ''}`
}

/** Returns whether the worker has asked for this queue, or has adopted it (JOB-6). */
export function takesFrom(
  { queues, adoptedQueues }: Pick<ServingWorker, 'queues' | 'adoptedQueues'>,
  queue: string,
): boolean {
  return queues.includes(queue) || adoptedQueues?.includes(queue) === true
}

/** Returns whether the worker takes new tasks with this handler from this queue. */
export function isServing(
  worker: ServingWorker,
  task: { readonly namespace: string; readonly queue: string; readonly handler: string },
): boolean {
  const { namespace, handlers, draining } = worker
  if (draining || namespace !== task.namespace || !takesFrom(worker, task.queue)) return false
  return task.handler === '' || handlers.length === 0 || handlers.includes(task.handler)
}

export function createVersionFinder(
  context: ServiceContext & { readonly workers: () => Promise<readonly ServingWorker[]> },
): (held: HeldTask) => Promise<WorkerVersions> {
  // A deploy can make thousands of tasks unreadable at once. They share each round of calls.
  let listing: Promise<readonly ServingWorker[]> | undefined
  const listWorkers = () => (listing ??= context.workers().finally(() => (listing = undefined)))
  return async ({ key }) => {
    const { namespace, id } = splitKey(key)
    const { shard } = locate(context, namespace, id)
    const read = readShard(context, shard, { tasks: [key] }, { timeoutMs: readTimeoutMs })
    const [{ tasks }, everywhere] = await Promise.all([read, listWorkers()])
    const [task] = tasks
    if (task === undefined) return { own: '', others: [] }
    const workers = everywhere.filter((worker) => worker.namespace === namespace)
    const wanted = {
      namespace,
      queue: task.definition.queue,
      handler: task.definition.extra?.handler ?? '',
    }
    const { labels = {} } = workers.find(({ workerId }) => workerId === task.lease?.worker) ?? {}
    const serving = workers.filter((worker) => isServing(worker, wanted))
    const others = new Set(serving.map((worker) => formatVersion(worker.labels)))
    // The producers of a new version are often deployed before its workers. A deploy step has then
    // announced that version, which counts until its first worker can speak for it.
    const application = labels[applicationLabel] ?? ''
    for (const declaration of listDeclarations(context.store.table, namespace, application)) {
      const { revision } = declaration
      const hasWorkers = serving.some((worker) => worker.labels[revisionLabel] === revision)
      if (!hasWorkers && isRollingOut(declaration, context.clock.wallMs())) others.add(revision)
    }
    return { own: formatVersion(labels), others: [...others] }
  }
}
