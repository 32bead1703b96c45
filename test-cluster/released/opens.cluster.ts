// Opens a copy of the data that a killed node of each release left behind. This version must
// migrate it without being asked, give the answers that the release gave, and run the pending work
// a day later. A failure means that an upgrade, a rollback or a restore loses or misreads stored
// data. The recorded tasks name a fixed port, so these tests run one after another.

import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import { eventually } from '../rig/cluster-fixture.ts'
import { machineFor } from '../rig/machine.ts'
import { summarizeList } from '../rig/checkers/delivery-check.ts'
import { headerOf, type ReceivedRequest } from '../rig/receiver/receiver.ts'
import { orSkip } from '../rig/servers/missing-tool.ts'
import { answeringFor } from './executors/answering.ts'
import { differences } from './answers/differences.ts'
import { signingSecret } from './fill/resources.ts'
import { receiverPort, webhook } from './fill/step.ts'
import { lastNamespace, lateTasks } from './fill/tasks.ts'
import { extendDigest, finishGroupsAndDigest } from './checks/level-10.ts'
import { finishDeploy, finishWaitingRuns } from './checks/level-11.ts'
import { endRecordedLeases, rollBackDeploy, undoRecordedCancel } from './checks/level-12.ts'
import { finishLevel13 } from './checks/level-13.ts'
import { finishLevel14, reopenPaidDay, suspendRecordedJob } from './checks/level-14.ts'
import { finishLevel15 } from './checks/level-15.ts'
import { finishLevel16 } from './checks/level-16.ts'
import { type NodeAt, startNodeAt } from './node-at.ts'
import { type Answers, fetchAnswers, getList } from './answers/questions.ts'
import { fieldsNewSince } from './answers/released-fields.ts'
import { lastRelease, recordedVersions, type Release, unpackReleased } from './released-program.ts'
import { ask, type JsonObject, Refused, asString } from './rest.ts'
import {
  backupFolder,
  readRecording,
  type Recording,
  recoveryFolder,
  unpackData,
} from './fixtures/stored.ts'

const home = '/v1/namespaces/default'
const dayMs = 86_400_000

/** Older data migrates to this level by itself. Any later level waits for `cluster finalize`. */
const migratedLevel = 16

for (const release of recordedVersions)
  test(`a node with the data of ${release.version}`, (t) => open(t, release))

for (const release of recordedVersions.filter(({ level }) => level >= 10))
  test(`the log archive of ${release.version} is restored`, (t) => restore(t, release))

for (const release of recordedVersions.filter(({ level }) => level >= 11)) {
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

async function open(t: TestContext, release: Release): Promise<void> {
  const recording = readRecording(release)
  const directory = await orSkip(t, unpackData(t, release))
  if (directory === undefined) return
  const { requests } = await answeringFor(t, receiverPort)
  const startAt = async (atMs: number, program?: string): Promise<NodeAt> => {
    const node = await startNodeAt({ directory, atMs, ...(program && { program }) })
    t.after(() => node.cluster.killAll())
    return node
  }

  let now = await startAt(recording.atMs)
  await t.test('gives the recorded answers', () => compare(now, recording.answers, release))
  if (release === lastRelease) {
    await t.test('gives them after a rollback, and after another upgrade', async (step) => {
      const released = await orSkip(step, unpackReleased(release))
      if (released === undefined) return
      // This test's own calls are added to the audit log.
      const { auditEvents: _, ...answers } = recording.answers
      for (const program of [released, undefined]) {
        assert.equal(await now.cluster.process(1).stop(), 0)
        now = await startAt(now.nowMs(), program)
        await compare(now, answers, release)
      }
    })
  }
  await t.test('recognizes repeated requests', () => repeatRequests(now))
  await t.test('finds no change in the recorded export', () => applyExport(now, recording))
  await t.test('accepts its API keys', () => useKey(now, recording))
  await t.test('accepts the results of running attempts', () => report(now, recording))
  assert.equal(
    requests.length,
    0,
    `sent again: ${summarizeList(requests.map(({ taskId }) => taskId))}`,
  )
  if (release.level >= 10) await extendDigest(now.address)
  if (release.level >= 12) {
    await t.test('keeps what its leases knew', () => endRecordedLeases(now.address))
  }
  if (release.level >= 14) {
    await t.test('wakes a job whose call has ended', () => suspendRecordedJob(now.address))
    await t.test('does not repeat a moved run', () => reopenPaidDay(now.address))
  }
  await now.cluster.killAll()

  const later = await startAt(recording.atMs + dayMs)
  await t.test('delivers each due task once, a day later', () => awaitDue(later, requests))
  await t.test('runs its schedules', () => awaitRuns(later))
  await t.test('has migrated, and is not finalized', () => assertMigrated(later, release))
  await ask(later.address, 'POST /v1/cluster:finalizeUpgrade', {})
  await t.test('redrives dead letters', () => redrive(later))
  if (release.level >= 10) {
    await t.test('finishes its groups and digests', () =>
      finishGroupsAndDigest(later.address, requests, [[1, 2, 3]]),
    )
  }
  if (release.level >= 11) {
    await t.test('finishes its deploy', () => finishDeploy(later.address))
    await t.test('starts its waiting runs', () => finishWaitingRuns(later.address, requests))
  }
  if (release.level >= 12) {
    await t.test('undoes its bulk cancel', () => undoRecordedCancel(later.address))
    await t.test('rolls its deploy back', () => rollBackDeploy(later.address))
  }
  if (release.level >= 13) {
    await t.test('keeps its jittered runs and its slow rate', () => finishLevel13(later.address))
  }
  if (release.level >= 14) {
    await t.test('continues its steps, copies and moved runs', () => finishLevel14(later.address))
  }
  if (release.level >= 15) {
    await t.test('keeps its signals and the order of steps', () => finishLevel15(later.address))
  }
  if (release.level >= 16) {
    await t.test('keeps its late signals, its overrun and its backfill', () =>
      finishLevel16(later.address, requests),
    )
  }
  await t.test('does not run paused work', () => assertHeld(later, requests))
}

async function assertMigrated({ address }: NodeAt, { level }: Release): Promise<void> {
  const { featureLevel } = await ask(address, 'GET /v1/cluster/shardMap')
  assert.equal(featureLevel, Math.max(level, migratedLevel))
}

async function compare({ address }: NodeAt, answers: Answers, release: Release): Promise<void> {
  const now = await fetchAnswers(address, Object.keys(answers))
  const changed = differences(answers, now, { isNewField: fieldsNewSince(release) })
  assert.equal(changed.length, 0, summarizeList(changed, 20))
}

async function statusOf(answer: Promise<unknown>): Promise<number> {
  try {
    await answer
    return 200
  } catch (error) {
    if (error instanceof Refused) return error.status
    throw error
  }
}

async function repeatRequests({ address }: NodeAt): Promise<void> {
  const made = lateTasks.filter(({ call }) => call === `POST ${home}/tasks`)
  assert.ok(made.length > 5)
  for (const { call, body } of made) {
    const count = await ask(address, `GET ${home}/tasks:count`)
    await ask(address, call, body)
    assert.deepEqual(await ask(address, `GET ${home}/tasks:count`), count, JSON.stringify(body))
  }
  const [taken] = made
  const anew = { ...taken?.body, requestId: 'another' }
  assert.equal(await statusOf(ask(address, taken?.call ?? '', anew)), 409)
  const deduped = { target: webhook('ok'), dedupe: { key: 'daily-report' } }
  assert.equal(await statusOf(ask(address, `POST ${home}/tasks`, { task: deduped })), 409)
}

/**
 * Applies the release's export, because users keep such files in repositories and apply them at
 * each deployment.
 */
async function applyExport({ address }: NodeAt, { answers }: Recording): Promise<void> {
  const { resources = [] } = answers['namespaces/default/resources'] ?? {}
  const asked = { resources, dryRun: true }
  const answer = await ask(address, `POST ${home}/resources:apply`, asked)
  const changes = getList(answer, 'changes')
  assert.ok(changes.length > 20, `${changes.length} resources`)
  const changed = changes.filter(({ action }) => action !== 'CHANGE_ACTION_NONE')
  assert.equal(changed.length, 0, JSON.stringify(changed))
}

async function useKey({ address }: NodeAt, { editorKey }: Recording): Promise<void> {
  const asEditor = (call: string): Promise<number> => statusOf(ask(address, call, {}, editorKey))
  assert.equal(await asEditor(`POST ${home}/schedules/interval:pause`), 200)
  assert.equal(await asEditor(`POST ${home}/schedules/interval:resume`), 200)
  assert.equal(await asEditor('GET /v1/namespaces/billing/schedules/month-end'), 200)
  assert.equal(await asEditor('POST /v1/namespaces/billing/schedules/month-end:pause'), 403)
  assert.equal(await statusOf(ask(address, `GET ${home}/tasks`, {}, `${editorKey}x`)), 401)
}

async function report({ address }: NodeAt, { reportToken }: Recording): Promise<void> {
  const { task } = await ask(address, `GET ${home}/tasks/running-at-worker`)
  const { inFlightAttempt } = task as { readonly inFlightAttempt: JsonObject }
  const byLease = { taskId: 'running-at-worker', leaseToken: inFlightAttempt['leaseToken'] }
  for (const held of [byLease, { taskId: 'running-reports-later', reportToken }]) {
    await ask(address, `POST ${home}/tasks/${held.taskId}:complete`, { report: held })
    assert.equal(await stateOf(address, held.taskId), 'COMPLETED')
  }
}

async function stateOf(address: string, taskId: string, where = home): Promise<string> {
  const { task } = await ask(address, `GET ${where}/tasks/${taskId}`)
  return asString((task as JsonObject)['state']).replace('TASK_STATE_', '')
}

const untilCompleted = (address: string, taskId: string, where?: string): Promise<true> =>
  eventually(`${taskId} is completed`, async () => {
    const state = await stateOf(address, taskId, where)
    return state === 'COMPLETED' || `it is ${state}`
  })

async function awaitDue({ address }: NodeAt, requests: readonly ReceivedRequest[]): Promise<void> {
  const due = ['due-soon', 'due-soon-labelled', 'retrying', 'snoozed']
  for (const taskId of due) await untilCompleted(address, taskId)
  await untilCompleted(address, 'only-in-log', '/v1/namespaces/last')
  const of = (taskId: string): ReceivedRequest[] =>
    requests.filter((request) => request.taskId === taskId)
  for (const taskId of [...due, 'only-in-log']) assert.equal(of(taskId).length, 1, taskId)
  assert.equal(of('retrying')[0]?.attempt, 2)

  const [sent] = of('due-soon')
  assert.ok(sent !== undefined)
  assert.equal(sent.body.toString(), '{"due":"soon"}')
  assert.equal(headerOf(sent.head, 'content-type'), 'application/json')
  assert.equal(headerOf(sent.head, 'authorization'), 'Bearer made-up-token')
  const signed = `${headerOf(sent.head, 'webhook-id')}.${headerOf(sent.head, 'webhook-timestamp')}.`
  const key = Buffer.from(signingSecret.replace('whsec_', ''), 'base64')
  const signature = createHmac('sha256', key).update(signed).update(sent.body).digest('base64')
  assert.equal(headerOf(sent.head, 'webhook-signature'), `v1,${signature}`)

  const ordered = (): string[] =>
    requests
      .map(({ body }) => body.toString())
      .filter((text) => /^(first|second|third)$/.test(text))
  await eventually('what has an order is sent', async () => ordered().length === 3 || 'not all')
  assert.deepEqual(ordered(), ['first', 'second', 'third'])
}

async function awaitRuns({ address }: NodeAt): Promise<void> {
  const runs = [
    'cron@20270329T100000.000Z',
    'times@20270330T070000.000Z',
    'interval@20270330T063000.000Z',
    'cron-skips-the-gap@20270330T003000.000Z',
  ]
  for (const taskId of runs) await untilCompleted(address, taskId)
}

async function redrive({ address }: NodeAt): Promise<void> {
  const overrides = { target: webhook('ok') }
  for (const taskId of ['dead-refused', 'dead-exhausted', 'dead-by-worker']) {
    await ask(address, `POST ${home}/deadLetters/${taskId}:redrive`, { overrides })
    await untilCompleted(address, taskId)
  }
}

async function assertHeld(
  { address }: NodeAt,
  requests: readonly ReceivedRequest[],
): Promise<void> {
  const held = ['held-by-queue', 'held-until-wednesday', 'held-by-key']
  for (const taskId of held) assert.equal(await stateOf(address, taskId), 'READY', taskId)
  const halted = '/v1/namespaces/halted'
  assert.equal(await stateOf(address, 'held-by-namespace', halted), 'READY')
  const sent = requests.map(({ taskId }) => taskId).filter((taskId) => taskId.startsWith('held-'))
  assert.deepEqual(sent, [])
  const { schedules } = await ask(
    address,
    `GET ${home}/schedules?filter.states=SCHEDULE_STATE_PAUSED`,
  )
  const paused = getList({ schedules: schedules ?? [] }, 'schedules').map(
    (one) => one['scheduleId'],
  )
  assert.deepEqual(paused, ['paused', 'paused-by-failures'])
}

/** The fixture's base backup is of an empty cluster, so all data comes from the archived log. */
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

  await t.test('gives the recorded answers', () => compareRestored(restored.address, release))
  await extendDigest(restored.address)
  if (release.level >= 14) await reopenPaidDay(restored.address)
  await restored.cluster.killAll()

  const later = await startNodeAt({ directory, name, atMs: atMs + dayMs })
  t.after(() => later.cluster.killAll())
  // The lost cluster may have sent the digest, so the event after the restore begins another.
  await finishGroupsAndDigest(later.address, requests, [[1, 2], [3]])
  if (release.level < 11) return
  await finishDeploy(later.address)
  await finishWaitingRuns(later.address, requests)
  if (release.level >= 12) await undoRecordedCancel(later.address)
  if (release.level >= 13) await finishLevel13(later.address)
  if (release.level >= 14) await finishLevel14(later.address)
  if (release.level >= 15) await finishLevel15(later.address)
  if (release.level >= 16) await finishLevel16(later.address, requests)
}

async function compareRestored(address: string, release: Release): Promise<void> {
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
