// Tests forced recovery after the loss of a majority. A failure means that the surviving replica
// loses entries that are only in its log, reuses fencing tokens, or does not start.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { type RaftGroupId, type LogIndex, memberId, type NodeId, type Term } from '#base/brand'
import { createPrng } from '#base/prng'
import { append, DrivenReplica, nextCommands } from '#engine/testing/driven-replica'
import {
  soloRaftGroup as group,
  soloMembership,
  FrozenClock,
} from '#engine/testing/solo-raft-group'
import { temporaryDirectory, temporaryStore } from '#engine/testing/solo-shard'
import type { Entry } from '#raft/core'
import type { RaftGroupWrite, LogStore } from '#raft/host/ports'
import { openWal, type StateStore } from '#storage'
import { MemberRecords, createMembership } from '../membership/member-record.ts'
import { restoreRaftGroup } from '../membership/restore-raft-group.ts'
import { forceRecovery, recoveryRaise } from './force-recovery.ts'
import {
  readPendingReports,
  type RecoveryOrder,
  readRecoveryOrder,
  storeOrder,
} from './recovery-order.ts'

const self = 1 as NodeId
const lost = [{ node: 2, incarnation: 22 }]

/** Creates a replica whose log extends beyond both its flushed state and its commit index. */
async function survivor(t: TestContext) {
  const store = await temporaryStore(t)
  const directory = temporaryDirectory(t)
  const clock = new FrozenClock()
  const [prng, entries]: [ReturnType<typeof createPrng>, Entry[]] = [createPrng(7), []]
  const leader = await DrivenReplica.open(await temporaryStore(t), clock)
  for (let round = 0; round < 40; round += 1) {
    append(entries, nextCommands(prng, leader))
    await leader.follow(entries)
  }
  const follower = await DrivenReplica.open(store, clock)
  await follower.follow(entries, 25)
  await follower.replica.flush()
  const log = await openWal({ directory })
  const hardState = { term: 3 as Term, vote: 2 as NodeId, commit: 30 as LogIndex }
  await log.write([{ group, entries, hardState }])
  await log.close()
  await new MemberRecords(store).begin(group, 0, soloMembership)
  return { store, directory, clock, entries, stateHash: leader.stateHash.split(' ')[1] }
}

const orderOf = (more: Partial<RecoveryOrder> = {}): RecoveryOrder => ({
  keep: [{ group, number: 1 }],
  leave: [],
  lost,
  ...more,
})

/** Runs the recovery as a starting node does, and simulates a crash after `writesLeft` writes. */
async function start(
  { store, directory, clock }: Awaited<ReturnType<typeof survivor>>,
  writesLeft = Number.POSITIVE_INFINITY,
): Promise<void> {
  const order = readRecoveryOrder(store)
  if (order === undefined) return
  let left = writesLeft
  const mortal =
    <T>(write: (given: T) => Promise<void>) =>
    (given: T): Promise<void> => {
      left -= 1
      return left < 0 ? Promise.reject(new Error('the power is gone')) : write(given)
    }
  const log = await openWal({ directory })
  const write = { value: mortal<Parameters<StateStore['write']>[0]>((batch) => store.write(batch)) }
  const environment = {
    store: Object.create(store, { write }) as StateStore,
    // Private fields are not found through a prototype.
    log: {
      ...methodsOf(log),
      write: mortal<readonly RaftGroupWrite[]>((round) => log.write(round)),
    },
  }
  try {
    await forceRecovery({ self, clock, ...environment }, order)
  } finally {
    await log.close()
  }
}

function methodsOf(log: LogStore): LogStore {
  return {
    recovered: () => log.recovered(),
    damagedRaftGroups: () => log.damagedRaftGroups(),
    write: (round) => log.write(round),
    release: (...given) => log.release(...given),
    close: () => log.close(),
  }
}

test('RECOVERY-3: everything in the log counts, and indexes and terms go on far above it', async (t) => {
  const left = await survivor(t)
  const { store, directory, entries, stateHash } = left
  await storeOrder(store, orderOf())
  await start(left)
  assert.equal(readRecoveryOrder(store), undefined)
  assert.deepEqual(readPendingReports(store), [
    { type: 'RecoverGroup', group, node: self, number: 1, lost },
  ])
  const membership = createMembership([memberId(self, 1)])
  const record = new MemberRecords(store).find(group)
  assert.partialDeepStrictEqual(record, { number: 1, state: 'live', bootstrap: membership })
  const log = await openWal({ directory })
  t.after(() => log.close())
  const again = await DrivenReplica.open(store, left.clock)
  assert.equal(again.stateHash, `${entries.length + recoveryRaise}: ${stateHash}`)
  const { shard, membership: stored } = again.replica.durable
  const restored = await restoreRaftGroup({
    group,
    recovered: log.recovered().find((each) => each.group === group),
    durable: {
      index: shard.appliedIndex as LogIndex,
      term: shard.appliedTerm as Term,
      membership: stored as typeof membership,
    },
    bootstrap: membership,
    write: (writes) => log.write(writes),
    store,
  })
  assert.equal(restored.hardState.term, 3 + recoveryRaise)
  assert.equal(restored.applied, entries.length + recoveryRaise)
  assert.deepEqual(restored.membership, membership)
})

test('RECOVERY-4: a crash at any write, and the next start does the rest', async (t) => {
  for (let writes = 0; ; writes += 1) {
    const left = await survivor(t)
    const { store, stateHash } = left
    await storeOrder(store, orderOf())
    const isDone = await start(left, writes).then(
      () => true,
      () => false,
    )
    await start(left)
    assert.equal(readRecoveryOrder(store), undefined)
    const again = await DrivenReplica.open(store, left.clock)
    assert.equal(again.stateHash.split(' ')[1], stateHash, `after ${writes} writes`)
    assert.ok(again.replica.appliedIndex >= recoveryRaise)
    if (isDone) return assert.ok(writes >= 4, 'some writes were seen')
  }
})

test('what goes on elsewhere is lost here, and what nobody has begins empty', async (t) => {
  const left = await survivor(t)
  const { store } = left
  const other = 2 as RaftGroupId
  const keep = [{ group: other, number: 3, emptyAfter: 900 }]
  await storeOrder(store, orderOf({ keep, leave: [group] }))
  await start(left)
  const records = new MemberRecords(store)
  assert.partialDeepStrictEqual(records.find(group), { number: 0, state: 'lost' })
  assert.partialDeepStrictEqual(records.find(other), { number: 3, state: 'live' })
  const log = await openWal({ directory: left.directory })
  t.after(() => log.close())
  const begun = log.recovered().find((each) => each.group === other)
  assert.equal(begun?.snapshot.index, 900 + recoveryRaise)
})
