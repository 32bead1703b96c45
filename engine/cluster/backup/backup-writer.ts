// Writes backup parts from this node's replicas, as assigned by api/backup/backup-steps.ts.
//   BACKUP-4. A part holds everything acknowledged before it was requested: the replica waits for a
//       read index before the snapshot, so a follower may write it too.

import { join } from 'node:path'
import type { Clock } from '#base/clock'
import { overloaded } from '#engine/kernel/errors'
import type { GroupHandle } from '#raft/host'
import type { SnapshotCut } from '#raft/host/ports'
import { folderOf, readBegun } from './backup-folder.ts'
import { partName, type PartSummary, writePart } from './part-file.ts'

/** Parts that one node writes at a time. */
export const backupJobsMax = 4
/** A job's result is retained this long. */
const rememberedMs = 10 * 60_000
const readIndexTimeoutMs = 5_000

export interface PartOrder {
  readonly group: number
  readonly location: string
  readonly backupId: string
  readonly bytesPerSecond: number
}

export interface PartState {
  readonly bytes: number
  /** Set when it is on disk. */
  readonly part?: PartSummary | undefined
  /** Set when it failed; to be ordered again, here or elsewhere. */
  readonly problem?: string | undefined
}

/** A replica that can be cut. */
export interface BackupSource {
  readonly handle: GroupHandle
  cutSnapshot(): Promise<SnapshotCut | undefined>
}

interface Job {
  bytes: number
  part?: PartSummary
  problem?: string
  endedMs: number
}

export class BackupWriter {
  private readonly self: number
  private readonly clock: Clock
  private readonly jobs = new Map<string, Job>()

  constructor(self: number, clock: Clock) {
    this.self = self
    this.clock = clock
  }

  /** Starts writing a part, or returns its progress. A failure is reported once. */
  order(order: PartOrder, source: BackupSource): PartState {
    const path = pathOf(order)
    this.forgetOld()
    let job = this.jobs.get(path)
    if (job === undefined) {
      const underWay = [...this.jobs.values()].filter(({ endedMs }) => endedMs === 0)
      if (underWay.length >= backupJobsMax) {
        throw overloaded('backupJobsMax', `node ${this.self} writes other backups`, 1_000)
      }
      job = { bytes: 0, endedMs: 0 }
      this.jobs.set(path, job)
      void this.run(job, order, source)
    }
    if (job.problem !== undefined) this.jobs.delete(path)
    const { bytes, part, problem } = job
    return { bytes, part, problem }
  }

  private async run(job: Job, order: PartOrder, source: BackupSource): Promise<void> {
    try {
      job.part = await this.write(job, order, source)
    } catch (error) {
      job.problem = `node ${this.self}: ${error instanceof Error ? error.message : String(error)}`
    }
    job.endedMs = this.clock.monotonicMs()
  }

  private async write(job: Job, order: PartOrder, source: BackupSource): Promise<PartSummary> {
    const { location, backupId, bytesPerSecond, group } = order
    if ((await readBegun(location, backupId)) === undefined) {
      throw new Error(
        `${folderOf(location, backupId)} is not there: the location has to be one directory ` +
          'that every node can write',
      )
    }
    await this.awaitReadIndex(source.handle)
    const cut = await source.cutSnapshot()
    if (cut === undefined) throw new Error(`the replica of group ${group} is being replaced`)
    try {
      return await writePart(pathOf(order), {
        chunks: cut.chunks(0),
        writer: `node-${this.self}`,
        clock: this.clock,
        bytesPerSecond,
        wrote: (bytes) => {
          job.bytes = bytes
        },
      })
    } finally {
      await cut.close()
    }
  }

  /** BACKUP-4. */
  private awaitReadIndex(handle: GroupHandle): Promise<void> {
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

function pathOf({ location, backupId, group }: PartOrder): string {
  return join(folderOf(location, backupId), partName(group))
}
