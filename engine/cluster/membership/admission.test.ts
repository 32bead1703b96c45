// Tests incarnations, the ids by which peers recognise a node's data directory. A failure means
// that a node that lost its disk could vote again and undo acknowledged writes (NODE-2).

import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { test, type TestContext } from 'node:test'
import type { RaftGroupId, NodeId } from '#base/brand'
import { systemClock as clock } from '#base/clock'
import { temporaryStore } from '#engine/testing/solo-shard'
import { DiskFailure, type StateStore } from '#storage'
import type { AdmissionOutcome } from '../metadata/topology.ts'
import { awaitAdmission, PeerIncarnations } from './admission.ts'
import { MemberRecords } from './member-record.ts'
import { getOrCreateIncarnation, readmittedAt, readValue } from './node-identity.ts'
import { DataLossError } from './restore-raft-group.ts'

const node = (id: number): NodeId => id as NodeId

const neverFails = (error: unknown): void => {
  throw error
}

test('a directory has one incarnation, for good; two have two', async (t) => {
  const [one, other] = [await temporaryStore(t), await temporaryStore(t)]
  const drawn = await getOrCreateIncarnation(one, randomInt)
  assert.equal(await getOrCreateIncarnation(one, randomInt), drawn)
  assert.notEqual(await getOrCreateIncarnation(other, randomInt), drawn)
})

test('a peer is remembered at its first word, and nobody else in its place', async (t) => {
  const store = await temporaryStore(t)
  const first = new PeerIncarnations(store, neverFails)
  // If two incarnations arrive at once, one is recorded and the other is rejected.
  const answers = await Promise.all([first.admit(node(2), 11), first.admit(node(2), 12)])
  assert.deepEqual(
    answers.map((answer) => answer === undefined),
    [true, false],
  )
  assert.match(answers[1] ?? '', /node 2 is known with another data directory/)
  // The record is on disk, so it survives a restart.
  const later = new PeerIncarnations(store, neverFails)
  assert.match((await later.admit(node(2), 12)) ?? '', /other data/)
  assert.equal(await later.admit(node(2), 11), undefined)
  assert.equal(await later.admit(node(3), 12), undefined)
})

test('a peer that can not be remembered ends the node: others would wait for ever', async (t) => {
  const failure = new DiskFailure('DISK_FULL', 'for the test')
  const store = await temporaryStore(t)
  const failing = Object.create(store, { write: { value: () => Promise.reject(failure) } })
  const told: unknown[] = []
  const peers = new PeerIncarnations(failing as StateStore, (error) => told.push(error))
  await assert.rejects(peers.admit(node(2), 11), failure)
  assert.deepEqual(told, [failure])
})

test('a new node takes part only after every peer has met it; an old one at once', async (t) => {
  const store = await temporaryStore(t)
  const asked: number[] = []
  let silentFor = 3
  const introduce = async (peer: NodeId): Promise<'known' | undefined> => {
    asked.push(peer)
    if (peer === node(3) && silentFor > 0) {
      silentFor -= 1
      return undefined
    }
    return 'known'
  }
  const options = {
    clock,
    store,
    records: new MemberRecords(store),
    self: node(1),
    peers: [node(2), node(3)],
    introduce,
    readmit: undefined,
    say: () => {},
  }
  await awaitAdmission(options)
  assert.deepEqual(asked, [2, 3, 3, 3, 3], 'who answered is asked once, the others until they do')
  asked.length = 0
  await awaitAdmission(options)
  assert.deepEqual(asked, [2, 3], 'it was admitted before: only whether it is wanted is asked')
})

test('a caller tells a node that it has lost its data, if no listed peer is left (NODE-9)', async (t) => {
  const store = await temporaryStore(t)
  const callers: NodeId[] = []
  await awaitAdmission({
    clock,
    store,
    records: new MemberRecords(store),
    self: node(1),
    peers: [node(2)],
    callers: () => callers,
    async introduce(peer) {
      callers.splice(0, 1, node(4))
      return peer === node(4) ? { refusal: 'other data' } : undefined
    },
    readmit: async () => ({ admission: 'welcome', index: 7, numbers: [] }),
    say: () => {},
  })
  assert.equal(readmittedAt(store), 7)
})

interface Refused {
  readonly readmit?: (replaces: number) => Promise<AdmissionOutcome | undefined>
}

/**
 * Sets up a cluster in which node 3 remembers another incarnation of node 1, and node 2 does not.
 */
async function refused(t: TestContext, { readmit }: Refused) {
  const store = await temporaryStore(t)
  const said: string[] = []
  const introduce = async (peer: NodeId): Promise<'known' | { refusal: string }> =>
    peer === node(3) ? { refusal: 'other data' } : 'known'
  const records = new MemberRecords(store)
  const options = {
    clock,
    store,
    records,
    self: node(1),
    peers: [node(2), node(3)],
    introduce,
    readmit,
    say: (text: string) => said.push(text),
  }
  return { store, records, said, admitted: () => awaitAdmission(options) }
}

test('one peer that knows it otherwise is enough to keep it out', async (t) => {
  const { admitted } = await refused(t, {})
  for (let start = 0; start < 2; start += 1) {
    await assert.rejects(admitted(), (error: unknown) => {
      assert.ok(error instanceof DataLossError)
      assert.match(error.message, /^node 3 refuses node 1: other data\. .*no other node has its/)
      return true
    })
  }
})

test('an empty node waits for readmission and gives up its former members', async (t) => {
  const numbers = [
    { group: 0, number: 2 },
    { group: 7, number: 1 },
  ]
  const answers: (AdmissionOutcome | undefined)[] = [
    undefined,
    { admission: 'unknown', index: 3, numbers: [] },
    { admission: 'succeeds', index: 4, numbers: [], current: 99 },
    { admission: 'welcome', index: 40, numbers },
  ]
  let asked = 0
  const replaced: number[] = []
  const { store, records, said, admitted } = await refused(t, {
    readmit: async (replaces) => {
      replaced.push(replaces)
      return answers[asked++]
    },
  })
  assert.equal(readValue(store, 'admitted'), undefined)
  await admitted()
  assert.deepEqual(replaced, [0, 0, 0, 99], 'of whom it takes the place, when it was told')
  assert.match(said[0] ?? '', /node 3 refuses node 1: other data; requesting readmission/)
  assert.equal(readmittedAt(store), 40)
  for (const { group, number } of numbers) {
    const record = records.find(group as RaftGroupId)
    assert.equal(record?.state, 'lost')
    assert.equal(record.number, number - 1, 'what came before is lost, whoever it was')
  }
  await admitted()
  assert.equal(asked, 4, 'once for this data directory')
})

test('after a crash it asks again, though all peers know it by now', async (t) => {
  const numbers = [{ group: 7, number: 1 }]
  const crashed = await refused(t, {
    readmit: () => Promise.reject(new Error('the power is gone')),
  })
  await assert.rejects(crashed.admitted(), /the power is gone/)
  const { store, records } = crashed
  let asked = 0
  await awaitAdmission({
    clock,
    store,
    records,
    self: node(1),
    peers: [node(2), node(3)],
    introduce: async () => 'known',
    readmit: async () => {
      asked += 1
      return { admission: 'welcome', index: 41, numbers }
    },
    say: () => {},
  })
  assert.equal(asked, 1)
  assert.equal(records.find(7 as RaftGroupId)?.state, 'lost', 'it is nobody that it was')
})

test('a data directory that was replaced is told so, and does not start (TOPOLOGY-4)', async (t) => {
  const { admitted } = await refused(t, {
    readmit: async () => ({ admission: 'replaced', index: 5, numbers: [] }),
  })
  await assert.rejects(admitted(), /data directory of node 1 has been retired/)
})

test('an admitted incarnation overrides the stored one, also after a restart', async (t) => {
  const store = await temporaryStore(t)
  const peers = new PeerIncarnations(store, neverFails)
  assert.equal(await peers.admit(node(2), 11), undefined)
  const admissions = [{ node: 2, incarnation: 12, retired: [11] }]
  await peers.adopt(admissions, node(1))
  for (const memory of [peers, new PeerIncarnations(store, neverFails)]) {
    assert.match((await memory.admit(node(2), 11)) ?? '', /other data/)
    assert.equal(await memory.admit(node(2), 12), undefined)
  }
})
