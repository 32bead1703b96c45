// The midnight peak on an aged store. Its tasks were created during the week, among all the others.

import { type Lab, pause } from '../lab.ts'
import type { Scenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'
import { answerMs, countDefault, measureMidnight, warmUp } from '../scenarios/midnight.ts'
import { AgedLab, agedNodeArguments } from './aged-lab.ts'
import { midnightMs, stoppedMs } from './shape.ts'

export const agedMidnight: Scenario = {
  name: 'aged-midnight',
  summary: 'midnight on an aged store, whose oldest tasks expire meanwhile',
  isLong: true,
  nodeArguments: agedNodeArguments,
  run,
}

const warmUpCount = 10_000
const bulkLeadMs = 30_000

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const { tasks: count = countDefault, stored: history = 3_000_000 } = options
  using aged = await AgedLab.prepare(lab, { history, midnight: count, backlog: 0 }, options)
  const urls = await lab.sink.slowHosts(aged.store.ports, answerMs)
  await aged.start(options.smoke ? midnightMs : stoppedMs)
  // The check at the start has read some tables.
  if (options.disk === 'cold') aged.prepareCache()
  if (!options.smoke) {
    const scene = {
      prefix: 'warm-',
      count: warmUpCount,
      dueMs: Math.ceil(Date.now() / 1_000) * 1_000 + 15_000,
      urls,
    }
    await warmUp(lab, options, scene, midnightMs)
    await lab.sink.clear()
  }
  if (options.bulk) {
    await pause(midnightMs - bulkLeadMs - Date.now())
    const filter = { queues: ['mail'], states: ['TASK_STATE_COMPLETED' as const] }
    await lab.client.call('BulkDeleteTasks', { filter })
  }
  const scene = { prefix: 'midnight-', count, dueMs: midnightMs, urls, neverRests: true }
  const result = await measureMidnight(lab, options, scene)
  const figures = [...result.figures]
  if (options.disk === 'cloud') {
    const readings = await aged.readNodes()
    const most = (name: 'reads' | 'blockingReads'): number =>
      Math.max(...readings.map((one) => one[name]))
    figures.push(
      { name: 'reads from the disk of a node', value: most('reads'), unit: '' },
      { name: 'those that blocked its main thread', value: most('blockingReads'), unit: '' },
    )
  }
  return { ...result, figures }
}
