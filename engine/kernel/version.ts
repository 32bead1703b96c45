// The version of this build, from package.json.

import { readFileSync } from 'node:fs'

const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8')

export const version: string = (JSON.parse(manifest) as { version: string }).version

export const byVersion = (a: string, b: string): number =>
  a.localeCompare(b, 'en', { numeric: true })
export const isOlder = (a: string, b: string): boolean => byVersion(a, b) < 0
