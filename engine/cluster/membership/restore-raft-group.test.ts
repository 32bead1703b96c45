// Tests the startup check of a replica's log against its state. A failure means that a replica that
// lost entries or votes starts and undoes acknowledged writes, or that an intact one does not start
// (NODE-1).

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { LogIndex, Term } from '#base/brand'
import { installName } from '#engine/shard/shard-snapshot'
import {
  soloRaftGroup as group,
  soloMembership as membership,
  soloNode,
} from '#engine/testing/solo-raft-group'
import { temporaryStore } from '#engine/testing/solo-shard'
import type { Entry, HardState, RestoredState } from '#raft/core'
import type { RaftGroupWrite, RecoveredRaftGroup } from '#raft/host/ports'
import { keys, type StateStore } from '#storage'
import { restoreRaftGroup } from './restore-raft-group.ts'

const index = (value: number): LogIndex => value as LogIndex
const term = (value: number): Term => value as Term
const hardState: HardState = { term: term(3), vote: soloNode, commit: index(7) }
/** The state store has applied the log up to entry 7 of term 2. */
const durable = { index: index(7), term: term(2), membership }

/** Builds a log that starts after `from` and has entries with these terms. */
function logOf(from: number, terms: readonly number[]): RecoveredRaftGroup {
  const entries = terms.map((of, i): Entry => {
    const payload = new Uint8Array(0)
    return { index: index(from + i + 1), term: term(of), kind: 'command', payload }
  })
  const snapshot = { index: index(from), term: term(from === 0 ? 0 : 1), membership }
  return { group, hardState, snapshot, entries }
}

interface Restored {
  readonly state: RestoredState
  /** What was written to the log meanwhile. */
  readonly written: readonly RaftGroupWrite[]
}

async function restored(store: StateStore, recovered?: RecoveredRaftGroup): Promise<Restored> {
  const written: RaftGroupWrite[] = []
  const write = async (writes: readonly RaftGroupWrite[]): Promise<void> => {
    written.push(...writes)
  }
  const bootstrap = membership
  const state = await restoreRaftGroup({ group, recovered, durable, bootstrap, write, store })
  return { state, written }
}

async function storeWithInstall(t: TestContext, at: number): Promise<StateStore> {
  const store = await temporaryStore(t)
  const batch = store.batch()
  batch.put(keys.nodeMetadataKey(installName(group)), Buffer.from(String(at)))
  await store.write(batch)
  return store
}

test('a log that holds the last entry of the state goes on from there', async (t) => {
  const store = await temporaryStore(t)
  for (const recovered of [
    logOf(0, [1, 1, 1, 2, 2, 2, 2]),
    logOf(0, [1, 1, 1, 1, 1, 1, 2, 3, 3]),
    logOf(5, [2, 2, 3]),
  ]) {
    const { state, written } = await restored(store, recovered)
    assert.equal(state.applied, 7)
    assert.deepEqual(state.hardState, hardState)
    assert.deepEqual(state.entries, recovered.entries)
    assert.deepEqual(written, [])
  }
})

test('a log that lacks what the state has applied was lost in part', async (t) => {
  const store = await temporaryStore(t)
  const lost = { name: 'DataLossError', message: /a part of the log was lost/ }
  await assert.rejects(restored(store, logOf(0, [])), lost, 'all of it')
  await assert.rejects(restored(store, logOf(0, [1, 1, 1, 2, 2, 2])), lost, 'the last entry')
  await assert.rejects(restored(store, logOf(0, [1, 1, 1, 2, 2, 2, 3])), lost, 'another entry')
  // A snapshot that was installed much earlier does not explain the missing entries.
  const older = await storeWithInstall(t, 5)
  await assert.rejects(restored(older, logOf(5, [2])), lost)
})

test('a group of which the log knows nothing was lost', async (t) => {
  const store = await temporaryStore(t)
  const lost = { name: 'DataLossError', message: /log of Raft group 1 is missing/ }
  await assert.rejects(restored(store), lost)
  await assert.rejects(restored(await storeWithInstall(t, 7)), lost)
})

test('a state that ends before the log begins was lost', async (t) => {
  const store = await temporaryStore(t)
  const lost = { name: 'DataLossError', message: /state was lost/ }
  await assert.rejects(restored(store, logOf(8, [2, 2])), lost)
})

test('a snapshot installed just before a crash is recorded in the log', async (t) => {
  const store = await storeWithInstall(t, 7)
  for (const recovered of [logOf(0, [1, 1]), logOf(0, [1, 1, 1, 1, 1, 1, 1, 1])]) {
    const { state, written } = await restored(store, recovered)
    assert.deepEqual(written, [{ group, snapshot: durable, entries: [] }])
    assert.equal(state.applied, 7)
    assert.deepEqual(state.hardState, hardState, 'its promises stand')
    assert.deepEqual([state.snapshot, state.entries], [durable, []])
  }
})
