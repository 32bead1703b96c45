// `npm run release -- record` creates the compatibility fixture for the last release. It fills a
// node of that release with every kind of data (see fill/), records its API responses, kills it
// with SIGKILL, and archives its data directory.

import assert from 'node:assert/strict'
import { globSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readBackupMetric } from '#test-cluster/operations/backup/operator'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { summarizeList } from '#test-cluster/rig/checkers/delivery-check'
import { headerOf } from '#test-cluster/rig/receiver/receiver'
import { readStoredShards } from '#test-cluster/rig/stored-state'
import { startAnswering } from '../executors/answering.ts'
import { differences } from '../answers/differences.ts'
import { digests, fanOutSteps, level10Home, level10Steps } from '../fill/level-10.ts'
import {
  announceWorker,
  declareShop,
  level11FridaySteps,
  level11Home,
  level11MondaySteps,
} from '../fill/level-11.ts'
import { level12FridaySteps, level12MondaySteps } from '../fill/level-12.ts'
import { level13FridaySteps, level13MondaySteps } from '../fill/level-13.ts'
import { level14FridaySteps, level14MondaySteps } from '../fill/level-14.ts'
import { level15FridaySteps, level15MondaySteps } from '../fill/level-15.ts'
import { level16FridaySteps, level16MondaySteps } from '../fill/level-16.ts'
import { editorKey, resources } from '../fill/resources.ts'
import { schedules } from '../fill/schedules.ts'
import { receiverPort, type Step } from '../fill/step.ts'
import {
  lastNamespace,
  lastQuestions,
  lastTasks,
  lateTasks,
  tasks,
  workerTasks,
} from '../fill/tasks.ts'
import { type NodeAt, shardCount, startNodeAt } from '../node-at.ts'
import { type Answers, fetchAnswers, askEverything } from '../answers/questions.ts'
import { interruptAttempts, removeInBulk, undoDeletion } from './level-12.ts'
import { refuseAsUnreadable, rerunFinished, reviseContent } from './level-13.ts'
import { linkCopies, takeSteps, withdrawRenewedRun } from './level-14.ts'
import { takeParallelSteps, waitForSignals } from './level-15.ts'
import { beginOverrun, signalLate } from './level-16.ts'
import { recordRecovery } from './recovery.ts'
import { lastRelease, unpackReleased } from '../released-program.ts'
import { ask, asString } from '../rest.ts'
import { backupFolder, writeRecording } from '../fixtures/stored.ts'
import { lease, work } from '../executors/work.ts'

const fridayMs = Date.parse('2027-03-26T08:10:00Z')
const mondayMs = Date.parse('2027-03-29T08:10:00Z')
const overrunPeriodMs = 5 * 60_000

async function runSteps(address: string, steps: readonly Step[]): Promise<void> {
  const refused: string[] = []
  for (const { call, body } of steps) {
    await ask(address, call, body).catch((error: Error) => refused.push(error.message))
  }
  if (refused.length > 0) throw new Error(`refused:\n${refused.join('\n')}`)
}

/** Resolves when two consecutive reads of all data give the same responses. */
async function awaitStableAnswers(address: string): Promise<void> {
  let before: Answers = {}
  const isSettled = async (): Promise<true | string> => {
    const { auditEvents: _, ...answers } = await askEverything(address)
    const changed = differences(before, answers, { isNewField: () => false })
    before = answers
    return changed.length === 0 || summarizeList(changed, 300)
  }
  await eventually('nothing changes any more', isSettled, { everyMs: 1_000 })
}

async function fanOut(address: string): Promise<void> {
  await runSteps(address, fanOutSteps(await lease(address, level10Home, { workerId: 'splitter' })))
}

/** Reports one success after its task has timed out, and keeps a lease that may overrun. */
async function workPastTimeout(address: string): Promise<void> {
  const worker = { workerId: 'slow', leaseTtl: '43200s' }
  await lease(address, level11Home, { ...worker, handlers: ['may-overrun'], reportsTimeouts: true })
  const leaseToken = await lease(address, level11Home, { ...worker, handlers: ['succeeds-late'] })
  const path = `${level11Home}/tasks/succeeds-late`
  await eventually('the attempt has timed out', async () => {
    const task = JSON.stringify(await ask(address, `GET ${path}`))
    return task.includes('TASK_STATE_FAILED') || task
  })
  const success = { report: { leaseToken }, completed: { acceptLate: true } }
  await assert.rejects(ask(address, `POST ${path}:complete`, success), /STALE_LEASE/)
}

/** Resolves when the node has merged Friday's archive files. */
async function awaitBundle(location: string): Promise<void> {
  const hasBundle = async (): Promise<true | string> =>
    globSync('*/*bundle*', { cwd: location }).length > 0 || 'there is none'
  await eventually('a bundle', hasBundle, { timeoutMs: 180_000, everyMs: 1_000 })
}

/** Resolves when the archive holds all that has happened so far. */
async function awaitArchive({ cluster }: NodeAt): Promise<void> {
  const fromMs = Date.now()
  await eventually('the archive has caught up', async () => {
    const waitedMs = Date.now() - fromMs
    const ageMs = 1_000 * (await readBackupMetric(cluster, 'archive_age_seconds'))
    return ageMs < waitedMs || `it is ${ageMs} ms old`
  })
}

/** Asserts that the task has not been flushed, so that opening the fixture must replay the log. */
async function assertOnlyInLog(directory: string, taskId: string): Promise<void> {
  const shards = await readStoredShards(join(directory, 'node-1', 'data', 'state'), shardCount)
  const stored = [...shards.values()].flatMap(({ tasks: found }) => [...found.keys()])
  assert.ok(
    stored.some((key) => key.endsWith('/done')),
    'the state on disk holds older tasks',
  )
  assert.ok(
    !stored.some((key) => key.endsWith(`/${taskId}`)),
    'it was stored already: run it again',
  )
}

/** Drops the responses for a namespace whose lists were read before its last tasks were created. */
function omitNamespace(namespace: string, answers: Answers): Answers {
  const isOther = ([path]: readonly [string, unknown]): boolean =>
    !path.startsWith(`namespaces/${namespace}/`)
  return Object.fromEntries(Object.entries(answers).filter(isOther))
}

async function record(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-record-'))
  const program = await unpackReleased(lastRelease)
  const { receiver, requests } = await startAnswering({ isLater: false, port: receiverPort })
  const backup = { location: join(directory, backupFolder), every: '360d', continuous: true }
  mkdirSync(backup.location)
  let running: NodeAt | undefined
  const start = async (atMs: number): Promise<NodeAt> => {
    running = await startNodeAt({ directory, atMs, program, backup })
    return running
  }
  try {
    await recordRecovery(directory, program)
    const friday = await start(fridayMs)
    // The base backup is taken while the node is empty, so a restore must replay everything.
    await friday.cluster.process(1).event('backupCompleted')
    await runSteps(friday.address, resources)
    // A bundle needs at least two segments.
    await awaitArchive(friday)
    const { key } = await ask(friday.address, editorKey.call, editorKey.body)
    await runSteps(friday.address, [...tasks, ...schedules, ...level10Steps, ...level11FridaySteps])
    await runSteps(friday.address, [...level12FridaySteps, ...level13FridaySteps])
    await runSteps(friday.address, [...level14FridaySteps, ...level15FridaySteps])
    await runSteps(friday.address, level16FridaySteps)
    await beginOverrun(friday.address)
    await fanOut(friday.address)
    await awaitStableAnswers(friday.address)
    // The second revision waits for the first one's worker, and by Monday for its own.
    await runSteps(friday.address, [announceWorker(1), declareShop(2)])
    await awaitArchive(friday)
    await friday.cluster.killAll()

    // Friday's overrun has been abandoned, so the next one gets more than one period.
    const early = await start(mondayMs)
    await beginOverrun(early.address)
    await awaitStableAnswers(early.address)
    await awaitArchive(early)
    await early.cluster.killAll()

    const monday = await start(early.nowMs() + overrunPeriodMs)
    await awaitStableAnswers(monday.address)
    await runSteps(monday.address, level14MondaySteps)
    await takeSteps(monday.address)
    await linkCopies(monday.address)
    await withdrawRenewedRun(monday.address)
    await runSteps(monday.address, level15MondaySteps)
    await waitForSignals(monday.address)
    await takeParallelSteps(monday.address)
    await runSteps(monday.address, level16MondaySteps)
    await signalLate(monday.address)
    await awaitBundle(backup.location)
    await runSteps(monday.address, [...level12MondaySteps, ...level13MondaySteps])
    await rerunFinished(monday.address)
    await refuseAsUnreadable(monday.address)
    await reviseContent(monday.address)
    await interruptAttempts(monday.address)
    const deletion = await removeInBulk(monday.address)
    await awaitArchive(monday)
    await undoDeletion(monday, program, deletion)
    await runSteps(monday.address, [...workerTasks, ...level11MondaySteps])
    await workPastTimeout(monday.address)
    await work(monday.address)
    await runSteps(monday.address, [...lateTasks, ...digests])
    await awaitStableAnswers(monday.address)
    await awaitArchive(monday)
    const answers = await askEverything(monday.address)
    await runSteps(monday.address, lastTasks)
    // Read these tasks by id, and quickly. Listing them or waiting three seconds would flush them.
    const last = await fetchAnswers(monday.address, lastQuestions)
    const atMs = monday.nowMs()
    await monday.cluster.killAll()
    await assertOnlyInLog(directory, 'only-in-log')
    const recorded = { ...omitNamespace(lastNamespace, answers), ...last }
    const taken = requests.find(({ taskId }) => taskId === 'running-reports-later')
    const reportToken = taken === undefined ? '' : headerOf(taken.head, 'task-report-token')
    writeRecording(lastRelease, directory, {
      atMs,
      editorKey: asString(key),
      reportToken,
      answers: recorded,
    })
  } finally {
    await running?.cluster.killAll()
    await receiver.close()
    rmSync(directory, { recursive: true, force: true })
  }
}

await record()
