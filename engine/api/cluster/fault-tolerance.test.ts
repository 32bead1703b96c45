// A failure means that the cluster claims to survive a loss that would stop it, or recommends a
// command that does not help.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assessFaultTolerance } from './fault-tolerance.ts'

/** Each character of `zones` and `machines` is a node, and each word of `groups` lists voters. */
const cases = [
  { zones: 'a', groups: '1', factor: 1, may: [0, 0], advice: /3 machines.*join.*replicas 3/ },
  { zones: 'abc', groups: '123 1', factor: 1, may: [0, 0], advice: /, run ".* replicas 3"/ },
  { zones: 'abc', groups: '123 12', may: [0, 0], advice: /one machine, run ".* rebalance"/ },
  { zones: 'abc', groups: '123', may: [1, 1], advice: /5 machines.*join.*replicas 5/ },
  { zones: 'abc', groups: '123', down: 2, may: [0, 0], advice: /^start node 2$/ },
  { zones: 'aab', groups: '123', may: [1, 0], advice: /--zone/ },
  { zones: 'aab', machines: 'xxy', groups: '123', may: [0, 0], advice: /3 machines.*join"$/ },
  { zones: 'abcab', groups: '12345 123 345', may: [1, 1], advice: /, run ".* replicas 5"/ },
  { zones: 'abcaa', groups: '12345 123', may: [1, 0], advice: /replicas 5/ },
  { zones: 'abcab', groups: '12345', factor: 5, may: [2, 1], advice: /^$/ },
  { zones: 'abcde', groups: '12345', factor: 5, may: [2, 2], advice: /^$/ },
  { zones: 'abcab', groups: '12345', factor: 5, down: 3, may: [1, 0], advice: /node 3/ },
]

for (const { may, advice, ...scene } of cases) {
  test(`${JSON.stringify(scene)} survives ${may[0]} machines or ${may[1]} zones`, () => {
    const { zones, machines = 'vwxyz', groups, factor = 3, down = 0 } = scene
    const members = Array.from(zones, (zone, at) => ({
      id: at + 1,
      zone,
      machine: machines.charAt(at),
      isAlive: at + 1 !== down,
    }))
    const voters = groups
      .split(' ')
      .map((ids) => Array.from(ids, Number).map((nodeId) => ({ nodeId, counts: nodeId !== down })))
    const found = assessFaultTolerance({ members, voters, replicationFactor: factor })
    assert.deepEqual([found.machineCount, found.zoneCount], may)
    assert.match(found.advice, advice)
  })
}
