// Re-exports the functions that the CLI needs to work on backups without a running cluster.

export { readIdentities } from '#engine/cluster/backup/age-stream'
export {
  listBackups,
  noteVerified,
  type Manifest,
  readManifest,
  readMoved,
} from '#engine/cluster/backup/backup-folder'
export { describeBackup } from '#engine/cluster/backup/backup-listing'
export { isInFuture } from '#engine/cluster/backup/backup-order'
export { openBackupStore } from '#engine/cluster/backup/open-store'
export { locationProblem, parseConfiguredMs } from '#engine/kernel/backup-config'
export { holdsData } from '#storage'
export { listCandidates, readCompleteManifest } from '../restore/restore-point.ts'
export { orderBackups } from '../restore/reverted-log.ts'
export { explainRivalBackup } from '../restore/rival-backup.ts'
export { ArchivedMoment, NoArchiveError } from '../undelete/archived-moment.ts'
export { mixesKindsOfKeys } from './backup-warnings.ts'
export { scratchConfig, verifyByRestoring } from './verify-backup.ts'
