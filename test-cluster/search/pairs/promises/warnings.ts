// Checks the manual's promise that the API warns about conflicting options, and about no others.

import type { Case } from '../options.ts'
import type { ManualPromise } from './promise.ts'

/** Maps the last segment of each field's path to whether a warning about it is expected. */
function expectedWarnings(c: Case): Readonly<Record<string, boolean>> {
  const isOwn = c.policiesOn === 'task'
  const isOnce = c.guarantee === 'AT_MOST_ONCE'
  // Two waits of seven seconds do not fit into a maximum age of twelve.
  const isCutShort = c.maxAge > 0 && c.backoff === 'constant' && c.rule !== 'RETRY'
  const ofTask = {
    max_attempts: c.maxAttempts === 3 && ((isOwn && isOnce) || isCutShort),
    waits: isOwn && c.backoff === 'listed' && (isOnce ? c.maxAttempts !== 3 : c.maxAttempts === 1),
    ignore_retry_after: isOwn && c.target === 'worker' && c.retryAfter === 'ignored',
    max_retry_after: isOwn && c.target === 'worker' && c.retryAfter === 'capped',
  }
  if (c.subject === 'tasks') return { ...ofTask, 'callbacks[4]': c.callbacks && !c.startDeadline }
  return {
    ...ofTask,
    max_concurrent_runs: c.maxConcurrentRuns > 0 && c.overlap === 'ALLOW_ALL',
    buffer_limit: c.bufferLimit > 0 && c.overlap !== 'BUFFER_ALL',
    max_catchup_runs: c.maxCatchupRuns > 0 && c.catchup !== 'ALL',
    window: c.window > 0 && c.grace === 0 && c.catchup !== 'SKIP',
    mode: c.catchup === 'ALL' && c.startDeadline > 0 && c.window > 0,
  }
}

export const warningPromises: readonly ManualPromise[] = [
  {
    name: 'warnings',
    cites: ['docs/reference/api.md', 'probably does not do what you intended'],
    *judge({ c, warnings }) {
      const expected = Object.entries(expectedWarnings(c)).flatMap(([field, is]) =>
        is ? field : [],
      )
      const named = [...new Set(warnings.map((one) => one.split('.').at(-1) ?? ''))]
      const [said, meant] = [named.sort().join(), expected.sort().join()]
      yield [said === meant, `they name "${said}", not "${meant}"`]
    },
  },
]
