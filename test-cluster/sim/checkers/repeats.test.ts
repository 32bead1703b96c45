// Tests the checker of repeated work. A failure means that the simulation and the chaos tests pass
// although a worker's success was repeated.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AttemptRecord } from '#machine'
import { checkWorkerSuccess, type ExecutorFaults, type WorkerSuccess } from './repeats.ts'

interface Changes {
  readonly success?: Partial<WorkerSuccess>
  readonly attempt?: Partial<AttemptRecord>
  readonly faults?: Partial<ExecutorFaults>
}

/** By default, a worker reports at once to a healthy node, and its success is only recorded. */
function check(changes: Changes): string {
  const { attempt = { lateSuccessAtMs: 1 } } = changes
  const attempts = [{ token: 1, outcome: 'LEASE_EXPIRED', ...attempt } as AttemptRecord]
  const tries = [{ node: 1, sentMs: 0, isLost: false }]
  const healthy = { hasDied: () => false, measureCutOffMs: () => 0, listLostCalls: () => [] }
  const found: string[] = []
  checkWorkerSuccess(
    { key: 'default/a', token: 1, trustedMs: 5_000, tries, answeredMs: 9_000, ...changes.success },
    {
      recordOf: () => ({ state: 'COMPLETED', endedAtMs: 0, attempts }),
      faults: { ...healthy, ...changes.faults },
      saw: () => {},
    },
    (what) => found.push(what),
  )
  return found.join()
}

test('a success that was reported in time must count, however long the answer takes', () => {
  assert.match(check({}), /was repeated/)
  assert.equal(check({ attempt: { outcome: 'SUCCEEDED' } }), '')
})

test('a repeat is excused if failed tries have used up the lease', () => {
  assert.equal(check({ faults: { hasDied: () => true } }), '')
  assert.equal(check({ faults: { measureCutOffMs: () => 50 } }), '')
  const retryAt = (sentMs: number): string => {
    const lost = { node: 1, sentMs: 0, isLost: true }
    return check({ success: { tries: [lost, { node: 2, sentMs, isLost: false }] } })
  }
  assert.equal(retryAt(5_000), '')
  assert.match(retryAt(100), /was repeated/)
})

test('a late success may be repeated, but must be recorded', () => {
  assert.equal(check({ success: { trustedMs: 0 } }), '')
  assert.match(check({ success: { trustedMs: 0 }, attempt: {} }), /was not recorded/)
})
