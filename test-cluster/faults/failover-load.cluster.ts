// Kills every leader in turn, like failover.cluster.ts, but with the default number of shards and a
// load that saturates two cores.
// Run: alone

import test from 'node:test'
import { killEveryLeader } from './leader-kills.ts'

test('every leader of sixteen shards is killed in turn, under 600 tasks a second', (t) =>
  killEveryLeader(t, { taskCount: 20_000, perSecond: 600, shardCount: 16, slowAnswerMs: 60 }))
