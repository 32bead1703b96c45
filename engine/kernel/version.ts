// The version of this build, from package.json.

import { readFileSync } from 'node:fs'

const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8')

export const version: string = (JSON.parse(manifest) as { version: string }).version

/**
 * The collator is cached: every proposal compares versions, and `localeCompare` would create one
 * each time.
 */
let collator: Intl.Collator | undefined

export const byVersion = (a: string, b: string): number =>
  a === b ? 0 : (collator ??= new Intl.Collator('en', { numeric: true })).compare(a, b)
export const isOlder = (a: string, b: string): boolean => byVersion(a, b) < 0
