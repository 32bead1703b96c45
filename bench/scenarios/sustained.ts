// Holds a steady load for minutes, on top of many pending tasks. Tasks are created, delivered and
// removed at the same rate, so work that the nodes postpone in a peak shows in the later minutes.

import { closedLoop, type ClosedLoopOptions } from '../closed-loop.ts'
import { checkDeliveries } from '../delivered.ts'
import { computePercentiles, type Figure } from '../distribution.ts'
import { type Lab, pause } from '../lab.ts'
import { openLoop } from '../open-loop.ts'
import { listLatencies, Probe, restCaller } from '../probe.ts'
import { readTreeUsage, readUsage, totalMs } from '../process-usage.ts'
import { register } from '../registration.ts'
import { formatFigure } from '../report.ts'
import type { Scenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'
import { SlowCalls } from '../slow-calls.ts'
import type { DueTask } from '../subject.ts'
import { answerMs, hostCount, probePace } from './midnight.ts'

const fullSize = { pending: 1_000_000, rate: 200_000 / 60, minutes: 10, minuteMs: 60_000 }
const smokeSize = { pending: 100, rate: 50, minutes: 2, minuteMs: 500 }
const intervalMs = 100
const retentionMs = 60_000
const dayMs = 86_400_000

export const sustained: Scenario = {
  name: 'sustained',
  summary: 'tasks are created, delivered and removed at a fixed rate, beside many pending ones',
  isLong: true,
  run,
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const size = options.smoke ? smokeSize : fullSize
  const { pending = size.pending, rate: perSecond = size.rate, minutes = size.minutes } = options
  const { minuteMs } = size
  const urls = await lab.sink.slowHosts(hostCount, answerMs)
  const filled = await register({
    prefix: `pending-${options.run}-`,
    count: pending,
    perBatch: 500,
    inFlight: 4,
    dueMs: (position) => Date.now() + dayMs + ((position * 7_919) % dayMs),
    addMany: (tasks) => lab.addMany(lab.sink.spread(tasks, [lab.hookUrl])),
  })
  await lab.quiet(300_000)
  await options.barrier.wait()

  const batchMs: number[] = []
  const addMany = async (tasks: readonly Pick<DueTask, 'taskId'>[]) => {
    // The tasks are due in five seconds, unless a smoke run has shortened the minute.
    const [sentMs, at] = [performance.now(), Date.now() + Math.round(minuteMs / 12)]
    const due = tasks.map(({ taskId }) => ({ taskId, at }))
    return await lab
      .addMany(lab.sink.spread(due, urls), () => ({ retentionMs }))
      .catch((error: unknown) => tasks.map(({ taskId }) => ({ taskId, why: String(error) })))
      .finally(() => batchMs.push(performance.now() - sentMs))
  }
  const prefix = `sustained-${options.run}-`
  const load = { prefix, perSecond, intervalMs, durationMs: minutes * minuteMs }
  const slowCalls = new SlowCalls(lab.pids)
  const probe = new Probe(slowCalls.watch(restCaller(lab)), `probe-${prefix}`, probePace)
  const meter = await lab.startMeter()
  const [{ refused, count }, figures] = await Promise.all([
    produce(addMany, load, options.producers),
    watchMinutes(lab, { probe, batchMs }, minutes, minuteMs).finally(() => probe.stop()),
    probe.run(),
  ])
  const endMs = performance.now()
  figures.push(
    buildP99('whole run: creation', listLatencies(probe.creations)),
    buildP99('whole run: cancel', listLatencies(probe.cancellations)),
    ...slowCalls.figures,
  )
  // An overloaded cluster gets the time to catch up, so that late tasks do not count as lost.
  await lab.sink.waitForArrivals(count - refused.length, lab.sink.allowDrainMs(count))
  figures.push({ name: 'caught up after', value: performance.now() - endMs, unit: 'ms' })
  const costs = await meter.lap()
  meter.stop()
  // The tasks of sick hosts are retried for hours.
  if (lab.sink.customers === undefined) await lab.settle(300_000)
  await options.barrier.wait()
  const { exactness, faults: wrong } = await checkDeliveries(lab.sink, { prefix, count, refused })
  const errors = refused.slice(0, 5).map(({ why }) => why)
  const faults = [...wrong, ...filled.errors, ...errors, ...probe.errors.slice(0, 5)]
  if (exactness.duplicates > 0) faults.push(`${exactness.duplicates} tasks were doubled`)
  return { figures, tasks: count, costs, costsAtRest: costs, exactness, faults }
}

async function produce(
  addMany: Parameters<typeof closedLoop>[0],
  load: Omit<ClosedLoopOptions, 'producers'>,
  producers: number | undefined,
): ReturnType<typeof closedLoop> {
  if (producers !== undefined) return await closedLoop(addMany, { ...load, producers })
  const count = Math.round((load.perSecond * load.durationMs) / 1_000)
  const { refused } = await openLoop({ addMany }, { ...load, count })
  return { count, refused }
}

/** Prints and collects each minute's figures. A call counts for the minute in which it ends. */
async function watchMinutes(
  lab: Lab,
  { probe, batchMs }: { readonly probe: Probe; readonly batchMs: number[] },
  minutes: number,
  minuteMs: number,
): Promise<Figure[]> {
  const cpuGauges = Object.entries({
    nodes: () => sum(lab.cpuMs()),
    producer: () => totalMs(readUsage(process.pid)),
    receivers: () => totalMs(readTreeUsage(lab.sink.pid)),
  }).map(([name, readMs]) => watchCpu(name, readMs))
  const all: Figure[] = []
  const seen = { creations: 0, cancellations: 0 }
  const takeNew = (kind: keyof typeof seen): number[] => {
    const calls = probe[kind].slice(seen[kind])
    seen[kind] += calls.length
    return listLatencies(calls)
  }
  const startMs = Date.now()
  for (let minute = 1; minute <= minutes; minute += 1) {
    const untilMs = startMs + minute * minuteMs
    await pause(Math.max(0, untilMs - Date.now()))
    const arrived = await lab.sink.fetchPeriod(untilMs - minuteMs, untilMs)
    const figures = [
      { name: 'delivered', value: arrived.count, unit: 'tasks' },
      { name: 'delay p99', value: arrived.delayP99Ms ?? Number.NaN, unit: 'ms' },
      buildP99('creation', takeNew('creations')),
      buildP99('cancel', takeNew('cancellations')),
      buildP99('batch', batchMs.splice(0)),
      ...cpuGauges.map((read) => read()),
      { name: 'memory', value: lab.memory.sample() / 2 ** 20, unit: 'MiB' },
      { name: 'stored', value: await lab.metric('tasks'), unit: 'tasks' },
    ]
    console.log(`  minute ${minute}: ${figures.map(formatFigure).join('; ')}`)
    all.push(...figures.map((figure) => ({ ...figure, name: `minute ${minute}: ${figure.name}` })))
  }
  return all
}

/** Returns a function that reports the cores in use since its previous call. */
function watchCpu(name: string, readCpuMs: () => number): () => Figure {
  const read = () => ({ cpuMs: readCpuMs(), atMs: performance.now() })
  let last = read()
  return () => {
    const before = last
    last = read()
    const value = (last.cpuMs - before.cpuMs) / (last.atMs - before.atMs)
    return { name: `CPU ${name}`, value, unit: 'cores' }
  }
}

function buildP99(name: string, valuesMs: readonly number[]): Figure {
  return { name: `${name} p99`, value: computePercentiles(valuesMs).p99, unit: 'ms' }
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)
