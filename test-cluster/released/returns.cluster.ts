// Tests switching one node between versions. A failure means that a rollback from this version to
// the released one leaves a node that does not start, or that has forgotten what it had.

import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import { summarizeList } from '../checkers/delivery-check.ts'
import { orSkip } from '../servers/missing-tool.ts'
import { differences } from './differences.ts'
import { startNodeAt } from './node-at.ts'
import { fetchAnswers } from './questions.ts'
import { fieldsNewSince } from './released-fields.ts'
import { type Release, releases, unpackReleased } from './released-program.ts'
import { readRecording, unpackData } from './stored.ts'

const secondsApart = 5

for (const release of releases) {
  test(`a node of ${release.version} becomes this version, goes back, and comes again`, (t) =>
    goBackAndForth(t, release))
}

async function goBackAndForth(t: TestContext, release: Release): Promise<void> {
  const folder = await orSkip(t, unpackReleased(release))
  if (folder === undefined) return
  const { atMs, answers } = readRecording(release)
  const directory = await unpackData(t, release)
  const isNewField = fieldsNewSince(release)
  // Skip the audit log, because this test's own calls are added to it.
  const questions = Object.keys(answers).filter((question) => question !== 'auditEvents')
  for (const [turn, program] of [folder, undefined, folder, undefined].entries()) {
    const { cluster, address } = await startNodeAt({
      directory,
      atMs: atMs + turn * secondsApart * 1_000,
      ...(program === undefined ? {} : { program }),
    })
    t.after(() => cluster.killAll())
    const now = await fetchAnswers(address, questions)
    const changed = questions.flatMap((place) =>
      differences(answers[place] ?? {}, now[place] ?? {}, { place, isNewField }),
    )
    assert.equal(changed.length, 0, `turn ${turn}: ${summarizeList(changed, 20)}`)
    assert.equal(await cluster.process(1).stop(), 0)
  }
}
