// Compares two bursts on an aged store. Nothing has expired at the first one. Before the second,
// the nodes start eight days later, as after the restore of an old backup, so that all finished
// tasks are overdue for removal.

import { checkDeliveries } from '../delivered.ts'
import { type Lab, pause } from '../lab.ts'
import { register } from '../registration.ts'
import type { Scenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'
import { AgedLab, agedNodeArguments } from './aged-lab.ts'
import { dayMs, stoppedMs } from './shape.ts'

export const agedRemovals: Scenario = {
  name: 'aged-removals',
  summary: 'a burst on an aged store, first without and then beside overdue removals',
  isLong: true,
  nodeArguments: agedNodeArguments,
  run,
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const { tasks: count = 100_000, stored: history = 3_000_000 } = options
  using aged = await AgedLab.prepare(lab, { history, midnight: 0, backlog: 0 }, options)
  const leadMs = options.smoke ? 0 : 10_000 + count / 4
  await aged.start(stoppedMs - dayMs)
  const alone = await measureBurst(lab, 'alone-', count, leadMs)
  await Promise.all(lab.cluster.processes.map((node) => node.stop()))
  await aged.start(stoppedMs + 8 * dayMs)
  const { perSecond, removedCount, ...beside } = await measureBurst(lab, 'beside-', count, leadMs)
  // A quarter of the history is still pending, and so never expires.
  const leftCount = (await lab.metric('tasks')) - count - history / 4
  const figures = [
    { name: 'without removals', value: alone.perSecond, unit: 'deliveries/s' },
    { name: 'beside removals', value: perSecond, unit: 'deliveries/s' },
    {
      name: 'beside ÷ without',
      value: perSecond / alone.perSecond,
      unit: '',
      bar: { atLeast: 0.7 },
    },
    { name: 'removed during the burst', value: removedCount, unit: 'tasks' },
    { name: 'still overdue, about', value: Math.max(0, leftCount), unit: 'tasks' },
  ]
  const faults = [...alone.faults, ...beside.faults]
  return { ...beside, figures, tasks: count, costsAtRest: beside.costs, faults }
}

async function measureBurst(lab: Lab, prefix: string, count: number, leadMs: number) {
  await lab.sink.clear()
  const dueMs = Math.ceil(Date.now() + leadMs)
  const { errors } = await register({
    prefix,
    count,
    perBatch: 500,
    inFlight: 4,
    dueMs: () => dueMs,
    addMany: (tasks) => lab.addMany(tasks),
  })
  const late = leadMs > 0 && Date.now() > dueMs ? ['the burst was due before it was stored'] : []
  await pause(Math.max(0, dueMs - Date.now()))
  const storedCount = await lab.metric('tasks')
  const meter = await lab.startMeter()
  await lab.sink.waitForArrivals(count, 120_000 + 3 * count)
  const perSecond = (count * 1_000) / (Date.now() - dueMs)
  const costs = await meter.lap()
  meter.stop()
  const removedCount = storedCount - (await lab.metric('tasks'))
  const { exactness, faults } = await checkDeliveries(lab.sink, { prefix, count })
  return { perSecond, removedCount, costs, exactness, faults: [...faults, ...errors, ...late] }
}
