// The exports of storage: the write-ahead log, the state store and the data directory.

export {
  type DataDirectory,
  DataDirectoryError,
  type DataDirectoryRequest,
  finishRestore,
  holdsData,
  openDataDirectory,
  readDataIdentity,
} from './data-directory.ts'
export { DataDisk } from './data-disk.ts'
export { computeWantedFreeBytes } from './disk-budget.ts'
export { type DiskDamage, findDamage, isQuarantined } from './disk-check.ts'
export { visitDueEntries, visitTermEntries } from './index-entries.ts'
export { blockSize as indexBlockSize, dividePage, toEntryKey } from './index-pages.ts'
export { scanIndex } from './index-scan.ts'
export { IndexWriter } from './index-writer.ts'
export { backlogRange } from './backlog-keys.ts'
export * as keys from './keys.ts'
export { LargeWrite, undoLargeWrite } from './large-write.ts'
export { MemoryStateStore } from './memory-state-store.ts'
export {
  discardStaged,
  installStaged,
  readStaged,
  recoverInstalls,
  stagedChunks,
  stageRange,
} from './range-install.ts'
export { chunkBytesMax, encodeRange, RangeReader, RangeStreamError } from './range-stream.ts'
export { type ReadPriority, readPriorities, scannedRowMs, splitIntoReads } from './read-queue.ts'
export { type RecordFile, recordFile } from './record-file.ts'
export type { StateCompactor } from './state-compactor.ts'
export { DiskFailure, StateDamageError, StateLockedError } from './state-errors.ts'
export { type StateBatch, stateLimits } from './state-batch.ts'
export {
  openStateStore,
  type ReadView,
  type Row,
  type StateStore,
} from './state-store.ts'
export { openWal } from './wal.ts'
export { WalDamageError, WalWriteError } from './wal-errors.ts'
