// Runs a Node worker with the option `processes` through jobs that block, crash and leak. A failure
// means that such a job harms another one, overlaps its retry, or outlives its worker. The suite of
// clients/jobs.cluster.ts checks that ordinary jobs behave the same in processes.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import type { TaskInput } from '#sdk'
import { clusterFor } from '#test-cluster/rig/cluster-fixture'
import { Trial } from './trial.ts'

const main = join(import.meta.dirname, 'job-processes-main.ts')
const program = { command: [process.execPath, '--max-old-space-size=96', main] }

const startWorker = (trial: Trial, options: object) => trial.startWorker([JSON.stringify(options)])

async function enqueue(trial: Trial, handler: string, more: TaskInput = {}): Promise<string> {
  const policy = { retry: { maxAttempts: 1 }, attemptTimeoutMs: 3_600_000 }
  const task = { worker: { handler }, payload: {}, ...policy, ...more }
  return (await trial.client.createTask(task)).taskId
}

async function runToEnd(trial: Trial, handler: string, more?: TaskInput) {
  const taskId = await enqueue(trial, handler, more)
  return await trial.client.waitTask(taskId, { timeoutMs: 180_000 })
}

const listPids = (trial: Trial, id: string): number[] =>
  trial.begun.filter((line) => line.startsWith(`${id} `)).map((line) => Number(line.split(' ')[1]))

async function findPid(trial: Trial): Promise<number | undefined> {
  const { taskId, state } = await runToEnd(trial, 'pid')
  assert.equal(state, 'COMPLETED', trial.log)
  return listPids(trial, taskId)[0]
}

/** Waits until the job `block` blocks. Returns its process and the program that it has started. */
async function waitForBlock(trial: Trial, taskId: string, attempt = 1): Promise<number[]> {
  await trial.waitFor('it blocks', () => listPids(trial, `${taskId}-program`).length >= attempt)
  return [taskId, `${taskId}-program`].map((id) => listPids(trial, id)[attempt - 1] ?? 0)
}

/** A zombie counts as dead, because a container may have nothing that collects orphans. */
function isAlive(pid: number): boolean {
  const states = execFileSync('ps', ['-A', '-o', 'pid=,stat='], { encoding: 'utf8' })
  return new RegExp(`^ *${pid} +[^Z ]`, 'm').test(states)
}

const waitForDeath = (trial: Trial, pids: readonly number[]): Promise<void> =>
  trial.waitFor('the processes have ended', () => !pids.some(isAlive))

/** A timeout counts from the assignment, so it has to outlast a stall before the job begins. */
const shortTimeout: TaskInput = { attemptTimeoutMs: 4_000 }

const forking = { command: [process.execPath, join(import.meta.dirname, 'forking-main.ts')] }

const cases: Readonly<Record<string, (trial: Trial, t: TestContext) => Promise<void>>> = {
  async 'a job that blocks keeps its lease, delays no other, and dies with its worker'(trial) {
    const { client } = trial
    const worker = startWorker(trial, { processes: 2, leaseTtl: '5s', traces: true })
    const taskId = await enqueue(trial, 'block')
    const pids = await waitForBlock(trial, taskId)
    const traceId = 'ab'.repeat(16)
    const traceContext = { traceparent: `00-${traceId}-${'cd'.repeat(8)}-01`, tracestate: '' }
    // An unrenewed lease would have expired by the time that this job is due.
    const { result } = await runToEnd(trial, 'trace', { traceContext, delayMs: 10_000 })
    assert.equal(Buffer.from(result?.data ?? []).toString(), `"${traceId}"`)
    const { state, attemptCount } = await client.getTask(taskId)
    assert.deepEqual([state, attemptCount], ['RUNNING', 1])
    const { lines, task } = await client.taskLog(taskId)
    assert.deepEqual([lines[0]?.message, task.inFlightAttempt?.done], ['blocking', 1])
    assert.ok(pids.every(isAlive))
    worker.kill('SIGKILL')
    await waitForDeath(trial, pids)
  },

  async 'a job that obeys its timeout keeps its process'(trial) {
    startWorker(trial, { processes: 2, killAfter: '4m' })
    const obeying = await runToEnd(trial, 'obey', shortTimeout)
    assert.doesNotMatch(obeying.lastError?.message ?? '', /killed/)
    // Its process lives on, even through the signal that systemd sends to all of a service.
    const [spared = Number.NaN] = listPids(trial, obeying.taskId)
    process.kill(spared, 'SIGTERM')
    assert.ok([await findPid(trial), await findPid(trial)].includes(spared))
  },

  async 'a job is asked to stop, and then killed before its retry'(trial) {
    const { client } = trial
    startWorker(trial, { processes: 2, killAfter: '2s' })
    const retry = { maxAttempts: 2, minBackoffMs: 100, maxBackoffMs: 100 }
    const taskId = await enqueue(trial, 'block', { ...shortTimeout, retry })
    const [first = 0] = await waitForBlock(trial, taskId)
    await waitForBlock(trial, taskId, 2)
    assert.ok(!isAlive(first), 'the retry overlaps the first attempt')
    assert.deepEqual(await trial.waitForEnd(taskId), ['FAILED', 'TIMED_OUT', 'TIMED_OUT'])
    assert.match((await client.getTask(taskId)).lastError?.message ?? '', /its process was killed/)
    const [step] = await client.getTaskSteps(taskId)
    assert.deepEqual([step?.name, step?.state], ['compute', 'TIMED_OUT'])
    assert.match(trial.log, /The job block may take 4 s/)

    const cancelled = await enqueue(trial, 'block')
    const pids = await waitForBlock(trial, cancelled)
    await client.cancelTask(cancelled)
    await waitForDeath(trial, [...pids, ...listPids(trial, `${taskId}-program`)])
  },

  async 'a crash costs only its own attempt, and the error says what happened'(trial) {
    startWorker(trial, { processes: 2 })
    const neighbour = await enqueue(trial, 'block')
    await waitForBlock(trial, neighbour)
    const errors = {
      exit: /^ProcessCrashed: .* exited with code 9/,
      'throw-later': /^ProcessCrashed: .* uncaught RangeError: from a timer/,
      exhaust: /^ProcessCrashed: .* out of memory/,
      generator: /is a generator/,
    }
    for (const [handler, error] of Object.entries(errors)) {
      const { lastError } = await runToEnd(trial, handler, { taskId: handler })
      assert.match(`${lastError?.errorType}: ${lastError?.message}`, error)
    }
    assert.equal((await trial.client.taskLog('exit')).lines[0]?.message, 'last words')
    const { endReason } = await runToEnd(trial, 'exit', { deliveryGuarantee: 'AT_MOST_ONCE' })
    assert.equal(endReason, 'OUTCOME_UNKNOWN')
    trial.release()
    assert.deepEqual(await trial.waitForEnd(neighbour), ['COMPLETED', 'SUCCEEDED'])
  },

  async 'a job that never began does not pay for what an earlier one has left behind'(trial) {
    startWorker(trial, { processes: 1, killAfter: '1s', starves: true })
    await runToEnd(trial, 'litter')
    const atMostOnce = await enqueue(trial, 'pid', { deliveryGuarantee: 'AT_MOST_ONCE' })
    await trial.client.waitTask(atMostOnce, { states: ['RUNNING'], timeoutMs: 180_000 })
    trial.release()
    assert.deepEqual(await trial.waitForEnd(atMostOnce), ['COMPLETED', 'SUCCEEDED'])
    assert.match(trial.log, /a job process ended with an uncaught Error: left behind/)

    trial.write('hold', '')
    await runToEnd(trial, 'litter')
    const timed = await enqueue(trial, 'pid', { attemptTimeoutMs: 2_000 })
    assert.deepEqual(await trial.waitForEnd(timed), ['COMPLETED', 'SUCCEEDED'])
    assert.match(trial.log, /too busy with other work/)

    // This task ends every process before its handler is called, so it must not be handed back.
    const { taskId, lastError } = await runToEnd(trial, 'pid', { payload: 'x'.repeat(200_000) })
    assert.deepEqual([lastError?.errorType, listPids(trial, taskId)], ['ProcessCrashed', []])
  },

  async 'a job whose lease has expired goes on, until its task is cancelled'(trial) {
    const worker = startWorker(trial, { processes: 1, killAfter: 0, leaseTtl: '5s' })
    const taskId = await enqueue(trial, 'block', { retry: { maxAttempts: 3 } })
    const pids = await waitForBlock(trial, taskId)
    worker.kill('SIGSTOP')
    await trial.waitForAttemptEnd(taskId)
    worker.kill('SIGCONT')
    // No worker runs this task. It ends once the worker has heard that the lease is gone.
    await runToEnd(trial, 'nobody', { startDeadlineMs: 3_000 })
    assert.ok(pids.every(isAlive))
    await trial.client.cancelTask(taskId)
    await waitForDeath(trial, pids)
    await trial.waitForLog(/cancelled, and the job did not stop/)
  },

  async 'a worn process is replaced, and a job that outlasts the stop loses no attempt'(trial) {
    const options = { processes: 1, maxJobs: 2, maxMemory: '280MiB', stopTimeout: '1ms' }
    const worker = startWorker(trial, options)
    const [first = 0, second] = [await findPid(trial), await findPid(trial)]
    const [leaking] = listPids(trial, (await runToEnd(trial, 'leak')).taskId)
    const taskId = await enqueue(trial, 'block')
    const pids = await waitForBlock(trial, taskId)
    assert.equal(first, second)
    assert.equal(new Set([first, leaking, pids[0]]).size, 3)
    assert.match(trial.log, /more than maxMemory/)
    worker.kill('SIGTERM')
    await trial.waitForExit(worker)
    assert.equal(worker.exitCode, 0, trial.log)
    await waitForDeath(trial, pids)
    assert.deepEqual(await trial.listOutcomes(taskId), ['LEASE_LOST'])
    assert.ok(trial.readLines('cleaned').includes(`${first}`), 'the code after work() has not run')
  },

  async 'after a deploy the worker finishes its jobs, and exits with an error'(trial) {
    const worker = startWorker(trial, { processes: 2, maxJobs: 1, starts: true })
    const running = await enqueue(trial, 'block')
    await waitForBlock(trial, running)
    trial.write('version', 'second')
    await findPid(trial)
    await trial.waitForLog(/newly deployed code, so the worker finishes/)
    const later = await enqueue(trial, 'pid')
    trial.release()
    await trial.waitForExit(worker)
    assert.equal(worker.exitCode, 1)
    assert.match(trial.log, /WORKER_OUTDATED/)
    assert.deepEqual(await trial.waitForEnd(running), ['COMPLETED', 'SUCCEEDED'])
    assert.deepEqual(await trial.listOutcomes(later), [])
  },

  async 'a worker whose processes cannot start takes no job, and is idle only later'(trial) {
    const first = await enqueue(trial, 'block')
    const worker = startWorker(trial, { processes: 1, maxJobs: 1, idleTimeout: '1s' })
    await waitForBlock(trial, first)
    trial.write('broken', '')
    const taskId = await enqueue(trial, 'pid')
    trial.release()
    await trial.waitForLog(/(a job process ended with an uncaught Error: a broken deploy[^]*){2}/)
    assert.deepEqual([worker.exitCode, await trial.listOutcomes(taskId)], [null, []])
    trial.remove('broken')
    await trial.waitForExit(worker)
    assert.equal(worker.exitCode, 0, trial.log)
    assert.equal((await trial.client.getTask(taskId)).state, 'COMPLETED')
  },

  async 'a task does not spend its timeout behind a running batch'(trial) {
    await trial.client.queues.create({ queueId: 'batches' })
    startWorker(trial, { processes: 1, batches: true })
    const first = await enqueue(trial, 'batch', { queue: 'batches' })
    await trial.waitForStarts(1)
    const second = await enqueue(trial, 'batch', { queue: 'batches', attemptTimeoutMs: 2_000 })
    // No worker runs this task. It ends once the other would have timed out.
    await runToEnd(trial, 'nobody', { startDeadlineMs: 4_000 })
    await trial.client.waitTask(second, { states: ['READY'], timeoutMs: 180_000 })
    assert.deepEqual(await trial.listOutcomes(second), [])
    // The short timeout has served its purpose, and a stall could now use it up.
    await trial.client.updateTask(second, { attemptTimeoutMs: 3_600_000 })
    trial.release()
    for (const id of [first, second])
      assert.deepEqual(await trial.waitForEnd(id), ['COMPLETED', 'SUCCEEDED'])
    assert.doesNotMatch(trial.log, /outlasted its timeout/)
  },

  async 'a program that listens on its port again is told how to avoid that'(trial) {
    const probe = createServer().listen(0, '127.0.0.1')
    await once(probe, 'listening')
    const { port } = probe.address() as AddressInfo
    await once(probe.close(), 'close')
    const worker = startWorker(trial, { processes: 1, listens: port })
    await trial.waitForExit(worker)
    assert.equal(worker.exitCode, 1)
    await trial.waitForLog(
      /error: a job process could not listen \(.*EADDRINUSE.*only if \(!isJobProcess\(\)\)/,
    )
  },
}

async function checkForking(trial: Trial): Promise<void> {
  const refusals = {
    cluster: /entry.* is required under node:cluster/,
    entry: /a job process called cluster\.fork\(\)/,
    thread: /processes.* would multiply/,
  }
  for (const [way, refusal] of Object.entries(refusals)) {
    const worker = trial.startWorker([way])
    await trial.waitForExit(worker)
    await trial.waitForLog(refusal)
    assert.equal(worker.exitCode, 1)
  }
  trial.startWorker(['guarded'])
  assert.equal((await runToEnd(trial, 'pid')).state, 'COMPLETED')
  assert.doesNotMatch(trial.log, /has multiplied/)
}

async function checkLateFork(trial: Trial): Promise<void> {
  trial.startWorker(['late'])
  await enqueue(trial, 'pid')
  await trial.waitForLog(/process called cluster\.fork\(\)/)
}

test('a Node worker runs its jobs in processes', { concurrency: 3 }, async (t) => {
  const cluster = await clusterFor(t, { nodes: 1, shards: 4 })
  await cluster.start()
  const chosen = Object.entries(cases).filter(([name]) => name.includes(process.env['CASES'] ?? ''))
  await Promise.all([
    ...chosen.map(([name, run]) =>
      t.test(name, async (sub) => run(await Trial.create(sub, cluster, program), sub)),
    ),
    t.test('a program that runs itself again never multiplies', async (sub) =>
      checkForking(await Trial.create(sub, cluster, forking)),
    ),
    t.test('nor does one that forks after its job process is ready', async (sub) =>
      checkLateFork(await Trial.create(sub, cluster, forking)),
    ),
  ])
})
