// Rebuilds the shards in a scratch store from a backup before a past moment, and replays the
// archive up to the present. `schedctl op undo` and `backup undelete` take the removed records from
// it.
//
//   backup ──replay──▶ the moment ──replay──▶ the present
//                      what matched?          what was removed, by whom, and in which state?
//
//   UNDELETE-1. A task is put back to run without `--rerun` only if its last record was waiting.
//       The archive must reach, without a gap, a commit index that was read after the command
//       began. A copy from an earlier undelete has the same key, so its record counts too.

import { join } from 'node:path'
import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { pause, systemClock } from '#base/clock'
import { ArchiveReader } from '#engine/cluster/backup/archive-reader'
import { type ArchiveSurvey, ArchiveSurveyor } from '#engine/cluster/backup/archive-survey'
import { type Manifest, verifyPart } from '#engine/cluster/backup/backup-folder'
import { findArchiveStart } from '#engine/cluster/backup/backup-order'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import type { ScheduleFilter, TaskFilter } from '#proto'
import { keys, openStateStore, type Row } from '#storage'
import { chooseBackupBefore, readIntactManifests } from '../restore/backup-chain.ts'
import { openOfflineRaftGroup } from '../restore/offline-raft-group.ts'
import { replayArchive } from '../restore/replay-archive.ts'
import { computeStartAfterRevert, followsRevert, orderBackups } from '../restore/reverted-log.ts'
import { explainRivalBackup } from '../restore/rival-backup.ts'
import type { RemovedRecord, ScheduleCandidate, TaskCandidate } from './candidates.ts'
import { PastSchedules, selectSchedules } from './past-schedules.ts'
import { PastTasks } from './past-tasks.ts'
import { RemovalLog, type RemovalWatch } from './removal-log.ts'
import { listRemovedRecords } from './removed-records.ts'
import { ReplayedShard, type ScratchStores } from './replayed-shard.ts'
import { listTaskCandidates } from './task-candidates.ts'
import { assertFewEnough, TaskSelection } from './task-selection.ts'

/** How long to wait for the archive to reach a time or an index. It normally takes five seconds. */
const archiveWaitMs = 30_000
const pollMs = 500
/** An archive that ends this long before the present is not that of the running cluster. */
const archiveAgeMsMax = 60_000
/** Removed records are written to the scratch store once they have this size. */
const unsavedBytesMax = 4 << 20

/** Says that no archive covers the moment, as opposed to one that cannot be read. */
export class NoArchiveError extends Error {}

export interface MomentRequest {
  readonly source: BackupStore
  readonly identities: readonly string[] | undefined
  readonly clusterName: string
  readonly atMs: number
  /** The scheduled backup to start from, for a location in which the newest is in doubt. */
  readonly backupId?: string | undefined
  /** An empty directory, which the caller removes. */
  readonly scratch: string
  readonly say: (message: string) => void
}

/** The state of the running cluster, which the archive must reach. */
export interface Present {
  readonly nowMs: number
  readonly commitIndexes: ReadonlyMap<number, number>
}

/** A backup, and the date from which on the files of its archive are named. */
interface Chain {
  readonly manifest: Manifest
  readonly fromMs: number
}

interface RemovedByOperation {
  readonly taskKeys: ReadonlySet<string>
  readonly schedules: readonly ScheduleCandidate[]
  /** The operations that had cancelled some of the tasks. */
  readonly cancellingOperations: ReadonlySet<string>
}

/** The archive is replayed only once, so call one of the three `find` methods, and that first. */
export class ArchivedMoment {
  readonly tasks: PastTasks
  readonly schedules: PastSchedules
  private readonly request: MomentRequest
  private readonly surveyor: ArchiveSurveyor
  private readonly stores: ScratchStores
  private readonly shards: readonly RaftGroupId[]
  private readonly replayed = new Map<number, ReplayedShard>()

  private constructor(request: MomentRequest, { manifest, fromMs }: Chain, stores: ScratchStores) {
    this.request = request
    this.stores = stores
    this.surveyor = new ArchiveSurveyor(manifest, fromMs)
    this.shards = manifest.parts.slice(1).map(({ group }) => group as RaftGroupId)
    this.tasks = new PastTasks(this.replayed, request.atMs)
    this.schedules = new PastSchedules(this.replayed)
  }

  static async open(request: MomentRequest): Promise<ArchivedMoment> {
    const chain = await chooseChain(request)
    const state = await openStateStore(join(request.scratch, 'state'))
    const removed = await openStateStore(join(request.scratch, 'removed'))
    const moment = new ArchivedMoment(request, chain, { state, removed })
    try {
      await moment.unpack(chain.manifest)
      return moment
    } catch (error) {
      await moment.close()
      throw error
    }
  }

  async findTasks(
    namespace: string,
    filter: TaskFilter,
    present: Present,
  ): Promise<{ readonly candidates: readonly TaskCandidate[]; readonly endedCount: number }> {
    const selection = new TaskSelection(namespace, filter, this.request.atMs)
    await this.replayToMoment()
    for (const shard of this.shards) await selection.scan(this.stores.state, shard)
    await this.replayToPresent(selection, present)
    const candidates = await listTaskCandidates([...this.replayed.values()], selection)
    return { candidates, endedCount: selection.endedCount }
  }

  async findSchedules(
    namespace: string,
    filter: ScheduleFilter,
    present: Present,
  ): Promise<ScheduleCandidate[]> {
    await this.replayToMoment()
    const source = { store: this.stores.state, shards: this.shards }
    const selection = await selectSchedules(source, namespace, filter)
    await this.replayToPresent(selection, present)
    return this.schedules.listCandidates(selection.atMoment)
  }

  /** Finds what the operation has deleted, or has cancelled before it was removed. */
  async findRemovedBy(
    id: string,
    namespace: string,
    present: Present,
  ): Promise<RemovedByOperation> {
    const watch: RemovalWatch = {
      namespace,
      wantsTask: ({ extra }, { operation }) =>
        operation === id || extra?.cancelMark?.operation === id,
      wantsSchedule: (_, { operation }) => operation === id,
    }
    await this.replayToPresent(watch, present)
    const logs = [...this.replayed.values()].map(({ log }) => log)
    const removals = logs.flatMap(({ tasks }) => [...tasks.values()])
    const wanted = removals.filter(({ isWanted, by }) => isWanted && by !== 'client')
    return {
      taskKeys: new Set(wanted.map(({ key }) => key)),
      schedules: this.schedules.listCandidates(),
      cancellingOperations: new Set(logs.flatMap((log) => [...log.cancellingOperations])),
    }
  }

  /** Yields the records of these removed tasks, and those that their families need. */
  async *listRecords(wanted: ReadonlySet<string>, reruns: boolean): AsyncGenerator<RemovedRecord> {
    for (const shard of this.replayed.values()) yield* listRemovedRecords(shard, wanted, reruns)
  }

  async close(): Promise<void> {
    await this.stores.state.close()
    await this.stores.removed.close()
  }

  private async unpack(manifest: Manifest): Promise<void> {
    const { state } = this.stores
    const { source, identities, say } = this.request
    const { backupId, recipients, completedMs } = manifest
    // An archive begins soon after its backup, so it is worth waiting only for a new backup's.
    const waitMs = Math.min(archiveWaitMs, completedMs + archiveWaitMs - systemClock.wallMs())
    if ((await this.awaitSurvey(() => true, waitMs)) === undefined) {
      throw new NoArchiveError(
        `no archive continues backup ${backupId}; that needs backup.continuous`,
      )
    }
    if (recipients !== undefined && identities === undefined) {
      throw new Error(`backup ${backupId} is encrypted: give --identity with its private key`)
    }
    say(`reading backup/${backupId} and its archive`)
    for (const part of manifest.parts.slice(1)) {
      const take = async (rows: readonly Row[]): Promise<void> => {
        const batch = state.batch()
        for (const { key, value } of rows) {
          batch.put(keys.liveKey(part.group as RaftGroupId, key), value)
        }
        await state.write(batch)
      }
      await verifyPart(source, manifest, part, { identities, take })
    }
  }

  private async replayToMoment(): Promise<void> {
    const { atMs } = this.request
    const findReachMs = ({ groups }: ArchiveSurvey): number =>
      Math.min(...groups.slice(1).map(({ completeMs }) => completeMs))
    const reader = await this.openReader((found) => findReachMs(found) >= atMs)
    const { survey } = reader
    if (findReachMs(survey) < atMs) {
      const reach = `the archive is complete only until ${formatTime(findReachMs(survey))}`
      throw new Error([reach, ...survey.problems, 'give an earlier time'].join('; '))
    }
    const times = { toMs: atMs, completeMs: atMs, isExact: true }
    await replayArchive({ store: this.stores.state, reader, groups: this.shards, ...times })
  }

  private async replayToPresent(watch: RemovalWatch, present: Present): Promise<void> {
    const { stores, shards } = this
    const { say } = this.request
    const reaches = ({ groups }: ArchiveSurvey, shard: number): boolean => {
      const { last = 0, completeMs = 0 } = groups[shard] ?? {}
      const isCurrent = completeMs >= present.nowMs - archiveAgeMsMax
      return isCurrent && last >= (present.commitIndexes.get(shard) ?? Infinity)
    }
    const reader = await this.openReader((found) => shards.every((one) => reaches(found, one)))
    for (const problem of reader.survey.problems) say(`warning: ${problem}`)
    const unsaved: Row[] = []
    let unsavedBytes = 0
    const save = async (): Promise<void> => {
      assertFewEnough([...this.replayed.values()].reduce((sum, { log }) => sum + log.tasks.size, 0))
      const batch = stores.removed.batch()
      for (const { key, value } of unsaved.splice(0)) batch.put(key, value)
      unsavedBytes = 0
      await stores.removed.write(batch)
    }
    const open: typeof openOfflineRaftGroup = async (store, shard) => {
      const group = await openOfflineRaftGroup(store, shard)
      const machine = defined(group.machine, 'a shard has a state machine')
      const log = new RemovalLog(shard, machine, watch, (row) => {
        unsaved.push(row)
        unsavedBytes += row.value.length
      })
      machine.observe(log)
      const isComplete = reaches(reader.survey, shard)
      if (!isComplete) say(`warning: the archive of shard ${shard} does not reach the present`)
      this.replayed.set(shard, new ReplayedShard(shard, stores, log, isComplete))
      const apply: typeof group.apply = async (entry) => {
        await group.apply(entry)
        if (unsavedBytes >= unsavedBytesMax) await save()
      }
      return { ...group, apply }
    }
    const times = { toMs: undefined, completeMs: present.nowMs, isExact: true }
    await replayArchive({ store: stores.state, reader, groups: shards, ...times, open })
    await save()
  }

  private async openReader(isEnough: (survey: ArchiveSurvey) => boolean): Promise<ArchiveReader> {
    const { source, identities } = this.request
    const survey = await this.awaitSurvey(isEnough, archiveWaitMs)
    if (survey === undefined) throw new Error(`the archive at ${source.location} has disappeared`)
    const reader = new ArchiveReader(source, survey, identities)
    await reader.assertReadable()
    return reader
  }

  /** Surveys the growing archive until it is far enough, and else returns the last survey. */
  private async awaitSurvey(isEnough: (survey: ArchiveSurvey) => boolean, waitMs: number) {
    const { source } = this.request
    let survey = await this.surveyor.survey(source, { skipsUnreadable: true })
    const untilMs = systemClock.monotonicMs() + waitMs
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
async function chooseChain(request: MomentRequest): Promise<Chain> {
  const { source, clusterName, atMs, backupId } = request
  const own = (await readIntactManifests(source)).filter((one) => one.clusterName === clusterName)
  const earlier = own.filter(({ completedMs }) => completedMs <= atMs)
  const nowMs = systemClock.wallMs()
  const sorted = await orderBackups(source, earlier, nowMs)
  const scheduled = sorted.filter(({ scheduleId }) => scheduleId !== undefined)
  const named = scheduled.find((one) => one.backupId === backupId)
  if (backupId === undefined) {
    const doubt = await explainRivalBackup(source, scheduled, nowMs, 'Give its id as --backup-id')
    if (doubt !== undefined) throw new Error(doubt)
  } else if (named === undefined) {
    const wanted = `scheduled backup of cluster ${clusterName} from before ${formatTime(atMs)}`
    throw new Error(
      `${backupId} is no ${wanted}; "schedctl backup list -o wide" shows what there is`,
    )
  }
  const manifest = named ?? (await chooseBackupBefore(source, sorted, atMs))
  if (manifest !== undefined) {
    const fromMs = (await followsRevert(source, manifest, own, nowMs))
      ? computeStartAfterRevert(manifest)
      : findArchiveStart(manifest, own).createdMs
    return { manifest, fromMs }
  }
  throw new NoArchiveError(
    `${source.location} has no scheduled backup of cluster ${clusterName} from before ` +
      `${formatTime(atMs)}; "schedctl backup list -o wide" shows what there is`,
  )
}
