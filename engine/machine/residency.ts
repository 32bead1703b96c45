// Cache admission: which tasks stay in memory after a flush. It changes no outcome (OVERLAY-4).

import type { Slab } from '#base/slab'
import type { TaskRecord } from './records.ts'
import { isWaiting } from './tasks.ts'

/**
 * Whether the first attempt is in flight or due before `untilMs`, so that the task is read again
 * soon. The few tasks with attempts, callbacks or a cause hold further bytes, and are not cached.
 */
function isNearAndPlain(task: TaskRecord, untilMs: number): boolean {
  const { definition, attempts, lease, origin, extra } = task
  if (isWaiting(task) ? task.nextAttemptAtMs >= untilMs : lease === undefined) return false
  const hasCallbacks = (definition.extra?.callbacks.length ?? 0) > 0
  const hasMore = hasCallbacks || extra?.cause !== undefined || origin?.run?.times !== undefined
  return attempts.length === 0 && !hasMore
}

/** Copies the bytes of a task worth caching: as views, they would pin the whole log entry. */
export function cacheIfNear(
  task: TaskRecord,
  { untilMs, slab }: { readonly untilMs: number; readonly slab: Slab },
): boolean {
  if (!isNearAndPlain(task, untilMs)) return false
  const { definition } = task
  const { spec, extra } = definition
  const own = { ...definition, spec: slab.copy(spec) }
  task.definition =
    extra === undefined
      ? own
      : { ...own, extra: { ...extra, basicSpec: slab.copy(extra.basicSpec) } }
  return true
}
