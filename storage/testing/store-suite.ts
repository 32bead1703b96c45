// The conformance suite of LogStore: the behaviour that the Raft host relies on.
// store-suite.test.ts runs it against each implementation.

import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { raftGroupId, logIndex, nodeId, term } from '#base/brand'
import { createPrng } from '#base/prng'
import type { Entry, HardState, SnapshotMeta } from '#raft/core'
import type { RaftGroupWrite, LogStore } from '#raft/host/ports'
import { LogModel } from './memory-store.ts'
import { describeRaftGroups, Workload } from './store-workload.ts'

/** Storage that keeps a log from one `open` to the next. */
export interface SuiteDisk {
  open(): Promise<LogStore>
  dispose(): Promise<void>
}

const group = raftGroupId(1)
const entry = (index: number, at: number, text = `${index}`): Entry => ({
  index: logIndex(index),
  term: term(at),
  kind: 'command',
  payload: new Uint8Array(Buffer.from(text)),
})
const hard = (at: number, vote: number, commit: number): HardState => ({
  term: term(at),
  vote: vote === 0 ? 0 : nodeId(vote),
  commit: logIndex(commit),
})
const snap = (index: number, at: number): SnapshotMeta => ({
  index: logIndex(index),
  term: term(at),
  membership: {
    voters: [nodeId(1), nodeId(2), nodeId(3)],
    votersOutgoing: [nodeId(3), nodeId(5)],
    learners: [nodeId(4)],
    learnersNext: [nodeId(5)],
    autoLeave: true,
  },
})

export function storeSuite(name: string, createDisk: () => Promise<SuiteDisk>): void {
  const withDisk = async (run: (disk: SuiteDisk) => Promise<void>): Promise<void> => {
    const disk = await createDisk()
    try {
      await run(disk)
    } finally {
      await disk.dispose()
    }
  }
  const reopenAndDescribe = async (disk: SuiteDisk): Promise<string> => {
    const store = await disk.open()
    const text = describeRaftGroups(store.recovered())
    await store.close()
    return text
  }
  /** Writes the rounds one after the other and returns what a restart finds. */
  const writeAndReopen = async (
    disk: SuiteDisk,
    rounds: readonly RaftGroupWrite[][],
  ): Promise<string> => {
    const store = await disk.open()
    for (const round of rounds) await store.write(round)
    await store.close()
    return reopenAndDescribe(disk)
  }
  const assertRefused = async (rounds: readonly RaftGroupWrite[][], why: RegExp): Promise<void> => {
    await withDisk(async (disk) => {
      const store = await disk.open()
      const [last, ...before] = rounds.toReversed()
      for (const round of before.toReversed()) await store.write(round)
      await assert.rejects(async () => store.write(last as RaftGroupWrite[]), why)
      await store.close()
    })
  }

  describe(`log store: ${name}`, () => {
    // A new node must start, and must not find a log that nobody wrote.
    it('is empty at first', () =>
      withDisk(async (disk) => assert.equal(await reopenAndDescribe(disk), '')))

    // Acknowledged entries, votes and memberships must survive a restart unchanged.
    it('gives back every field of what was written', () =>
      withDisk(async (disk) => {
        const entries: Entry[] = [
          entry(8, 3),
          { ...entry(9, 3), kind: 'empty', payload: new Uint8Array(0) },
          { ...entry(10, 4), kind: 'membership' },
        ]
        const write = { group, snapshot: snap(7, 2), entries, hardState: hard(4, 2, 9) }
        const text = await writeAndReopen(disk, [[write]])
        assert.equal(text, describeRaftGroups([{ ...write, snapshot: write.snapshot }]))
      }))

    // Entries of a deposed leader must not survive beside those that replaced them.
    it('replaces everything from the first given entry on', () =>
      withDisk(async (disk) => {
        const text = await writeAndReopen(disk, [
          [{ group, entries: [entry(1, 1), entry(2, 1), entry(3, 1), entry(4, 1)] }],
          [{ group, entries: [entry(3, 2, 'new')] }],
        ])
        const lines = text.split('\n').slice(1)
        const hex = (text: string): string => Buffer.from(text).toString('hex')
        assert.deepEqual(lines, [
          `  1@1 command ${hex('1')}`,
          `  2@1 command ${hex('2')}`,
          `  3@2 command ${hex('new')}`,
        ])
      }))

    it('drops every entry when a snapshot is installed', () =>
      withDisk(async (disk) => {
        const text = await writeAndReopen(disk, [
          [{ group, entries: [entry(1, 1), entry(2, 1)] }],
          [{ group, snapshot: snap(2, 1), entries: [entry(3, 2)] }],
        ])
        const kept = { group, hardState: hard(0, 0, 0), snapshot: snap(2, 1) }
        assert.equal(text, describeRaftGroups([{ ...kept, entries: [entry(3, 2)] }]))
      }))

    // Otherwise the log would grow for ever, or drop entries that the state store does not hold.
    it('drops released entries with the next write, and no others', () =>
      withDisk(async (disk) => {
        const store = await disk.open()
        await store.write([{ group, entries: [entry(1, 1), entry(2, 1), entry(3, 1)] }])
        store.release(group, snap(2, 1))
        store.release(group, snap(1, 1))
        await store.write([{ group: raftGroupId(9), entries: [], hardState: hard(1, 1, 0) }])
        await store.close()
        const lines = (await reopenAndDescribe(disk)).split('\n')
        assert.match(lines[0] as string, /snapshot 2@1/)
        assert.equal(lines[1], '  3@1 command 33')
        assert.equal(lines.length, 3)
      }))

    // A replica that starts afresh must not find the term and the entries of its predecessor.
    it('forgets an erased group, and what follows in the same write is its beginning', () =>
      withDisk(async (disk) => {
        const other = { group: raftGroupId(9), entries: [entry(1, 1)], hardState: hard(2, 1, 0) }
        const old = { group, entries: [entry(1, 7), entry(2, 7)], hardState: hard(7, 2, 2) }
        const store = await disk.open()
        await store.write([old, other])
        store.release(group, snap(1, 7))
        const fresh = { group, erase: true as const, entries: [], hardState: hard(1, 0, 0) }
        await store.write([fresh])
        await store.close()
        const zero = { index: logIndex(0), term: term(0), membership: snap(0, 0).membership }
        const none = { voters: [], votersOutgoing: [], learners: [], learnersNext: [] }
        const snapshot = { ...zero, membership: { ...none, autoLeave: false } }
        const wanted = [
          { ...fresh, snapshot },
          { ...other, snapshot },
        ]
        assert.equal(await reopenAndDescribe(disk), describeRaftGroups(wanted))
      }))
    it('holds nothing of a group that was erased', () =>
      withDisk(async (disk) => {
        const old = { group, entries: [entry(1, 7)], hardState: hard(7, 2, 1) }
        const text = await writeAndReopen(disk, [[old], [{ group, erase: true, entries: [] }]])
        assert.equal(text, '')
      }))

    // Releasing an index that is not in the log yet would leave a gap.
    it('keeps a release beyond the last entry for later', () =>
      withDisk(async (disk) => {
        const store = await disk.open()
        await store.write([{ group, entries: [entry(1, 1)] }])
        store.release(group, snap(2, 1))
        await store.write([{ group, entries: [entry(2, 1)] }])
        await store.write([{ group, entries: [entry(3, 1)] }])
        await store.close()
        const lines = (await reopenAndDescribe(disk)).split('\n')
        assert.match(lines[0] as string, /snapshot 2@1/)
        assert.equal(lines.length, 2)
      }))

    // The host must restore its replicas in the same order in every run.
    it('returns groups in ascending order, once', () =>
      withDisk(async (disk) => {
        const ids = [40, 3, 0, 11, 100_000]
        const round = ids.map((id) => ({ group: raftGroupId(id), entries: [entry(1, 1)] }))
        const first = await disk.open()
        await first.write(round)
        await first.close()
        const store = await disk.open()
        const found = store.recovered().map((recovered) => recovered.group)
        assert.deepEqual(found, [0, 3, 11, 40, 100_000])
        assert.throws(() => store.recovered(), /once/)
        await store.close()
      }))

    // If two writes overlapped, one could be acknowledged before its bytes are on disk.
    it('refuses a second write while one is in flight (HOST-2)', () =>
      withDisk(async (disk) => {
        const store = await disk.open()
        const write = store.write([{ group, entries: [entry(1, 1)] }])
        assert.throws(() => {
          store.write([]).catch(() => {})
        }, /in flight/)
        await write
        await store.close()
      }))

    // A bug in the caller must stop the process before it destroys committed entries on disk.
    it('refuses a gap (PITFALL-19)', () =>
      assertRefused(
        [[{ group, entries: [entry(1, 1)] }], [{ group, entries: [entry(3, 1)] }]],
        /PITFALL-19/,
      ))
    it('refuses a gap within a run (PITFALL-19)', () =>
      assertRefused([[{ group, entries: [entry(1, 1), entry(3, 1)] }]], /PITFALL-19/))
    it('refuses to truncate what is committed (PITFALL-18)', () =>
      assertRefused(
        [
          [{ group, entries: [entry(1, 1), entry(2, 1)], hardState: hard(1, 0, 2) }],
          [{ group, entries: [entry(2, 2)] }],
        ],
        /PITFALL-18/,
      ))
    it('refuses a commit beyond the last entry (RAFT-3)', () =>
      assertRefused([[{ group, entries: [entry(1, 1)], hardState: hard(1, 0, 2) }]], /RAFT-3/))
    it('refuses a second vote in a term, and an earlier term (RAFT-1, RAFT-2)', async () => {
      await assertRefused(
        [
          [{ group, entries: [], hardState: hard(2, 1, 0) }],
          [{ group, entries: [], hardState: hard(2, 3, 0) }],
        ],
        /RAFT-2/,
      )
      await assertRefused(
        [
          [{ group, entries: [], hardState: hard(2, 1, 0) }],
          [{ group, entries: [], hardState: hard(1, 1, 0) }],
        ],
        /RAFT-1/,
      )
    })
    it('refuses to write below a snapshot (PITFALL-19)', () =>
      assertRefused(
        [[{ group, snapshot: snap(5, 1), entries: [] }], [{ group, entries: [entry(5, 1)] }]],
        /PITFALL-19/,
      ))

    // The sizes are around the buffer sizes, and the limit up to which payloads are copied.
    it('keeps payloads of all sizes', () =>
      withDisk(async (disk) => {
        const sizes = [0, 1, 511, 512, 513, 32_767, 32_768, 32_769, 200_000, 1_500_000]
        const entries = sizes.map((size, i) => ({
          ...entry(i + 1, 1),
          payload: new Uint8Array(size).fill(i + 1),
        }))
        const text = await writeAndReopen(disk, [[{ group, entries }]])
        const none = {
          voters: [],
          votersOutgoing: [],
          learners: [],
          learnersNext: [],
          autoLeave: false,
        }
        const snapshot = { index: logIndex(0), term: term(0), membership: none }
        const wanted = describeRaftGroups([{ group, hardState: hard(0, 0, 0), snapshot, entries }])
        assert.ok(text === wanted)
      }))

    // The history is a random sequence of appends, truncations, snapshots, releases and restarts.
    it('agrees with the model after any history', () =>
      withDisk(async (disk) => {
        const prng = createPrng(20_260)
        const workload = new Workload(prng, { groupCount: 5, payloadBytesMax: 300 })
        const model = new LogModel()
        for (let life = 0; life < 8; life += 1) {
          const store = await disk.open()
          assert.equal(describeRaftGroups(store.recovered()), describeRaftGroups(model.recovered()))
          for (let i = 0; i < 25; i += 1) {
            const { releases, round } = workload.next()
            for (const { group, snapshot } of releases) {
              store.release(group, snapshot)
              model.release(group, snapshot)
            }
            await store.write(round)
            model.write(round)
          }
          await store.close()
          model.carryOutReleases()
        }
      }))
  })
}
