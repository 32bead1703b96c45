// A mutant is a deliberate bug that some test must notice. It breaks one rule by replacing one
// piece of source text.

export interface Mutant {
  readonly id: string
  /**
   * The rule that the mutant breaks. This is an invariant from the head of a file, or a class of
   * bugs known from other systems (docs/internals/testing.md).
   */
  readonly rule: string
  readonly file: string
  /** The text to replace, which must occur exactly once in the file (MUTANT-2). */
  readonly find: string
  readonly replace: string
  /** What the bug would mean for a user. */
  readonly effect: string
}
