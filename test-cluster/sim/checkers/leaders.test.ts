// Tests the simulation's check that a healthy majority elects a leader in time. A failure means
// that a shard without a leader is noticed only when all faults are over.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LeaderChecker } from './leaders.ts'

const pair = 'members 1, 2'

function play(looks: readonly (readonly [number, boolean, readonly string[]])[]): string[] {
  const found: string[] = []
  const checker = new LeaderChecker(1_000, (what) => found.push(what))
  for (const [nowMs, isLed, quorums] of looks) checker.look(1, nowMs, { isLed, quorums })
  return found
}

test('a majority that is well has a leader in time', () => {
  const looks = [0, 500, 1_000, 1_500].map((ms) => [ms, false, [pair]] as const)
  assert.deepEqual(play(looks.slice(0, 3)), [])
  assert.match(play(looks)[0] ?? '', /group 1 has no leader for 1500 ms, though members 1, 2/)
  assert.deepEqual(play([...looks.slice(0, 3), [1_400, true, [pair]], [2_000, false, [pair]]]), [])
})

test('one that was not there all the time has as long again', () => {
  assert.deepEqual(
    play([
      [0, false, [pair]],
      [900, false, []],
      [1_000, false, [pair]],
      [1_900, false, [pair, 'members 2, 3']],
    ]),
    [],
  )
})
