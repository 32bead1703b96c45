// A mutant: one rule broken at one place, which some test has to notice.

/** One rule broken at one place. */
export interface Mutant {
  readonly id: string
  /**
   * What it breaks: an invariant at the head of a file, or a class of bugs
   * that others have had (docs/internals/mutation-tests.md).
   */
  readonly rule: string
  readonly file: string
  /** Stands exactly once in the file (MUTANT-2). */
  readonly find: string
  readonly replace: string
  /** What it would mean for a user. */
  readonly effect: string
}
