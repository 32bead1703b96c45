// The same load for a long time: does memory grow, do deliveries come later and later?
// 5 minutes by default; `--tasks 3600000` is an hour.

import { delivered } from '../delivered.ts'
import { type Lab, pause } from '../lab.ts'
import { openLoop } from '../open-loop.ts'
import type { Scenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'

const perSecond = 1_000
const tasksDefault = 300 * perSecond
/** The load is looked at in so many parts; the first one is for warming up. */
const parts = 10
const drainTimeoutMs = 60_000
const hourMs = 3_600_000

export const soak: Scenario = {
  name: 'soak',
  summary: `${perSecond} tasks/s, looked at in ${parts} parts`,
  isLong: true,
  run,
}

interface Part {
  readonly atMs: number
  readonly memoryBytes: number
  readonly p50: number
  readonly p999: number
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const total = options.tasks ?? tasksDefault
  const perPart = Math.floor(total / parts)
  const seen: Part[] = []
  const faults: string[] = []
  const sum = { expected: 0, lost: 0, duplicates: 0, strangers: 0, firstLost: [] as string[] }
  const meter = await lab.startMeter()
  for (let i = 0; i < parts; i += 1) {
    await lab.sink.clear()
    const prefix = `soak-${options.run}-${i}-`
    const { refused, errors } = await openLoop(lab, { prefix, count: perPart, perSecond })
    await lab.sink.arrived(perPart, drainTimeoutMs)
    // One that is sent twice may come now.
    await pause(500)
    const ids = { prefix, count: perPart, refused }
    const { stats, exactness, faults: found } = await delivered(lab.sink, ids)
    const { dispatchDelayMs } = stats
    faults.push(...found, ...errors)
    sum.expected += exactness.expected
    sum.lost += exactness.lost
    sum.duplicates += exactness.duplicates
    sum.strangers += exactness.strangers
    const memoryBytes = Math.max(...lab.pss())
    seen.push({
      atMs: performance.now(),
      memoryBytes,
      p50: dispatchDelayMs.p50,
      p999: dispatchDelayMs.p999,
    })
  }
  const costs = await meter.lap()
  await lab.quiet()
  const costsAtRest = await meter.lap()
  meter.stop()
  const [, first, ...rest] = seen
  const last = rest.at(-1)
  if (first === undefined || last === undefined) throw new Error('a soak has more parts than two')
  const hours = (last.atMs - first.atMs) / hourMs
  const growth = (last.memoryBytes / first.memoryBytes - 1) * 100
  return {
    figures: [
      { name: 'memory after the warm-up', value: first.memoryBytes / 2 ** 20, unit: 'MiB' },
      { name: 'memory at the end', value: last.memoryBytes / 2 ** 20, unit: 'MiB' },
      { name: 'grown', value: growth, unit: '%' },
      { name: 'over', value: hours * 60, unit: 'minutes' },
      {
        name: 'dispatch delay p50, worst part',
        value: Math.max(...seen.map((p) => p.p50)),
        unit: 'ms',
      },
      { name: 'dispatch delay p99.9, first part', value: first.p999, unit: 'ms' },
      { name: 'dispatch delay p99.9, last part', value: last.p999, unit: 'ms' },
      {
        name: 'dispatch delay p99.9, worst',
        value: Math.max(...seen.map((p) => p.p999)),
        unit: 'ms',
      },
    ],
    tasks: perPart * parts,
    costs,
    costsAtRest,
    exactness: sum,
    faults,
  }
}
