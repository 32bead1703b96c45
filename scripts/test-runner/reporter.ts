// A reporter for node:test that writes one JSON line for each result. The test runner reads these
// lines (test-process.ts) and prints its own summary.

import type { TestEvent } from 'node:test/reporters'
import { inspect } from 'node:util'
import { readCpuTime } from './cpu-time.ts'

export type ReportLine =
  | { readonly kind: 'pass'; readonly name: string; readonly ms: number }
  | { readonly kind: 'skip'; readonly name: string; readonly reason: string }
  /** An outermost suite has ended. Its tests are the lines before it. */
  | { readonly kind: 'suite'; readonly name: string; readonly ms: number }
  | { readonly kind: 'fail'; readonly name: string; readonly at: string; readonly error: string }
  | { readonly kind: 'note'; readonly text: string }
  /** The last line, unless the process ended before its tests had. */
  | { readonly kind: 'end'; readonly cpuMs: number | undefined }

// Failures of this type are ignored. They only repeat that a subtest failed, which has the details.
const echoOfChild = 'subtestsFailed'

export async function* report(source: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  for await (const event of source) {
    const fact = toLine(event)
    for (const each of [fact, suiteEnd(event)]) if (each) yield `${JSON.stringify(each)}\n`
  }
  const used = readCpuTime('self')
  const cpuMs = used && used.ownMs + used.descendantsMs
  yield `${JSON.stringify({ kind: 'end', cpuMs } satisfies ReportLine)}\n`
}

function toLine(event: TestEvent): ReportLine | undefined {
  if (event.type === 'test:diagnostic') {
    const text = event.data.message
    // Node.js uses such a diagnostic for an exception that is thrown after its test has ended.
    if (text.startsWith('Error: ')) return { kind: 'note', text }
    return text.startsWith('note: ') ? { kind: 'note', text: text.slice(6) } : undefined
  }
  if (event.type === 'test:pass') {
    const { name, skip, todo, details } = event.data
    const reason = skip ?? todo
    if (reason === undefined)
      return details.type === 'suite' ? undefined : { kind: 'pass', name, ms: details.duration_ms }
    return { kind: 'skip', name, reason: typeof reason === 'string' ? reason : 'no reason given' }
  }
  if (event.type !== 'test:fail') return undefined
  const { name, details, file, line } = event.data
  const error = details.error as Error & { failureType?: string }
  if (error.failureType === echoOfChild) return undefined
  const at = file === undefined ? '' : `${file}:${line ?? 0}`
  return { kind: 'fail', name, at, error: inspect(error.cause ?? error, { depth: 6 }) }
}

function suiteEnd(event: TestEvent): ReportLine | undefined {
  if (event.type !== 'test:pass' && event.type !== 'test:fail') return undefined
  const { name, nesting, details } = event.data
  if (nesting > 0 || details.type !== 'suite') return undefined
  return { kind: 'suite', name, ms: details.duration_ms }
}

// Node.js requires a reporter to be the default export.
export { report as default }
