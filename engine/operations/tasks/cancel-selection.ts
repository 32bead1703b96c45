// Decides which of the tasks that match its filter a bulk cancel changes. Somebody who cancels a
// whole queue means its unfinished work, and may still want to redrive its dead letters. So those
// are cancelled only if the filter asks for them.

import type { BulkPage } from '#engine/api/operations/operation-page'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import type { TaskRecord } from '#machine'

type Request = BulkPage['request']

export function namesDeadLetters({ details }: Request): boolean {
  const { states, endReasons } = details['filter'] as TaskFilter
  return states?.includes('FAILED') === true || endReasons !== undefined
}

export function isCancellable({ state, endedAtMs }: TaskRecord, request: Request): boolean {
  return endedAtMs === 0 || (state === 'FAILED' && namesDeadLetters(request))
}

/** Returns whether the filter leaves out the tasks that have an attempt under way. */
export function excludesStarted({ details }: Request): boolean {
  const { states } = details['filter'] as TaskFilter
  return states !== undefined && !states.includes('CLAIMED') && !states.includes('RUNNING')
}
