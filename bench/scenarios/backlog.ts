// Many tasks that are far away: what they take on disk and in memory, how long a restart lasts with
// them, and whether others are late for it. `--tasks 10000000` is the size that the bar names.

import { statSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { delivered } from '../delivered.ts'
import type { Lab } from '../lab.ts'
import { openLoop } from '../open-loop.ts'
import { register } from '../registration.ts'
import type { Scenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'

const tasksDefault = 1_000_000
const hourMs = 3_600_000
const spreadMs = 30 * 24 * hourMs
const restMs = 600_000
const perSecond = 1_000
const deliveredTasks = 10 * perSecond
const drainTimeoutMs = 60_000

export const backlog: Scenario = {
  name: 'backlog',
  summary: `tasks due over 30 days; a restart of all nodes; then ${perSecond} tasks/s beside them`,
  isLong: true,
  run,
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? tasksDefault
  const fromMs = Date.now() + hourMs
  const meter = await lab.startMeter()
  const registered = await register({
    addMany: (tasks) => lab.addMany(tasks),
    prefix: `backlog-${options.run}-`,
    count,
    dueMs: (position) => fromMs + ((position * 7_919) % spreadMs),
  })
  const costs = await meter.lap()
  await lab.quiet(restMs)
  const costsAtRest = await meter.lap()
  meter.stop()
  const filledBytes = Math.max(...lab.pss())
  const { length: nodes } = lab.cluster.nodes
  const diskBytes = (await bytesIn(lab.cluster.directory)) / nodes

  const startedMs = performance.now()
  await lab.cluster.killAll()
  await lab.cluster.start()
  const restartMs = performance.now() - startedMs
  const restartedBytes = Math.max(...lab.pss())

  const prefix = `beside-${options.run}-`
  const beside = await openLoop(lab, { prefix, count: deliveredTasks, perSecond })
  await lab.sink.arrived(deliveredTasks, drainTimeoutMs)
  const ids = { prefix, count: deliveredTasks, refused: beside.refused }
  const { stats, exactness, faults } = await delivered(lab.sink, ids)
  const { dispatchDelayMs } = stats
  const { count: pending } = await lab.client.countTasks({ states: ['PENDING'] })
  return {
    figures: [
      { name: 'registered', value: (count * 1_000) / registered.elapsedMs, unit: 'tasks/s' },
      { name: 'data of a node', value: diskBytes / count, unit: 'B/task' },
      { name: 'memory of the largest node', value: filledBytes / 2 ** 20, unit: 'MiB' },
      { name: 'after a restart', value: restartedBytes / 2 ** 20, unit: 'MiB' },
      { name: 'all nodes killed, ready after', value: restartMs / 1_000, unit: 's' },
      { name: 'beside it: dispatch delay p50', value: dispatchDelayMs.p50, unit: 'ms' },
      { name: 'beside it: dispatch delay p99', value: dispatchDelayMs.p99, unit: 'ms' },
    ],
    tasks: count,
    costs,
    costsAtRest,
    exactness,
    faults: [
      ...faults,
      ...registered.errors,
      ...beside.errors,
      ...(pending === count ? [] : [`${pending} of ${count} tasks are pending`]),
    ],
  }
}

/** Files of a state store come and go while one looks. */
export async function bytesIn(directory: string): Promise<number> {
  const files = await readdir(directory, { recursive: true, withFileTypes: true })
  return files
    .filter((file) => file.isFile())
    .map((file) => statSync(join(file.parentPath, file.name), { throwIfNoEntry: false }))
    .reduce((sum, found) => sum + (found?.size ?? 0), 0)
}
