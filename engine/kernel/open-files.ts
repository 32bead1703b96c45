// Reads the process's limit of open files, of which each kind of connection gets a share.

import { readFileSync } from 'node:fs'

/** This limit of open files is assumed on systems that do not tell theirs. */
const openFilesDefault = 8_192

export function readOpenFilesMax(): number {
  try {
    const limits = readFileSync('/proc/self/limits', 'utf8')
    return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? openFilesDefault)
  } catch {
    return openFilesDefault
  }
}
