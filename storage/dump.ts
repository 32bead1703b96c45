// Printers of on-disk data, for tests and debugging.

export { dumpWal } from './dump-wal.ts'
