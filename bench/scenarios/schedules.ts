// Creates a million daily schedules. It measures the creation rate, their disk and memory use, the
// restart time, and whether they delay the runs of other schedules.

import { statSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { ScheduleInput } from '#sdk'
import { checkDeliveries } from '../delivered.ts'
import type { Lab } from '../lab.ts'
import { payload, register } from '../registration.ts'
import type { Scenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'
import { runSuffix } from '../subject.ts'

const schedulesDefault = 1_000_000
/** The schedules' times are spread over twelve hours, starting six hours from now. */
const spread = { fromMinutes: 360, minutes: 720 }
const besideMax = 1_000
const besideInMs = 10_000
const restMs = 600_000
const drainTimeoutMs = 60_000

export const schedules: Scenario = {
  name: 'schedules',
  summary: `idle daily schedules; a restart of all nodes; then ${besideMax} fire beside them`,
  isLong: true,
  run,
}

/** `--tasks` is the number of schedules. */
async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? schedulesDefault
  const nowMs = Date.now()
  const meter = await lab.startMeter()
  const created = await create(lab, `customer-${options.run}-`, count, (position) => {
    return nowMs + (spread.fromMinutes + (position % spread.minutes)) * 60_000
  })
  const costs = await meter.lap()
  await lab.quiet(restMs)
  const costsAtRest = await meter.lap()
  meter.stop()
  const filledBytes = lab.ownMemoryBytes()
  const diskBytes = (await measureDiskBytes(lab.cluster.directory)) / lab.cluster.nodes.length

  const startedMs = performance.now()
  await lab.cluster.killAll()
  await lab.cluster.start()
  const restartMs = performance.now() - startedMs
  const restartedBytes = lab.ownMemoryBytes()

  const ids = { prefix: `beside-${options.run}-`, count: Math.min(count, besideMax) }
  const dueMs = Math.ceil((Date.now() + besideInMs) / 1_000) * 1_000
  const beside = await create(lab, ids.prefix, ids.count, () => dueMs)
  await lab.sink.waitForArrivals(ids.count, drainTimeoutMs)
  const runs = { ...ids, suffixes: [runSuffix(dueMs)] }
  const { stats, exactness, faults } = await checkDeliveries(lab.sink, runs)

  // The first count or search builds an index in the leaders' memory.
  const countedMs = performance.now()
  const stored = (await lab.client.schedules.count({}, { deadlineMs: restMs })).count - ids.count
  const countMs = performance.now() - countedMs
  return {
    figures: [
      { name: 'created', value: (count * 1_000) / created.elapsedMs, unit: 'schedules/s' },
      { name: 'data of a node', value: diskBytes / count, unit: 'B/schedule' },
      { name: 'memory of the largest node', value: filledBytes / 2 ** 20, unit: 'MiB' },
      { name: 'after a restart', value: restartedBytes / 2 ** 20, unit: 'MiB' },
      { name: 'after a count', value: lab.ownMemoryBytes() / 2 ** 20, unit: 'MiB' },
      { name: 'first count', value: countMs / 1_000, unit: 's' },
      { name: 'all nodes killed, ready after', value: restartMs / 1_000, unit: 's' },
      { name: 'beside it: dispatch delay p99', value: stats.dispatchDelayMs.p99, unit: 'ms' },
    ],
    tasks: count,
    costs,
    costsAtRest,
    exactness,
    faults: [
      ...faults,
      ...created.errors,
      ...beside.errors,
      ...(stored === count ? [] : [`${stored} of ${count} schedules are stored`]),
    ],
  }
}

/** Creates schedules that each run daily at the time of day that `dueMs` returns. */
function create(lab: Lab, prefix: string, count: number, dueMs: (position: number) => number) {
  const inputOf = (scheduleId: string, at: Date): ScheduleInput => ({
    scheduleId,
    cron: `${at.getUTCSeconds()} ${at.getUTCMinutes()} ${at.getUTCHours()} * * *`,
    labels: { customer: scheduleId },
    task: { webhook: lab.hookUrl, payload },
  })
  return register({
    prefix,
    count,
    dueMs,
    perBatch: 500,
    inFlight: 4,
    addMany: async (some) => {
      const inputs = some.map(({ taskId, at }) => inputOf(taskId, new Date(at)))
      return (await lab.client.schedules.batchCreate(inputs)).flatMap(({ scheduleId, error }) =>
        error === undefined ? [] : [{ taskId: scheduleId, why: error.message }],
      )
    },
  })
}

/** Sums the sizes of all files. The state store may delete a file while they are being listed. */
async function measureDiskBytes(directory: string): Promise<number> {
  const files = await readdir(directory, { recursive: true, withFileTypes: true })
  return files
    .filter((file) => file.isFile())
    .map((file) => statSync(join(file.parentPath, file.name), { throwIfNoEntry: false }))
    .reduce((sum, found) => sum + (found?.size ?? 0), 0)
}
