// Checks that a "chain" can be restored: one complete backup, and the archived Raft log after it.
// The check believes only what it has read at the backup location, and nothing that the writers
// remember. It holds no private key, so it compares checksums and the public keys in use.
//   BACKUP-20. A moment counts as restorable only if every file that its restore needs has been
//       read whole and has passed its checksum, and was still there at the last listing.

import { hashRecipients } from './archive-segment.ts'
import {
  type ArchiveSurvey,
  ArchiveSurveyor,
  describeGap,
  findTooNewFile,
} from './archive-survey.ts'
import { assertPartsPresent, type Manifest, readManifest, verifyPart } from './backup-folder.ts'
import { type BackupStore, formatBackupPath, isRefusedFile } from './backup-store.ts'
import { BackupDamageError } from './part-file.ts'

export const chainCheckLimits = {
  /** How often the backup's manifest is read and its files are listed. */
  backupEveryMs: 10_000,
  /** How often the new files of the archive are read. */
  archiveEveryMs: 60_000,
  /** How often the archive's older folders are listed, to find files that have disappeared. */
  listingEveryMs: 10 * 60_000,
  /** How often every file is read again, to find damage that has not changed its size. */
  rereadEveryMs: 24 * 3_600_000,
} as const

export interface ChainVerdict {
  /** The newest moment that the chain can restore, or 0 if the backup itself is unusable. */
  readonly restorableMs: number
  /** Why the chain is broken. It is absent if the chain is whole. */
  readonly fault?: string
}

export interface ChainSettings {
  readonly continuous: boolean
  readonly encryptTo: readonly string[]
}

/** The repeated check of one backup. It remembers which files it has read. */
export class ChainCheck {
  readonly backupId: string
  private verifiedCount = 0
  private surveyor: ArchiveSurveyor | undefined
  private ofArchive: ChainVerdict | undefined
  private surveyedMs = -Infinity
  private listedMs = -Infinity
  private begunMs = -Infinity

  constructor(backupId: string) {
    this.backupId = backupId
  }

  /**
   * Makes the checks that are due at `nowMs`, a monotonic time. It rejects if the location does not
   * answer, which says nothing about the chain.
   */
  async run(store: BackupStore, settings: ChainSettings, nowMs: number): Promise<ChainVerdict> {
    if (nowMs - this.begunMs >= chainCheckLimits.rereadEveryMs) {
      this.begunMs = nowMs
      this.verifiedCount = 0
      this.surveyor = undefined
    }
    let manifest: Manifest
    try {
      manifest = await this.checkBackup(store, settings)
    } catch (error) {
      if (!(error instanceof BackupDamageError || isRefusedFile(error))) throw error
      return { restorableMs: 0, fault: (error as Error).message }
    }
    if (!settings.continuous) return { restorableMs: manifest.createdMs }
    if (
      this.ofArchive === undefined ||
      nowMs - this.surveyedMs >= chainCheckLimits.archiveEveryMs
    ) {
      this.ofArchive = await this.checkArchive(store, manifest, settings, nowMs)
      this.surveyedMs = nowMs
    }
    return this.ofArchive
  }

  private async checkBackup(store: BackupStore, { encryptTo }: ChainSettings): Promise<Manifest> {
    const path = formatBackupPath(store, this.backupId)
    const manifest = await readManifest(store, this.backupId)
    if (manifest === undefined) throw new BackupDamageError(`${path} has been moved or deleted`)
    if (hashRecipients(manifest.recipients ?? []) !== hashRecipients(encryptTo)) {
      throw new BackupDamageError(`${path} is not encrypted to the keys in backup.encryptTo`)
    }
    await assertPartsPresent(store, manifest)
    for (const part of manifest.parts.slice(this.verifiedCount)) {
      await verifyPart(store, manifest, part)
      this.verifiedCount += 1
    }
    return manifest
  }

  private async checkArchive(
    store: BackupStore,
    manifest: Manifest,
    settings: ChainSettings,
    nowMs: number,
  ): Promise<ChainVerdict> {
    const surveyor = (this.surveyor ??= new ArchiveSurveyor(manifest))
    const judge = async (trustsOldFolders: boolean): Promise<ChainVerdict> => {
      const survey = await surveyor.survey(store, { skipsUnreadable: true, trustsOldFolders })
      if (!trustsOldFolders) this.listedMs = nowMs
      return survey ? judgeArchive(survey, settings) : { restorableMs: manifest.createdMs }
    }
    const verdict = await judge(nowMs - this.listedMs < chainCheckLimits.listingEveryMs)
    // A listing is not atomic. It can miss a file that is being written, and still show the next
    // one. The missed file is durable by then, so a second listing finds it.
    return verdict.fault === undefined ? verdict : await judge(false)
  }
}

function judgeArchive(survey: ArchiveSurvey, { encryptTo }: ChainSettings): ChainVerdict {
  const { manifest, segments, groups, problems } = survey
  const tooNew = findTooNewFile(survey)
  if (tooNew !== undefined) {
    const fault = `${tooNew.folder}/${tooNew.name} was written by a newer schedd`
    return { restorableMs: manifest.createdMs, fault }
  }
  const wanted = hashRecipients(encryptTo)
  const foreign = segments.find(({ keys }) =>
    keys.some(({ recipientsHash = wanted }) => recipientsHash !== wanted),
  )
  if (foreign !== undefined) {
    const path = `${foreign.folder}/${foreign.name}`
    const fault = `${path} is not encrypted to the keys in backup.encryptTo`
    return { restorableMs: manifest.createdMs, fault }
  }
  const restorableMs = Math.min(...groups.map(({ completeMs }) => completeMs))
  // A damaged file does not break the chain if another file has the same entries.
  const [gap] = groups.flatMap(describeGap)
  if (gap === undefined) return { restorableMs }
  return { restorableMs, fault: problems[0] === gap ? gap : `${gap}; ${problems[0]}` }
}
