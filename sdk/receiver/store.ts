// What a receiver needs of the place where it remembers what was done.
// Owns: the port between receiver and stores.  Does not: keep anything.
//   RECEIVER-2. At most one attempt of a key works at a time, as far as its store can know who
//       lives.
//   RECEIVER-3. An answer that is final is remembered, and is the answer to every later attempt.
//   RECEIVER-4. An attempt with a lower fencing token than one that was seen does not begin to
//       work.

/** One attempt that asks to work. */
export interface Claim {
  /** The same for all attempts at the same thing. */
  readonly key: string
  /** Grows from attempt to attempt; 0 if the sender has none. At most 2^53 - 1. */
  readonly token: number
  /**
   * Ends the work: its owner when time is over, a store when another attempt may follow. Work that
   * was ended so may go on regardless, and a store has to reckon with that.
   */
  readonly control: AbortController
}

export interface Done {
  readonly answer: string
  /** False: the work was not done, and the next attempt shall try it again. */
  readonly final: boolean
}

export type Result =
  | { readonly type: 'WORKED'; readonly answer: string }
  /** It was done before: this is what it came to. */
  | { readonly type: 'REPEATED'; readonly answer: string }
  /** Another attempt is at it, or holds what this one needs. */
  | { readonly type: 'BUSY' }
  /** A later attempt has come, with this token. */
  | { readonly type: 'STALE'; readonly token: number }

/**
 * `Context` is what the store gives to the work: a transaction, or nothing. What a store needs to
 * be is checked by the suite that all of ours pass (store-suite.ts).
 */
export interface DedupeStore<Context> {
  /** Works, or says why not. Rejects with what the work threw; then the next attempt may work. */
  once(claim: Claim, work: (context: Context) => Promise<Done>): Promise<Result>
}

/**
 * How long an answer is remembered by default: attempts go on for 3 days, and a failed task can be
 * put back to work for 7 days after its end.
 */
export const keepMsDefault = 10 * 24 * 3_600_000
