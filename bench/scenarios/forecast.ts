// The first forecast after a restart, which has to count what is stored, and whether deliveries
// are late for it. `--tasks 10000000` also makes 100,000 schedules.

import type { Forecast } from '#sdk'
import { delivered } from '../delivered.ts'
import type { Figure } from '../distribution.ts'
import type { Lab } from '../lab.ts'
import { openLoop } from '../open-loop.ts'
import { register } from '../registration.ts'
import type { Scenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'

const tasksDefault = 500_000
const tasksPerSchedule = 100
const callers = 200
const hourMs = 3_600_000
const dayMs = 24 * hourMs
const spreadMs = 30 * dayMs
const restMs = 600_000
const perSecond = 500
const deliveredTasks = 10 * perSecond

export const forecast: Scenario = {
  name: 'forecast',
  summary: 'tasks of four queues over 30 days, and schedules; a restart of all nodes; forecasts',
  isLong: true,
  run,
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? tasksDefault
  const fromMs = Date.now() + 2 * hourMs
  const dueMs = (position: number): number => fromMs + ((position * 7_919) % spreadMs)
  const errors = await fill(lab, count, dueMs)
  await lab.quiet(restMs)
  const restart = async (): Promise<void> => {
    await lab.cluster.killAll()
    await lab.cluster.start()
  }

  await restart()
  const figures: Figure[] = []
  const faults = [...errors]
  const asks = { 'first, 24 hours': dayMs, 'second, 24 hours': dayMs, 'first, 7 days': 7 * dayMs }
  for (const [name, horizonMs] of Object.entries(asks)) {
    const meter = await lab.startMeter()
    const sentMs = performance.now()
    const { steps } = await wholeForecast(lab, horizonMs)
    figures.push({ name, value: (performance.now() - sentMs) / 1_000, unit: 's' })
    const { nodes } = await meter.lap()
    meter.stop()
    figures.push({ name: `${name}: CPU of main threads`, value: nodes.mainMs / 1_000, unit: 's' })
    const untilMs = (steps.at(-1)?.startTime.getTime() ?? 0) + 60_000
    let missing = -steps.reduce((sum, step) => sum + step.taskCount, 0)
    for (let position = 0; position < count; position += 1) {
      missing += Number(dueMs(position) < untilMs)
    }
    if (missing !== 0) faults.push(`${name}: ${missing} tasks are missing`)
  }
  figures.push({ name: 'own memory then', value: lab.ownMemoryBytes() / 2 ** 20, unit: 'MiB' })

  await restart()
  const meter = await lab.startMeter()
  const prefix = `beside-${options.run}-`
  const [beside] = await Promise.all([
    openLoop(lab, { prefix, count: deliveredTasks, perSecond }),
    wholeForecast(lab, 7 * dayMs),
  ])
  await lab.sink.arrived(deliveredTasks, restMs)
  const costs = await meter.lap()
  meter.stop()
  const ids = { prefix, count: deliveredTasks, refused: beside.refused }
  const { stats, exactness, faults: undelivered } = await delivered(lab.sink, ids)
  const { p50, p99 } = stats.dispatchDelayMs
  figures.push({ name: 'while counting: dispatch delay p50', value: p50, unit: 'ms' })
  figures.push({ name: 'while counting: dispatch delay p99', value: p99, unit: 'ms' })
  faults.push(...undelivered, ...beside.errors)
  return { figures, tasks: 0, costs, costsAtRest: costs, exactness, faults }
}

async function fill(lab: Lab, count: number, dueMs: (position: number) => number) {
  for (const queueId of ['rare', 'mail', 'reports']) {
    await lab.client.call('CreateQueue', { queue: { queueId } })
  }
  const { errors } = await register({
    addMany: (tasks, from) => lab.addMany(tasks, (place) => ({ queue: queueOf(from + place) })),
    prefix: 'forecast-',
    count,
    dueMs,
  })
  // None runs within the next two hours. One in ten has a time of its own.
  const hourOf = (at: number): number => (new Date().getUTCHours() + 3 + ((at >> 6) % 19)) % 24
  const task = { webhook: lab.hookUrl, queue: 'reports' }
  let next = 0
  const caller = async (): Promise<void> => {
    for (let at = next++; at < count / tasksPerSchedule; at = next++) {
      const cron = [`${at % 10 === 0 ? 'H' : at % 60} ${hourOf(at)} * * *`]
      await lab.client.createSchedule({ scheduleId: `forecast-${at}`, cron, task })
    }
  }
  await Promise.all(Array.from({ length: callers }, caller))
  return errors
}

function queueOf(position: number): string {
  if (position % 1_000 === 7) return 'rare'
  return ['mail', 'mail', 'mail', 'reports'][position % 10] ?? 'default'
}

async function wholeForecast(lab: Lab, horizonMs: number): Promise<Forecast> {
  const untilMs = performance.now() + restMs
  while (performance.now() < untilMs) {
    const found = await lab.client.schedules.forecast({ horizonMs })
    if (!found.lowerBound) return found
  }
  throw new Error(`the forecast was not whole within ${restMs} ms`)
}
