// Counts the CPU time of the busiest main thread, which limits a cluster whose nodes have their own
// machines. One machine cannot run many busy nodes at full speed, but it can count their work. Run
// this with several values of --nodes, and divide the figures.

import { type TaskInput, Worker } from '#sdk'
import { checkDeliveries } from '../delivered.ts'
import type { Figure } from '../distribution.ts'
import { type Exactness, IdBitmap } from '../id-bitmap.ts'
import { type Lab, pause } from '../lab.ts'
import { openLoop } from '../open-loop.ts'
import { readUsage } from '../process-usage.ts'
import { register } from '../registration.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import type { DueTask } from '../subject.ts'

export const growth: Scenario = {
  name: 'growth',
  summary: "the busiest main thread's CPU per task, to compare numbers of nodes",
  isLong: true,
  run,
}

const loads = ['webhooks', 'jobs', 'limited-keys'] as const
const customerCount = 2_000
/** The workers' slots in the whole cluster, so that every size of cluster gets the same load. */
const slotCount = 1_800
const idleMs = 2_000
const idlePeriodCount = 4
const drainTimeoutMs = 300_000

interface Pass {
  readonly load: (typeof loads)[number]
  readonly queue: string
  readonly count: number
  /** Without a rate, the tasks form a backlog, which fills batches as a full load does. */
  readonly rate: number | undefined
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const { tasks: count = 30_000, rate, smoke, cold } = options
  const figures: Figure[] = []
  const checks: Exactness[] = []
  for (const load of smoke || cold ? [] : loads) {
    await play(lab, { load, queue: `warm-${load}`, count: Math.ceil(count / 3), rate: undefined })
  }
  await lab.quiet()
  const idleShares = await measureIdleShares(lab, smoke ? 1 : idleMs)
  figures.push({ name: 'idle: busiest thread', value: 100 * Math.max(...idleShares), unit: '%' })
  for (const load of loads) {
    const { cpuMs, elapsedMs } = await measureMainThreads(lab, async () => {
      checks.push(await play(lab, { load, queue: `growth-${load}`, count, rate }))
      await lab.quiet()
    })
    const perTask = cpuMs.map(
      (ms, at) => (1_000 * (ms - (idleShares[at] ?? 0) * elapsedMs)) / count,
    )
    const sum = perTask.reduce((total, one) => total + one, 0)
    figures.push(
      { name: `${load}: busiest thread, above idle`, value: Math.max(...perTask), unit: 'µs' },
      { name: `${load}: average thread`, value: sum / perTask.length, unit: 'µs' },
    )
  }
  const meter = await lab.startMeter()
  const costs = await meter.lap()
  meter.stop()
  const [exactness, faults] = [checks[0] as Exactness, checks.flatMap(describeFaults)]
  return { figures, tasks: 0, costs, costsAtRest: costs, exactness, faults }
}

/** Takes each thread's calmest period, since too high an idle cost would flatter large clusters. */
async function measureIdleShares(lab: Lab, periodMs: number): Promise<number[]> {
  let shares: number[] = []
  for (let period = 0; period < idlePeriodCount; period += 1) {
    const { cpuMs, elapsedMs } = await measureMainThreads(lab, () => pause(periodMs))
    shares = cpuMs.map((ms, at) => Math.min(ms / elapsedMs, shares[at] ?? Infinity))
  }
  return shares
}

async function measureMainThreads(
  { cluster }: Lab,
  act: () => Promise<void>,
): Promise<{ readonly cpuMs: number[]; readonly elapsedMs: number }> {
  const read = (): number[] => cluster.processes.map(({ pid = 0 }) => readUsage(pid).mainMs)
  const [before, beganMs] = [read(), performance.now()]
  await act()
  const cpuMs = read().map((ms, at) => ms - (before[at] ?? 0))
  return { cpuMs, elapsedMs: performance.now() - beganMs }
}

/** Creates the tasks of one load, and waits until they have run. */
async function play(lab: Lab, pass: Pass): Promise<Exactness> {
  const { load, queue, count } = pass
  const { client, cluster, sink } = lab
  const limit = load === 'limited-keys' ? { defaultKeyLimit: { maxConcurrentDispatches: 1 } } : {}
  await client.call('CreateQueue', { queue: { queueId: queue, ...limit } })
  if (load === 'webhooks') {
    await sink.clear()
    await produce(lab, pass)
    await sink.waitForArrivals(count, drainTimeoutMs)
    return (await checkDeliveries(sink, { prefix: `${queue}-`, count })).exactness
  }
  const seen = new IdBitmap(`${queue}-`, count)
  let runCount = 0
  const handle = ({ taskId }: { readonly taskId: string }): void => {
    seen.mark(taskId)
    runCount += 1
  }
  const concurrency = Math.ceil(slotCount / cluster.nodes.length)
  const settings = { queues: [queue], concurrency, handlers: { '*': handle } }
  const workers = cluster.endpoints.map((one) => new Worker({ ...settings, endpoints: [one] }))
  await Promise.all(workers.map((worker) => worker.start()))
  await produce(lab, pass)
  const untilMs = performance.now() + drainTimeoutMs
  const isDone = (): boolean => runCount >= count || performance.now() > untilMs
  while (!isDone()) await pause(20)
  await Promise.all(workers.map((worker) => worker.stop()))
  return seen.exactness()
}

async function produce(lab: Lab, { load, queue, count, rate }: Pass): Promise<void> {
  let serial = 0
  const describe = (): Partial<TaskInput> => {
    serial += 1
    if (load === 'webhooks') return { queue }
    if (load === 'jobs') return { queue, worker: {} }
    return { queue, worker: {}, concurrencyKey: `customer-${serial % customerCount}` }
  }
  const addMany = (tasks: readonly DueTask[]) => lab.addMany(tasks, describe)
  const ids = { prefix: `${queue}-`, count }
  if (rate !== undefined) return void (await openLoop({ addMany }, { ...ids, perSecond: rate }))
  await lab.client.call('PauseQueue', { queueId: queue })
  await register({ ...ids, addMany, dueMs: () => Date.now() })
  await lab.client.call('ResumeQueue', { queueId: queue })
}
