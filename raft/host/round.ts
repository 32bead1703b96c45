// The main loop of the Raft host. One iteration, a round, does the following for all Raft groups
// that have work. It feeds them their queued inputs, sends their appends, and starts one write with
// one fsync for all of them. During the write it applies committed entries. After the write it
// sends the votes and acknowledgements. A "turn" is one turn of the event loop.
//   HOST-1. No message that promises durability is sent before its write has returned.
//   HOST-2. One write is in flight; the rounds that run meanwhile share the next one.

import { assert } from '#base/assert'
import { type Clock, nextTurn } from '#base/clock'
import type { EntryId, PeerMessage, RaftOutput } from '#raft/core'
import { Applier } from './applier.ts'
import type { RaftGroup } from './raft-group.ts'
import type { Outgoing } from './outgoing.ts'
import type { RaftGroupWrite, LogStore } from './ports.ts'
import type { SnapshotMover } from './snapshots.ts'

/** Consecutive rounds before the host yields to the event loop. */
const roundsPerTurnMax = 4
/**
 * A callback of `beforeRound` may queue others, as when a leader's pass plans an entry and its
 * proposer then sends it. This many generations run in one turn, and later ones in the next.
 */
const callbackGenerationsMax = 2
/** The time budget of one turn. The remaining Raft groups wait for the next. */
const turnMsMax = 5

interface AwaitingWrite {
  readonly group: RaftGroup
  readonly mark: EntryId | undefined
  readonly messages: readonly PeerMessage[]
}

/** A write that is not the outcome of a round. It creates or resets a Raft group. */
interface DirectWrite {
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

export interface RoundOptions {
  readonly clock: Clock
  readonly log: LogStore
  readonly outgoing: Outgoing
  readonly snapshots: SnapshotMover
  readonly onFatal: (error: unknown) => void
}

export class RoundRunner {
  private readonly clock: Clock
  private readonly log: LogStore
  private readonly outgoing: Outgoing
  private readonly snapshots: SnapshotMover
  private readonly onFatal: (error: unknown) => void

  readonly applier: Applier
  private readonly dirty = new Set<RaftGroup>()
  private before: (() => void)[] = []
  private scheduled = false
  private stopped = false
  private writing: Promise<void> | undefined
  private writes: RaftGroupWrite[] = []
  private promised: AwaitingWrite[] = []
  private direct: DirectWrite[] = []
  roundCount = 0
  writeCount = 0

  constructor(options: RoundOptions) {
    this.clock = options.clock
    this.log = options.log
    this.outgoing = options.outgoing
    this.snapshots = options.snapshots
    this.onFatal = options.onFatal
    this.applier = new Applier(options.clock, (group) => {
      if (group.core.hasOutput()) this.dirty.add(group)
    })
  }

  /** The host calls this after it has ticked all Raft groups. */
  tick(): void {
    this.applier.tick()
    this.flushSoon()
  }

  /** Schedules a Raft group for the next round. */
  wake(group: RaftGroup): void {
    this.dirty.add(group)
    this.flushSoon()
  }

  /** Schedules a turn, which runs any pending rounds and flushes outgoing messages. */
  flushSoon(): void {
    if (this.scheduled || this.stopped) return
    this.scheduled = true
    this.clock.soon(this.turn)
  }

  /**
   * Calls `act` just before the next rounds, so that its proposals join them. Scheduled
   * separately, they would wait one turn longer.
   */
  beforeRound(act: () => void): void {
    if (this.stopped) {
      this.clock.soon(act)
      return
    }
    this.before.push(act)
    this.flushSoon()
  }

  private readonly turn = (): void => {
    for (let i = 0; i < callbackGenerationsMax && this.before.length > 0; i += 1) {
      const { before } = this
      this.before = []
      for (const act of before) act()
    }
    this.scheduled = false
    this.guard(() => {
      const untilMs = this.clock.monotonicMs() + turnMsMax
      if (this.dirty.size === 0) {
        this.outgoing.flush()
        this.applier.applyAwaited(untilMs)
      }
      for (let i = 0; i < roundsPerTurnMax && this.dirty.size > 0; i += 1) {
        this.runRound(untilMs)
        if (this.clock.monotonicMs() >= untilMs) break
      }
      this.applier.applyDue()
    })
    // A callback may have queued another one, which runs even if the host has stopped.
    const hasMore = this.before.length > 0 || (this.hasWork && !this.stopped)
    if (hasMore && !this.scheduled) {
      this.scheduled = true
      this.clock.soon(this.turn)
    }
  }

  private get hasWork(): boolean {
    return this.dirty.size > 0 || this.applier.hasWork
  }

  /**
   * Runs `action`, and stops the node if it throws. After a failed assertion or disk operation the
   * state cannot be trusted.
   */
  guard(action: () => void): void {
    if (this.stopped) return
    try {
      action()
    } catch (error) {
      this.stopped = true
      this.onFatal(error)
    }
  }

  private fail(error: unknown): void {
    if (this.stopped) return
    this.stopped = true
    this.onFatal(error)
  }

  private runRound(untilMs: number): void {
    this.roundCount += 1
    // Raft groups that wake meanwhile join the end of the set and wait for the next round. Those
    // for which the time does not suffice stay ahead of them.
    let leftCount = this.dirty.size
    for (const group of this.dirty) {
      this.dirty.delete(group)
      if (!group.installing && !group.isClosed) this.step(group)
      leftCount -= 1
      if (leftCount === 0 || this.clock.monotonicMs() >= untilMs) break
    }
    this.outgoing.flush()
    this.startWrite()
    this.applier.applyAwaited(untilMs)
  }

  private step(group: RaftGroup): void {
    group.stepInputs()
    while (group.core.hasOutput() && !group.installing) {
      this.handleOutput(group, group.core.takeOutput())
    }
    group.hasStagedSnapshot = false
    if (!group.applyQueue.isEmpty) this.applier.add(group)
  }

  private handleOutput(group: RaftGroup, output: RaftOutput): void {
    for (const message of output.sendNow) this.outgoing.send(group, message)
    if (output.snapshot !== undefined) {
      this.install(group, output)
      return
    }
    this.queueWrite(group, output)
    for (const entry of output.committed) group.applyQueue.push(entry)
    group.noteReads(output)
    for (const peer of output.snapshotsNeeded) this.snapshots.send(group, peer)
    if (output.leadership !== undefined) group.onLeadership(output.leadership)
  }

  private queueWrite(group: RaftGroup, output: RaftOutput): void {
    const { hardState, entries, sendAfterPersist, persistMark } = output
    const persists = hardState !== undefined || entries.length > 0
    if (persists) {
      this.writes.push({ group: group.id, entries, hardState })
      group.noteAppended(entries)
    }
    if (!persists && group.writesInFlight === 0) {
      // Everything these messages rely on is on disk already.
      for (const message of sendAfterPersist) {
        this.outgoing.send(group, message)
      }
      if (persistMark !== undefined) group.core.persisted(persistMark)
      return
    }
    group.writesInFlight += 1
    this.promised.push({ group, mark: persistMark, messages: sendAfterPersist })
  }

  /** Queues a write from outside a round (HOST-2). A failure stops the node. */
  write(writes: readonly RaftGroupWrite[]): Promise<void> {
    if (this.stopped) return Promise.reject(new Error('the log is not written any more'))
    return new Promise((resolve, reject) => {
      this.writes.push(...writes)
      this.direct.push({ resolve, reject })
      this.startWrite()
    })
  }

  private startWrite(): void {
    if (this.writing !== undefined || this.stopped) return
    if (this.promised.length === 0 && this.direct.length === 0) return
    const { writes, promised, direct } = this
    this.writes = []
    this.promised = []
    this.direct = []
    this.writeCount += 1
    this.writing = this.log.write(writes).then(
      () => {
        this.guard(() => this.finishWrite(promised))
        for (const { resolve } of direct) resolve()
      },
      (error: unknown) => {
        this.fail(error)
        for (const { reject } of direct) reject(error)
      },
    )
  }

  private finishWrite(promised: readonly AwaitingWrite[]): void {
    this.writing = undefined
    for (const { group, mark, messages } of promised) {
      group.writesInFlight -= 1
      assert(group.writesInFlight >= 0, 'a write is acknowledged once')
      if (group.isClosed) continue
      if (mark !== undefined) group.core.persisted(mark)
      for (const message of messages) this.outgoing.send(group, message)
      this.dirty.add(group)
    }
    // Run the next round now instead of in a later turn, because a commit waits for it.
    this.runRound(this.clock.monotonicMs() + turnMsMax)
    if (this.hasWork && !this.scheduled) {
      this.scheduled = true
      this.clock.soon(this.turn)
    }
  }

  /**
   * Installs a received snapshot, first in the state machine and then in the log. A crash between
   * the two is detected at the next start, because the state is then ahead of the log.
   */
  private install(group: RaftGroup, output: RaftOutput): void {
    const snapshot = output.snapshot
    assert(snapshot !== undefined, 'called with a snapshot')
    assert(output.committed.length === 0, 'nothing is applied together with a snapshot')
    group.installing = true
    group.clearApplyQueue()
    const finish = (): void => {
      group.installing = false
      group.core.appliedTo(snapshot.index)
      group.pendingReads.releaseUpTo(snapshot.index)
      group.pendingProposals.overtakenBySnapshot(snapshot.index)
      this.writes.push({
        group: group.id,
        snapshot,
        entries: output.entries,
        hardState: output.hardState,
      })
      group.noteReplaced()
      group.noteAppended(output.entries)
      group.writesInFlight += 1
      this.promised.push({ group, mark: output.persistMark, messages: output.sendAfterPersist })
      if (output.leadership !== undefined) group.onLeadership(output.leadership)
      this.wake(group)
      this.startWrite()
    }
    this.installInMachine(group, output).then(
      () => this.guard(finish),
      (error: unknown) => this.fail(error),
    )
  }

  private async installInMachine(group: RaftGroup, output: RaftOutput): Promise<void> {
    // Wait for this replica's writes in flight, which belong to the log that the snapshot replaces.
    // Other Raft groups continue to write meanwhile.
    while (group.writesInFlight > 0) {
      // After a failed write or a stop, the count never drops and `writing` stays settled. Waiting
      // for it again would hold the event loop, so that the node could not even exit.
      if (this.stopped) return
      await (this.writing ?? nextTurn(this.clock))
    }
    if (output.snapshot !== undefined) await group.machine.installSnapshot(output.snapshot)
  }

  async stop(): Promise<void> {
    this.stopped = true
    await this.writing
  }
}
