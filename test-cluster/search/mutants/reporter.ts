// A reporter for node:test that prints each result as one line of JSON, as soon as it is known. The
// mutation tests read these lines in outcome.ts.

import type { TestEvent } from 'node:test/reporters'
import { inspect } from 'node:util'

export interface Result {
  readonly type: 'pass' | 'skip' | 'fail'
  /**
   * The name that selects the test, prefixed by its suites. A subtest reports its parent's name.
   */
  readonly test: string
  /** Node's own word for the kind of failure, such as `testTimeoutFailure`. */
  readonly failureType?: string | undefined
  /** The error with its causes, or the reason for a skip. */
  readonly text: string
}

export const resultMark = 'test result: '

type Ended = Extract<TestEvent, { type: 'test:pass' | 'test:fail' }>

export default async function* report(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  const suites = new Set<string>()
  const path: string[] = []
  for await (const event of events) {
    if (event.type === 'test:enqueue' && event.data.type === 'suite') suites.add(event.data.name)
    if (event.type === 'test:start') path.splice(event.data.nesting, Infinity, event.data.name)
    if (event.type !== 'test:pass' && event.type !== 'test:fail') continue
    const names = path.slice(0, event.data.nesting + 1)
    const depth = names.findIndex((name) => !suites.has(name))
    const result = toResult(event, (depth < 0 ? names : names.slice(0, depth + 1)).join(' '))
    if (result !== undefined) yield `\n${resultMark}${JSON.stringify(result)}\n`
  }
}

function toResult({ type, data }: Ended, test: string): Result | undefined {
  if (data.skip !== undefined) return { type: 'skip', test, text: String(data.skip) }
  if (data.todo !== undefined) return undefined
  if (type === 'test:pass') {
    return data.details.type === 'suite' ? undefined : { type: 'pass', test, text: '' }
  }
  const error: Error & { readonly failureType?: string } = data.details.error
  const { failureType, cause = error } = error
  if (failureType === 'subtestsFailed') return undefined
  const text = typeof cause === 'string' ? cause : inspect(cause, { depth: 4 })
  return { type: 'fail', test, failureType, text }
}
