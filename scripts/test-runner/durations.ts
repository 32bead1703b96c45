// Reads and updates durations.json, which records how many seconds each test file took on two busy
// cores. The runner uses it to group files into jobs, and to start the longest jobs first.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Seconds, keyed by the name of a static check, a file's path, or a path and its part. */
export type Durations = Readonly<Record<string, number>>

const tableFile = join(import.meta.dirname, 'durations.json')

export function readDurations(): Durations {
  return JSON.parse(readFileSync(tableFile, 'utf8')) as Durations
}

/** Stores new measurements, and drops the entries that are not in `known`. */
export function recordDurations(measured: Durations, known: readonly string[]): void {
  const all = { ...readDurations(), ...measured }
  const rows = known.toSorted().flatMap((name) => {
    const seconds = all[name]
    if (seconds === undefined) return []
    // Round coarsely, so that a new measurement changes few lines.
    return [[name, seconds < 3 ? Math.max(0.1, Number(seconds.toFixed(1))) : Math.round(seconds)]]
  })
  writeFileSync(tableFile, `${JSON.stringify(Object.fromEntries(rows), undefined, 2)}\n`)
}
