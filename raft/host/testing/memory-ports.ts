// In-memory implementations of the Raft host's interfaces, for tests: a log whose writes can be
// held back, a network that can be partitioned, and a state machine that is a list of strings. The
// network also checks that no message is sent before the data that it reports is on disk (HOST-1).

import { assert } from '#base/assert'
import type { RaftGroupId, LogIndex, NodeId, Term } from '#base/brand'
import { systemClock } from '#base/clock'
import type { Entry, HardState, Membership, PeerMessage, SnapshotMeta } from '#raft/core'
import type { RaftGroupHandle } from '../handle.ts'
import type {
  RaftGroupMessage,
  RaftGroupWrite,
  LogStore,
  NodeBeat,
  RecoveredRaftGroup,
  SnapshotAnswer,
  SnapshotCut,
  SnapshotStream,
  StateMachine,
  Transport,
  TransportHandler,
} from '../ports.ts'

export const group1 = 1 as RaftGroupId
export const nodeIds: readonly NodeId[] = [1, 2, 3] as NodeId[]
export const membership: Membership = {
  voters: nodeIds,
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
}

/** Resolves after one turn of the event loop. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}

/** The timeout of `until`. It is long enough that only a test that is stuck reaches it. */
const waitMsMax = 20_000

/** Polls `holds` in each turn of the event loop until it is true. Throws after `waitMsMax`. */
export async function until(holds: () => boolean): Promise<void> {
  const givenUpMs = systemClock.monotonicMs() + waitMsMax
  while (!holds()) {
    if (systemClock.monotonicMs() > givenUpMs)
      throw new Error(`waited in vain: ${holds.toString()}`)
    await nextTurn()
  }
}

// -------------------------------------------------------------------------------------------- disk

/** The disk of one node, which outlives its host. It stores only Raft group 1. */
export class HeldLog implements LogStore {
  hardState: HardState = { term: 0 as Term, vote: 0, commit: 0 as LogIndex }
  snapshot: SnapshotMeta = { index: 0 as LogIndex, term: 0 as Term, membership }
  entries: readonly Entry[] = []
  writes = 0
  /** If this is set, writes reject with it. */
  failure: Error | undefined
  /** Returns how many turns of the event loop a write takes. */
  turns: () => number = () => 0
  private held: Promise<void> | undefined
  private letGo: () => void = () => {}
  private busy = false

  hold(): void {
    if (this.held !== undefined) return
    this.held = new Promise((resolve) => {
      this.letGo = resolve
    })
  }

  release(): void {
    this.letGo()
    this.held = undefined
  }

  damagedRaftGroups(): readonly [] {
    return []
  }

  recovered(): readonly RecoveredRaftGroup[] {
    const { hardState, snapshot, entries } = this
    return [{ group: group1, hardState, snapshot, entries }]
  }

  async write(round: readonly RaftGroupWrite[]): Promise<void> {
    assert(!this.busy, 'HOST-2: one write in flight')
    this.busy = true
    for (let turns = this.turns(); turns > 0; turns -= 1) await nextTurn()
    await this.held
    if (this.failure !== undefined) throw this.failure
    for (const write of round) this.applyWrite(write)
    this.writes += 1
    this.busy = false
  }

  private applyWrite({ snapshot, entries, hardState }: RaftGroupWrite): void {
    if (snapshot !== undefined) {
      this.snapshot = snapshot
      this.entries = []
    }
    const first = entries[0]
    if (first !== undefined) {
      assert(first.index > this.hardState.commit, 'what is committed stays')
      this.entries = [...this.entries.filter((entry) => entry.index < first.index), ...entries]
    }
    this.hardState = hardState ?? this.hardState
  }

  /** Drops the entries up to `meta.index`, as `LogStore.release` does. */
  releaseUpTo(meta: SnapshotMeta): void {
    if (meta.index <= this.snapshot.index) return
    this.entries = this.entries.filter((entry) => entry.index > meta.index)
    this.snapshot = meta
  }

  has(index: number, term: number): boolean {
    if (index <= this.snapshot.index) return true
    return this.entries.some((entry) => entry.index === index && entry.term === term)
  }

  get lastIndex(): number {
    return this.snapshot.index + this.entries.length
  }

  async close(): Promise<void> {}
}

/**
 * Adapts a `HeldLog` for the host. This is needed because `HeldLog.release` resumes held writes,
 * whereas `LogStore.release` drops entries.
 */
export function toLogStore(log: HeldLog): LogStore {
  return {
    recovered: () => log.recovered(),
    damagedRaftGroups: () => log.damagedRaftGroups(),
    write: (round) => log.write(round),
    release: (_group, meta) => log.releaseUpTo(meta),
    close: () => log.close(),
  }
}

/** Throws when a message promises what is not on its sender's disk (HOST-1, RAFT-1, RAFT-2). */
function assertDurable(message: PeerMessage, disk: HeldLog): void {
  const { hardState } = disk
  const detail = () => ({ message, hardState, lastIndex: disk.lastIndex })
  const isPreVote = 'preVote' in message && message.preVote
  if (isPreVote) return
  assert(message.term <= hardState.term, 'HOST-1: its term is on disk', detail)
  if (message.type === 'RequestVote') {
    // A later term in the same write may already have replaced the vote.
    const isVote = hardState.term > message.term || hardState.vote === message.from
    assert(isVote, 'HOST-1: its own vote is on disk', detail)
  }
  if (message.type === 'RequestVoteReply' && message.granted) {
    const isVote = hardState.term > message.term || hardState.vote === message.to
    assert(isVote, 'HOST-1: a granted vote is on disk', detail)
  }
  if (message.type === 'AppendEntriesReply' && message.accepted) {
    assert(message.index <= disk.lastIndex, 'HOST-1: acknowledged entries are on disk', detail)
  }
}

// ----------------------------------------------------------------------------------------- network

export class MemoryNetwork {
  readonly handlers = new Map<NodeId, TransportHandler>()
  readonly cutOff = new Set<NodeId>()
  /** The number of sent messages of each type. */
  readonly sentCounts = new Map<string, number>()
  beats = 0
  /** The number of snapshot chunks sent so far. The connection breaks at chunk `breaksAtChunk`. */
  chunksSent = 0
  breaksAtChunk = 0
  /** While this is true, snapshot chunks stay in flight. */
  holdsChunks = false
  readonly problems: unknown[] = []
  snapshotsRefused = 0

  countSent(type: PeerMessage['type']): number {
    return this.sentCounts.get(type) ?? 0
  }

  private async *carryChunks(from: NodeId, to: NodeId, { chunks }: SnapshotStream) {
    for await (const chunk of chunks) {
      this.chunksSent += 1
      if (this.chunksSent === this.breaksAtChunk || !this.connects(from, to)) {
        throw new Error('the connection broke')
      }
      while (this.holdsChunks) await nextTurn()
      yield chunk
    }
  }

  connects(from: NodeId, to: NodeId): boolean {
    return !this.cutOff.has(from) && !this.cutOff.has(to)
  }

  createTransport(self: NodeId, disk: HeldLog): Transport {
    let queued: { to: NodeId; message?: RaftGroupMessage; beat?: NodeBeat }[] = []
    const recordSend = (message: PeerMessage): void => {
      try {
        assertDurable(message, disk)
      } catch (error) {
        this.problems.push(error)
      }
      this.sentCounts.set(message.type, this.countSent(message.type) + 1)
    }
    return {
      start: (handler) => void this.handlers.set(self, handler),
      send: (to, group, message) => {
        recordSend(message)
        queued.push({ to, message: { group, message } })
      },
      sendBeat: (to, beat) => {
        for (const { message } of beat.messages) recordSend(message)
        this.beats += 1
        queued.push({ to, beat })
      },
      flush: () => {
        const leaving = queued
        queued = []
        setImmediate(() => {
          for (const { to, message, beat } of leaving) {
            const handler = this.connects(self, to) ? this.handlers.get(to) : undefined
            if (beat !== undefined) handler?.onBeat(self, beat)
            if (message !== undefined) handler?.onMessages(self, [message])
          }
        })
      },
      sendSnapshot: async (route, stream) => {
        const { to } = route
        const handler = this.handlers.get(to)
        if (handler === undefined || !this.connects(self, to)) return undefined
        return await handler.onSnapshot(route, {
          ...stream,
          chunks: this.carryChunks(self, to, stream),
        })
      },
      askSnapshot: async (route, head) => {
        const { to } = route
        if (!this.connects(self, to)) return undefined
        return this.handlers.get(to)?.onSnapshotAsked(route, head)
      },
      close: async () => {},
    }
  }
}

// ----------------------------------------------------------------------------------- state machine

export class ListMachine implements StateMachine {
  appliedIndex = 0 as LogIndex
  term = 0 as Term
  texts: string[] = []
  installs = 0
  /** While this is true the machine applies nothing, as if it had to load records. */
  stalled = false
  /** Chunks of a snapshot, as if they were on a disk. */
  private staged: { readonly name: string; readonly chunks: Uint8Array[] } | undefined
  private resume: () => void = () => {}
  private handle: RaftGroupHandle | undefined

  bind(handle: RaftGroupHandle): void {
    this.handle = handle
  }

  attach(resume: () => void): void {
    this.resume = resume
  }

  unstall(): void {
    this.stalled = false
    this.resume()
  }

  apply(entries: readonly Entry[], results: unknown[]): number {
    if (this.stalled) return 0
    for (const entry of entries) {
      assert(entry.index === this.appliedIndex + 1, 'entries come in order', () => entry.index)
      this.appliedIndex = entry.index
      if (entry.kind === 'command') this.texts.push(Buffer.from(entry.payload).toString())
      results.push(this.texts.length)
    }
    return entries.length
  }

  async cutSnapshot(): Promise<SnapshotCut> {
    await nextTurn()
    const meta = this.handle?.appliedMeta()
    assert(meta !== undefined, 'nothing is installed while a snapshot is cut')
    const pieces = this.texts.map((text) => Buffer.from(text))
    async function* chunks(from: number): AsyncGenerator<Uint8Array> {
      for (const piece of pieces.slice(from)) yield piece
      await nextTurn()
    }
    return { meta, chunks, close: async () => {} }
  }

  async stageSnapshot(stream: SnapshotStream): Promise<SnapshotAnswer> {
    const { name, first } = stream
    if (first === 0) this.staged = { name, chunks: [] }
    const { staged } = this
    assert(staged?.name === name, 'a stream goes on as the one it was (HOST-9)')
    assert(staged.chunks.length === first, 'behind its last chunk')
    try {
      for await (const chunk of stream.chunks) staged.chunks.push(chunk)
    } catch {
      return { staged: false, chunks: staged.chunks.length }
    }
    return { staged: true, chunks: staged.chunks.length }
  }

  stagedChunks(name: string): number {
    return this.staged?.name === name ? this.staged.chunks.length : 0
  }

  async installSnapshot(meta: SnapshotMeta): Promise<void> {
    await nextTurn()
    assert(this.handle?.appliedMeta() === undefined, 'nothing is flushed during an install')
    assert(this.staged !== undefined, 'the announced snapshot was staged')
    this.texts = this.staged.chunks.map((chunk) => Buffer.from(chunk).toString())
    this.appliedIndex = meta.index
    this.installs += 1
  }
}
