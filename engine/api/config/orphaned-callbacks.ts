// Cancels the calls of failure handlers that a deploy has removed. A task gets its callback when it
// is enqueued, so it may fail long after its job has lost the handler, and no worker would ever
// take the call. The failed task itself stays a dead letter.
//   JOB-7. A call is cancelled only if another revision has its handler, the job is still
//       declared, and neither a worker nor a waiting declaration has the handler.

import { decodeDeclaration, isWaiting, outlineOf } from '#engine/catalog/declaration-record'
import { idOf, joinKey, keyPrefix, namespaceOf } from '#machine'
import type { CallContext, ServiceContext } from '../request/context.ts'
import { buildWriteRequest, onEveryShard } from '../request/shard-calls.ts'
import type { ServingWorker } from '../workers/worker-versions.ts'

/** One round cancels at most this many calls of a handler in each shard. */
const pageLimits = { limit: 100, scanMax: 1_000 } as const
const reason = 'its job no longer has a failure handler'

export async function cancelOrphanedCallbacks(
  context: ServiceContext,
  workers: readonly ServingWorker[],
  call: CallContext,
): Promise<void> {
  const removed = findRemovedHandlers(context, workers)
  if (removed.size === 0) return
  const { router } = context
  const scopes = [...new Set([...removed].map((key) => keyPrefix(namespaceOf(key))))]
  const query = { scopes, readsDue: true, readsSchedules: false, readsDetails: true }
  await onEveryShard(context, call, async (shard, deadlineMs) => {
    // These counts are in memory, so tasks are read only if a call is really waiting.
    const { details = [] } = await router.call(shard, 'conditions', query, deadlineMs)
    const waiting = details.flatMap(({ queue, handlers }) =>
      handlers.map(([handler]) => ({ namespace: namespaceOf(queue), queue: idOf(queue), handler })),
    )
    for (const { namespace, queue, handler } of waiting) {
      if (!removed.has(joinKey(namespace, handler))) continue
      const filter = { queues: [queue], target: handler, states: ['READY'] } as const
      const list = { kind: 'task', namespace, filter, afterId: '', stale: false } as const
      const { tasks } = await router.call(shard, 'list', { ...list, ...pageLimits }, deadlineMs)
      const commands = tasks.map(({ key, version: expectedVersion }) => {
        return { type: 'CancelTask', key, expectedVersion, requestHash: 0, reason } as const
      })
      if (commands.length > 0)
        await router.call(shard, 'write', buildWriteRequest(commands), deadlineMs)
    }
  })
}

/** Returns the handlers of JOB-7, each as `namespace/handler`. */
function findRemovedHandlers(
  { store, view }: ServiceContext,
  workers: readonly ServingWorker[],
): Set<string> {
  const [removed, expected] = [new Set<string>(), new Set<string>()]
  for (const declaration of store.table.list('declaration').map(decodeDeclaration)) {
    const { namespace, state } = declaration
    for (const [jobId, { hasFailureHandler }] of outlineOf(declaration).jobs) {
      if (!hasFailureHandler || state === 'current') continue
      const jobs = view.jobsNamed(namespace, jobId)
      const handler = joinKey(namespace, `${jobId}:failure`)
      if (isWaiting(declaration)) expected.add(handler)
      else if (jobs.length > 0 && !jobs.some((job) => job.declaration?.hasFailureHandler))
        removed.add(handler)
    }
  }
  if (removed.size === 0) return removed
  for (const { namespace, handlers } of workers) {
    for (const handler of handlers) expected.add(joinKey(namespace, handler))
  }
  return new Set([...removed].filter((handler) => !expected.has(handler)))
}
