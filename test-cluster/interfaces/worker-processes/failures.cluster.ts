// Runs the worker process of each language, with its defaults, through failures that are not the
// fault of its jobs. A failure means that a deploy, an outage or a neighbour costs a job an
// attempt, or that the worker's log does not say what happened.
//
// Most cases have to wait for a lease to expire, so they all run side by side on one node.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { isChosen } from '../clients/drivers.ts'
import { clusterFor } from '#test-cluster/rig/cluster-fixture'
import { startForgetfulRelay } from './forgetful-relay.ts'
import { type Program, programs } from './programs.ts'
import { Trial } from './trial.ts'

const lostLease = /lease (of task \S+ )?was lost/

async function stopAndKill(trial: Trial, options: readonly string[] = []): Promise<void> {
  const { client, namespace, program } = trial
  const ids = program.runsCommands ? ['hold'] : ['hold', 'save']
  for (const id of ids) await trial.enqueue(id)
  const worker = trial.startWorker(options)
  await trial.waitForStarts(ids.length)
  // A wrapper forwards the signal once more. If this machine is too slow to do that in time, the
  // second signal would rightly end the worker.
  const signalledMs = performance.now()
  worker.stderr?.once('data', () => performance.now() - signalledMs < 500 && worker.kill('SIGTERM'))
  worker.kill('SIGTERM')
  await trial.waitForLog(/stopping/)
  // Either of these reaches the node no earlier than the news that the worker is stopping.
  await trial.waitFor('the notice of the stop', async () =>
    program.runsCommands
      ? (await client.call('ListWorkers', { namespace })).workers.some(({ draining }) => draining)
      : (await client.taskLog('hold')).lines.some(({ message }) => message === 'noticed the stop'),
  )
  if (!program.runsCommands) await trial.waitForAttemptEnd('save')
  worker.kill('SIGKILL')
  await trial.waitForExit(worker)
  assert.equal(worker.signalCode, 'SIGKILL')
  for (const id of ids) {
    assert.match((await trial.waitForAttemptEnd(id)).state, /READY|RETRYING/, id)
    assert.deepEqual(await trial.listOutcomes(id), ['LEASE_LOST'])
  }
  assert.doesNotMatch(trial.log, /failed/)
}

async function outlastStop(trial: Trial): Promise<void> {
  await trial.enqueue('ignore')
  const worker = trial.startWorker(['--stop-timeout', '1ms'])
  await trial.waitForStarts(1)
  worker.kill('SIGTERM')
  await trial.waitForExit(worker)
  assert.equal(worker.exitCode, 0, trial.log)
  assert.match((await trial.waitForAttemptEnd('ignore')).state, /READY|RETRYING/)
}

async function forgetConnections(trial: Trial, t: TestContext): Promise<void> {
  const client = await startForgetfulRelay(t, trial.node.client)
  const admin = await startForgetfulRelay(t, trial.node.admin)
  await trial.enqueue('ignore')
  trial.startWorker([], { client: client.address, admin: admin.address })
  await trial.waitForStarts(1)
  for (const relay of [client, admin]) relay.forget()
  trial.release()
  assert.deepEqual(await trial.waitForEnd('ignore'), ['COMPLETED', 'SUCCEEDED'])
}

async function stall(trial: Trial): Promise<void> {
  const { canBlock } = trial.program
  const id = canBlock ? 'block' : 'hold'
  await trial.enqueue(id, { maxAttempts: 3 })
  const worker = trial.startWorker()
  await trial.waitForStarts(1)
  if (!canBlock) worker.kill('SIGSTOP')
  await trial.waitForAttemptEnd(id)
  if (canBlock) trial.release()
  else worker.kill('SIGCONT')
  await trial.waitForLog(canBlock ? /blocks the event loop/ : lostLease)
  trial.release()
  assert.equal((await trial.waitForEnd(id))[0], 'COMPLETED')
}

async function crashBesideOthers(trial: Trial): Promise<void> {
  const ids = ['a', 'b', 'c']
  for (const taskId of ids) await trial.enqueue('ignore', { taskId, maxAttempts: 2 })
  const first = trial.startWorker()
  await trial.waitForStarts(ids.length)
  await trial.enqueue('crash')
  await trial.waitForExit(first)

  // After the first loss they run side by side again (ATTEMPT-8).
  const listBegun = (): string[] => trial.begun.filter((id) => ids.includes(id))
  for (const id of ids) await trial.waitForAttemptEnd(id)
  const second = trial.startWorker()
  await trial.waitFor('all retries run', async () => listBegun().length === 2 * ids.length)
  await trial.enqueue('crash', { taskId: 'second-crash' })
  await trial.waitForExit(second)
  for (const id of ids)
    await trial.waitFor('it is lost', async () =>
      /READY|RETRYING/.test((await trial.client.getTask(id)).state),
    )

  trial.startWorker()
  const listRetried = (): string[] => listBegun().slice(2 * ids.length)
  const putOff = new Set<string>()
  await trial.waitFor('one retry runs while the others are put off', async () => {
    for (const id of ids) if ((await trial.client.getTask(id)).state === 'RETRYING') putOff.add(id)
    assert.ok(listRetried().length <= 1, 'the retries run side by side')
    return listRetried().length === 1 && putOff.size >= ids.length - 1
  })
  await trial.waitForLog(/runs apart/)
  trial.release()
  for (const id of ids) {
    assert.deepEqual(await trial.waitForEnd(id), [
      'COMPLETED',
      'LEASE_EXPIRED',
      'LEASE_EXPIRED',
      'SUCCEEDED',
    ])
  }
}

type Cases = Readonly<Record<string, (trial: Trial, t: TestContext) => Promise<void>>>

const cases: Cases = {
  'a doubled signal, and then a kill, cost no attempt': (trial) => stopAndKill(trial),
  'the retries of jobs that crashed together twice run apart': crashBesideOthers,
}

/** The worker of commands kills those that outlast it, and its connection is the TypeScript one. */
const libraryCases: Cases = {
  'a job that ignores the stop ends with its process': outlastStop,
  'a result gets past connections that have fallen silent': forgetConnections,
  'a worker that could not renew its leases says so': stall,
}

/** Freezes a node for all workers at once, until each has given up its job. */
async function freezeNode(t: TestContext, all: readonly Program[]): Promise<void> {
  const cluster = await clusterFor(t, { nodes: 1, shards: 1 })
  await cluster.start()
  const trials = await Promise.all(all.map((program) => Trial.create(t, cluster, program)))
  for (const trial of trials) {
    await trial.enqueue('hold')
    trial.startWorker()
  }
  for (const trial of trials) await trial.waitForStarts(1)
  cluster.process(1).signal('SIGSTOP')
  for (const trial of trials) {
    await trial.waitForLog(lostLease)
    await trial.waitForLog(/no answer|no keepalive/)
  }
  cluster.process(1).signal('SIGCONT')
  for (const trial of trials) {
    await trial.waitForStarts(2)
    trial.release()
    assert.deepEqual(await trial.waitForEnd('hold'), ['COMPLETED', 'LEASE_LOST', 'SUCCEEDED'])
  }
}

test('a job does not pay for a failure that is not its own', { concurrency: true }, async (t) => {
  const ready = new Map<string, Program>()
  for (const [name, prepare] of Object.entries(programs).filter(([one]) => isChosen(one))) {
    await t.test(`${name} is installed`, async (sub) => {
      const program = await prepare(sub)
      if (program !== undefined) ready.set(name, program)
    })
  }
  const cluster = await clusterFor(t, { nodes: 1, shards: 4 })
  await cluster.start()
  const runs = [t.test('an outage costs no attempt', (sub) => freezeNode(sub, [...ready.values()]))]
  for (const [language, program] of ready) {
    const { withProcesses } = program
    const own = Object.entries(program.runsCommands ? cases : { ...cases, ...libraryCases })
    if (withProcesses)
      own.push([
        'a kill costs no attempt with job processes either',
        (one) => stopAndKill(one, withProcesses),
      ])
    for (const [name, run] of own) {
      const started = Promise.withResolvers<void>()
      const ended = t.test(`${language}: ${name}`, async (sub) => {
        const trial = await Trial.create(sub, cluster, program)
        await Promise.all([run(trial, sub), trial.waitForStarts(1).then(started.resolve)])
      })
      runs.push(ended)
      // Twenty programs that load at once would starve those whose leases are already running.
      await Promise.race([started.promise, ended])
    }
  }
  await Promise.all(runs)
})
