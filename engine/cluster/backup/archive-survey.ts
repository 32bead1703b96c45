// Finds out how far the archived Raft log continues a backup. A backup has one snapshot ("part")
// per Raft group. The archive consists of segments, each with "runs" of consecutive entries of one
// Raft group. A segment is a file of its own, or is stored in a bundle with its neighbours. The
// survey checks every segment's checksum, needs no decryption key, and keeps one summary per file.
//   ARCHIVE-6. A Raft group is restored only with entries that follow its snapshot without a gap. A
//       damaged segment counts as missing. Both gaps and damage are reported.

import { compareText } from '#base/order'
import { commandLevel } from '../metadata/feature-levels.ts'
import { formatSegmentPath, isBundleName, readArchiveFile, toSortKey } from './archive-bundle.ts'
import {
  buildSegmentPath,
  decodeSegment,
  isArchiveFolder,
  isSegmentName,
  namingSlackMs,
  type Run,
  type SegmentEncryption,
  type SegmentHeader,
  type SegmentPath,
} from './archive-segment.ts'
import { computeTimes, mergeRuns, type RaftGroupTimes, type TimedRun } from './archive-times.ts'
import type { Manifest } from './backup-folder.ts'
import {
  type BackupStore,
  formatBackupPath,
  isRefusedFile,
  MissingFileError,
} from './backup-store.ts'
import { BackupDamageError, type PartSummary } from './part-file.ts'
import { requestAll } from './read-ahead.ts'

/** How often a folder is listed if its files keep disappearing, as they do while it is bundled. */
const listingsMax = 3
/** The error about unreadable files names this many of them. */
const namedFilesMax = 20

/** The summary of a segment file or a bundle. */
export interface SurveyedFile extends SegmentPath {
  /** The runs of its intact segments. Runs that continue each other are merged into one. */
  readonly runs: readonly TimedRun[]
  /** The highest feature level of the segments that have entries after the backup. */
  readonly level: number
  /** The keys of the segments that have entries after the backup. */
  readonly keys: readonly Omit<SegmentEncryption, 'nonce'>[]
  readonly damage: readonly string[]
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
  readonly manifest: Manifest
  /** Segments with earlier names were not read. */
  readonly firstName: string
  /** The segment files and bundles, sorted by the times in their names. */
  readonly segments: readonly SurveyedFile[]
  /** How far each Raft group can be restored, indexed by its id. */
  readonly groups: readonly RaftGroupReach[]
  /** When the cluster last wrote to the archive or the backup (ARCHIVE-14). */
  readonly endMs: number
  /** True if a clock was set back before or after the backup, so that some times do not count. */
  readonly hasClockGoneBack: boolean
  /** Messages that describe gaps, and damaged or unreadable files. */
  readonly problems: readonly string[]
}

export interface SurveyOptions {
  /**
   * If true, a file that the location lists but does not return counts as missing. By default it is
   * an error, because a file in cold storage can be brought back and then nothing is lost.
   */
  readonly skipsUnreadable?: boolean | undefined
  /** If true, only the two newest folders and those not seen before are listed. */
  readonly trustsOldFolders?: boolean
}

interface UnreadableFile {
  readonly path: string
  readonly error: Error
}

/** Surveys the archive after a backup once. Returns undefined if there is none. */
export function surveyArchive(
  store: BackupStore,
  manifest: Manifest,
  options: SurveyOptions = {},
): Promise<ArchiveSurvey | undefined> {
  return new ArchiveSurveyor(manifest).survey(store, options)
}

/** Surveys a growing archive repeatedly. It reads a file again only if its size has changed. */
export class ArchiveSurveyor {
  private readonly manifest: Manifest
  /** No segment before this path belongs to the backup's archive. */
  private readonly first: SegmentPath
  /** The summaries by folder, and then by the file's name and size. */
  private readonly known = new Map<string, Map<string, SurveyedFile>>()
  /** A node uses one key for an hour, so the summaries share these objects. */
  private readonly keys = new Map<string, SurveyedFile['keys'][number]>()

  /** `fromMs` is needed if the archive goes on under names from before the backup's date. */
  constructor(manifest: Manifest, fromMs: number = manifest.createdMs) {
    this.manifest = manifest
    this.first = buildSegmentPath(manifest.scheduleId ?? '', fromMs - namingSlackMs)
  }

  async survey(
    store: BackupStore,
    options: SurveyOptions = {},
  ): Promise<ArchiveSurvey | undefined> {
    const { manifest, first } = this
    const { scheduleId } = manifest
    if (scheduleId === undefined) return undefined
    const folders = (await store.folders())
      .filter((folder) => isArchiveFolder(folder, scheduleId) && folder >= first.folder)
      .sort()
    const unreadable: UnreadableFile[] = []
    for (const [at, folder] of folders.entries()) {
      const isOld = at < folders.length - 2 && this.known.has(folder)
      if (isOld && options.trustsOldFolders === true) continue
      unreadable.push(...(await this.surveyFolder(store, folder)))
    }
    if (unreadable.length > 0 && options.skipsUnreadable !== true) {
      throw new Error(
        `${describeUnreadable(unreadable)}. Make them readable, or restore with ` +
          '--skip-unreadable, which treats them as a gap and loses the changes from there on',
      )
    }
    const segments = folders
      .flatMap((folder) => [...(this.known.get(folder)?.values() ?? [])])
      .sort((a, b) => compareText(toSortKey(a.name), toSortKey(b.name)))
    if (segments.length === 0 && unreadable.length === 0) return undefined
    const runs = Map.groupBy(
      segments.flatMap((file) => file.runs),
      ({ group }) => group,
    )
    const reaches = manifest.parts.map((part) =>
      computeReach(manifest, part, runs.get(part.group) ?? []),
    )
    const groups = reaches.map(({ last, highest, completeMs }) => ({ last, highest, completeMs }))
    const problems = [
      ...(unreadable.length > 0 ? [describeUnreadable(unreadable)] : []),
      ...segments.flatMap(({ damage }) => damage),
      ...groups.flatMap(describeGap),
    ]
    // An idle Raft group keeps the times of a fast clock, since no later entry contradicts them.
    const corrected = reaches.filter(({ hasClockGoneBack }) => hasClockGoneBack)
    const hasClockGoneBack = corrected.length > 0
    const endMs = hasClockGoneBack
      ? Math.min(...corrected.map((one) => one.endMs))
      : Math.max(0, ...reaches.map((one) => one.endMs))
    return { manifest, firstName: first.name, segments, groups, endMs, hasClockGoneBack, problems }
  }

  /** Brings a folder's summaries up to date, and returns the files that could not be read. */
  private async surveyFolder(store: BackupStore, folder: string): Promise<UnreadableFile[]> {
    const { name: firstName } = this.first
    for (let listings = 1; ; listings += 1) {
      const files = (await store.files(folder)).filter(
        ({ name }) => isBundleName(name) || (isSegmentName(name) && name >= firstName),
      )
      const before = this.known.get(folder)
      const summaries = new Map<string, SurveyedFile>()
      const unreadable: UnreadableFile[] = []
      const visit = async ({ name, bytes }: (typeof files)[number]): Promise<void> => {
        const key = `${name} ${bytes}`
        try {
          summaries.set(key, before?.get(key) ?? (await this.summarize(store, { folder, name })))
        } catch (error) {
          if (!(error instanceof MissingFileError || isRefusedFile(error))) throw error
          unreadable.push({ path: formatBackupPath(store, folder, name), error: error as Error })
        }
      }
      await requestAll(files, visit)
      this.known.set(folder, summaries)
      // A running cluster may have moved segments into a bundle since the listing.
      const hasChanged = unreadable.some(({ error }) => error instanceof MissingFileError)
      if (!hasChanged || listings === listingsMax) return unreadable
    }
  }

  private async summarize(store: BackupStore, file: SegmentPath): Promise<SurveyedFile> {
    const { manifest } = this
    const { name: firstName } = this.first
    const headers: SegmentHeader[] = []
    const damage: string[] = []
    const noteDamage = (error: unknown): [] => {
      if (!(error instanceof BackupDamageError)) throw error
      damage.push(error.message)
      return []
    }
    for (const { name, bytes } of await readArchiveFile(store, file).catch(noteDamage)) {
      if (name < firstName) continue
      try {
        headers.push(decodeSegment(bytes, formatSegmentPath(store, file, name)).header)
      } catch (error) {
        noteDamage(error)
      }
    }
    // Segments from just before the backup may be encrypted to a key that has been replaced since.
    // A restore does not open them, so it must not ask for that key, nor for their level.
    const needed = headers.filter(({ runs }) => runs.some((run) => hasLaterEntries(manifest, run)))
    return {
      ...file,
      runs: mergeRuns(headers.flatMap(listTimedRuns)),
      level: needed.reduce((most, { level }) => Math.max(most, level), 0),
      keys: [...new Set(needed.flatMap(({ encryption: one }) => (one ? [this.share(one)] : [])))],
      damage,
    }
  }

  private share({ wrappedKey, recipientsHash }: SegmentEncryption): SurveyedFile['keys'][number] {
    const key = this.keys.get(wrappedKey) ?? { wrappedKey, recipientsHash }
    this.keys.set(wrappedKey, key)
    return key
  }
}

/** Returns whether a run has entries that are not in the backup's snapshot. */
export function hasLaterEntries({ parts }: Manifest, { group, after, last }: Run): boolean {
  return last > Math.max(after, parts[group]?.index ?? 0)
}

function listTimedRuns({ runs, cutMs }: SegmentHeader): TimedRun[] {
  return runs.map(({ group, after, last, completeMs = 0 }) => {
    return { group, after, last, completeMs, firstCutMs: cutMs, lastCutMs: cutMs }
  })
}

/** Computes how far the runs continue a snapshot without a gap (ARCHIVE-6), and until when. */
function computeReach(
  { createdMs, completedMs }: Manifest,
  { group, index }: PartSummary,
  runs: readonly TimedRun[],
): RaftGroupReach & RaftGroupTimes {
  let [last, highest] = [index, index]
  for (const run of runs.toSorted((a, b) => a.after - b.after)) {
    highest = Math.max(highest, run.last)
    if (run.after > last) continue
    last = Math.max(last, run.last)
  }
  // The snapshot counts as a run, because its clock may have been wrong too.
  const times = { completeMs: createdMs, firstCutMs: createdMs, lastCutMs: completedMs }
  const all = [{ group, after: index, last: index, ...times }, ...runs]
  const { completeMs } = computeTimes(all.filter((run) => run.last <= last))
  return { ...computeTimes(all), last, highest, completeMs }
}

/** Returns each Raft group's runs that a restore can apply, because no gap lies before them. */
export function groupUsableRuns({ segments, groups }: ArchiveSurvey): Map<number, TimedRun[]> {
  const isUsable = ({ group, last }: Run): boolean => last <= (groups[group]?.last ?? 0)
  const usable = segments.flatMap(({ runs }) => runs.filter(isUsable))
  return Map.groupBy(usable, ({ group }) => group)
}

/** Finds a file that a restore needs, but whose entries are too new for this build. */
export function findTooNewFile({ segments }: ArchiveSurvey): SurveyedFile | undefined {
  return segments.find(({ level }) => level > commandLevel)
}

/** Describes a Raft group's gap. The list is empty if it has none. */
export function describeGap(reach: RaftGroupReach, raftGroup: number): string[] {
  if (reach.highest === reach.last) return []
  const name = raftGroup === 0 ? 'the metadata group' : `shard ${raftGroup}`
  const time = new Date(reach.completeMs).toISOString()
  return [`the archive of ${name} has a gap after entry ${reach.last} (${time})`]
}

function describeUnreadable(files: readonly UnreadableFile[]): string {
  const paths = files.map(({ path }) => path).sort()
  const rest = paths.length - namedFilesMax
  const more = rest > 0 ? `, and ${rest} more up to ${paths.at(-1)}` : ''
  const named = paths.slice(0, namedFilesMax).join(', ') + more
  return `these files of the archive can not be read: ${named} (${files[0]?.error.message})`
}
