// Transfers snapshots between replicas. The leader takes a point-in-time image (a cut) and streams
// it separately from the Raft messages. The follower stores it beside its live state (stages it). A
// transfer resumes after a broken connection.
//   HOST-9. A stream resumes only with the same cut, sent by the same leader in the same term. Its
//       name holds the Raft group, sender, term, log position and cut number. A stream with a new
//       name starts from zero.

import type { NodeId } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import type { PeerMessage } from '#raft/core'
import { CatchUp } from './catch-up.ts'
import type { RaftGroup } from './raft-group.ts'
import type {
  SnapshotAnswer,
  SnapshotCut,
  SnapshotHead,
  SnapshotRoute,
  SnapshotStream,
  Transport,
} from './ports.ts'

/** The number of snapshots that one node may send at a time. */
export const snapshotsSentMax = 2
/** The limit on queued snapshots. A further one is reported as failed, and is requested again. */
export const snapshotsWaitingMax = 1_024
/** Delay between a broken connection and the query for the follower's progress. */
export const snapshotResumeMs = 500
/**
 * A transfer is abandoned after this many attempts in a row without progress. That leaves the
 * follower enough time to restart.
 */
export const fruitlessResumesMax = 20

interface Job {
  readonly group: RaftGroup
  readonly peer: NodeId
}

interface MoverOptions {
  readonly transport: Transport
  readonly clock: Clock
  readonly wake: (group: RaftGroup) => void
  readonly onFatal: (error: unknown) => void
}

/** Breaks a stream off. If it merely ended, the receiver could take it for complete. */
class SnapshotOutdated extends Error {}

export class SnapshotMover {
  private readonly options: MoverOptions
  private readonly waiting: Job[] = []
  private activeCount = 0
  private cutCount = 0
  private stopped = false
  sentCount = 0
  receivedCount = 0
  resumedCount = 0

  constructor(options: MoverOptions) {
    this.options = options
  }

  stop(): void {
    this.stopped = true
  }

  /** Queues the transfer of a snapshot to `peer`. */
  send(group: RaftGroup, peer: NodeId): void {
    if (this.waiting.some((job) => job.group === group && job.peer === peer)) return
    if (this.waiting.length >= snapshotsWaitingMax) {
      this.options.clock.soon(() => this.reportEnded({ group, peer }, false))
      return
    }
    this.waiting.push({ group, peer })
    this.startQueued()
  }

  private startQueued(): void {
    while (this.activeCount < snapshotsSentMax) {
      const job = this.waiting.shift()
      if (job === undefined) return
      this.activeCount += 1
      this.stream(job)
        .catch((error: unknown) => {
          this.options.onFatal(error)
          return false
        })
        .then((delivered) => {
          this.activeCount -= 1
          if (delivered) this.sentCount += 1
          this.reportEnded(job, delivered)
          this.startQueued()
        })
        .catch(this.options.onFatal)
    }
  }

  private reportEnded({ group, peer }: Job, delivered: boolean): void {
    group.core.step({ type: 'SnapshotEnded', peer, delivered })
    this.options.wake(group)
  }

  private async stream({ group, peer }: Job): Promise<boolean> {
    const { core, machine, self } = group
    if (core.role !== 'leader') return false
    const { term } = core
    const cut = await machine.cutSnapshot()
    if (cut === undefined) return false
    const catchUp = new CatchUp(cut, group.nowMs())
    try {
      core.step({ type: 'SnapshotStarted', peer, index: cut.meta.index })
      group.catchingUp.set(peer, catchUp)
      this.cutCount += 1
      const { index, term: at } = cut.meta
      const name = `${group.id}/${self}/${term}/${index}/${at}/${this.cutCount}`
      const route = { group: group.id, from: self, to: peer }
      const isLeading = (): boolean => !this.stopped && core.role === 'leader' && core.term === term
      // If a burst has pushed the next entries out of the log, the follower needs a newer snapshot
      // anyway. Sending and installing the rest of this one would only delay that.
      const isUseful = (): boolean => isLeading() && group.hasEntriesAfter(index)
      const read = async function* (first: number): AsyncGenerator<Uint8Array> {
        let position = first
        for await (const chunk of cut.chunks(first)) {
          if (!isUseful()) throw new SnapshotOutdated()
          catchUp.noteSent(position, chunk.length)
          position += 1
          yield chunk
        }
      }
      return await this.deliver(route, read, { meta: cut.meta, term, name }, isUseful)
    } catch (error) {
      if (error instanceof SnapshotOutdated) return false
      throw error
    } finally {
      catchUp.noteStreamEnded(group.nowMs())
      await cut.close()
    }
  }

  /** Sends until the peer has every chunk, or the transfer stops making progress. */
  private async deliver(
    route: SnapshotRoute,
    read: SnapshotCut['chunks'],
    head: SnapshotHead,
    isUseful: () => boolean,
  ): Promise<boolean> {
    let reached = 0
    let first: number | undefined = 0
    for (let fruitless = 0; fruitless < fruitlessResumesMax && isUseful();) {
      // Send nothing while the progress is unknown: starting over would discard the staged chunks.
      if (first !== undefined) {
        const stream = { ...head, first, chunks: read(first) }
        const answer = await this.options.transport.sendSnapshot(route, stream)
        if (answer?.staged === true) return true
        // The snapshot was refused or damaged. The core will ask for another one.
        if (answer?.chunks === 0) return false
      }
      await pause(this.options.clock, snapshotResumeMs)
      if (!isUseful()) return false
      first = await this.options.transport.askSnapshot(route, head)
      fruitless = (first ?? 0) > reached ? 0 : fruitless + 1
      if ((first ?? 0) > 0) this.resumedCount += 1
      reached = first ?? reached
    }
    return false
  }

  /** Returns the number of chunks staged here, or undefined during another transfer. */
  countStagedChunks(
    group: RaftGroup | undefined,
    route: SnapshotRoute,
    { name }: SnapshotHead,
  ): number | undefined {
    if (group === undefined) return 0
    if (isBusy(group)) return undefined
    return route.to === group.self ? group.machine.stagedChunks(name) : 0
  }

  /** Stages a snapshot and offers it to the core. Returns undefined during another transfer. */
  async receive(
    group: RaftGroup | undefined,
    route: SnapshotRoute,
    stream: SnapshotStream,
  ): Promise<SnapshotAnswer | undefined> {
    const refused = { staged: false, chunks: 0 }
    if (group === undefined) return refused
    // The snapshot is addressed to an earlier or a future replica on this node.
    if (route.to !== group.self) return refused
    // A deposed leader's chunks must not overwrite those of its successor.
    if (stream.term < group.core.term) return refused
    if (isBusy(group)) return undefined
    if (stream.meta.index <= group.core.applied) return { staged: true, chunks: 0 }
    group.staging = true
    try {
      const answer = await group.machine.stageSnapshot({
        ...stream,
        chunks: readUntilDeposed(group, stream),
      })
      if (!answer.staged) return answer
      const message: PeerMessage = {
        type: 'InstallSnapshot',
        from: route.from,
        to: route.to,
        term: stream.term,
        snapshot: stream.meta,
      }
      group.receive(message)
      group.hasStagedSnapshot = true
      this.receivedCount += 1
      this.options.wake(group)
      return answer
    } finally {
      group.staging = false
    }
  }
}

/** A staged snapshot must not be overwritten before it is installed. */
function isBusy(group: RaftGroup): boolean {
  return group.staging || group.hasStagedSnapshot || group.installing
}

/**
 * Yields the stream's chunks, and throws once its sender is deposed, so that the next leader does
 * not have to wait for the stream to end.
 */
async function* readUntilDeposed(group: RaftGroup, { term, chunks }: SnapshotStream) {
  for await (const chunk of chunks) {
    if (group.core.term > term) throw new Error('the sender of the snapshot is deposed')
    yield chunk
  }
}
