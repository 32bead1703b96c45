// Tests which faults justify repeating a successful attempt. A failure means that the checkers
// excuse a repeated success that no fault explains.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AttemptRecord } from '#machine'
import { deriveExecutorFaults, type FaultSpan } from './executor-faults.ts'
import type { Arrival } from '#test-cluster/sim/receivers'
import { checkRepeats } from '#test-cluster/sim/checkers/repeats'

/** Node 1 gets a success at second 10, and node 2 repeats it at second 30. */
function isExcused(...faults: FaultSpan[]): boolean {
  const success = { key: 'default/a', attempt: 1, token: 5, node: 1, sentMs: 10_000 } as Arrival
  const repeat = { ...success, attempt: 2, token: 9, node: 2, sentMs: 30_000 }
  const attempts = [{ token: 5, outcome: 'LEASE_EXPIRED' } as AttemptRecord]
  const violations: string[] = []
  checkRepeats(
    {
      successes: [success],
      arrivals: [success, repeat],
      recordOf: () => ({ state: 'COMPLETED', endedAtMs: 0, attempts }),
      faults: deriveExecutorFaults(faults, [1, 2, 3]),
      sessionTtlMs: 4_000,
      saw: () => {},
    },
    (what) => violations.push(what),
  )
  return violations.length === 0
}

function fault(
  type: FaultSpan['type'],
  nodes: number[],
  fromMs = 10_001,
  untilMs = 29_000,
): FaultSpan {
  return { type, nodes, fromMs, untilMs }
}

test('only the death of the executor, between the two attempts, excuses a repeat', () => {
  assert.ok(isExcused(fault('kill', [1])))
  assert.ok(!isExcused())
  assert.ok(!isExcused(fault('kill', [2])))
  assert.ok(!isExcused(fault('kill', [1], 8_000, 9_000)))
  assert.ok(!isExcused(fault('kill', [1], 31_000, 32_000)))
})

test('a cut excuses a repeat if it is long and the majority goes on', () => {
  for (const type of ['stop', 'isolate'] as const) {
    assert.ok(isExcused(fault(type, [1])))
    assert.ok(!isExcused(fault(type, [2])))
    assert.ok(!isExcused(fault(type, [1], 10_001, 10_900)))
    assert.ok(!isExcused(fault(type, [1]), fault('kill', [2])))
  }
})

test('a stall of all nodes, a stalled disk and a lost majority excuse nothing', () => {
  assert.ok(!isExcused(fault('stop', [1, 2, 3])))
  assert.ok(!isExcused(fault('stalledDisk', [1])))
  assert.ok(!isExcused(fault('stalledDisk', [1, 2, 3])))
  assert.ok(!isExcused(fault('kill', [2, 3])))
  assert.ok(!isExcused(fault('stop', [2, 3])))
})
