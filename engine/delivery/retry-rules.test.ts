// Tests a task's retry rules. A failure means that a task is retried when it should fail, or the
// reverse.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { FailureKind } from '#machine'
import type { AttemptReport } from './attempt.ts'
import { type AttemptRules, evaluateRetryRules, type RetryAction } from './retry-rules.ts'

const plain: AttemptRules = {
  rules: [],
  honoursRetryAfter: true,
  retryAfterMaxMs: 60_000,
  snoozeMaxMs: 900_000,
}

function report(
  outcome: AttemptReport['outcome'],
  status: number,
  kind: FailureKind,
): AttemptReport {
  return {
    outcome,
    status,
    error: outcome === 'SUCCEEDED' ? '' : 'why',
    response: new Uint8Array(0),
    startedAtMs: 1,
    endedAtMs: 2,
    retryAfterMs: 0,
    details: {
      kind,
      errorType: kind === 'WORKER' ? 'Busy' : '',
      contentType: '',
      truncated: false,
    },
  }
}

const answered = (status: number): AttemptReport => {
  if (status < 300) return report('SUCCEEDED', status, 'NONE')
  const again = status >= 500 || status === 429 || status < 400
  return report(again ? 'FAILED_RETRYABLE' : 'FAILED_PERMANENT', status, 'HTTP_STATUS')
}

function ruled(action: RetryAction, backoffMs?: number): AttemptRules {
  const rule = { statuses: [{ first: 200, last: 599 }], kinds: [], errorTypes: [] }
  return { ...plain, rules: [{ ...rule, action, backoffMs }] }
}

test('without a rule: throttled, gone for good, or as it was', () => {
  const outcomes = [200, 302, 400, 410, 429, 500, 502, 503, 504].map((status) => [
    status,
    evaluateRetryRules(plain, answered(status)).outcome,
  ])
  assert.deepEqual(outcomes, [
    [200, 'SUCCEEDED'],
    [302, 'FAILED_RETRYABLE'],
    [400, 'FAILED_PERMANENT'],
    [410, 'TARGET_DISABLED'],
    [429, 'THROTTLED'],
    [500, 'FAILED_RETRYABLE'],
    [502, 'THROTTLED'],
    [503, 'THROTTLED'],
    [504, 'THROTTLED'],
  ])
})

test('the first rule that matches decides, before the default ones', () => {
  const expected: Readonly<Record<RetryAction, string>> = {
    RETRY: 'FAILED_RETRYABLE',
    FAIL: 'FAILED_PERMANENT',
    THROTTLE: 'THROTTLED',
    DISABLE_TARGET: 'TARGET_DISABLED',
    SUCCEED: 'SUCCEEDED',
  }
  for (const [action, outcome] of Object.entries(expected)) {
    for (const status of [204, 404, 503]) {
      const judged = evaluateRetryRules(ruled(action as RetryAction, 700), answered(status))
      assert.equal(judged.outcome, outcome, `${action} ${status}`)
      assert.equal(judged.error === '', outcome === 'SUCCEEDED', 'a failure has words')
      assert.equal(judged.backoffMs, 700)
    }
  }
  const first = ruled('FAIL').rules
  const both = { ...plain, rules: [...first, ...ruled('SUCCEED').rules] }
  assert.equal(evaluateRetryRules(both, answered(503)).outcome, 'FAILED_PERMANENT')
  const elsewhere = { statuses: [{ first: 500, last: 500 }], kinds: [], errorTypes: [] }
  const missed = { ...elsewhere, action: 'FAIL' as const, backoffMs: undefined }
  assert.equal(
    evaluateRetryRules({ ...plain, rules: [missed] }, answered(503)).outcome,
    'THROTTLED',
  )
})

test('rules by kind and by type of error', () => {
  const rule = { statuses: [], kinds: ['DNS' as const], errorTypes: ['Busy'], backoffMs: undefined }
  const rules = { ...plain, rules: [{ ...rule, action: 'FAIL' as const }] }
  assert.equal(
    evaluateRetryRules(rules, report('FAILED_RETRYABLE', 0, 'DNS')).outcome,
    'FAILED_PERMANENT',
  )
  assert.equal(
    evaluateRetryRules(rules, report('FAILED_RETRYABLE', 0, 'WORKER')).outcome,
    'FAILED_PERMANENT',
  )
  assert.equal(
    evaluateRetryRules(rules, report('FAILED_RETRYABLE', 0, 'CONNECT')).outcome,
    'FAILED_RETRYABLE',
  )
})

test('what nobody knows stays so unless it is ended; what never began is not judged (DELIVERY-7)', () => {
  const kinds = { statuses: [], kinds: ['TIMEOUT' as const, 'NONE' as const], errorTypes: [] }
  const by = (action: RetryAction): AttemptRules => {
    return { ...plain, rules: [{ ...kinds, action, backoffMs: undefined }] }
  }
  const unknown = report('TIMED_OUT', 0, 'TIMEOUT')
  assert.equal(evaluateRetryRules(by('RETRY'), unknown).outcome, 'TIMED_OUT')
  assert.equal(evaluateRetryRules(by('THROTTLE'), unknown).outcome, 'TIMED_OUT')
  assert.equal(evaluateRetryRules(by('FAIL'), unknown).outcome, 'FAILED_PERMANENT')
  assert.equal(evaluateRetryRules(by('SUCCEED'), unknown).outcome, 'SUCCEEDED')
  assert.equal(evaluateRetryRules(by('SUCCEED'), report('NOT_SENT', 0, 'NONE')).outcome, 'NOT_SENT')
})

test('a wait that the receiver asks for is honoured up to a bound, or not at all', () => {
  const asks = { ...answered(503), retryAfterMs: 90_000 }
  assert.equal(evaluateRetryRules(plain, asks).retryAfterMs, 60_000)
  assert.equal(
    evaluateRetryRules({ ...plain, retryAfterMaxMs: 600_000 }, asks).retryAfterMs,
    90_000,
  )
  assert.equal(evaluateRetryRules({ ...plain, honoursRetryAfter: false }, asks).retryAfterMs, 0)
})

test('a worker that says when to come again is honoured as it is', () => {
  const asks = { ...report('FAILED_RETRYABLE', 0, 'WORKER'), retryAfterMs: 6 * 3_600_000 }
  for (const rules of [plain, { ...plain, honoursRetryAfter: false }]) {
    assert.equal(evaluateRetryRules(rules, asks).retryAfterMs, asks.retryAfterMs)
  }
})

test('a receiver that puts its task off is no failure, unless a rule says what it is', () => {
  const asks = { ...answered(503), snoozeMs: 600_000 }
  const { outcome, backoffMs, agesAnew } = evaluateRetryRules(plain, asks)
  assert.deepEqual([outcome, backoffMs, agesAnew], ['SNOOZED', 600_000, true])
  assert.equal(evaluateRetryRules({ ...plain, snoozeMaxMs: 60_000 }, asks).backoffMs, 60_000)
  assert.equal(evaluateRetryRules(plain, { ...answered(404), snoozeMs: 1_000 }).outcome, 'SNOOZED')
  assert.equal(evaluateRetryRules(ruled('FAIL'), asks).outcome, 'FAILED_PERMANENT')
  assert.equal(
    evaluateRetryRules({ ...plain, honoursRetryAfter: false }, asks).outcome,
    'THROTTLED',
  )
})

test('a rule for BROKER covers an unconfirmed message, unless another names its kind', () => {
  const blank = { statuses: [], errorTypes: [], backoffMs: undefined }
  const broker = { ...blank, kinds: ['BROKER'], action: 'FAIL' } as const
  for (const [outcome, kind] of [
    ['BROKEN_OFF', 'CONNECT'],
    ['TIMED_OUT', 'TIMEOUT'],
  ] as const) {
    const judge = (isUnconfirmed: boolean, ...rules: AttemptRules['rules']): string =>
      evaluateRetryRules({ ...plain, rules }, { ...report(outcome, 0, kind), isUnconfirmed })
        .outcome
    assert.equal(judge(true, broker), 'FAILED_PERMANENT')
    assert.equal(judge(false, broker), outcome)
    assert.equal(judge(true, broker, { ...blank, kinds: [kind], action: 'RETRY' }), outcome)
  }
})
