// Checks that every Raft message decodes to exactly what was sent. Consensus depends on this.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type RaftGroupId, type NodeId, nodeOf } from '#base/brand'
import { natural, record } from '#engine/shard/testing/random-values'
import * as fc from '#fast-check'
import { internalCodec } from '#proto'
import type { SnapshotMeta } from '#raft/core'
import { membership, message } from '../testing/random-messages.ts'
import {
  messageFromWire,
  messageToWire,
  snapshotFromWire,
  snapshotToWire,
  type WireMessage,
  type WireSnapshotMeta,
} from './raft-codec.ts'

interface WireFrame {
  readonly messages: WireMessage[]
}

const frames = internalCodec<WireFrame>('RaftFrame')
const snapshots = internalCodec<WireSnapshotMeta>('SnapshotMeta')
const raftGroup = 5 as RaftGroupId
const overTheWire = (messages: WireMessage[]): WireMessage[] =>
  frames.decode(frames.encode({ messages })).messages

test('every message is read as it was sent, through the bytes of a frame', async () => {
  const inFrames = message.filter(({ type }) => type !== 'InstallSnapshot')
  await fc.assert(
    fc.property(fc.array(inFrames, { maxLength: 5 }), (sent) => {
      const wire = overTheWire(sent.map((one) => messageToWire(raftGroup, one)))
      const read = wire.map((one, i) => {
        const { from, to } = sent[i] ?? { from: 0 as NodeId, to: 0 as NodeId }
        return messageFromWire(one, nodeOf(from), nodeOf(to))
      })
      assert.deepEqual(
        read,
        sent.map((one) => ({ group: raftGroup, message: one })),
      )
    }),
    { numRuns: 500 },
  )
})

test('a snapshot is announced by its stream: in a frame it is refused', async () => {
  const announced = await fc.sample(
    message.filter(({ type }) => type === 'InstallSnapshot'),
    { numRuns: 5 },
  )
  for (const one of announced) {
    const [wire] = overTheWire([messageToWire(raftGroup, one)])
    assert.ok(wire !== undefined)
    assert.throws(
      () => messageFromWire(wire, nodeOf(one.from), nodeOf(one.to)),
      /type 7 is unknown/,
    )
  }
})

test('a snapshot’s place and membership are read as they were sent', async () => {
  const metas = record({ index: natural, term: natural, membership }) as fc.Arbitrary<unknown>
  await fc.assert(
    fc.property(metas as fc.Arbitrary<SnapshotMeta>, (meta) => {
      const wire = snapshots.decode(snapshots.encode(snapshotToWire(meta)))
      assert.deepEqual(snapshotFromWire(wire), meta)
    }),
  )
})

test('what a newer build sends is refused by name', () => {
  const from = 1 as NodeId
  const to = 2 as NodeId
  const wire = { group: raftGroup, type: 42, term: 1 }
  assert.throws(() => messageFromWire(wire, from, to), /message type 42 is unknown/)
  const entries = [{ index: 1, term: 1, kind: 9, payload: new Uint8Array(0) }]
  const append = { group: raftGroup, type: 3, term: 1, entries }
  assert.throws(() => messageFromWire(append, from, to), /entry kind 9 is unknown/)
})

test("a follower's entry keeps neither its frame nor a pool of buffers alive", () => {
  const entry = { index: 1, term: 1, kind: 'command', payload: Buffer.from('small') }
  const append = { type: 'AppendEntries', from: 1, to: 2, term: 1, entries: [entry] } as never
  const [wire] = overTheWire([messageToWire(raftGroup, append)])
  const read = messageFromWire(wire as WireMessage, 1 as NodeId, 2 as NodeId).message
  assert.ok(read.type === 'AppendEntries')
  assert.ok((read.entries[0]?.payload.buffer.byteLength ?? Infinity) < 1_024)
})
