// The results of mutants: a table to read, and the record of which detector noticed each.
// Owns: noticed-by.json, by which the next run tries the right detector first.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { mutants } from './bank.ts'
import type { Verdict } from './trial.ts'

const record = join(import.meta.dirname, 'noticed-by.json')

export function tableOf(verdicts: readonly Verdict[]): string {
  return [
    '| bug | breaks | would mean | noticed by | s | in these words |',
    '|---|---|---|---|---|---|',
    ...verdicts.map(rowOf),
    '',
  ].join('\n')
}

function rowOf({ mutant: { id, rule, harm }, caughtBy, ms, said }: Verdict): string {
  const by = caughtBy === undefined ? '**nothing**' : `\`${caughtBy}\``
  return `| ${id} | ${rule} | ${harm} | ${by} | ${(ms / 1000).toFixed(1)} | ${said} |`
}

/** The detector that last noticed each mutant, by the mutant's id. */
export function noticedBefore(): Map<string, string> {
  return new Map(Object.entries(JSON.parse(readFileSync(record, 'utf8')) as Record<string, string>))
}

/** Also drops the mutants that no longer exist. */
export function recordVerdict({ mutant, caughtBy }: Verdict): void {
  const known = new Map<string, string | undefined>(noticedBefore()).set(mutant.id, caughtBy)
  const ids = mutants.map(({ id }) => id).sort()
  const entries = Object.fromEntries(ids.map((id) => [id, known.get(id)]))
  writeFileSync(record, `${JSON.stringify(entries, undefined, 2)}\n`)
}
