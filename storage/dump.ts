// Printers of on-disk data, for `schedctl inspect`.

export { dumpWal } from './dump-wal.ts'
