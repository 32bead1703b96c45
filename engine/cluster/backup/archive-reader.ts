// Reads the entries of the archived Raft log that follow a backup. It starts from a survey
// (archive-survey.ts), which says which file has which "runs" of consecutive entries, and reads
// only the files that the caller needs.

import {
  type BundledSegment,
  formatSegmentPath,
  isBundleName,
  readArchiveFile,
  toSortKey,
} from './archive-bundle.ts'
import {
  decodeSegment,
  type Run,
  type RunWithEntries,
  type Segment,
  type SegmentPath,
  unwrapKey,
} from './archive-segment.ts'
import {
  type ArchiveSurvey,
  findTooNewFile,
  hasLaterEntries,
  type SurveyedFile,
} from './archive-survey.ts'
import { type BackupStore, formatBackupPath, MissingFileError } from './backup-store.ts'
import { mapAhead } from './read-ahead.ts'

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
  /** The bundle in which `findInBundles` looked last. The next segment is usually in it too. */
  private lastBundle: { name: string; segments: Promise<BundledSegment[]> } | undefined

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
      if (last <= (from.get(group) ?? 0)) return false
      reached.set(group, Math.max(index, last))
      taken.add(run)
      return true
    }
    // Another replica may have filled a gap in a later segment, which makes skipped runs usable. So
    // repeat until a pass finds nothing new.
    for (let count = -1; count < taken.size;) {
      count = taken.size
      yield* this.readRunsWhere(take)
    }
  }

  /**
   * Calls `isWanted` for the runs of every file in order, and then reads and yields the wanted
   * ones. For a bundle, it is asked about merged runs, and all of their original runs are yielded.
   * Runs without entries after the backup are left out.
   */
  async *readRunsWhere(isWanted: (run: Run) => boolean): AsyncGenerator<ArchivedRun> {
    const { manifest, segments } = this.survey
    const wanted = segments
      .map((file) => ({
        file,
        ranges: file.runs.filter((run) => hasLaterEntries(manifest, run) && isWanted(run)),
      }))
      .filter(({ ranges }) => ranges.length > 0)
    for await (const runs of mapAhead(wanted, ({ file, ranges }) => this.readRuns(file, ranges))) {
      yield* runs
    }
  }

  private async readRuns(file: SurveyedFile, ranges: readonly Run[]): Promise<ArchivedRun[]> {
    const { manifest, firstName } = this.survey
    const isInRange = (run: Run): boolean =>
      hasLaterEntries(manifest, run) &&
      ranges.some(
        (one) => one.group === run.group && one.after <= run.after && run.last <= one.last,
      )
    const runs: ArchivedRun[] = []
    for (const { name, bytes } of await this.readSegments(file)) {
      if (name < firstName) continue
      const path = formatSegmentPath(this.store, file, name)
      const segment = decodeUnlessReported(file, bytes, path)
      if (!segment?.header.runs.some(isInRange)) continue
      const { encryption, cutMs } = segment.header
      const key = encryption && (await this.unwrapSegmentKey(encryption.wrappedKey, path))
      for (const run of segment.open(key)) if (isInRange(run)) runs.push({ ...run, cutMs, path })
    }
    // Within a bundle, too, a later segment may have filled a gap before an earlier one.
    return runs.sort((a, b) => a.after - b.after)
  }

  private async readSegments(file: SegmentPath): Promise<BundledSegment[]> {
    try {
      return await readArchiveFile(this.store, file)
    } catch (error) {
      // If the cluster is still running, it may have bundled the segment since the survey.
      const moved = error instanceof MissingFileError ? await this.findInBundles(file) : undefined
      if (moved === undefined) throw error
      return [moved]
    }
  }

  private async findInBundles({ folder, name }: SegmentPath): Promise<BundledSegment | undefined> {
    const names = (await this.store.files(folder)).map((file) => file.name).filter(isBundleName)
    for (const bundle of names
      .filter((one) => toSortKey(one) <= name)
      .sort()
      .toReversed()) {
      if (this.lastBundle?.name !== bundle) {
        const segments = readArchiveFile(this.store, { folder, name: bundle })
        this.lastBundle = { name: bundle, segments }
      }
      const found = (await this.lastBundle.segments).find((segment) => segment.name === name)
      if (found !== undefined) return found
    }
    return undefined
  }

  /** Throws unless this build, with these keys, can read all segments. */
  async assertReadable(): Promise<void> {
    const tooNew = findTooNewFile(this.survey)
    if (tooNew !== undefined) {
      const path = formatBackupPath(this.store, tooNew.folder, tooNew.name)
      throw new Error(`${path} was written by a newer schedd; restore with that version`)
    }
    for (const { folder, name, keys } of this.survey.segments) {
      const path = formatBackupPath(this.store, folder, name)
      for (const { wrappedKey } of keys) await this.unwrapSegmentKey(wrappedKey, path)
    }
  }

  private unwrapSegmentKey(wrappedKey: string, path: string): Promise<Buffer> {
    if (this.identities === undefined) throw new Error(`${path} is encrypted: give --identity`)
    const key =
      this.keys.get(wrappedKey) ??
      unwrapKey(wrappedKey, this.identities).catch((cause: Error) => {
        throw new Error(`${path} does not open with this key: ${cause.message}`, { cause })
      })
    this.keys.set(wrappedKey, key)
    return key
  }
}

/**
 * Decodes a segment, or returns undefined if the survey has already reported it as damaged. New
 * damage is an error, because the caller relies on the entries that the survey promised.
 */
function decodeUnlessReported(
  file: SurveyedFile,
  bytes: Buffer,
  path: string,
): Segment | undefined {
  try {
    return decodeSegment(bytes, path)
  } catch (error) {
    if (file.damage.includes((error as Error).message)) return undefined
    throw error
  }
}
