// Reads and writes noticed-by.json, which records the test or seed (the detector) that noticed each
// mutant. The next run tries that detector first.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { mutants } from './bank.ts'

const path = join(import.meta.dirname, 'noticed-by.json')

/** Returns a map from each mutant's id to the name of its detector. */
export function readRecord(): Map<string, string> {
  return new Map(Object.entries(JSON.parse(readFileSync(path, 'utf8')) as Record<string, string>))
}

/** Records a mutant's detector, and drops the entries of mutants that no longer exist. */
export function record(id: string, detector: string): void {
  const known = readRecord().set(id, detector)
  const ids = mutants.map((mutant) => mutant.id).sort()
  const entries = Object.fromEntries(ids.map((each) => [each, known.get(each)]))
  writeFileSync(path, `${JSON.stringify(entries, undefined, 2)}\n`)
}
