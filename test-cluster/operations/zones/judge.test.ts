// Checks that the judge of `npm run find-bugs -- sick-machine` notices each way of breaking the
// promise.

import assert from 'node:assert/strict'
import test from 'node:test'
import { type CallSample, decideOutcome, judge, type Observations } from './judge.ts'
import { rows } from './rows.ts'

const before: CallSample = { kind: 'get', beganMs: 0, tookMs: 10 }
const after: CallSample = { ...before, beganMs: 40_000 }
const startingAt = (...times: number[]): Observations['starts'] => new Map([['a', times]])
const kept: Observations = {
  faultMs: 10_000,
  due: new Map([['a', 12_000]]),
  starts: startingAt(42_000),
  calls: [before, { ...before, beganMs: 39_000, error: 'no leader' }, after],
  overrunCount: 0,
}

test('a disturbance of up to 30 s passes', () => assert.deepEqual(judge(kept).violations, []))

const broken: Readonly<Record<string, Partial<Observations>>> = {
  'never started': { starts: new Map() },
  'over 30 s late': { starts: startingAt(42_001) },
  'started early': { starts: startingAt(11_999) },
  exceeded: { overrunCount: 1 },
  'failed or stalled after': { calls: [before, { ...after, error: 'no leader' }] },
  'take 71 ms': { calls: [before, { ...after, tookMs: 71 }] },
  'take 300 ms': { calls: [before, after].map((call) => ({ ...call, tookMs: 300 })) },
  'did not run': { calls: [before] },
}

for (const [words, change] of Object.entries(broken)) {
  test(`the judge reports "${words}"`, () =>
    assert.match(judge({ ...kept, ...change }).violations.join(), new RegExp(words)))
}

test('the stated limit of a throttled CPU excuses slower calls, and nothing else', () => {
  const { statedLimit } = rows.find(({ name }) => name === 'cpu') ?? assert.fail()
  const slower = judge({ ...kept, ...broken['take 71 ms'] }).violations
  assert.equal(decideOutcome([], statedLimit), 'passed')
  assert.equal(decideOutcome(slower, undefined), 'FAILED')
  for (const [words, change] of Object.entries(broken)) {
    const violations = [...slower, ...judge({ ...kept, ...change }).violations]
    const expected = words.startsWith('take') ? 'stated limit' : 'FAILED'
    assert.equal(decideOutcome(violations, statedLimit), expected, words)
  }
})
