// The limits of long-running operations. The runner enforces them, and the API applies some of them
// when it accepts an operation or reads a page of related tasks.

export const operationLimits = {
  /** The maximum number of operations that run at the same time. The others wait. */
  underWayMax: 4,
  /** The maximum number of resources that one page reads or changes. */
  pageMax: 200,
  /** The minimum time between two periodic writes of an operation's progress. */
  recordIntervalMs: 500,
  /** A page has to end within this time. */
  pageTimeoutMs: 10_000,
  /** An operation fails after this many consecutive failed pages. Retryable errors do not count. */
  pageFailuresMax: 20,
  /** The maximum number of per-resource failures that an operation's record keeps. */
  failuresKeptMax: 10,
  /** An ended operation is retained this long. */
  keptMs: 7 * 86_400_000,
} as const
