// Tests the record of which Raft member a replica is. A failure means that a replica that lost its
// votes or entries could return under its old identity (NODE-3, NODE-4).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RaftGroupId, NodeId } from '#base/brand'
import { temporaryStore } from '#engine/testing/solo-shard'
import { type MemberRecord, MemberRecords, createMembership, planMember } from './member-record.ts'

const raftGroup = 3 as RaftGroupId
const members = createMembership([3, 1, 2] as NodeId[])

function record(state: 'live' | 'lost', number: number): MemberRecord {
  return { state, number, reason: '', bootstrap: undefined }
}

test('the member plan follows from the record and the wanted number', () => {
  const plan = (known: MemberRecord | undefined, wanted: number, more = {}): string => {
    const given = { isMetadataCurrent: true, wasReadmitted: false, ...more }
    const { type, ...rest } = planMember({ record: known, wanted, ...given })
    return `${type} ${JSON.stringify(rest)}`
  }
  const rows: [string, string][] = [
    [plan(undefined, 0), 'begin {"number":0,"afresh":false}'],
    [plan(undefined, 2, { wasReadmitted: true }), 'begin {"number":2,"afresh":true}'],
    [plan(undefined, 0, { isMetadataCurrent: false }), 'wait {}'],
    [plan(record('live', 1), 1), 'goOn {"number":1}'],
    [plan(record('live', 1), 0), 'goOn {"number":1}'],
    // The metadata group knows a newer member, perhaps because a copy of this disk has run as that
    // member.
    [plan(record('live', 1), 2), 'lost {"number":2}'],
    [plan(record('lost', 1), 0), 'lost {"number":1}'],
    [plan(record('lost', 1), 1), 'lost {"number":1}'],
    [plan(record('lost', 1), 2), 'begin {"number":2,"afresh":true}'],
  ]
  for (const [found, expected] of rows) assert.equal(found, expected)
})

test('records are node metadata: begun, lost, and begun again', async (t) => {
  const store = await temporaryStore(t)
  const records = new MemberRecords(store)
  assert.equal(records.find(raftGroup), undefined)
  await records.begin(raftGroup, 0, members)
  assert.deepEqual(new MemberRecords(store).find(raftGroup), {
    number: 0,
    state: 'live',
    reason: '',
    bootstrap: members,
  })
  await records.markLost([{ group: raftGroup, number: 0, reason: 'rot' }])
  assert.deepEqual(records.find(raftGroup), {
    number: 0,
    state: 'lost',
    reason: 'rot',
    bootstrap: undefined,
  })
  await records.begin(raftGroup, 1, createMembership([]))
  assert.deepEqual(records.find(raftGroup)?.bootstrap, createMembership([]))
})
