// Writes backup parts (the snapshot file of one Raft group) from this node's replicas. The backup's
// coordinator (operations/cluster/backup-steps.ts) assigns each part to a node, and polls for its progress
// by repeating the request.
//   BACKUP-4. A part holds everything acknowledged before it was requested: the replica waits for a
//       read index before the snapshot, so a follower may write it too.

import { type Clock, pause } from '#base/clock'
import type { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { extrapolateBytes } from '#base/transfer-progress'
import { overloaded } from '#engine/kernel/errors'
import type { RaftGroupHandle } from '#raft/host'
import type { SnapshotCut } from '#raft/host/ports'
import { readStartMarker, readManifest } from './backup-folder.ts'
import { formatBackupPath } from './backup-store.ts'
import { answerProbe } from './location-probe.ts'
import type { OpenStore } from './open-store.ts'
import type { Compress } from './part-compression.ts'
import { partName, type PartSummary, writePart } from './part-file.ts'

/** The maximum number of parts that one node writes at a time. */
export const backupJobsMax = 4
/** A running backup retries failed requests to its bucket for this long. */
export const backupRetryMs = 60_000
/** A job's result is retained this long. */
const rememberedMs = 10 * 60_000
const readIndexTimeoutMs = 5_000
/** A job that is not polled for this long stops: it was cancelled or given to another node. */
const abandonedMs = 60_000
/** The main thread reads and checks about this many bytes of a compressed part in a millisecond. */
const bytesPerMs = 20_000

export interface PartRequest {
  readonly group: number
  readonly location: string
  readonly backupId: string
  readonly bytesPerSecond: number
  /** The part's file name. The default is `partName(group)`. */
  readonly file?: string
  /**
   * The public age keys to encrypt to. They must not be read from the backup's start marker,
   * because anyone who can write to the location could replace them.
   */
  readonly recipients?: readonly string[]
  /** How long the answer may wait for the part to end. */
  readonly waitMs?: number
}

export interface PartState {
  readonly bytes: number
  /** The estimated size of the whole part. It is 0 or absent if there is no estimate. */
  readonly totalBytes?: number
  /** The finished part. It is set once the file is durable. */
  readonly part?: PartSummary | undefined
  /** The error, if the write failed. The part must then be requested again, here or elsewhere. */
  readonly problem?: string | undefined
}

/** A replica of which a snapshot can be taken. */
export interface BackupSource {
  readonly handle: RaftGroupHandle
  cutSnapshot(): Promise<SnapshotCut | undefined>
}

interface Job {
  bytes: number
  totalBytes: number
  /** Ends the wait of the latest poll. */
  onEnded?: () => void
  part?: PartSummary
  problem?: string
  askedMs: number
  endedMs: number
}

export class BackupWriter {
  private readonly self: number
  private readonly clock: Clock
  private readonly openStore: OpenStore
  private readonly compress: Compress
  private readonly background: BackgroundScheduler
  private readonly jobs = new Map<string, Job>()

  constructor(
    self: number,
    background: BackgroundScheduler,
    openStore: OpenStore,
    compress: Compress,
  ) {
    this.background = background
    this.compress = compress
    this.self = self
    this.clock = background.clock
    this.openStore = openStore
  }

  /** Starts writing a part, or returns its progress. A failure is reported once. */
  async startOrPoll(order: PartRequest, source: BackupSource): Promise<PartState> {
    const path = formatBackupPath(order, order.backupId, order.file ?? partName(order.group))
    this.forgetOld()
    let job = this.jobs.get(path)
    if (job === undefined) {
      const underWay = [...this.jobs.values()].filter(({ endedMs }) => endedMs === 0)
      if (underWay.length >= backupJobsMax) {
        throw overloaded('backupJobsMax', `node ${this.self} is busy with other backups`, 1_000)
      }
      job = { bytes: 0, totalBytes: 0, askedMs: 0, endedMs: 0 }
      this.jobs.set(path, job)
      void this.run(job, order, source)
    }
    job.askedMs = this.clock.monotonicMs()
    if (job.endedMs === 0 && order.waitMs !== undefined) {
      const { promise, resolve } = Promise.withResolvers<void>()
      const timer = this.clock.after(order.waitMs, resolve)
      job.onEnded = resolve
      await promise
      timer.cancel()
    }
    // Another poll may have reported the failure meanwhile, and started a new job.
    if (job.problem !== undefined && this.jobs.get(path) === job) this.jobs.delete(path)
    const { bytes, totalBytes, part, problem } = job
    return { bytes, totalBytes, part, problem }
  }

  /** Checks that this node can see the backup's folder and write to it (BACKUP-19). */
  async probe(location: string, backupId: string): Promise<{ readonly problem?: string }> {
    try {
      await answerProbe(this.openStore(location), backupId, this.self)
      return {}
    } catch (error) {
      return { problem: this.formatProblem(error) }
    }
  }

  private formatProblem(error: unknown): string {
    return `node ${this.self}: ${error instanceof Error ? error.message : String(error)}`
  }

  private async run(job: Job, order: PartRequest, source: BackupSource): Promise<void> {
    try {
      job.part = await this.write(job, order, source)
    } catch (error) {
      job.problem = this.formatProblem(error)
    }
    job.endedMs = this.clock.monotonicMs()
    job.onEnded?.()
  }

  private async write(job: Job, order: PartRequest, source: BackupSource): Promise<PartSummary> {
    const { location, backupId, bytesPerSecond, group, file = partName(group) } = order
    const store = this.openStore(location, backupRetryMs)
    const begun = await readStartMarker(store, backupId)
    if (begun === undefined) {
      throw new Error(
        `${formatBackupPath(store, backupId)} is not there: the location has to be ` +
          'one directory or bucket that every node can write',
      )
    }
    // After a failover, the new coordinator may not know that the backup was completed. It must not
    // overwrite a part that the manifest lists.
    if ((await readManifest(store, backupId)) !== undefined)
      throw new Error('the backup is already complete')
    await this.awaitReadIndex(source.handle)
    const cut = await source.cutSnapshot()
    if (cut === undefined) throw new Error(`the replica of group ${group} is being replaced`)
    const { clock } = this
    let startedMs = clock.monotonicMs()
    const rest = this.background.beginScan()
    const wrote = async (bytes: number): Promise<void> => {
      const restFromMs = clock.monotonicMs()
      await rest((bytes - job.bytes) / bytesPerMs)
      // A rest must not let the backup exceed its rate afterwards.
      startedMs += clock.monotonicMs() - restFromMs
      job.bytes = bytes
      job.totalBytes = extrapolateBytes(bytes, cut.readShare)
      const nowMs = clock.monotonicMs()
      if (nowMs - job.askedMs > abandonedMs) throw new Error('the part is no longer wanted')
      const waitMs = bytesPerSecond === 0 ? 0 : startedMs + (bytes * 1_000) / bytesPerSecond - nowMs
      if (waitMs > 0) await pause(clock, waitMs)
    }
    try {
      const { recipients = [] } = order
      const content = { chunks: cut.chunks(0), writer: `node-${this.self}`, recipients, wrote }
      return await writePart({ store, backupId, file }, { ...content, compress: this.compress })
    } finally {
      await cut.close()
    }
  }

  /** Waits until the replica has applied every acknowledged write (BACKUP-4). */
  private awaitReadIndex(handle: RaftGroupHandle): Promise<void> {
    return new Promise((resolve, reject) => {
      handle.read(this.clock.monotonicMs() + readIndexTimeoutMs, (outcome) => {
        if (outcome.type === 'ready') resolve()
        else reject(new Error(`group ${handle.id} can not be read: ${outcome.reason}`))
      })
    })
  }

  private forgetOld(): void {
    const nowMs = this.clock.monotonicMs()
    for (const [path, { endedMs }] of this.jobs) {
      if (endedMs !== 0 && nowMs - endedMs > rememberedMs) this.jobs.delete(path)
    }
  }
}
