// Restarts killed nodes that have an aged store or a large backlog, and measures how soon they work
// again and how much memory they keep.

import { assert } from '#base/assert'
import { Worker } from '#sdk'
import type { Figure } from '../distribution.ts'
import { type Lab, pause } from '../lab.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import { countDefault, splitScene } from '../scenarios/midnight.ts'
import { AgedLab, agedNodeArguments } from './aged-lab.ts'
import { backlogHandler, backlogQueue, dayMs, midnightMs, shardCount, stoppedMs } from './shape.ts'

const common = { isLong: true, nodeArguments: agedNodeArguments }

export const agedStart: Scenario = {
  ...common,
  name: 'aged-start',
  summary: 'a start with an aged store, after a kill',
  async run(lab, options) {
    const { tasks: midnight = countDefault, stored: history = 3_000_000 } = options
    using aged = await AgedLab.prepare(lab, { history, midnight, backlog: 0 }, options)
    // No task expires at this time, so that all can be counted.
    const figures = await timeStart(lab, await aged.start(stoppedMs - dayMs))
    figures.push(...(await measureMemory(lab, aged)))
    const expected =
      history + splitScene({ prefix: '', count: midnight }).tasks.count + freshJobCount
    return await buildResult(lab, figures, expected, (await lab.client.countTasks({})).count)
  },
}

export const agedBacklog: Scenario = {
  ...common,
  name: 'aged-backlog',
  summary: 'a start with due jobs that no worker has taken, twenty for each customer key',
  run: runBacklog,
}

export const agedCampaign: Scenario = {
  ...common,
  name: 'aged-campaign',
  summary: "the delay of jobs that are due just after another queue's million",
  async run(lab, options) {
    const { stored: backlog = 1_000_000 } = options
    const shape = { history: 0, midnight: 0, backlog, isCampaign: true }
    using aged = await AgedLab.prepare(lab, shape, options)
    await aged.start(midnightMs - Math.min(150_000, 20_000 + backlog / 10))
    const job = { worker: { handler: backlogHandler }, at: midnightMs + 100 }
    await lab.newClient().batchCreateTasks(Array.from({ length: freshJobCount }, () => job))
    const dueMs = performance.now() + job.at - Date.now()
    assert(dueMs > performance.now(), 'the nodes have started before midnight')
    const [startedMs, cpuFromMs] = await Promise.all([
      runJobs(lab, 'default', freshJobCount),
      pause(dueMs - performance.now()).then(() => Math.max(...lab.cpuMs())),
    ])
    const [value, cpuMs] = [startedMs - dueMs, Math.max(...lab.cpuMs()) - cpuFromMs]
    await waitUntilSorted(lab)
    const figures: Figure[] = [
      { name: 'longest delay in the other queue', value, unit: 'ms', bar: { atMost: 2_000 } },
      { name: 'CPU until then', value: cpuMs, unit: 'ms' },
      { name: 'sorted after', value: performance.now() - dueMs, unit: 'ms' },
      { name: 'CPU until sorted', value: Math.max(...lab.cpuMs()) - cpuFromMs, unit: 'ms' },
      ...(await measureMemory(lab, aged)),
    ]
    const { count } = await lab.client.countTasks({ queues: [backlogQueue], states: ['READY'] })
    return await buildResult(lab, figures, backlog, count)
  },
}

/** So many jobs reach all shards, or nearly all. */
const freshJobCount = 6 * shardCount
const drainedMax = 50_000

async function runBacklog(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const { stored: backlog = 2_000_000 } = options
  using aged = await AgedLab.prepare(lab, { history: 0, midnight: 0, backlog }, options)
  const figures: Figure[] = []
  // A full run is long, so its figures are also printed as they come.
  const note = (prefix: string, some: readonly Figure[]): void => {
    for (const figure of some) {
      figures.push({ ...figure, name: prefix + figure.name })
      if (options.smoke) continue
      console.log(`  ${prefix}${figure.name}: ${Math.round(figure.value)} ${figure.unit}`)
    }
  }
  const beganMs = await aged.start()
  note('', await timeStart(lab, beganMs))
  if (!options.smoke || lab.isSampled) await waitUntilSorted(lab)
  note('', [
    { name: 'sorted after', value: performance.now() - beganMs, unit: 'ms' },
    { name: 'CPU until sorted', value: Math.max(...lab.cpuMs()), unit: 'ms' },
  ])
  const { count } = await lab.client.countTasks({ queues: [backlogQueue], states: ['READY'] })
  note('', await measureMemory(lab, aged))
  const drained = Math.min(backlog, options.tasks ?? drainedMax)
  const [fromMs, cpuFromMs] = [performance.now(), Math.max(...lab.cpuMs())]
  const value = (drained * 1_000) / ((await runJobs(lab, backlogQueue, drained)) - fromMs)
  note('', [
    { name: 'drain', value, unit: 'jobs/s' },
    { name: 'CPU of the drain', value: Math.max(...lab.cpuMs()) - cpuFromMs, unit: 'ms' },
  ])
  // The costs are read from all nodes, so none may have been killed yet.
  const result = await buildResult(lab, figures, backlog, count)
  const [first, second] = lab.cluster.processes
  if (first !== undefined && second !== undefined) {
    await first.kill()
    note('failover: ', await timeStart(lab, performance.now(), 'later-'))
  } else if (!options.smoke && backlog > 2 * drained) {
    // The store was built without a node, so only now does a node note its backlog for a start.
    await pause(20_000)
    await lab.cluster.killAll()
    const killedMs = performance.now()
    await lab.cluster.start()
    note('second start: ', await timeStart(lab, killedMs, 'later-'))
    const runsMs = (await runJobs(lab, backlogQueue, freshJobCount)) - killedMs
    note('second start: ', [{ name: 'the backlog runs after', value: runsMs, unit: 'ms' }])
  }
  return { ...result, figures }
}

/** The use of the CPU cannot tell this, because a busy machine makes a node look idle. */
async function waitUntilSorted(lab: Lab): Promise<void> {
  for (let calmCount = 0; calmCount < 2;) {
    await pause(2_500)
    // A node that is sorting may be too slow to answer.
    const sortingCount = await lab.metric('backlog_sorting_shards').catch(() => 1)
    calmCount = sortingCount === 0 ? calmCount + 1 : 0
  }
}

async function timeStart(lab: Lab, beganMs: number, prefix = 'fresh-'): Promise<Figure[]> {
  const readyMs = performance.now() - beganMs
  // The lab's client may still be waiting to reconnect.
  const client = lab.newClient()
  const ids = Array.from({ length: freshJobCount }, (_, i) => `${prefix}${i}`)
  await Promise.all(
    ids.map((taskId) => client.createTask({ taskId, worker: { handler: backlogHandler } })),
  )
  const startedMs = (await runJobs(lab, 'default', freshJobCount)) - beganMs
  return [
    { name: 'ready after', value: readyMs, unit: 'ms' },
    {
      name: 'fresh jobs have started after',
      value: startedMs,
      unit: 'ms',
      bar: { atMost: 30_000 },
    },
    { name: 'CPU until then', value: Math.max(...lab.cpuMs()), unit: 'ms' },
  ]
}

/** Returns the time at which the last of `count` jobs started. */
async function runJobs(lab: Lab, queue: string, count: number): Promise<number> {
  const done = Promise.withResolvers<number>()
  let left = count
  const handle = (): void => {
    if (--left === 0) done.resolve(performance.now())
  }
  const { endpoints } = lab.cluster
  for (const node of lab.runningNodes.map(({ id }) => lab.cluster.process(id)))
    void node.ended().then(() => done.reject(new Error(node.lastLines())))
  const worker = new Worker({
    endpoints,
    queues: [queue],
    concurrency: 200,
    handlers: { [backlogHandler]: handle },
  })
  try {
    const [atMs] = await Promise.all([done.promise, worker.start()])
    return atMs
  } finally {
    await worker.stop()
  }
}

async function measureMemory(lab: Lab, aged: AgedLab): Promise<Figure[]> {
  const readings = await aged.readNodes()
  const bytes = {
    'live heap': Math.max(...readings.map(({ heapBytes }) => heapBytes)),
    'live buffers': Math.max(...readings.map(({ bufferBytes }) => bufferBytes)),
    'memory without mapped files': lab.ownMemoryBytes(),
  }
  return Object.entries(bytes).map(([name, value]) => ({
    name,
    value: value / 2 ** 20,
    unit: 'MiB',
  }))
}

export async function buildResult(
  lab: Lab,
  figures: readonly Figure[],
  expected: number,
  counted: number,
): Promise<ScenarioResult> {
  const costs = await (await lab.startMeter()).lap()
  const [lost, strangers] = [Math.max(0, expected - counted), Math.max(0, counted - expected)]
  const exactness = { expected, lost, strangers, duplicates: 0, firstLost: [] }
  return {
    figures,
    tasks: 0,
    costs,
    costsAtRest: costs,
    exactness,
    faults: describeFaults(exactness),
  }
}
