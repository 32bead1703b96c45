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
  /** The runs of its intact segments. Runs that touch or overlap are merged into one. */
  readonly runs: readonly Run[]
  /** The highest feature level of the segments that have entries after the backup. */
  readonly level: number
  readonly endMs: number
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
  /** The segment files and bundles, sorted by time. */
  readonly segments: readonly SurveyedFile[]
  /** How far each Raft group can be restored, indexed by its id. */
  readonly groups: readonly RaftGroupReach[]
  /** When the newest segment's entries were taken from the log. */
  readonly endMs: number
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
  /** The summaries by folder, and then by the file's name and size. */
  private readonly known = new Map<string, Map<string, SurveyedFile>>()
  /** A node uses one key for an hour, so the summaries share these objects. */
  private readonly keys = new Map<string, SurveyedFile['keys'][number]>()

  constructor(manifest: Manifest) {
    this.manifest = manifest
  }

  async survey(
    store: BackupStore,
    options: SurveyOptions = {},
  ): Promise<ArchiveSurvey | undefined> {
    const { manifest } = this
    const { scheduleId } = manifest
    if (scheduleId === undefined) return undefined
    const first = findFirstPath(manifest)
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
    const groups = manifest.parts.map((part) =>
      computeReach(manifest, part, runs.get(part.group) ?? []),
    )
    const problems = [
      ...(unreadable.length > 0 ? [describeUnreadable(unreadable)] : []),
      ...segments.flatMap(({ damage }) => damage),
      ...groups.flatMap(describeGap),
    ]
    const endMs = segments.reduce((most, file) => Math.max(most, file.endMs), 0)
    return { manifest, segments, groups, endMs, problems }
  }

  /** Brings a folder's summaries up to date, and returns the files that could not be read. */
  private async surveyFolder(store: BackupStore, folder: string): Promise<UnreadableFile[]> {
    const { name: firstName } = findFirstPath(this.manifest)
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
    const { name: firstName } = findFirstPath(manifest)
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
      runs: mergeRuns(headers.flatMap(({ runs }) => runs)),
      level: needed.reduce((most, { level }) => Math.max(most, level), 0),
      endMs: headers.reduce((most, { cutMs }) => Math.max(most, cutMs), 0),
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

/** Returns the path before which no segment belongs to this backup's archive. */
export function findFirstPath({ scheduleId = '', createdMs }: Manifest): SegmentPath {
  return buildSegmentPath(scheduleId, createdMs - namingSlackMs)
}

/** Returns whether a run has entries that are not in the backup's snapshot. */
export function hasLaterEntries({ parts }: Manifest, { group, after, last }: Run): boolean {
  return last > Math.max(after, parts[group]?.index ?? 0)
}

function mergeRuns(runs: readonly Run[]): Run[] {
  const merged: Run[] = []
  for (const run of runs.toSorted((a, b) => a.group - b.group || a.after - b.after)) {
    const { group, after, last, completeMs = 0 } = run
    const previous = merged.at(-1)
    if (previous?.group !== group || after > previous.last) {
      merged.push({ group, after, last, completeMs })
      continue
    }
    merged[merged.length - 1] = {
      ...previous,
      last: Math.max(previous.last, last),
      completeMs: Math.max(previous.completeMs ?? 0, completeMs),
    }
  }
  return merged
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
