// Measures the creation of schedules by many concurrent callers with one call per schedule.

import { latencyFigures } from '../distribution.ts'
import type { Lab } from '../lab.ts'
import { payload } from '../registration.ts'
import type { Scenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'
import { warmUp } from '../warm-up.ts'

const schedulesDefault = 20_000
const warmUpSchedules = 1_000
const callers = 64
const minuteMs = 60_000

export const singleSchedules: Scenario = {
  name: 'single-schedules',
  summary: `createSchedule, one schedule per call, ${callers} callers`,
  run,
}

/** `--tasks` is the number of schedules. */
async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? schedulesDefault
  let warmUpCount = 0
  await warmUp(options, async (turn) => {
    await createSchedules(lab, { prefix: `warm-${turn}-`, count: warmUpSchedules })
    warmUpCount += warmUpSchedules
  })
  await lab.quiet()

  await options.barrier.wait()
  const meter = await lab.startMeter()
  const { ackMs, elapsedMs } = await createSchedules(lab, { prefix: 'single-', count })
  const costs = await meter.lap()
  await lab.quiet()
  const costsAtRest = await meter.lap()
  meter.stop()
  await options.barrier.wait()
  const stored = Number((await lab.client.call('CountSchedules', {})).count) - warmUpCount
  const [lost, strangers] = [Math.max(0, count - stored), Math.max(0, stored - count)]
  return {
    figures: [
      { name: 'acknowledged', value: (count * 1_000) / elapsedMs, unit: 'schedules/s' },
      ...latencyFigures('ack', ackMs),
    ],
    tasks: count,
    costs,
    costsAtRest,
    exactness: { expected: count, lost, duplicates: 0, strangers, firstLost: [] },
    faults: stored === count ? [] : [`${stored} schedules are stored instead of ${count}`],
  }
}

interface Schedules {
  readonly prefix: string
  readonly count: number
  /** The time of the first of two runs. Without it, no schedule fires during a benchmark. */
  readonly fromMs?: number
  /** The time between the two runs, which is a minute or a second. */
  readonly periodMs?: number
}

/** Creates schedules one by one, and returns how long each call and all of them took. */
export async function createSchedules(
  lab: Lab,
  { prefix, count, fromMs = Date.now() + 1_000 * minuteMs, periodMs = minuteMs }: Schedules,
): Promise<{ readonly ackMs: number[]; readonly elapsedMs: number }> {
  const window = { startTime: fromMs, endTime: fromMs + periodMs }
  const ackMs: number[] = []
  let next = 0
  const startedMs = performance.now()
  const caller = async (): Promise<void> => {
    while (next < count) {
      const scheduleId = `${prefix}${next++}`
      const sentMs = performance.now()
      const task = { webhook: lab.hookUrl, payload }
      await lab.client.createSchedule({
        scheduleId,
        cron: periodMs === minuteMs ? '* * * * *' : '* * * * * *',
        overlap: 'ALLOW_ALL',
        task,
        ...window,
      })
      ackMs.push(performance.now() - sentMs)
    }
  }
  await Promise.all(Array.from({ length: callers }, caller))
  return { ackMs, elapsedMs: performance.now() - startedMs }
}
