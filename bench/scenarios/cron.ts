// Measures many schedules that all fire at the start of each minute, for two minutes.

import { checkDeliveries } from '../delivered.ts'
import { latencyFigures } from '../distribution.ts'
import { type Lab, pause } from '../lab.ts'
import type { Scenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'
import { runSuffix } from '../subject.ts'
import { createSchedules } from './single-schedules.ts'

const schedulesDefault = 10_000
/**
 * The minimum size of the sample that predicts how long creating all schedules takes. The warm-up
 * has the same size.
 */
const sampleSchedulesMin = 500
const samplePart = 0.05
/** The safety factor on that prediction. */
const slack = 1.5
const minuteMs = 60_000
/** All schedules have to be there, and on disk, this long before they fire. */
const quietBeforeMs = 5_000
const drainTimeoutMs = 50_000

export const cron: Scenario = {
  name: 'cron',
  summary: 'schedules with the expression "* * * * *", two minutes of them',
  run,
}

/** `--tasks` is the number of schedules. */
async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? schedulesDefault
  const prefix = `cron-${options.run}-`
  // The schedules of the warm-up and the sample never fire.
  const sampleCount = options.smoke
    ? count
    : Math.max(sampleSchedulesMin, Math.ceil(count * samplePart))
  await createSchedules(lab, { prefix: 'warm-', count: sampleCount })
  await options.barrier.wait()
  const sample = await createSchedules(lab, { prefix: 'sample-', count: sampleCount })
  const neededMs = (slack * sample.elapsedMs * count) / sampleCount + quietBeforeMs
  const readyMs = await options.barrier.agreeOnMax(Date.now() + neededMs)
  const periodMs = options.smoke ? 1_000 : minuteMs
  const fromMs = Math.ceil(readyMs / periodMs) * periodMs
  const made = await createSchedules(lab, { prefix, count, fromMs, periodMs })
  await lab.quiet()
  if (!options.smoke && Date.now() > fromMs - 1_000) {
    throw new Error('the schedules were made too late: the machine is busy, or --tasks is too much')
  }
  await pause(fromMs - 1_000 - Date.now())
  const meter = await lab.startMeter()
  await lab.sink.waitForArrivals(count, drainTimeoutMs)
  const first = await lab.sink.stats()
  await lab.sink.waitForArrivals(2 * count, minuteMs + drainTimeoutMs)
  const costs = await meter.lap()
  await lab.quiet()
  const costsAtRest = await meter.lap()
  meter.stop()
  await options.barrier.wait()
  const ids = { prefix, count, suffixes: [fromMs, fromMs + periodMs].map(runSuffix) }
  const { stats, exactness, faults } = await checkDeliveries(lab.sink, ids)
  const { p50, p99, max } = stats.dispatchDelayMs
  return {
    figures: [
      { name: 'drain', value: ((first.count - 1) * 1_000) / first.spanMs, unit: 'deliveries/s' },
      { name: 'dispatch delay p50', value: p50, unit: 'ms' },
      { name: 'dispatch delay p99', value: p99, unit: 'ms' },
      { name: 'dispatch delay max', value: max, unit: 'ms' },
      { name: 'sent between nodes', value: costsAtRest.raftBytes / stats.count, unit: 'B/run' },
      { name: 'created', value: (count * 1_000) / made.elapsedMs, unit: 'schedules/s' },
      ...latencyFigures('creation', made.ackMs),
    ],
    tasks: 2 * count,
    costs,
    costsAtRest,
    exactness,
    faults,
  }
}
