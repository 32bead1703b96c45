// Tests the finding about a single server. A failure means that it reports a problem for ever, or
// none although nothing would survive its loss.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listPlacementFindings } from './machine-rule.ts'

function judge(hosts: string[], scheduled: boolean[]): string | undefined {
  const nodes = hosts.map((host, at) => ({ id: at + 1, zone: 'a', host, peer: `${host}:1` }))
  const topology = { nodes, replicationFactor: 3, shards: 0, placement: [] }
  const reports = new Map(scheduled.map((isScheduled, at) => [at + 1, { backup: { isScheduled } }]))
  return listPlacementFindings(topology as never, reports as never)[0]?.severity
}

test('HEALTH-3: one machine is no problem if any of its nodes schedules backups', () => {
  assert.equal(judge(['x', 'x'], [true, false]), undefined)
  assert.equal(judge(['x', 'x'], [false, true]), undefined)
  assert.equal(judge(['x', 'x'], [false, false]), 'WARNING')
  assert.equal(judge(['x', 'y'], [true, true]), 'WARNING')
})

test('a joining node that has no topology yet finds nothing', () => {
  const topology = { nodes: [], replicationFactor: 0, shards: 0, placement: [] }
  const reports = new Map([[2, { backup: { isScheduled: true } }]])
  assert.deepEqual(listPlacementFindings(topology as never, reports as never), [])
})

test('the advice on a shared host name renames a node of another zone', () => {
  const nodes = ['a', 'a', 'b'].map((zone, at) => ({ id: at + 1, zone, host: 'x' }))
  const topology = { nodes, replicationFactor: 3, shards: 0, placement: [] }
  const findings = listPlacementFindings(topology as never, new Map())
  assert.match(findings.at(-1)?.message ?? '', /nodes 1, 2, 3 share .*node update 3 --host/)
})
