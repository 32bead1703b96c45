// Tests late and repeated polls. A failure means that a peer sends a request twice, or after the
// lease that it is sending for may have expired.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Attempt, Executor } from '#engine/delivery/attempt'
import { mayBeSent } from '#engine/delivery/lease-deadline'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { RelayDesk } from './relay-desk.ts'

for (const [delayMs, isTrusted] of [
  [999, true],
  [1_000, false],
] as const) {
  test(`a poll that arrives twice after ${delayMs} ms keeps its deadline`, () => {
    const clock = new FrozenClock()
    const starts: boolean[] = []
    const start: Executor['start'] = (attempt) => {
      starts.push(mayBeSent(attempt, clock.monotonicMs()))
      return { cut: () => {} }
    }
    const desk = new RelayDesk({
      clock,
      sessionId: 1,
      local: { start },
      hasRoom: () => true,
      onEnd: () => {},
    })
    const { ticket = '', nowMs } = desk.open()
    const poll = { ticket, attempt: {} as Attempt, sendByMs: nowMs + 1_000 }
    clock.pass(delayMs)
    void desk.poll(poll)
    void desk.poll(poll)
    assert.deepEqual(starts, [isTrusted])
  })
}
