// A scope bounds one run of the Raft model checker: how many terms, entries and crashes may occur,
// and which features are enabled. scopes.ts lists the scopes that are run.

export interface Scope {
  readonly name: string
  readonly voters: readonly number[]
  /** Additional replicas that start with an empty membership. */
  readonly blank: readonly number[]
  readonly termMax: number
  /** The number of commands that clients may propose to any leader. */
  readonly entriesMax: number
  readonly crashesMax: number
  /**
   * With `round`, an input and all its disk writes are one step, and a crash may happen before each
   * write. With `async`, inputs may arrive while writes are pending, and each write completes in a
   * separate step.
   */
  readonly writing: 'round' | 'async'
  /** In `async` mode, the number of outputs that may wait for the disk on one replica. */
  readonly writesMax: number
  /**
   * With `real`, only the messages that the core sends are delivered. With `any`, a leader is
   * assumed to have sent every append that Raft allows, and a follower every acknowledgement of its
   * entries. That is a superset of the core's behaviour, so a safety result still holds for the
   * core, and its flow control state can be ignored.
   */
  readonly flow: 'real' | 'any'
  readonly preVote: boolean
  readonly checkQuorum: boolean
  readonly heartbeats: boolean
  readonly readsMax: number
  /** Changes of the membership, in their order; each may be proposed once, at any leader. */
  readonly changes: readonly Change[]
  readonly compactionsMax: number
  /** If true, states that differ only in their node ids are visited once. */
  readonly symmetry: boolean
}

export interface Change {
  readonly voter?: readonly number[]
  readonly remove?: readonly number[]
  readonly transition: 'auto' | 'jointImplicit'
}
