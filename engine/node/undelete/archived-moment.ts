// Rebuilds the shards as they were at a past moment, in a scratch store, from a backup and its
// archive. `schedctl backup undelete` takes the tasks and schedules to put back from it.
//
//   backup ──replay──▶ the moment ──read only──▶ the present
//                      candidates                did they run?
//
//   UNDELETE-1. A task that is missing is put back without `--rerun` only if the archive has no
//       attempt of it after the moment. The archive must reach, without a gap, a commit index that
//       was read after the task was found missing. A copy from an earlier undelete has the same
//       key, so its attempts count too.

import { join } from 'node:path'
import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { pause, systemClock } from '#base/clock'
import { ArchiveReader } from '#engine/cluster/backup/archive-reader'
import { type ArchiveSurvey, ArchiveSurveyor } from '#engine/cluster/backup/archive-survey'
import {
  ignoreDamage,
  listBackups,
  type Manifest,
  parseBackupTime,
  readManifest,
  verifyPart,
} from '#engine/cluster/backup/backup-folder'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import { decodeMeta } from '#engine/shard/codec/record-codec'
import { keys, openStateStore, type Row, type StateStore } from '#storage'
import { replayArchive } from '../restore/replay-archive.ts'
import type { LaterHistory } from './candidates.ts'
import { HistoryScan, type Watched } from './history-scan.ts'
import { PastSchedules } from './past-schedules.ts'
import { PastTasks } from './past-tasks.ts'

/** How long to wait for the archive to reach a time or an index. It normally takes five seconds. */
const archiveWaitMs = 30_000
const pollMs = 500
/** An archive that ends this long before the present is not that of the running cluster. */
const archiveAgeMsMax = 60_000

export interface MomentRequest {
  readonly source: BackupStore
  readonly identities: readonly string[] | undefined
  readonly clusterName: string
  readonly atMs: number
  /** An empty directory, which the caller removes. */
  readonly scratch: string
  readonly say: (message: string) => void
}

/** The state of the running cluster, read after the candidates were found missing. */
export interface Present {
  readonly nowMs: number
  readonly commitIndexes: ReadonlyMap<number, number>
}

export class ArchivedMoment {
  readonly tasks: PastTasks
  readonly schedules: PastSchedules
  private readonly request: MomentRequest
  private readonly surveyor: ArchiveSurveyor
  private readonly store: StateStore
  private readonly shards: readonly RaftGroupId[]

  private constructor(request: MomentRequest, manifest: Manifest, store: StateStore) {
    this.request = request
    this.store = store
    this.surveyor = new ArchiveSurveyor(manifest)
    this.shards = manifest.parts.slice(1).map(({ group }) => group as RaftGroupId)
    this.tasks = new PastTasks(store, this.shards, request.atMs)
    this.schedules = new PastSchedules(store, this.shards)
  }

  static async open(request: MomentRequest): Promise<ArchivedMoment> {
    const manifest = await chooseBackup(request)
    const store = await openStateStore(join(request.scratch, 'state'))
    const moment = new ArchivedMoment(request, manifest, store)
    try {
      await moment.rebuild(manifest)
      return moment
    } catch (error) {
      await store.close()
      throw error
    }
  }

  private async rebuild(manifest: Manifest): Promise<void> {
    const { store, shards } = this
    const { source, identities, atMs, say } = this.request
    const { backupId, recipients } = manifest
    if (recipients !== undefined && identities === undefined) {
      throw new Error(`backup ${backupId} is encrypted: give --identity with its private key`)
    }
    say(`reading backup/${backupId} and its archive up to ${formatTime(atMs)}`)
    const findReachMs = ({ groups }: ArchiveSurvey): number =>
      Math.min(...groups.slice(1).map(({ completeMs }) => completeMs))
    const survey = await this.awaitSurvey((found) => findReachMs(found) >= atMs)
    if (survey === undefined) {
      throw new Error(`no archive continues backup ${backupId}; that needs backup.continuous`)
    }
    if (findReachMs(survey) < atMs) {
      const reach = `the archive is complete only until ${formatTime(findReachMs(survey))}`
      throw new Error([reach, ...survey.problems, 'give an earlier time'].join('; '))
    }
    const reader = new ArchiveReader(source, survey, identities)
    await reader.assertReadable()
    for (const part of manifest.parts.slice(1)) {
      const take = async (rows: readonly Row[]): Promise<void> => {
        const batch = store.batch()
        for (const { key, value } of rows) {
          batch.put(keys.liveKey(part.group as RaftGroupId, key), value)
        }
        await store.write(batch)
      }
      await verifyPart(source, manifest, part, { identities, take })
    }
    const times = { toMs: atMs, completeMs: atMs }
    await replayArchive({ store, reader, groups: shards, ...times, isExact: true })
  }

  /** Finds out what has happened to the watched candidates since the moment (UNDELETE-1). */
  async readLaterHistory(watched: Watched, present: Present): Promise<LaterHistory> {
    const { source, identities, say } = this.request
    const reaches = ({ groups }: ArchiveSurvey, shard: number): boolean => {
      const { last = 0, completeMs = 0 } = groups[shard] ?? {}
      const isCurrent = completeMs >= present.nowMs - archiveAgeMsMax
      return isCurrent && last >= (present.commitIndexes.get(shard) ?? Infinity)
    }
    const all = [...watched.tasks, ...watched.schedules]
    const shards = [...new Set(all.map(({ shard }) => shard as RaftGroupId))]
    say('reading the rest of the archive, to see what has run since')
    const survey = await this.awaitSurvey((found) => shards.every((one) => reaches(found, one)))
    if (survey === undefined) throw new Error(`the archive at ${source.location} has disappeared`)
    for (const problem of survey.problems) say(`warning: ${problem}`)
    const scan = new HistoryScan(watched)
    const from = new Map<number, number>(shards.map((one) => [one, this.readAppliedIndex(one)]))
    for await (const run of new ArchiveReader(source, survey, identities).readRunsAfter(from)) {
      const appliedIndex = from.get(run.group) ?? 0
      for (const entry of run.entries) if (entry.index > appliedIndex) scan.inspect(entry)
    }
    const { started, superseded, runs } = scan
    const unknownShards = new Set(shards.filter((shard) => !reaches(survey, shard)))
    return { started, superseded, runs, unknownShards }
  }

  close(): Promise<void> {
    return this.store.close()
  }

  private readAppliedIndex(shard: RaftGroupId): number {
    const head = defined(this.store.get(keys.metaKey(shard)), 'a copied shard has a head')
    return decodeMeta(head).shard.appliedIndex
  }

  /** Surveys the growing archive until it is far enough, and else returns the last survey. */
  private async awaitSurvey(isEnough: (survey: ArchiveSurvey) => boolean) {
    const { source } = this.request
    let survey = await this.surveyor.survey(source, { skipsUnreadable: true })
    const untilMs = systemClock.monotonicMs() + archiveWaitMs
    while (!(survey && isEnough(survey)) && systemClock.monotonicMs() < untilMs) {
      await pause(systemClock, pollMs)
      survey = await this.surveyor.survey(source, { skipsUnreadable: true, trustsOldFolders: true })
    }
    return survey
  }
}

const formatTime = (ms: number): string => new Date(ms).toISOString()

/**
 * Chooses the running cluster's newest scheduled backup that was complete at the moment. The
 * archive of a cluster that this one was restored from would not show what has run since the
 * restore.
 */
async function chooseBackup({ source, clusterName, atMs }: MomentRequest): Promise<Manifest> {
  for (const id of await listBackups(source)) {
    if (parseBackupTime(id) > atMs) continue
    const manifest = await readManifest(source, id).catch(ignoreDamage)
    if (manifest?.clusterName !== clusterName || manifest.scheduleId === undefined) continue
    if (manifest.completedMs <= atMs) return manifest
  }
  throw new Error(
    `${source.location} has no scheduled backup of cluster ${clusterName} from before ` +
      `${formatTime(atMs)}; "schedctl backup list -o wide" shows what there is`,
  )
}
