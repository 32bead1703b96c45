// `client.problems`: what needs a person, as the dashboard and `schedctl problems` list it.

import type { Calls } from './calls.ts'
import type { NamespaceOptions } from './client-types.ts'
import { problemOf } from './generated/from-wire.ts'
import type { Problem } from './generated/types.ts'
import { type TimeInput, wireTime } from './wire-values.ts'

export interface AcknowledgeOptions extends NamespaceOptions {
  /** Why, or what is being done. At most 256 characters. */
  readonly note?: string
  /** Default: in 24 hours. At most 30 days ahead. */
  readonly until?: TimeInput
}

export class ProblemClient {
  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  /** The most harmful first. The namespace `-` means all that the caller may see. */
  async *all(options: NamespaceOptions = {}): AsyncGenerator<Problem, void, undefined> {
    yield* this.calls.list('ListProblems', this.calls.scope(options), options, (page) =>
      page.problems.map(problemOf),
    )
  }

  /** Takes a problem out of the verdict, and keeps rules from notifying of it. */
  async acknowledge(problemId: string, options: AcknowledgeOptions = {}): Promise<Problem> {
    const until = wireTime(options.until, 'until')
    const request = { ...this.calls.scope(options), problemId, note: options.note ?? '', until }
    return problemOf(await this.calls.fetch('AcknowledgeProblem', 'problem', request, options))
  }

  async unacknowledge(problemId: string, options: NamespaceOptions = {}): Promise<void> {
    const request = { ...this.calls.scope(options), problemId }
    await this.calls.call('UnacknowledgeProblem', request, options)
  }
}
