// Plants each mutant, a deliberate bug, and checks that some test fails. A failure means that the
// tests have a gap, or that the test that caught the bug has moved. `PART=3/16` runs the third of
// 16 parts.
// Run: slow, 16 parts

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mutantsOfPart } from './bank.ts'
import { detectorsFor } from './detectors.ts'
import { readRecord } from './record.ts'
import { describeVerdict, Trials } from './trial.ts'

const trials = new Trials()
const known = readRecord()

for (const mutant of mutantsOfPart(process.env['PART'] ?? '1/1')) {
  const { id, file, effect } = mutant
  // Each detector has a time limit of its own.
  test(`mutant ${id} is noticed`, { timeout: Infinity }, async (t) => {
    const verdict = await trials.testMutant(mutant, detectorsFor(file, 'folder', known.get(id)))
    if (verdict.type === 'skipped') return t.skip(verdict.said)
    const search = `npm run mutants -- --write ${id}`
    const report = [describeVerdict(verdict), `its effect: ${effect}`, `search further: ${search}`]
    assert.ok(verdict.type === 'noticed', report.join('\n'))
    if (verdict.by !== known.get(id)) t.diagnostic(`the record is out of date: ${search}`)
  })
}
