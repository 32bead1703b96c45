// Reads the small files that a configuration names: keys, certificates, secrets and recovery files.
// An editor or PowerShell may have saved them with a byte-order mark, or as UTF-16.

import { readFileSync } from 'node:fs'
import { readDamagedText } from '#proto/text'

/**
 * Invalid bytes are replaced instead of refused, because a root key may be random bytes, and a
 * comment may be in any encoding. Each file's own parser refuses what it cannot use.
 */
export const readTextFile = (path: string): string => readDamagedText(readFileSync(path))
