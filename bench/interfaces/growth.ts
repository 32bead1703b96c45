// Times features through each interface, with a small input and one a hundred times as large. Work
// on every item should grow at most a hundredfold, and one page of a list should hardly grow.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Figure } from '../distribution.ts'
import type { Lab } from '../lab.ts'
import { formatNumber, printColumns } from '../report.ts'
import type { Scenario, ScenarioOptions } from '../scenario.ts'
import { type Feature, prepareFeatures } from './features.ts'

const factor = 100
const largeCountDefault = 10_000

export const interfaces: Scenario = {
  name: 'interfaces',
  summary: 'features through each interface, with a small input and a large one',
  isLong: true,
  async run(lab, options) {
    const folder = mkdtempSync(join(tmpdir(), 'schedd-bench-interfaces-'))
    try {
      const features = await prepareFeatures(lab, folder)
      const meter = await lab.startMeter()
      const { figures, faults } = await measureGrowth(lab, features, options)
      const costs = await meter.lap()
      meter.stop()
      const exactness = { expected: 0, lost: 0, duplicates: 0, strangers: 0, firstLost: [] }
      return { figures, tasks: 0, costs, costsAtRest: costs, exactness, faults }
    } finally {
      rmSync(folder, { recursive: true })
    }
  },
}

async function measureGrowth(lab: Lab, features: readonly Feature[], options: ScenarioOptions) {
  const { smoke, tasks: largeCount = smoke ? factor : largeCountDefault, run } = options
  const smallCount = Math.ceil(largeCount / factor)
  const faults: string[] = []
  const timeAll = async (size: string, count: number): Promise<number[]> => {
    const input = { namespace: `${size}-${run}`, spareNamespace: `${size}-${run}-spare`, count }
    await lab.client.namespaces.create(input.namespace)
    await lab.client.namespaces.create(input.spareNamespace)
    const timesMs: number[] = []
    for (const { name, use } of features) {
      if (!smoke) await lab.quiet()
      const fromMs = performance.now()
      const handledCount = (await use(input)) ?? count
      timesMs.push(performance.now() - fromMs)
      if (handledCount !== count) faults.push(`${name}: ${handledCount} of ${count} items`)
    }
    return timesMs
  }
  if (!smoke) await timeAll('warm-up', 10 * smallCount)
  const [small, large] = [await timeAll('small', smallCount), await timeAll('large', largeCount)]
  const figures: Figure[] = []
  const rows = [['', `ms for ${smallCount}`, `ms for ${largeCount}`, 'µs for each further item']]
  for (const [at, { name }] of features.entries()) {
    const [smallMs = 0, largeMs = 0] = [small[at], large[at]]
    const itemUs = (1_000 * (largeMs - smallMs)) / (largeCount - smallCount)
    rows.push([name, ...[smallMs, largeMs, itemUs].map(formatNumber)])
    figures.push({ name, value: largeMs / smallMs, unit: 'times as long' })
  }
  printColumns(rows)
  return { figures, faults }
}
