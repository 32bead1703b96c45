// The exports of storage: the write-ahead log, the state store and the data directory.

export {
  type DataDirectory,
  DataDirectoryError,
  type DataDirectoryRequest,
  finishRestore,
  holdsData,
  openDataDirectory,
  readDataIdentity,
} from './disk/data-directory.ts'
export { DataDisk } from './disk/data-disk.ts'
export { computeWantedFreeBytes } from './disk/disk-budget.ts'
export { type DiskDamage, findDamage, isQuarantined } from './disk-check.ts'
export { visitDueEntries, visitTermEntries } from './state/index-entries.ts'
export { blockSize as indexBlockSize, dividePage, toEntryKey } from './state/index-pages.ts'
export { scanIndex } from './state/index-scan.ts'
export { IndexWriter } from './state/index-writer.ts'
export { backlogRange } from './state/backlog-keys.ts'
export * as keys from './state/keys.ts'
export { LargeWrite, undoLargeWrite } from './state/large-write.ts'
export { MemoryStateStore } from './state/memory-state-store.ts'
export {
  discardStaged,
  installStaged,
  readStaged,
  recoverInstalls,
  stagedChunks,
  stageRange,
} from './state/range-install.ts'
export { chunkBytesMax, encodeRange, RangeReader, RangeStreamError } from './state/range-stream.ts'
export {
  type ReadPriority,
  readPriorities,
  scannedRowMs,
  splitIntoReads,
} from './state/read-queue.ts'
export { type RecordFile, recordFile } from './disk/record-file.ts'
export type { StateCompactor } from './state/state-compactor.ts'
export {
  DiskFailure,
  isClosedStore,
  StateDamageError,
  StateLockedError,
} from './disk/state-errors.ts'
export { type StateBatch, stateLimits } from './state/state-batch.ts'
export {
  openStateStore,
  type ReadView,
  type Row,
  type StateStore,
} from './state/state-store.ts'
export { openWal } from './wal/wal.ts'
export { WalDamageError, WalWriteError } from './wal/wal-errors.ts'
