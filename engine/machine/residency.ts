// Which tasks stay in memory when they are written, and without what.
// Owns: the choice.  Does not: bound how many there are (overlay.ts). It changes no outcome
// (OVERLAY-4).

import type { Slab } from '#base/slab'
import type { TaskRecord } from './records.ts'
import { isWaiting } from './tasks.ts'

/**
 * Its first attempt is due before `untilMs`, or under way: it is read again soon. What is far away
 * costs no memory. Few tasks have attempts, callbacks or a cause, which are bytes as well.
 */
function isNearAndPlain(task: TaskRecord, untilMs: number): boolean {
  const { definition, attempts, lease, origin, extra } = task
  if (isWaiting(task) ? task.nextAttemptAtMs >= untilMs : lease === undefined) return false
  const hasCallbacks = (definition.extra?.callbacks.length ?? 0) > 0
  const hasMore = hasCallbacks || extra?.cause !== undefined || origin?.run?.times !== undefined
  return attempts.length === 0 && !hasMore
}

/**
 * Keeps a task that is read again soon. Its bytes are views of the log entry that it came in, and
 * would keep all of that in memory: it gets its own.
 */
export function keepNear(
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
