// The interface of dedupe stores, which record the tasks that are done.
//   RECEIVER-2. At most one attempt per key runs at a time, as far as the store can detect crashes.
//   RECEIVER-3. A final answer is stored, and replayed to every later attempt.
//   RECEIVER-4. An attempt whose fencing token is lower than one already seen does not start.

/** An attempt's request to run. */
export interface Claim {
  /** The deduplication key, which is the same for all attempts of a task. */
  readonly key: string
  /**
   * The fencing token, which increases with every attempt, up to 2^53 - 1. It is 0 if the sender
   * supplies none.
   */
  readonly token: number
  /**
   * Aborted by the caller on a timeout, or by the store when another attempt may take over. A store
   * must assume that aborted work keeps running.
   */
  readonly control: AbortController
}

export interface Done {
  readonly answer: string
  /** False if the work was not done, so that the next attempt runs it again. */
  readonly final: boolean
}

export type Result =
  | { readonly type: 'WORKED'; readonly answer: string }
  /** An earlier attempt did the work; this is its answer. */
  | { readonly type: 'REPEATED'; readonly answer: string }
  /** Another attempt is running, or holds a lock that this one needs. */
  | { readonly type: 'BUSY' }
  /** This attempt is outdated, because a later attempt with the given token has been seen. */
  | { readonly type: 'STALE'; readonly token: number }

/**
 * Records which tasks are done. `Context` is the value that the store passes to the work, such as a
 * transaction.
 */
export interface DedupeStore<Context> {
  /**
   * Runs the work, or returns the reason for not running it. If the work throws, this rejects, and
   * a later attempt may run the work again.
   */
  once(claim: Claim, work: (context: Context) => Promise<Done>): Promise<Result>
}

/** Covers 3 days of retries, plus the 7 days in which a failed task can be redriven. */
export const keepMsDefault = 10 * 24 * 3_600_000
