// `client.problems` lists and acknowledges the problems that need an operator's attention. The
// dashboard and `schedctl problems` show the same list.

import type { Calls } from '../calls/calls.ts'
import type { NamespaceOptions } from '../calls/client-types.ts'
import { problemOf } from '../generated/from-wire.ts'
import type { Problem } from '../generated/types.ts'
import { type TimeInput, wireTime } from '../base/wire-values.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions, onlyNames } from '../base/option-names.ts'
import { namespaceFields } from '../calls/call-fields.ts'

export interface AcknowledgeOptions extends NamespaceOptions {
  /**
   * A note for other users, such as what is being done about the problem. It has at most 256
   * characters.
   */
  readonly note?: string
  /**
   * The time at which the acknowledgement expires, at most 30 days from now. Defaults to 24 hours
   * from now.
   */
  readonly until?: TimeInput
}

export class ProblemClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  /**
   * Iterates over the problems, the most severe first. The namespace `-` means all namespaces that
   * the caller may see.
   */
  async *all(options: NamespaceOptions = {}): AsyncGenerator<Problem, void, undefined> {
    checkOptions(options, namespaceFields)
    yield* this.calls.list('ListProblems', this.calls.scope(options), options, (page) =>
      page.problems.map(problemOf),
    )
  }

  /**
   * Acknowledges a problem. It then no longer counts as open, and rules send no notifications about
   * it.
   */
  async acknowledge(problemId: string, options: AcknowledgeOptions = {}): Promise<Problem> {
    checkOptions(options, { ...onlyNames('note', 'until'), ...namespaceFields })
    const until = wireTime(options.until, 'until')
    const request = { ...this.calls.scope(options), problemId, note: options.note ?? '', until }
    return problemOf(await this.calls.fetch('AcknowledgeProblem', 'problem', request, options))
  }

  async unacknowledge(problemId: string, options: NamespaceOptions = {}): Promise<void> {
    checkOptions(options, namespaceFields)
    const request = { ...this.calls.scope(options), problemId }
    await this.calls.call('UnacknowledgeProblem', request, options)
  }
}
