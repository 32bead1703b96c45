// Tests failover by killing every leader in turn. A failure means that the loss of one machine
// loses tasks, repeats them needlessly or stops the clock.
// Run: quick

import test from 'node:test'
import { killEveryLeader } from './leader-kills.ts'

test('every leader is killed in turn: all delivered, only what died repeats', (t) =>
  killEveryLeader(t, { taskCount: 1_000, perSecond: 80, shardCount: 3, slowAnswerMs: 1_000 }))
