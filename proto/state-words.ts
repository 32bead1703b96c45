// The words for a task's state in schedctl and the dashboard, and the filters that they stand for.
// The API calls a task RETRYING whenever it is between attempts, even if none has failed. Lists
// tell those tasks apart, and every word that they show works in a filter.

/** The words for RETRYING tasks that have not failed. They are values of the enum RetryingKind. */
export const snoozedWords = ['SNOOZED', 'SLEEPING', 'WAITING'] as const
/** BACKOFF is the API's name for the others. Lists show them as RETRYING, which selects only them. */
export const retryingWords: readonly RetryingWord[] = ['BACKOFF', ...snoozedWords]

export type RetryingWord = 'BACKOFF' | (typeof snoozedWords)[number]

interface ShownTask {
  readonly state?: string | undefined
  readonly snoozed?: boolean | undefined
  readonly attemptCount?: number | undefined
  readonly steps?: {
    readonly callingCount?: number
    readonly sleepingCount?: number
    readonly signalCount?: number
  } | null
}

/** Returns the word that lists show for the task, in upper case. */
export function nameState({ state = '', snoozed, steps }: ShownTask): string {
  if (!snoozed || state !== 'TASK_STATE_RETRYING') return state.replace('TASK_STATE_', '')
  if (steps?.callingCount || steps?.signalCount) return 'WAITING'
  return steps?.sleepingCount ? 'SLEEPING' : 'SNOOZED'
}

/**
 * Returns the number of attempts that is shown for the task. The API does not count an attempt
 * while its job sleeps or waits, so a job with steps would seem never to have started.
 */
export function countShownAttempts({ attemptCount = 0, snoozed, steps }: ShownTask): number {
  if (!steps) return attemptCount
  // A job that was cancelled in its sleep is no longer snoozed.
  return snoozed ? attemptCount + 1 : Math.max(1, attemptCount)
}

/** Converts words in upper case to the fields `states` and `retrying_kinds` of a filter. */
export function parseStateWords<State extends string>(
  words: readonly (State | RetryingWord)[],
): { states: (State | 'RETRYING')[]; retryingKinds: RetryingWord[] } {
  const isKind = (word: string): word is RetryingWord => retryingWords.some((one) => one === word)
  const kinds = new Set(
    words.map((word) => (word === 'RETRYING' ? 'BACKOFF' : word)).filter(isKind),
  )
  return {
    states: [...new Set(words.map((word) => (isKind(word) ? 'RETRYING' : word)))],
    // Without kinds the server can answer from its counters.
    retryingKinds: kinds.size === retryingWords.length ? [] : [...kinds],
  }
}

/** The reverse of `parseStateWords`, for the enum names of the API. */
export function formatStateWords(
  states: readonly string[] = [],
  retryingKinds: readonly string[] = [],
): string[] {
  const kinds = (retryingKinds.length > 0 ? retryingKinds : retryingWords).map((kind) =>
    kind.replace('RETRYING_KIND_', '').replace('BACKOFF', 'RETRYING'),
  )
  return states
    .map((state) => state.replace('TASK_STATE_', ''))
    .flatMap((word) => (word === 'RETRYING' ? kinds : [word]))
}
