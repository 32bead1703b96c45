// Reads the archived Raft log that follows a backup, for a restore or a verification. A backup has
// one snapshot ("part") per Raft group. The archive consists of segment files, each with "runs" of
// consecutive entries of one Raft group. `surveyArchive` finds out how far the archive reaches, and
// `ArchiveReader` then yields the runs.
//   ARCHIVE-6. A Raft group is restored only with entries that follow its snapshot without a gap. A
//       damaged segment counts as missing. Both gaps and damage are reported.

import { buffer } from 'node:stream/consumers'
import { compareText } from '#base/order'
import { commandLevel } from '../metadata/feature-levels.ts'
import {
  decodeSegment,
  isArchiveFolder,
  isSegmentName,
  namingSlackMs,
  type Run,
  type RunWithEntries,
  type Segment,
  type SegmentHeader,
  type SegmentPath,
  buildSegmentPath,
  unwrapKey,
} from './archive-segment.ts'
import type { Manifest } from './backup-folder.ts'
import { type BackupStore, formatBackupPath } from './backup-store.ts'
import { BackupDamageError, type PartSummary } from './part-file.ts'

/** The number of segments read concurrently. Most are small, and each costs a round trip. */
const readAheadMax = 8

interface SurveyedSegment extends SegmentPath {
  readonly header: SegmentHeader
}

export interface RaftGroupReach {
  /** The last entry that follows the backup without a gap. */
  readonly last: number
  /** The highest archived entry, even if it lies beyond a gap. */
  readonly highest: number
  /** The entries up to `last` include every write that was acknowledged before this time. */
  readonly completeMs: number
}

export interface ArchiveSurvey {
  /** The intact segments, sorted by name and therefore by time. */
  readonly segments: readonly SurveyedSegment[]
  /** How far each Raft group can be restored, indexed by its id. */
  readonly groups: readonly RaftGroupReach[]
  /** When the newest segment's entries were taken from the log. */
  readonly endMs: number
  /** Messages that describe gaps and damaged segments. */
  readonly problems: readonly string[]
}

/**
 * Checks the segments after a backup, and computes how far each Raft group can be restored. Returns
 * undefined if there are none. It needs no decryption key.
 */
export async function surveyArchive(
  store: BackupStore,
  manifest: Manifest,
): Promise<ArchiveSurvey | undefined> {
  const segments: SurveyedSegment[] = []
  const problems: string[] = []
  const readHeader = (place: SegmentPath): Promise<SurveyedSegment | BackupDamageError> =>
    readSegment(store, place).then(
      ({ header }) => ({ ...place, header }),
      (error: unknown) => (error instanceof BackupDamageError ? error : Promise.reject(error)),
    )
  for await (const found of readAhead(await listSegmentsAfter(store, manifest), readHeader)) {
    if (found instanceof BackupDamageError) problems.push(found.message)
    else segments.push(found)
  }
  if (segments.length === 0 && problems.length === 0) return undefined
  const runs = Map.groupBy(
    segments.flatMap(({ header }) => header.runs),
    ({ group }) => group,
  )
  const raftGroups = manifest.parts.map((part) =>
    computeReach(manifest, part, runs.get(part.group) ?? []),
  )
  for (const [raftGroup, { last, highest, completeMs }] of raftGroups.entries()) {
    if (highest === last) continue
    const name = raftGroup === 0 ? 'the metadata group' : `shard ${raftGroup}`
    const time = new Date(completeMs).toISOString()
    problems.push(`the archive of ${name} has a gap after entry ${last} (${time})`)
  }
  const endMs = segments.reduce((most, { header }) => Math.max(most, header.cutMs), 0)
  return { segments, groups: raftGroups, endMs, problems }
}

async function listSegmentsAfter(store: BackupStore, manifest: Manifest): Promise<SegmentPath[]> {
  const { scheduleId, createdMs } = manifest
  if (scheduleId === undefined) return []
  const first = buildSegmentPath(scheduleId, createdMs - namingSlackMs)
  const places: SegmentPath[] = []
  for (const folder of await store.folders()) {
    if (!isArchiveFolder(folder, scheduleId) || folder < first.folder) continue
    for (const { name } of await store.files(folder)) {
      if (isSegmentName(name) && name >= first.name) places.push({ folder, name })
    }
  }
  return places.sort((a, b) => compareText(a.name, b.name))
}

/** Computes how far the runs continue a snapshot without a gap (ARCHIVE-6). */
function computeReach(
  { createdMs }: Manifest,
  part: PartSummary,
  runs: readonly Run[],
): RaftGroupReach {
  let [last, highest, completeMs] = [part.index, part.index, createdMs]
  for (const run of runs.toSorted((a, b) => a.after - b.after)) {
    highest = Math.max(highest, run.last)
    if (run.after > last) continue
    last = Math.max(last, run.last)
    completeMs = Math.max(completeMs, run.completeMs ?? 0)
  }
  return { last, highest, completeMs }
}

export interface ArchivedRun extends RunWithEntries {
  readonly cutMs: number
  /** The path of the run's segment, for error messages. */
  readonly path: string
}

export class ArchiveReader {
  private readonly store: BackupStore
  readonly survey: ArchiveSurvey
  private readonly identities: readonly string[] | undefined
  private readonly keys = new Map<string, Promise<Buffer>>()

  constructor(store: BackupStore, survey: ArchiveSurvey, identities?: readonly string[]) {
    this.store = store
    this.survey = survey
    this.identities = identities
  }

  /**
   * Yields the runs that follow the given log index of each Raft group in `from`. There are no gaps
   * between the runs, but they may overlap, so an entry may be yielded twice.
   */
  async *readRunsAfter(from: ReadonlyMap<number, number>): AsyncGenerator<ArchivedRun> {
    const reached = new Map(from)
    const taken = new Set<Run>()
    const take = (run: Run): boolean => {
      const { group, after, last } = run
      const index = reached.get(group)
      if (index === undefined || taken.has(run) || after > index) return false
      if (last === after || last <= (from.get(group) ?? 0)) return false
      reached.set(group, Math.max(index, last))
      taken.add(run)
      return true
    }
    // Another replica may have filled a gap in a later segment, which makes skipped runs usable. So
    // repeat until a pass finds nothing new.
    for (let count = -1; count < taken.size; ) {
      count = taken.size
      yield* this.readRunsWhere(take)
    }
  }

  /** Calls `isWanted` for every run in segment order, and then reads and yields the wanted ones. */
  async *readRunsWhere(isWanted: (run: Run) => boolean): AsyncGenerator<ArchivedRun> {
    const wanted = this.survey.segments
      .map((segment) => ({ segment, picks: segment.header.runs.map(isWanted) }))
      .filter(({ picks }) => picks.includes(true))
    const read = async ({ segment, picks }: (typeof wanted)[number]): Promise<ArchivedRun[]> => {
      const path = formatBackupPath(this.store, segment.folder, segment.name)
      const { header, open } = await readSegment(this.store, segment)
      const runs = open(await this.unwrapSegmentKey(header, path)).filter((_, at) => picks[at])
      return runs.map((run) => ({ ...run, cutMs: header.cutMs, path }))
    }
    for await (const runs of readAhead(wanted, read)) yield* runs
  }

  /** Throws unless this build, with these keys, can read all segments. */
  async assertReadable(): Promise<void> {
    for (const { folder, name, header } of this.survey.segments) {
      const path = formatBackupPath(this.store, folder, name)
      if (header.level > commandLevel) {
        throw new Error(`${path} was written by a newer schedd; restore with that version`)
      }
      await this.unwrapSegmentKey(header, path)
    }
  }

  private unwrapSegmentKey(
    { encryption }: SegmentHeader,
    path: string,
  ): Promise<Buffer> | undefined {
    if (encryption === undefined) return undefined
    if (this.identities === undefined) throw new Error(`${path} is encrypted: give --identity`)
    const { wrappedKey } = encryption
    const key =
      this.keys.get(wrappedKey) ??
      unwrapKey(wrappedKey, this.identities).catch((cause: Error) => {
        throw new Error(`${path} does not open with this key: ${cause.message}`, { cause })
      })
    this.keys.set(wrappedKey, key)
    return key
  }
}

async function readSegment(store: BackupStore, { folder, name }: SegmentPath): Promise<Segment> {
  return decodeSegment(
    await buffer(store.read(folder, name)),
    formatBackupPath(store, folder, name),
  )
}

/** Reads items in concurrent batches, and yields the results in the order of `items`. */
async function* readAhead<Item, Result>(
  items: readonly Item[],
  read: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  for (let at = 0; at < items.length; at += readAheadMax) {
    yield* await Promise.all(items.slice(at, at + readAheadMax).map(read))
  }
}
