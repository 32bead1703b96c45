// Checks that the transport rejects removed nodes (NODE-5) and nodes of other clusters, including a
// cluster that was restored from this one's backup (BACKUP-5).

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { RaftGroupId, LogIndex, NodeId, Term } from '#base/brand'
import { systemClock } from '#base/clock'
import { freePorts } from '#engine/kernel/free-ports'
import type { RemovalTombstone } from '../membership/removal-tombstone.ts'
import { PeerTransport } from './peer-transport.ts'

interface Pair {
  readonly from: PeerTransport
  readonly to: PeerTransport
  readonly heard: string[]
  readonly called: string[]
  /** The tombstones that the first node received about itself. */
  readonly told: readonly RemovalTombstone[]
}

async function pair(
  t: TestContext,
  clusters: readonly [string, string],
  gone?: RemovalTombstone,
  isMember = () => false,
): Promise<Pair> {
  const ports = await freePorts(2)
  const heard: string[] = []
  const called: string[] = []
  const told: RemovalTombstone[] = []
  const made = clusters.map(
    (clusterId, i) =>
      new PeerTransport({
        self: (i + 1) as NodeId,
        clusterId,
        version: 'test',
        isMember,
        isDraining: () => false,
        backlogged: () => [],
        sessionId: i,
        incarnation: i,
        listen: `127.0.0.1:${ports[i]}`,
        peers: [{ node: (2 - i) as NodeId, address: `127.0.0.1:${ports[1 - i]}` }],
        clock: systemClock,
        onCall: async ({ kind }) => {
          called.push(kind)
          return { body: Buffer.from('answer') }
        },
        admit: async () => undefined,
        tombstoneFor: (peer, incarnation) => (peer === 1 && incarnation === 0 ? gone : undefined),
        onTombstone: (tombstone) => told.push(tombstone),
        onPong: () => {},
        warn: () => {},
      }),
  )
  const handler = {
    onMessages: (from: NodeId): void => void heard.push(`messages of ${from}`),
    onBeat: (): void => {},
    onUnreachable: (): void => {},
    onSnapshot: async () => {
      heard.push('snapshot')
      return { staged: true, chunks: 1 }
    },
    onSnapshotAsked: () => 0,
  }
  for (const transport of made) {
    await transport.listen()
    t.after(() => transport.close())
  }
  for (const transport of made) transport.start(handler)
  return { from: made[0] as PeerTransport, to: made[1] as PeerTransport, heard, called, told }
}

const call = { kind: 'write', shard: 1, body: Buffer.from(''), deadlineMs: 5_000, from: 1, hops: 1 }

async function sendEverything({ from }: Pair): Promise<{ call: string; snapshot: unknown }> {
  const term = 1 as Term
  const heartbeat = { type: 'TimeoutNow', from: 1 as NodeId, to: 2 as NodeId, term } as const
  const answer = await (from.call(2 as NodeId, call, 5_000) as Promise<unknown>).then(
    () => 'answered',
    (error: Error) => error.message,
  )
  // The stream is open by then, or was refused.
  from.send(2 as NodeId, 1 as RaftGroupId, heartbeat)
  from.flush()
  const membership = {
    voters: [1 as NodeId],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  }
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('x')
  }
  const snapshot = await from.sendSnapshot(
    { group: 1 as RaftGroupId, from: 1 as NodeId, to: 2 as NodeId },
    {
      meta: { index: 1 as LogIndex, term, membership },
      term,
      name: 's',
      first: 0,
      chunks: chunks(),
    },
  )
  return { call: answer, snapshot }
}

test('nodes of one cluster hear each other', async (t) => {
  const two = await pair(t, ['one', 'one'])
  const { call: answer, snapshot } = await sendEverything(two)
  assert.equal(answer, 'answered')
  assert.deepEqual(snapshot, { staged: true, chunks: 1 })
  assert.deepEqual(two.called, ['write'])
  assert.deepEqual([...two.heard].sort(), ['messages of 1', 'snapshot'])
})

test('a node of another cluster is refused by name, whatever it sends', async (t) => {
  const two = await pair(t, ['old', 'new & restored'])
  const { call: answer, snapshot } = await sendEverything(two)
  assert.match(answer, /this node belongs to cluster "new & restored", not "old"/)
  assert.equal(snapshot, undefined)
  assert.deepEqual([two.called, two.heard], [[], []])
})

test('NODE-5: a removed node receives its tombstone and all its traffic is refused', async (t) => {
  for (const tombstone of ['removed', 'replaced'] as const) {
    const two = await pair(t, ['one', 'one'], tombstone)
    const { call: answer, snapshot } = await sendEverything(two)
    assert.match(answer, new RegExp(`node 1 was ${tombstone}`))
    assert.equal(snapshot, undefined)
    assert.deepEqual([two.called, two.heard], [[], []])
    const hello = await two.from.introduce(2 as NodeId)
    assert.deepEqual(hello, { refusal: `node 1 was ${tombstone}`, tombstone })
    assert.ok(two.told.every((each) => each === tombstone) && two.told.length > 0)
  }
})

test('NODE-9: a node links to an unknown caller only if that is a member', async (t) => {
  let isMember = false
  const two = await pair(t, ['one', 'one'], undefined, () => isMember)
  two.to.setPeers([])
  assert.equal(await two.from.introduce(2 as NodeId), 'known')
  assert.equal(await two.to.introduce(1 as NodeId), undefined)
  isMember = true
  await two.from.introduce(2 as NodeId)
  assert.equal(await two.to.introduce(1 as NodeId), 'known')
})
