// Tells a task that reuses an id from a repeat of the task that had the id before. schedd sends
// `task-stamp: GENERATION:CREATION`, and the receiver stores that stamp with its answer.
//   RECEIVER-15. A delivery counts as a new task only if its stamp and the stored one have the same
//       generation and differ in their creation. In every other case it counts as a repeat.
//
// Each cluster and each restore has its own generation. A restored cluster has forgotten the tasks
// of its lost period, and another cluster never knew them, so applications and groups create those
// again, and their work must not be done twice. A task has no stamp if its id can only return as a
// repeat, like that of a schedule's run.

import { parseStoredStamp } from './answer.ts'
import { getHeader, type HeaderSource } from './headers.ts'
import { runOnce, type RunOptions } from './run-once.ts'
import type { Done, Result } from './store.ts'

/** Returns the request's stamp, without checking its signature. */
export function readStamp(headers: HeaderSource): string | undefined {
  const stamp = getHeader(headers, 'task-stamp') ?? ''
  return /^\d{1,16}:[\w-]{1,64}$/.test(stamp) ? stamp : undefined
}

/**
 * Runs the work once for the task with this stamp. The first task with an id is stored under that
 * id, where a delivery without a stamp finds it too. A later task gets a key of its own.
 */
export async function runOncePerTask<Context>(
  options: RunOptions<Context>,
  { stamp, attempt }: { readonly stamp: string | undefined; readonly attempt: number },
): Promise<Result> {
  if (stamp === undefined) return await runOnce(options)
  const [generation, creation] = stamp.split(':')
  const own = { ...options, key: `${options.key}/${creation}` }
  if (attempt > 1) {
    // The first task's record may have expired since our own was written.
    const earlier = await runOnce({ ...own, work: doNothing })
    if (earlier.type !== 'WORKED') return earlier
  }
  const result = await runOnce(options)
  const stored = result.type === 'REPEATED' ? parseStoredStamp(result.answer) : undefined
  const isOfAnotherTask = stored !== stamp && stored?.startsWith(`${generation}:`) === true
  return isOfAnotherTask ? await runOnce(own) : result
}

const doNothing = (): Promise<Done> => Promise.resolve({ answer: '', final: false })
