// Finds the successful attempt results that are contained in the log entry being applied.
//   LEASE-8. A lease does not expire in an entry that carries its success. The leader has to put
//       AdvanceClock first, because backoffs and renewals count from the clock. Without this rule
//       the advance would turn a success that is already in the log into an unknown outcome.

import type { AttemptResult, Command } from '../command.ts'
import type { Lease } from '../records/records.ts'

export class EntrySuccesses {
  #commands: readonly Command[] = []
  /**
   * The successes by session, task and token. It is built on demand, since few entries lose a
   * lease.
   */
  #byLease: Map<string, AttemptResult> | undefined

  reset(commands: readonly Command[]): void {
    this.#commands = commands
    this.#byLease = undefined
  }

  find(task: number, { sessionId, token }: Lease): AttemptResult | undefined {
    this.#byLease ??= indexSuccesses(this.#commands)
    return this.#byLease.get(`${sessionId} ${task} ${token}`)
  }
}

function indexSuccesses(commands: readonly Command[]): Map<string, AttemptResult> {
  const byLease = new Map<string, AttemptResult>()
  for (const command of commands) {
    if (command.type !== 'CompleteAttempts') continue
    for (const result of command.results) {
      if (result.outcome !== 'SUCCEEDED') continue
      byLease.set(`${command.sessionId} ${result.task} ${result.token}`, result)
    }
  }
  return byLease
}
