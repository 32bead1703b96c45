// A line that a handler has logged, as attempts and steps store it. A level's position in the list
// is its stored number.

export const logLevels = ['DEBUG', 'INFO', 'WARNING', 'ERROR'] as const

export interface LogLine {
  /** The line's number within its attempt, from 1. In a command, 0 means the next number. */
  readonly number: number
  readonly atMs: number
  readonly level: (typeof logLevels)[number]
  readonly message: string
}
