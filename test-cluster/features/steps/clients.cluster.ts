// Runs the model's programs in real workers of every client, with that language's tools for
// parallel work. A failure means that a replay takes another way than the first pass, repeats work,
// lets one branch hold up another, or holds a worker's slot while it has nothing to do. LANGUAGES
// selects clients, as in `go,python-asyncio`.

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { createPrng } from '#base/prng'
import type { ProcessCluster } from '#cli/local-cluster'
import type { SchedulerClient } from '#sdk'
import { listSeeds } from '#seeds'
import { isChosen, writeGoWorkspace } from '#test-cluster/interfaces/clients/drivers'
import { buildCache } from '#test-cluster/interfaces/clients/programs'
import type { DriverOptions } from '#test-cluster/interfaces/conformance/driver-process'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'
import { goFor } from '#test-cluster/rig/servers/go'
import { pythonEnv, pythonFor } from '#test-cluster/rig/servers/python'
import { withFolderLock } from '#test-cluster/rig/servers/tool-cache'
import { LateAnswers } from './late-answers.ts'
import { type PassEvent, StepLedger } from './ledger.ts'
import { Operator, type Pace, type Stage } from './operator.ts'
import { type TimedEvent, TimedScenes, waitMsMax } from './timed-scenes.ts'

const rootCount = 10
const pace: Pace = {
  workMsMax: 150,
  sleepsMs: [0, 100, 1_500],
  timeoutSeconds: 60,
  lookEverySeconds: 1.5,
  healSecondsMax: 240,
}
/** No load makes a worker lose the long lease. A stall outlasts the short one. */
const [longLeaseSeconds, shortLeaseSeconds, stallMs] = [120, 5, 8_000]

type Prepare = (t: TestContext) => Promise<DriverOptions | undefined>

const preparePython: Prepare = async (t) => {
  const command = await pythonFor(t)
  const args = [join(import.meta.dirname, 'program_worker.py')]
  return command === undefined ? undefined : { command, args, env: pythonEnv }
}

const clients: Readonly<Record<string, Prepare>> = {
  typescript: () =>
    Promise.resolve({
      command: process.execPath,
      args: [join(import.meta.dirname, 'worker-main.ts')],
    }),
  'python-blocking': preparePython,
  'python-asyncio': preparePython,
  async go(t) {
    const go = await goFor(t)
    const module = join(import.meta.dirname, 'go')
    const workspace = go && (await writeGoWorkspace(t, module))
    if (go === undefined || workspace === undefined) return undefined
    const command = join(buildCache, 'go-step-worker')
    await withFolderLock(module, async () => {
      await go.run(`go build -o '${command}' .`, module, workspace)
    })
    return { command, env: { GORACE: `${go.env['GORACE']} halt_on_error=1` } }
  },
}

test('the clients follow the rules of a replay', { concurrency: true }, async (t) => {
  const cluster = await clusterFor(t, { nodes: 1, shards: 2 })
  // The random programs can delay a node's commits by seconds, which would look like a held slot.
  const quiet = await clusterFor(t, { nodes: 1, shards: 2 })
  await Promise.all([cluster.start(), quiet.start()])
  const chosen = Object.entries(clients).filter(([client]) => isChosen(client))
  await Promise.all(
    chosen.map(([client, prepare]) =>
      t.test(client, async (group) => {
        const worker = await prepare(group)
        if (worker === undefined) return
        for (const seed of listSeeds(1))
          await group.test(`seed ${seed}`, async (own) => {
            const game = { client, worker, seed }
            await Promise.all([play(own, cluster, game), playTimed(own, quiet, game)])
          })
      }),
    ),
  )
})

interface Game {
  readonly client: string
  readonly worker: DriverOptions
  readonly seed: number
}

/** Gives a game a namespace, with its own operator, ledger and workers. */
async function setUp(t: TestContext, cluster: ProcessCluster, game: Game, part: string) {
  const namespace = `${game.client}-${game.seed}-${part}`
  const admin = clientFor(t, cluster, { namespace, deadlineMs: 60_000 })
  await admin.namespaces.create({ namespace })
  const violations = new Set<string>()
  t.after(() => violations.forEach((violation) => t.diagnostic(violation)))
  const ledger = new StepLedger((what) => violations.add(what), new Set())
  const [stage, prng] = [buildStage(admin, namespace), createPrng(game.seed)]
  const operator = new Operator(stage, prng, ledger, pace)
  const events: TimedEvent[] = []
  const startWorker = (leaseSeconds: number, slotCount = 20): ChildProcess => {
    const { command, args = [], env } = game.worker
    const own = {
      SCHEDD_ENDPOINTS: `http://${cluster.nodes[0]?.admin}`,
      SCHEDD_NAMESPACE: namespace,
    }
    const settings = [`${leaseSeconds}`, `${slotCount}`, game.client.replace('python-', '')]
    const child = spawn(command, [...args, ...settings], {
      env: { ...process.env, ...env, ...own },
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    t.after(() => child.kill('SIGKILL'))
    createInterface(child.stdout).on('line', (line) => {
      if (child.stdout.readableEnded) return
      const event = JSON.parse(line) as PassEvent
      ledger.record(event)
      events.push({ ...event, atMs: performance.now() })
      if (event.type === 'work' && event.name === 'long') void stall(child)
    })
    return child
  }
  return { stage, prng, operator, ledger, events, violations, startWorker }
}

async function playTimed(t: TestContext, cluster: ProcessCluster, game: Game): Promise<void> {
  const { violations, startWorker, ...table } = await setUp(t, cluster, game, 'timed')
  await new TimedScenes(table).play(() => startWorker(longLeaseSeconds, 1))
  assert.deepEqual([...violations], [])
}

async function play(t: TestContext, cluster: ProcessCluster, game: Game): Promise<void> {
  const { violations, startWorker, ...table } = await setUp(t, cluster, game, 'random')
  const { operator, ledger } = table
  const steady = startWorker(longLeaseSeconds)
  await operator.enqueueRoots(rootCount)
  await operator.debounce()
  const findPass = async () => ledger.listPasses()[0] ?? 'not yet'
  await eventually('a job runs', findPass, { timeoutMs: waitMsMax })
  await operator.debounce()
  try {
    await operator.heal()
    await operator.outwaitBackoff()
    await new LateAnswers(table).play()
    steady.kill('SIGTERM')
    await once(steady, 'close')
  } finally {
    // A cancel cuts a pass short, and after a failure of the test some passes are still running.
    const tasks = await operator.listTasks()
    const lastTokens = new Map(ledger.listPasses().map(({ taskId, token }) => [taskId, token]))
    for (const { taskId, token } of ledger.listPasses()) {
      const { state, endTime } = tasks.find((task) => task.taskId === taskId) ?? {}
      const mayRun = !endTime && token === lastTokens.get(taskId)
      const violationCount = violations.size
      if (state !== 'TASK_STATE_CANCELLED' && !mayRun) ledger.checkUndisturbed(taskId, token)
      if (violations.size > violationCount)
        violations.add(await describeAttempt(table.stage, taskId, token))
    }
  }

  startWorker(shortLeaseSeconds)
  const long = { type: 'run', name: 'long', failureCount: 0, workMs: 2_000, stalls: true } as const
  await operator.enqueue({ taskId: 'stalling' }, [long])
  await operator.heal()
  assert.deepEqual([...violations], [])
}

/** A pass that a timeout or a refused step has cut short looks like one that was held up. */
async function describeAttempt(stage: Stage, taskId: string, token: number): Promise<string> {
  const { attempts } = await stage.call('ListAttempts', { taskId })
  const attempt = attempts.find(({ leaseToken }) => Number(leaseToken) === token)
  const { outcome, error, grantTime, endTime } = attempt ?? {}
  return `the attempt of ${taskId}: ${JSON.stringify({ outcome, error, grantTime, endTime })}`
}

async function stall(worker: ChildProcess): Promise<void> {
  worker.kill('SIGSTOP')
  await sleep(stallMs, undefined, { ref: false })
  worker.kill('SIGCONT')
}

function buildStage(admin: SchedulerClient, namespace: string): Stage {
  const call: Stage['call'] = (name, request) => {
    const { task } = request as { readonly task?: object }
    const scope = task === undefined ? { namespace } : { task: { ...task, namespace } }
    return admin.call(name, { ...request, ...scope } as typeof request)
  }
  return {
    get nowMs() {
      return Date.now()
    },
    call,
    pass: (seconds) => sleep(seconds * 1_000),
    awaitOperation: (begun) =>
      eventually('the operation ends', async () => {
        const operationId = begun.operation?.operationId ?? ''
        const { operation } = await call('GetOperation', { operationId })
        return operation?.endTime ? operation : 'not yet'
      }),
  }
}
