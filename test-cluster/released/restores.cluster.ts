// Tests restoring the backups of earlier releases. A failure means that this version cannot restore
// the continuous backup that a release wrote, or replays its log to another result. The fixture's
// base backup is of an empty cluster, so all that is compared here comes from the archived log.

import assert from 'node:assert/strict'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import { summarizeList } from '../checkers/delivery-check.ts'
import { machineFor } from '../rig/machine.ts'
import { orSkip } from '../servers/missing-tool.ts'
import { answeringFor } from './answering.ts'
import { differences } from './differences.ts'
import { receiverPort } from './fill/step.ts'
import { lastNamespace } from './fill/tasks.ts'
import { extendDigest, finishGroupsAndDigest } from './level-10-checks.ts'
import { finishDeploy, finishWaitingRuns } from './level-11-checks.ts'
import { startNodeAt } from './node-at.ts'
import { type Answers, fetchAnswers, getList } from './questions.ts'
import { fieldsNewSince } from './released-fields.ts'
import { hasLevel10, hasLevel11, type Release, recordedVersions } from './released-program.ts'
import { backupFolder, readRecording, recoveryFolder, unpackData } from './stored.ts'

const dayMs = 86_400_000

for (const release of recordedVersions.filter(hasLevel10)) {
  test(`the log archive of ${release.version} is restored`, (t) => restore(t, release))
}

for (const release of recordedVersions.filter(hasLevel11)) {
  test(`the recovery file of ${release.version} brings its cluster back`, async (t) => {
    const directory = await orSkip(t, unpackData(t, release))
    if (directory === undefined) return
    const location = join(directory, recoveryFolder)
    const file = join(location, 'recovery.yaml')
    writeFileSync(file, readFileSync(file, 'utf8').replace(/location: .*/, `location: ${location}`))
    const machine = await machineFor(t, 'b')
    await machine.setUp(`restore ${file} --address 127.0.0.1`)
    await machine.start().event('ready')
    assert.equal((await machine.run('task list -o name')).trim(), 'task/kept')
    assert.match(await machine.run('secret list'), /signing/)
  })
}

async function restore(t: TestContext, release: Release): Promise<void> {
  const directory = await orSkip(t, unpackData(t, release))
  if (directory === undefined) return
  rmSync(join(directory, 'node-1'), { recursive: true })
  const { atMs } = readRecording(release)
  const { requests } = await answeringFor(t, receiverPort)
  const backup = { location: join(directory, backupFolder) }
  const name = 'restored'
  const restored = await startNodeAt({ directory, name, atMs, backup, restoresFirst: true })
  t.after(() => restored.cluster.killAll())

  await t.test('is told as it was', () => compare(restored.address, release))
  await extendDigest(restored.address)
  await restored.cluster.killAll()

  const later = await startNodeAt({ directory, name, atMs: atMs + dayMs })
  t.after(() => later.cluster.killAll())
  // The lost cluster may have sent the digest, so the event after the restore begins another.
  await finishGroupsAndDigest(later.address, requests, [[1, 2], [3]])
  if (!hasLevel11(release)) return
  await finishDeploy(later.address)
  await finishWaitingRuns(later.address, requests)
}

async function compare(address: string, release: Release): Promise<void> {
  const { answers } = readRecording(release)
  // The node was killed before it had archived the tasks of the last namespace.
  const questions = Object.keys(answers).filter((path) => !path.includes(`/${lastNamespace}/`))
  const found = await fetchAnswers(address, questions)
  const [newest, ...auditEvents] = getList(found['auditEvents'], 'auditEvents')
  assert.equal(newest?.['method'], 'sched.v1.ClusterService/RestoreBackup')
  const now: Answers = { ...found, auditEvents: { ...found['auditEvents'], auditEvents } }
  const isNewField = fieldsNewSince(release)
  const changed = questions.flatMap((place) =>
    differences(answers[place] ?? {}, now[place] ?? {}, { place, isNewField }),
  )
  assert.equal(changed.length, 0, summarizeList(changed, 20))
}
