// Takes two random versions of an application through random deploys and rollbacks, in virtual
// time. Deploy steps, producers and workers come in any order. A failure means that some order
// loses or strands a job, drops an argument, or leaves the cluster with the wrong declaration.
// SEED=7 repeats one run, and SEEDS=100 makes more of them.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { computeInputForm, withInputForm } from '#engine/kernel/input-form'
import type { SchedulerError } from '#sdk'
import { startRecordingCluster } from './testing/recorded-cluster.ts'

interface ModelJob {
  readonly name: string
  readonly queue: string
  /** Whether its input has the argument `cents`. Producers that know it always send it. */
  readonly cents: 'unknown' | 'optional' | 'required'
  readonly hasFailureHandler: boolean
  readonly cron: string
}

interface Version {
  readonly revision: 'old' | 'new'
  readonly jobs: readonly ModelJob[]
  isDeclared: boolean
  hasWorker: boolean
  lastPollMs?: number
  /** True if its last declaration met a worker of the other version, and so had to wait. */
  mayWait?: boolean
}

interface Input {
  readonly from: Version['revision']
  readonly atMs: number
  /** Whether its producer's version had been declared by then. */
  readonly wasDeclared: boolean
  readonly fails: boolean
  readonly cents?: number
}

const waitMs = 15 * 60_000
const stepCount = 30
const tickMs = 20_000
/** A polling worker counts as connected for this long. */
const pollCountsMs = 30_000

function drawVersion(random: Prng, revision: Version['revision']): Version {
  const jobs = random.pick([['a'], ['a', 'b'], ['a', 'b']]).map((name) => ({
    name,
    queue: random.pick(['default', 'one', 'two']),
    cents: random.pick(['unknown', 'optional', 'required'] as const),
    hasFailureHandler: random.pick([true, false]),
    cron: random.pick(['', '0 3 1 6 *', '0 4 1 6 *']),
  }))
  return { revision, jobs, isDeclared: false, hasWorker: false }
}

const describeInput = ({ cents }: ModelJob): string => JSON.stringify({ cents })

class Deploys {
  readonly #cluster: Awaited<ReturnType<typeof startRecordingCluster>>
  readonly #workersDeclare: boolean
  readonly versions: readonly [Version, Version]

  constructor(cluster: Awaited<ReturnType<typeof startRecordingCluster>>, random: Prng) {
    this.#cluster = cluster
    this.#workersDeclare = random.pick([true, false])
    this.versions = [drawVersion(random, 'old'), drawVersion(random, 'new')]
  }

  async declare(version: Version): Promise<void> {
    const { revision, jobs } = version
    const queues = [...new Set(jobs.map(({ queue }) => queue))]
    const schedules = jobs.flatMap(({ name: handler, cron }) => {
      const taskTemplate = { target: { worker: { handler } } }
      return cron ? { scheduleId: `shop:${handler}`, spec: { cron: [cron] }, taskTemplate } : []
    })
    await this.#cluster.client.call('DeclareApplication', {
      application: 'shop',
      revision,
      resources: [
        ...queues.map((queueId) => ({ queue: { queueId } })),
        ...schedules.map((schedule) => ({ schedule })),
      ],
      jobs: jobs.map((job) => ({
        jobId: job.name,
        taskTemplate: { queue: job.queue },
        hasFailureHandler: job.hasFailureHandler,
        inputSchema: describeInput(job),
      })),
    })
    version.isDeclared = true
    const sinceMs = this.#cluster.clock.now().getTime() - pollCountsMs
    version.mayWait = this.versions.some(
      (one) => one !== version && (one.lastPollMs ?? 0) > sinceMs,
    )
  }

  async startWorker(version: Version): Promise<void> {
    if (this.#workersDeclare || !version.isDeclared) await this.declare(version)
    version.hasWorker = true
    await this.#work(version)
  }

  async enqueue(version: Version, random: Prng): Promise<void> {
    const { client, clock } = this.#cluster
    const job = random.pick(version.jobs)
    const input: Input = {
      from: version.revision,
      atMs: clock.now().getTime(),
      wasDeclared: version.isDeclared,
      fails: random.pick([true, false, false]),
      ...(job.cents !== 'unknown' && { cents: 5 }),
    }
    const task = {
      worker: { handler: job.name },
      queue: job.queue,
      payload: JSON.stringify(input),
      contentType: withInputForm('application/json', computeInputForm(describeInput(job))),
      delayMs: random.pick([0, 0, 120_000]),
    }
    await client.createTask(task).catch((error: SchedulerError) => {
      // Only the queue of a version that was never declared, or that was replaced, may be missing.
      const mayBeMissing = version.revision === 'old' || !version.isDeclared
      if (!error.message.includes('there is no queue') || !mayBeMissing) throw error
    })
  }

  /** Lets time pass. The workers take what is due, and repeat their declarations. */
  async tick(): Promise<void> {
    await this.#cluster.clock.advance(tickMs)
    for (const version of this.versions.filter(({ hasWorker }) => hasWorker)) {
      if (this.#workersDeclare) await this.declare(version)
      await this.#work(version)
    }
    // A task that one version has refused is kept for the others for a moment.
    await this.#cluster.clock.advance(10)
  }

  /** Runs the due tasks as the clients do, and checks each drop of an argument. */
  async #work(version: Version): Promise<void> {
    const { client, clock } = this.#cluster
    const { revision, jobs } = version
    version.lastPollMs = clock.now().getTime()
    const { assignments } = await client.call('LeaseTasks', {
      workerId: revision,
      queues: jobs.map(({ queue }) => queue),
      handlers: jobs.flatMap(({ name, hasFailureHandler }) =>
        hasFailureHandler ? [name, `${name}:failure`] : [name],
      ),
      labels: { 'schedd/application': 'shop', 'schedd/revision': revision },
      maxTasks: 100,
    })
    for (const { task, attempt, inputForm, mayIgnoreFields } of assignments) {
      const report = { taskId: task?.taskId ?? '', leaseToken: attempt?.leaseToken ?? '' }
      const refuse = (errorType: string) =>
        client.call('FailTask', { report, failed: { unreadable: true, errorType } })
      const job = jobs.find(({ name }) => name === task?.target?.worker?.handler)
      const input = JSON.parse(Buffer.from(task?.payload ?? []).toString()) as Input
      const producer = this.versions.find((one) => one.revision === input.from)
      const hasWaited = clock.now().getTime() >= input.atMs + waitMs
      const drops = job?.cents === 'unknown' && 'cents' in input && inputForm !== ''
      if (job?.cents === 'required' && !('cents' in input)) {
        const hasFailed = (await refuse('InvalidPayload')).task?.state === 'TASK_STATE_FAILED'
        assert.ok(!hasFailed || (hasWaited && !producer?.hasWorker), 'it has failed too soon')
      } else if (drops && !mayIgnoreFields) await refuse('UnknownField')
      else {
        if (job?.cents === 'unknown' && 'cents' in input) {
          assert.ok(hasWaited || input.from === 'old', 'a new argument was dropped too soon')
          const wasDeclared = input.from === 'new' && input.wasDeclared
          assert.ok(!wasDeclared, 'JOB-9: the argument of a newer declaration was dropped')
        }
        const failed = { message: 'declined', permanent: true }
        if (job && input.fails) await client.call('FailTask', { report, failed })
        else await client.call('CompleteTask', { report })
      }
    }
  }

  /** Lists what still differs from the state that this version should bring about. */
  async listDifferences({ jobs }: Version): Promise<string[]> {
    const { client } = this.#cluster
    const { tasks } = await client.listTasks({ states: ['PENDING', 'READY', 'RETRYING'] })
    // The tasks of a removed job are kept for a rollback (JOB-3). So are the calls of a failure
    // handler that only a waiting declaration has (JOB-7).
    const expected = this.versions
      .flatMap((one) => (one.mayWait && one.jobs !== jobs ? one.jobs : []))
      .filter((job) => job.hasFailureHandler)
      .filter(({ name }) => !jobs.some((job) => job.name === name && job.hasFailureHandler))
      .map(({ name }) => `${name}:failure`)
    const stranded = tasks
      .filter(({ worker }) => !expected.includes(worker?.handler ?? ''))
      .map(({ worker, queue }) => `${worker?.handler} waits in ${queue}`)
      .filter((text) => jobs.some(({ name }) => text.startsWith(name)))
    const { jobs: stored } = await client.call('ListJobs', {})
    const { schedules } = await client.call('ListSchedules', {})
    const wrong = jobs.filter(({ name, queue, cron }) => {
      const found = schedules.find(({ scheduleId }) => scheduleId === `shop:${name}`)
      // A deploy that was given up leaves its new schedules until something declares again.
      const mayBeLeft = cron === '' && !this.#workersDeclare
      const hasCron = mayBeLeft || (found?.spec?.cron[0] ?? '') === cron
      return !hasCron || !stored.some((job) => job.jobId === name && job.queue === queue)
    })
    return [...stranded, ...wrong.map(({ name }) => `${name} is declared wrongly`)]
  }
}

async function runSeed(t: TestContext, seed: number): Promise<void> {
  const random = createPrng(seed)
  const deploys = new Deploys(await startRecordingCluster(t), random)
  const done: string[] = []
  const steps = {
    declare: (version: Version) => deploys.declare(version),
    start: (version: Version) => deploys.startWorker(version),
    stop: (version: Version) => void (version.hasWorker = false),
    enqueue: (version: Version) => deploys.enqueue(version, random),
    tick: () => deploys.tick(),
  }
  const names = ['declare', 'start', 'stop', 'stop', 'enqueue', 'enqueue', 'tick', 'tick'] as const
  try {
    await deploys.startWorker(deploys.versions[0])
    for (let step = 0; step < stepCount; step += 1) {
      const [name, version] = [random.pick(names), random.pick(deploys.versions)]
      done.push(`${name} ${version.revision}`)
      await steps[name](version)
    }
    const last = random.pick(deploys.versions)
    done.push(`only ${last.revision}`)
    for (const version of deploys.versions) version.hasWorker = false
    await deploys.startWorker(last)
    for (let ms = 0; ms < waitMs + 10 * tickMs; ms += tickMs) {
      await deploys.tick()
      if ((await deploys.listDifferences(last)).length === 0) return
    }
    assert.deepEqual(await deploys.listDifferences(last), [])
  } catch (error) {
    const versions = JSON.stringify(deploys.versions)
    throw new Error(`SEED=${seed}, with ${versions}, after ${done.join(', ')}`, { cause: error })
  }
}

const { SEED: only, SEEDS: count = '6' } = process.env
const seeds = only ? [Number(only)] : Array.from({ length: Number(count) }, (_, at) => at + 1)
for (const seed of seeds)
  test(`every order of a deploy is safe, seed ${seed}`, (t) => runSeed(t, seed))
