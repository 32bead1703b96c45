// Finds the name that a caller has probably meant by an unknown one.

import { findClosestName } from '../../proto/index.ts'

/** The names of the API's reference, and others in common use, with the client's names for them. */
const ownNames: ReadonlyMap<string, readonly string[]> = new Map([
  ['startTime', ['from']],
  ['endTime', ['until']],
  ['to', ['until']],
  ['from', ['startTime']],
  ['until', ['endTime']],
  ['scheduleTime', ['at']],
  ['atTime', ['at']],
  ['maxPerSecond', ['perSecond']],
  ['maxDispatchesPerSecond', ['perSecond']],
  ['rate', ['perSecond']],
  ['maxConcurrentDispatches', ['concurrency']],
  ['maxBurstSize', ['burst']],
  ['maxCatchupRuns', ['maxRuns']],
  ['maxAttempts', ['attempts']],
  ['attempts', ['maxAttempts']],
  ['overlapPolicy', ['overlap']],
  ['retryPolicy', ['retry']],
  ['rateLimit', ['limit']],
  ['defaultKeyLimit', ['keyLimit']],
  ['deadLetterPolicy', ['deadLetters']],
  ['taskTemplate', ['task']],
  ['queueId', ['queue', 'queues']],
  ['dryRun', ['validateOnly']],
  ['validateOnly', ['dryRun']],
  ['timeout', ['attemptTimeoutMs', 'deadlineMs']],
  ['timeoutMs', ['timeout', 'attemptTimeoutMs', 'deadlineMs']],
])

/** Lists the known names, and then the one that was probably meant. */
export function adviseName(unknown: string, known: readonly string[]): string {
  const candidates = [`${unknown}Ms`, unknown.replace(/Ms$/, ''), ...(ownNames.get(unknown) ?? [])]
  const meant = candidates.find((name) => known.includes(name)) ?? findClosestName(unknown, known)
  return `these are: ${known.join(', ')}${meant === undefined ? '' : `; did you mean ${meant}?`}`
}
