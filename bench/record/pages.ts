// The entry point of `npm run bench -- write-tables`. In the pages below, a comment
// `<!-- figures: NAME -->` precedes each table that comes from the recording. This replaces those
// tables.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { table } from '../../scripts/pages/generated-page.ts'
import { readRecording } from './recording.ts'
import { createReader } from './series.ts'
import { tables } from './tables.ts'

export const pagePaths: readonly string[] = [
  'README.md',
  'docs/reference/performance.md',
  'docs/internals/benchmarks.md',
].map((path) => join(import.meta.dirname, '..', '..', path))

export function fillTables(page: string): string {
  const recording = readRecording()
  if (recording === undefined)
    throw new Error('There is no recording. Run npm run bench -- record.')
  return page.replaceAll(/^<!-- figures: (.+) -->\n(?:\n(?:\|.*\n)+)?/gm, (_, name: string) => {
    const [header, ...rows] = tables[name]?.(createReader(recording), recording) ?? []
    if (header === undefined) throw new Error(`bench/record/tables.ts has no table "${name}".`)
    return `<!-- figures: ${name} -->\n\n${table(header, rows)}\n`
  })
}

if (import.meta.main) {
  for (const path of pagePaths) writeFileSync(path, fillTables(readFileSync(path, 'utf8')))
}
