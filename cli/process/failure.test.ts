// Tests how errors become exit codes and messages. A failure means that a script confuses two kinds
// of error, or that a user gets no advice on what to do next.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerError } from '#sdk'
import { exitCodes } from './exit-codes.ts'
import { explainFailure, UsageError } from './failure.ts'

const endpoints = ['h1:7400', 'h2:7400']

// Every code of the engine's table and of the client (docs/reference/errors.md).
const table: readonly [string, number][] = [
  ['INVALID_ARGUMENT', exitCodes.usage],
  ['TASK_NOT_FOUND', exitCodes.notFound],
  ['SCHEDULE_NOT_FOUND', exitCodes.notFound],
  ['RESOURCE_NOT_FOUND', exitCodes.notFound],
  ['EVENTS_GONE', exitCodes.notFound],
  ['RESOURCE_EXISTS', exitCodes.conflict],
  ['RESOURCE_BUSY', exitCodes.conflict],
  ['TASK_EXISTS', exitCodes.conflict],
  ['SCHEDULE_EXISTS', exitCodes.conflict],
  ['TASK_ENDED', exitCodes.conflict],
  ['VERSION_MISMATCH', exitCodes.conflict],
  ['STALE_LEASE', exitCodes.conflict],
  ['STALE_OCCURRENCE', exitCodes.conflict],
  ['SESSION_NOT_FOUND', exitCodes.conflict],
  ['UNAUTHENTICATED', exitCodes.denied],
  ['PERMISSION_DENIED', exitCodes.denied],
  ['UNAVAILABLE', exitCodes.unavailable],
  ['NO_LEADER', exitCodes.unavailable],
  ['NOT_LEADER', exitCodes.unavailable],
  ['PROPOSAL_DROPPED', exitCodes.unavailable],
  ['STOPPING', exitCodes.unavailable],
  ['OVERLOADED', exitCodes.unavailable],
  ['RESOURCE_EXHAUSTED', exitCodes.usage],
  ['DEADLINE_EXCEEDED', exitCodes.deadline],
  ['OUTCOME_UNKNOWN', exitCodes.unknownOutcome],
  ['UNIMPLEMENTED', exitCodes.failed],
  ['INTERNAL', exitCodes.failed],
  ['SOMETHING_NEW', exitCodes.failed],
]

test('each code has its exit code, and each failure its three lines', () => {
  // The exit codes are a contract, and every message must suggest a remedy.
  for (const [code, exitCode] of table) {
    const error = new SchedulerError(code, `what\nhappened`, {
      tryAgain: 'no',
      endpoint: 'h1:7400',
    })
    const failure = explainFailure(error, endpoints)
    assert.equal(failure.exitCode, exitCode, code)
    assert.equal(failure.what, 'what happened')
    assert.equal(failure.why, `${code}, from h1:7400`)
    assert.notEqual(failure.remedy, '')
  }
})

test('an unknown outcome names the request id for an idempotent retry', () => {
  // Running the command again with a new request id could do it twice.
  for (const code of ['OUTCOME_UNKNOWN', 'CANCELLED']) {
    const error = new SchedulerError(code, 'cut', { tryAgain: 'sameRequestId', requestId: 'r-1' })
    const failure = explainFailure(error, endpoints)
    assert.equal(failure.exitCode, exitCodes.unknownOutcome)
    assert.match(failure.remedy, /--request-id r-1/)
  }
})

test('a read that no leader has answered needs no request id', () => {
  const error = new SchedulerError('OUTCOME_UNKNOWN', 'cut', { tryAgain: 'sameRequestId' })
  assert.match(explainFailure(error, endpoints).remedy, /^retry in a moment/)
})

test('all wrong fields are named', () => {
  // Reporting one violation at a time would cost the user one run for each mistake.
  const violations = [
    { field: 'task.queue', description: 'is too long' },
    { field: 'task.priority', description: 'must be 0 to 9' },
  ]
  const error = new SchedulerError('INVALID_ARGUMENT', 'wrong', { tryAgain: 'no', violations })
  const failure = explainFailure(error, endpoints)
  assert.equal(failure.what, 'task.queue: is too long')
  assert.match(failure.why, /task\.priority: must be 0 to 9/)
})

test('UNAVAILABLE names the endpoints that were tried', () => {
  // The usual mistake is the wrong address.
  const error = new SchedulerError('UNAVAILABLE', 'no answer', { tryAgain: 'yes' })
  assert.match(explainFailure(error, endpoints).remedy, /h1:7400, h2:7400/)
})

test('wrong arguments and our own bugs differ', () => {
  // A bug must not look like the user's mistake.
  const usage = explainFailure(new UsageError('what', 'why', 'remedy'), endpoints)
  assert.deepEqual(usage, { what: 'what', why: 'why', remedy: 'remedy', exitCode: 2 })
  assert.equal(explainFailure(new TypeError('oops'), endpoints).exitCode, exitCodes.failed)
})

test('a full quota is not answered with the advice to retry', () => {
  const adviceFor = (limit: string): string => {
    const error = new SchedulerError('OVERLOADED', 'full', { tryAgain: 'yes', metadata: { limit } })
    return JSON.stringify(explainFailure(error, endpoints))
  }
  assert.match(adviceFor('max_queues'), /raise the quota/)
  assert.match(adviceFor('max_writes_per_second'), /retry in a moment/)
})

test('an unknown application is looked up in the list of jobs', () => {
  const more = { tryAgain: 'no', metadata: { kind: 'application' } } as const
  const error = new SchedulerError('RESOURCE_NOT_FOUND', 'there is none', more)
  assert.match(explainFailure(error, endpoints).remedy, /schedctl job list/)
})
