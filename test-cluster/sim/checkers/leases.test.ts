// Tests the checker of workers' leases. A failure means that the simulation would miss violations,
// such as two workers running one task at once.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LeaseChecker, buildResult, type WorkLease } from './leases.ts'

const key = 'default/a'

function lease(worker: string, token: number, of: Partial<WorkLease> = {}): WorkLease {
  const times = { givenMs: 1_000, trustedMs: 6_000, stoppedMs: Number.POSITIVE_INFINITY }
  return { key, worker, token, attempt: token, ...times, ...of }
}

function checker(): { readonly found: string[]; readonly leases: LeaseChecker } {
  const found: string[] = []
  return { found, leases: new LeaseChecker((what) => found.push(what)) }
}

test('one after the other is good, whatever the first one reports', () => {
  const { found, leases } = checker()
  const [first, second] = [lease('w1', 1), lease('w2', 2, { givenMs: 6_001, trustedMs: 11_000 })]
  leases.recordAssignment(first, 1_000)
  leases.recordAssignment(second, 1_000)
  leases.lost(first, 6_500, true)
  leases.recordAcceptedResult(second, 7_000)
  assert.deepEqual(found, [])
})

test('two that run one task at the same time', () => {
  const { found, leases } = checker()
  leases.recordAssignment(lease('w1', 1), 0)
  leases.recordAssignment(lease('w2', 2, { givenMs: 5_999, trustedMs: 11_000 }), 0)
  assert.match(found[0] ?? '', /is run by w2 under token 2 and by w1 under token 1/)
})

test('a renewal of what another one has by now', () => {
  const { found, leases } = checker()
  const first = lease('w1', 1)
  leases.recordAssignment(first, 0)
  leases.recordAssignment(lease('w2', 2, { givenMs: 6_001, trustedMs: 11_000 }), 0)
  assert.deepEqual(found, [])
  leases.renewed(first, 9_000, 6_500)
  assert.match(found[0] ?? '', /is run by w1 under token 1 and by w2/)
})

test('a result that counts though the task was given on', () => {
  const { found, leases } = checker()
  const first = lease('w1', 1)
  leases.recordAssignment(first, 0)
  leases.recordAssignment(lease('w2', 2, { givenMs: 6_001, trustedMs: 11_000 }), 0)
  leases.recordAcceptedResult(first, 6_002)
  assert.match(found[0] ?? '', /a result under token 1 counts, and 2 was given/)
})

test('a late success may count only when no later attempt runs', () => {
  const { found, leases } = checker()
  const first = lease('w1', 1)
  leases.recordAssignment(first, 0)
  leases.recordAssignment(lease('w2', 2, { givenMs: 6_001, trustedMs: 11_000 }), 0)
  leases.recordAcceptedResult(first, 6_002, 11_000)
  assert.equal(found.join(), '')
  leases.recordAcceptedResult(first, 6_002, 10_999)
  assert.match(found.join(), /a result under token 1 counts, and 2 was given/)
})

test('a task that is given early, or taken away before its time, or lost', () => {
  const { found, leases } = checker()
  const only = lease('w1', 1)
  leases.recordAssignment(only, 1_001)
  leases.lost(only, 5_999, true)
  leases.judge(key, undefined)
  assert.match(found.join('\n'), /1 ms early\n.*1 ms before its time\n.*is lost/)
  assert.equal(buildResult(key, 1), 'default/a by 1')
})
