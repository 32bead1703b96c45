// Checks that oversized results and errors are truncated instead of rejected. Otherwise, finished
// work would be repeated because of its report.

import assert from 'node:assert/strict'
import test from 'node:test'
import { Violations } from '#engine/kernel/violations'
import { mergeOutput } from '#engine/machine/attempts/attempt-output'
import { apiLimits } from '#proto'
import { buildProgressTouch } from './worker-progress.ts'
import { buildSuccessReport, buildFailureReport } from './worker-reports.ts'

test('done is done: a long result is cut and marked, never refused', () => {
  const max = apiLimits.responseBytesMax
  const whole = buildSuccessReport({ data: Buffer.alloc(max, 'x') }, 0)
  assert.equal(whole.response.length, max)
  assert.equal(whole.details?.truncated, false)
  const long = buildSuccessReport(
    { data: Buffer.alloc(max + 1, 'x'), contentType: 'y'.repeat(999) },
    0,
  )
  assert.equal(long.outcome, 'SUCCEEDED')
  assert.equal(long.response.length, max)
  assert.equal(long.details?.truncated, true)
  assert.equal(long.details?.contentType.length, apiLimits.contentTypeCharsMax)
  // The worker has already truncated this result.
  assert.equal(
    buildSuccessReport({ data: Buffer.from('x'), truncated: true }, 0).details?.truncated,
    true,
  )
})

test('a handler that returns nothing has no result that claims to be JSON', () => {
  assert.equal(buildSuccessReport({}, 0).details?.contentType, '')
  assert.equal(
    buildSuccessReport({ data: Buffer.from('1') }, 0).details?.contentType,
    'application/json',
  )
})

test('a long type of an error is cut: the failure counts, and its task goes on', () => {
  const violations = new Violations()
  const report = buildFailureReport({ errorType: 'E'.repeat(200) }, violations, 0)
  violations.check()
  assert.equal(report.details?.errorType, 'E'.repeat(apiLimits.errorTypeCharsMax))
})

test('a long word of progress is cut between characters: the lease is renewed with it', () => {
  const truncatedProgress = (progress: string) =>
    buildProgressTouch({ key: 'a', token: 1 }, { progress }, 0).progress
  assert.equal(truncatedProgress('half'), 'half')
  assert.equal(truncatedProgress(`x${'ä'.repeat(600)}`), `x${'ä'.repeat(511)}`)
})

test('unnumbered lines that do not fit into a log leave a gap in its numbers', () => {
  for (const [count, chars, first] of [
    [201, 1, 2],
    [900, 1, 701],
    [30, 2_048, 23],
  ] as const) {
    const line = { lineNumber: 0, time: null, level: 'LOG_LEVEL_INFO', attemptNumber: 0 } as const
    const log = Array.from({ length: count }, () => ({ ...line, message: 'x'.repeat(chars) }))
    const touch = buildProgressTouch({ key: 'a', token: 1 }, { log }, 1)
    const stored = mergeOutput(undefined, { ...touch, task: 1, started: true })?.log ?? []
    assert.deepEqual([stored[0]?.number, stored.at(-1)?.number], [first, count])
    assert.ok(stored.every(({ message }) => message !== ''))
  }
})
