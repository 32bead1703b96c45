// Task states and attempt outcomes, with the number that each stored format uses for them. These
// numbers are on disk, so never change one. A new row takes the next free number of each column.

/**
 * The `record` number is used in task records and retention lists, and is the position in
 * `QueueCounts.counts`. The `event` number is used in the event log, where 0 means no state. The
 * third number is mixed into the state hash. READY is not stored: a waiting task is ready when its
 * next attempt is due (`stateAt`).
 */
export const taskStates = {
  PENDING: { record: 0, event: 1, stateHash: 1, isTerminal: false, isLeased: false },
  CLAIMED: { record: 1, event: 2, stateHash: 2, isTerminal: false, isLeased: true },
  RUNNING: { record: 2, event: 3, stateHash: 3, isTerminal: false, isLeased: true },
  RETRYING: { record: 3, event: 4, stateHash: 4, isTerminal: false, isLeased: false },
  COMPLETED: { record: 4, event: 5, stateHash: 5, isTerminal: true, isLeased: false },
  FAILED: { record: 5, event: 6, stateHash: 6, isTerminal: true, isLeased: false },
  CANCELLED: { record: 6, event: 7, stateHash: 7, isTerminal: true, isLeased: false },
  EXPIRED: { record: 7, event: 8, stateHash: 8, isTerminal: true, isLeased: false },
  SKIPPED: { record: 8, event: 9, stateHash: 9, isTerminal: true, isLeased: false },
} as const

/**
 * The `record` number is used in attempt records, `command` in the results of `CompleteAttempts`,
 * and `released` in a task's last released attempt. An outcome without a column never occurs in
 * that format.
 */
export const attemptOutcomes = {
  SUCCEEDED: { record: 0, command: 0 },
  FAILED_RETRYABLE: { record: 1, command: 1 },
  FAILED_PERMANENT: { record: 2, command: 2 },
  TIMED_OUT: { record: 3, command: 3 },
  LEASE_EXPIRED: { record: 4 },
  CANCELLED: { record: 5 },
  /** The executor never started the attempt, so it does not count. */
  NOT_SENT: { record: 6, command: 4, released: 0 },
  /** The request was sent, but the connection closed before the response: the result is unknown. */
  BROKEN_OFF: { record: 7, command: 5 },
  /** The target asked for a lower rate. This is handled like FAILED_RETRYABLE. */
  THROTTLED: { record: 8, command: 6 },
  /** The target reported that it is gone. This is handled like FAILED_PERMANENT. */
  TARGET_DISABLED: { record: 9, command: 7 },
  /** The executor postponed the task. The attempt does not count. */
  SNOOZED: { record: 10, command: 8, released: 1 },
  /**
   * The attempt continues, and the receiver will report its result within `backoffMs` (LEASE-6).
   */
  ACCEPTED: { command: 9 },
} as const

export type TaskState = keyof typeof taskStates
export type VisibleTaskState = TaskState | 'READY'
export type OutcomeIn<Column extends string> = NameIn<typeof attemptOutcomes, Column>
export type AttemptOutcome = OutcomeIn<'record'>

/** All stored states, indexed by their `record` number. */
export const countedStates: readonly TaskState[] = namesByCode(taskStates, 'record')
export const terminalStates = countedStates.filter((state) => taskStates[state].isTerminal)
export const liveStates = countedStates.filter((state) => !taskStates[state].isTerminal)

type NameIn<Table, Column extends string> = {
  [Name in keyof Table]: Column extends keyof Table[Name] ? Name : never
}[keyof Table]

/** Inverts one column for decoding: the name with number `n` is at index `n`. */
export function namesByCode<Table extends object, Column extends string>(
  table: Table,
  column: Column,
): readonly NameIn<Table, Column>[] {
  const names: string[] = []
  for (const [name, row] of Object.entries(table) as [string, Record<Column, number>][]) {
    if (column in row) names[row[column]] = name
  }
  return names as NameIn<Table, Column>[]
}
