// Implements continuous backup. Every few seconds it copies newly applied Raft log entries to the
// archive at the backup location, as one segment file. Client writes never wait for it. Normally a
// Raft group's leader archives its entries, and a follower takes over if the leader makes no
// progress. Committed entries are the same on all replicas, so two writers only cause an overlap. A
// full backup and the gapless archive after it form a "chain".
//   ARCHIVE-4. Every replica keeps the log entries that are not archived yet, up to a size limit.
//   ARCHIVE-5. A gap after the last successful backup ends the chain. This is reported to the
//       backup scheduler, so that it can start a new backup.
//   ARCHIVE-13. A segment demands only the finalized feature level, and not that of its writer. The
//       version to which the cluster can be rolled back can therefore restore it.

import type { RaftGroupId, NodeId } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import type { RandomInt } from '#base/prng'
import type { BackupSchedule } from '#engine/catalog/backup-schedule'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { BackupConfig } from '#engine/kernel/backup-config'
import type { ShardArchive } from '#engine/dispatch/pass/archive-wait'
import type { StateHashRing } from '#engine/shard/state-hash-ring'
import type { Entry } from '#raft/core'
import type { RaftGroupHandle } from '#raft/host'
import type { StateStore } from '#storage'
import {
  ArchiveProgress,
  type ArchiveProgressReport,
  type ExchangeProgress,
} from './archive-progress.ts'
import type { RunWithEntries } from './archive-segment.ts'
import { ArchiveTarget } from './archive-target.ts'
import type { PartSummary } from './part-file.ts'
import type { OpenStore } from './open-store.ts'

export const archiveLimits = {
  roundMs: 4_000,
  /** The interval between rounds while an at-most-once task waits for the archive (ARCHIVE-11). */
  hurriedRoundMs: 400,
  /** A follower archives a Raft group itself if no other node has made progress for this long. */
  standInAfterMs: 6_000,
  /**
   * A leader that no longer has the next entry to archive waits this long for another replica to
   * write it. Then it skips ahead, which leaves a gap.
   */
  skipAfterMs: 20_000,
  /** The maximum size of a segment. It is small enough for a single request to S3. */
  segmentBytesMax: 12 << 20,
  /**
   * The maximum unarchived log of one Raft group. It is half of the size at which the group would
   * refuse writes (raft/host/raft-group.ts).
   */
  groupBytesMax: 64 << 20,
  /** The maximum unarchived log of all Raft groups on a node. */
  nodeBytesMax: 256 << 20,
} as const

const readTimeoutMs = 1_000
const boundEveryMs = 1_000
const warnEveryMs = 60_000
/** A stopping node waits this long at most for its last segment to be written. */
const stopGraceMs = 2_000
/** The memory that an entry takes in addition to its payload. */
const entryOverheadBytes = 64

export interface ArchivedReplica {
  readonly handle: RaftGroupHandle
  readonly stateHashes?: StateHashRing
}

export interface ArchiverOptions {
  readonly self: NodeId
  readonly clock: Clock
  readonly random: RandomInt
  readonly store: StateStore
  readonly config: () => BackupConfig
  readonly schedule: () => BackupSchedule | undefined
  /** Returns the level of the last finalized upgrade. No entry needs a higher one. */
  readonly finalizedLevel: () => number
  readonly replicas: () => readonly ArchivedReplica[]
  readonly peers: () => readonly NodeId[]
  readonly exchange: ExchangeProgress
  readonly openStore: OpenStore
  /** Overrides `archiveLimits.nodeBytesMax` in tests. */
  readonly nodeBytesMax?: number | undefined
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  readonly onFatal: (error: unknown) => void
}

export class Archiver {
  private readonly options: ArchiverOptions
  private readonly progress: ArchiveProgress
  private target = new ArchiveTarget()
  /** For each Raft group, the index up to which the log was released because of the size limit. */
  private readonly givenUp = new Map<number, number>()
  /** For each Raft group, when another node last reported progress. */
  private readonly peerProgressMs = new Map<number, number>()
  private latestRound = Promise.resolve()
  private hasAsked = false
  private failedMs = -Infinity
  private roundBegunMs = -Infinity
  private nextRoundMs = 0
  private nextWarningMs = 0

  constructor(options: ArchiverOptions) {
    this.options = options
    this.progress = new ArchiveProgress(options.store)
  }

  /** Returns the index after which a replica must keep its log for the archive (ARCHIVE-4). */
  readonly keptAfter = (raftGroup: RaftGroupId): number => {
    if (!this.options.config().continuous) return Infinity
    return Math.max(this.progress.savedIndexOf(raftGroup), this.givenUp.get(raftGroup) ?? 0)
  }

  ofRaftGroup(raftGroup: RaftGroupId): ShardArchive {
    return {
      isOn: () => this.options.config().continuous,
      requestUpTo: (index) => {
        if ((this.progress.spanOf(raftGroup)?.last ?? 0) >= index) return true
        const hurriedMs = this.roundBegunMs + archiveLimits.hurriedRoundMs
        this.nextRoundMs = Math.min(this.nextRoundMs, hurriedMs)
        return false
      },
    }
  }

  /** Merges a peer's archive progress into this node's, and returns the result. */
  mergePeerProgress(theirs: ArchiveProgressReport): ArchiveProgressReport {
    const nowMs = this.options.clock.monotonicMs()
    for (const raftGroup of this.progress.merge(theirs)) this.peerProgressMs.set(raftGroup, nowMs)
    return this.progress.report
  }

  /**
   * True if the last backup is unreadable or followed by a gap. Only a new backup then makes the
   * archive usable again (ARCHIVE-5).
   */
  get isChainEnded(): boolean {
    const { base } = this.target
    if (!this.options.config().continuous || base === undefined) return false
    if (base.id !== this.options.schedule()?.succeededId) return false
    return base.manifest?.parts.some((part) => this.hasGapAfter(part)) ?? true
  }

  /** The time before which a restore would have every acknowledged write, or 0 without a backup. */
  get completeMs(): number {
    const manifest = this.target.base?.manifest
    if (manifest === undefined) return 0
    // The spans say what was written. They do not show that files have been lost since (BACKUP-21).
    const lastBreak = this.options.schedule()?.lastBreak
    if (lastBreak?.backupId === manifest.backupId) return lastBreak.restorableMs
    const times = manifest.parts.map((part) =>
      this.hasGapAfter(part) ? 0 : (this.progress.spanOf(part.group)?.completeMs ?? 0),
    )
    return Math.max(manifest.createdMs, Math.min(...times))
  }

  private hasGapAfter({ group, index }: PartSummary): boolean {
    return (this.progress.spanOf(group)?.after ?? 0) > index
  }

  backgroundJobs(): BackgroundJob[] {
    const { clock, config, onFatal } = this.options
    return [
      { name: 'release archived log', everyMs: boundEveryMs, run: () => this.releaseLog() },
      {
        name: 'save the progress of the archive',
        everyMs: archiveLimits.roundMs,
        isEnabled: () => config().continuous,
        run: () => this.progress.save().catch(onFatal),
      },
      {
        name: 'write the archive',
        // There is no fixed interval, because a waiting task brings the next round forward.
        isEnabled: () => config().continuous && clock.monotonicMs() >= this.nextRoundMs,
        run: () => this.startRound(),
      },
    ]
  }

  private releaseLog(): void {
    if (this.options.config().continuous) this.enforceBound()
    // The log is normally released after a flush. A Raft group that is idle, or whose log is too
    // full to accept writes, never flushes.
    for (const { handle } of this.options.replicas()) handle.releaseLog()
  }

  private startRound(): Promise<void> {
    this.roundBegunMs = this.options.clock.monotonicMs()
    this.nextRoundMs = this.roundBegunMs + archiveLimits.roundMs
    this.latestRound = this.runRound({ isLast: false })
    return this.latestRound
  }

  /** Archives the remaining entries, so that a cluster that shuts down cleanly loses nothing. */
  async stop(): Promise<void> {
    if (!this.options.config().continuous) return
    const last = this.latestRound.then(() => this.runRound({ isLast: true }))
    await Promise.race([last, pause(this.options.clock, stopGraceMs)])
  }

  private enforceBound(): void {
    const { replicas, warn } = this.options
    if (this.measureOversizedLog() === undefined) return
    // First release entries that are already archived, and only kept until that progress is saved.
    for (const { handle } of replicas())
      this.stopKeepingUpTo(handle, this.progress.spanOf(handle.id)?.last)
    const bytes = this.measureOversizedLog()
    if (bytes === undefined) return
    for (const { handle } of replicas()) this.stopKeepingUpTo(handle, handle.appliedMeta()?.index)
    warn('the archive is too far behind: this node discards unarchived log entries', { bytes })
  }

  /** Returns the size of the log kept for the archive if it exceeds a limit, and else undefined. */
  private measureOversizedLog(): number | undefined {
    const { replicas, nodeBytesMax = archiveLimits.nodeBytesMax } = this.options
    const kept = replicas().map(({ handle }) =>
      sumEntryBytes(handle.appliedEntries(this.keptAfter(handle.id), Infinity)),
    )
    const bytes = kept.reduce((sum, one) => sum + one, 0)
    const fits = bytes <= nodeBytesMax && kept.every((one) => one <= archiveLimits.groupBytesMax)
    return fits ? undefined : bytes
  }

  private stopKeepingUpTo({ id }: RaftGroupHandle, index = 0): void {
    this.givenUp.set(id, Math.max(index, this.givenUp.get(id) ?? 0))
  }

  /**
   * Writes one segment and shares the progress with the peers. It logs errors and never rejects.
   */
  private async runRound({ isLast }: { readonly isLast: boolean }): Promise<void> {
    const { self, clock, random, config, schedule: scheduleNow, openStore, warn } = this.options
    const { location, encryptTo: recipients } = config()
    const schedule = scheduleNow()
    if (schedule === undefined || location === undefined) return
    const archive = `${location} ${schedule.scheduleId}`
    if (archive !== this.progress.report.archive) this.target = new ArchiveTarget()
    this.progress.switchTo(archive)
    try {
      if (!this.hasAsked) await this.exchange()
      const store = openStore(location)
      await this.target.loadBaseManifest(store, schedule.succeededId)
      const runs = await this.takeRuns({ isLast })
      if (runs.length === 0) return
      // Read the level after taking the entries, because one of them may finalize an upgrade.
      const content = { level: this.options.finalizedLevel(), cutMs: clock.wallMs(), runs }
      await this.target.write(store, { schedule, recipients, node: self, random, ...content })
      const spans = runs.map(
        ({ group, after, last, completeMs = 0 }) => [group, { after, last, completeMs }] as const,
      )
      this.progress.merge({ archive, spans })
      await this.exchange()
    } catch (error) {
      this.failedMs = clock.monotonicMs()
      // Do not warn until the first backup has ended, because its folder may not exist yet.
      if (schedule.endedId === '' || clock.monotonicMs() < this.nextWarningMs) return
      this.nextWarningMs = clock.monotonicMs() + warnEveryMs
      warn('the archive can not be written', { error: String(error) })
    }
  }

  private async exchange(): Promise<void> {
    const { peers, exchange } = this.options
    const answers = await Promise.all(peers().map((peer) => exchange(peer, this.progress.report)))
    for (const answer of answers) if (answer !== undefined) this.mergePeerProgress(answer)
    this.hasAsked = true
  }

  private async takeRuns({ isLast }: { readonly isLast: boolean }): Promise<RunWithEntries[]> {
    const { clock, replicas } = this.options
    const completeUntilMs = ({ handle }: ArchivedReplica): number =>
      this.progress.spanOf(handle.id)?.completeMs ?? 0
    // The Raft group that is furthest behind goes first, in case the segment gets full.
    const own = replicas()
      .filter(({ handle }) => this.shouldArchive(handle, isLast))
      .sort((a, b) => completeUntilMs(a) - completeUntilMs(b))
    const askedMs = clock.wallMs()
    const areCurrent = isLast ? [] : await Promise.all(own.map((one) => this.isCurrent(one.handle)))
    const runs: RunWithEntries[] = []
    let bytesLeft: number = archiveLimits.segmentBytesMax
    for (const [at, { handle, stateHashes }] of own.entries()) {
      const applied = handle.appliedMeta()?.index
      if (applied === undefined || bytesLeft <= 0) continue
      const entries = handle.appliedEntries(this.progress.spanOf(handle.id)?.last ?? 0, bytesLeft)
      const last = entries.at(-1)?.index ?? applied
      const completeMs = areCurrent[at] === true && last === applied ? askedMs : undefined
      if (entries.length === 0 && completeMs === undefined) continue
      bytesLeft = last === applied ? bytesLeft - sumEntryBytes(entries) : 0
      const found = stateHashes?.at(last)
      const stateHash = found && ([found.high, found.low] as const)
      runs.push({
        group: handle.id,
        after: last - entries.length,
        last,
        completeMs,
        digest: stateHash,
        entries,
      })
    }
    if (bytesLeft <= 0) this.nextRoundMs = 0
    return runs
  }

  private shouldArchive(handle: RaftGroupHandle, isLast: boolean): boolean {
    const nowMs = this.options.clock.monotonicMs()
    const quietMs = nowMs - (this.peerProgressMs.get(handle.id) ?? nowMs)
    if (!this.peerProgressMs.has(handle.id)) this.peerProgressMs.set(handle.id, nowMs)
    const span = this.progress.spanOf(handle.id)
    const lacksNext = span !== undefined && handle.firstIndex > span.last + 1
    // A failed write restarts the wait. After an outage of the location, a replica that still has
    // the entries then gets its chance before the leader skips them.
    const waitedMs = Math.min(quietMs, nowMs - this.failedMs)
    if (lacksNext) return handle.isLeader && waitedMs >= archiveLimits.skipAfterMs
    return handle.isLeader || isLast || quietMs >= archiveLimits.standInAfterMs
  }

  /**
   * Performs a read index. It resolves to true once the replica has applied every write that was
   * acknowledged before the call.
   */
  private isCurrent(handle: RaftGroupHandle): Promise<boolean> {
    const deadlineMs = this.options.clock.monotonicMs() + readTimeoutMs
    return new Promise((resolve) =>
      handle.read(deadlineMs, ({ type }) => resolve(type === 'ready')),
    )
  }
}

function sumEntryBytes(entries: readonly Entry[]): number {
  return entries.reduce((sum, { payload }) => sum + payload.length + entryOverheadBytes, 0)
}
