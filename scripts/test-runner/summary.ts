// Formats the summary of a test run: known faults, skipped tests, failures and how to reproduce
// them, and totals.

import { relative } from 'node:path'
import { formatSeconds, root } from '../steps.ts'
import { count } from './test-process.ts'
import type { Failure, TestRun } from './test-run.ts'

const detailLinesMax = 15
/** A test whose title begins with this asserts the symptom of a fault that we keep. */
const knownFaultMark = 'known fault: '

export function formatSummary({ results, failures }: TestRun, ms: number): string[] {
  const facts = results.flatMap((result) => result.facts)
  const passed = count(facts, 'pass')
  const failed = count(facts, 'fail')
  const skipped = count(facts, 'skip')
  const skips = results.flatMap(({ path, facts }) =>
    facts.flatMap((fact) => (fact.kind === 'skip' ? [`skipped in ${path}: ${fact.reason}`] : [])),
  )
  const knownFaults = results.flatMap(({ path, facts }) =>
    facts.flatMap((fact) =>
      fact.kind === 'pass' && fact.name.startsWith(knownFaultMark)
        ? [`known fault in ${path}: ${fact.name.slice(knownFaultMark.length)}`]
        : [],
    ),
  )
  const verdict = failures.length > 0 ? 'FAILED' : passed === 0 ? 'NO TEST RAN' : 'passed'
  return [
    '',
    ...knownFaults,
    ...new Set(skips),
    ...failures.map(formatFailure),
    // A service that keeps only the last few lines should still show every failed test.
    ...facts.flatMap((fact) => (fact.kind === 'fail' ? [formatFailedTest(fact)] : [])),
    // These lines imitate Node's own test runner, for tools that parse its totals.
    `# tests ${passed + failed + skipped}`,
    `# pass ${passed}`,
    `# fail ${failed}`,
    `# skipped ${skipped}`,
    '',
    `${verdict} after ${formatSeconds(ms)}: ${results.length} files, ` +
      `${passed} tests passed, ${failed} failed, ${skipped} skipped`,
  ]
}

/** Repeats the first lines of a failure, since a CI service may keep only the end of the output. */
function formatFailure({ name, again, details }: Failure): string {
  const lines = details.split('\n').filter((text) => text.trim() !== '')
  return [`failed: ${name}`, `    again: ${again}`, ...lines.slice(0, detailLinesMax)].join('\n')
}

function formatFailedTest({ at, error }: { readonly at: string; readonly error: string }): string {
  return `✗ ${relative(root, at)}: ${error.replaceAll(/\s+/g, ' ').slice(0, 160)}`
}
