// Re-exports the parts of the engine that `schedd init`, `join` and `restore` need.

export { readRootKey } from '#engine/api/access/callers'
export {
  backupFileNames,
  type JoinBundle,
  keyFileNames,
  oldSecretsKeyForm,
} from '#engine/api/cluster/join-bundle'
export { claimHeader, joinPath, joinTokenMsMax } from '#engine/api/cluster/join-route'
export { machineCount, safeMachinesMin } from '#engine/cluster/metadata/topology'
export {
  decodeJoinToken,
  encodeJoinToken,
  type JoinToken,
  computeCertificatePin,
} from '#engine/cluster/tls/join-token'
export { parseCertificateNode } from '#engine/cluster/tls/node-certificate'
export { parseCertificates, readAuthority } from '#engine/cluster/tls/own-issuer'
export { newKey, toPem, signAuthority } from '#engine/cluster/tls/x509'
export { hostAndPort } from '#engine/kernel/addresses'
export { readConfigFile } from '#engine/kernel/config'
export { readMachineBytes } from '#engine/kernel/machine-memory'
export { type MemoryPlan, planMemory } from '#engine/kernel/memory-plan'
export { findMemoryFault, parseMemory } from '#engine/kernel/memory-setting'
export {
  buildRecoveryStamp,
  fingerprintKeys,
  listChangedSettings,
  recoveryFileName,
  recoveryStampName,
} from '#engine/kernel/recovery-stamp'
export { findHidingOption } from '#engine/cluster/backup/directory-faults'
export { isAnyDirectoryBusy } from '#engine/cluster/backup/directory-store'
export { areOnOneFileSystem } from '#engine/cluster/backup/mount-table'
export { isJournal, markPriority } from '../process/system-journal.ts'
export { openDataDirectory, readDataIdentity } from '#storage'
export { memberFilePath } from '../process/member-file.ts'
