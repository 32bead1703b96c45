// Measures what limits on many keys cost while their tasks wait: for a slow receiver, or for the
// limits themselves. Both count CPU time, and compare it with a control on the same nodes.

import type { TaskInput } from '#sdk'
import { checkDeliveries } from '../delivered.ts'
import { type Lab, pause } from '../lab.ts'
import { totalMs } from '../process-usage.ts'
import { register } from '../registration.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'

const customerCount = 3_000
const answerMs = 200
const drainTimeoutMs = 600_000
/** A period at rest is long enough to include a reading of the metrics. */
const restMs = 11_000
/** The CPU with limits may be this many times that of the control. */
const bar = { atMost: 1.3 }

export const limitedKeys: Scenario = {
  name: 'limited-keys',
  summary: `the main thread's CPU per task at a slow receiver, with ${customerCount} limited keys`,
  isLong: true,
  run: runLimitedKeys,
}

export const blockedKeys: Scenario = {
  name: 'blocked-keys',
  summary: 'CPU at rest while 100,000 keys wait for their hourly rates',
  isLong: true,
  run: runBlockedKeys,
}

async function runLimitedKeys(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const { smoke, run, tasks: count = 2 * customerCount } = options
  const [slowUrl = ''] = await lab.sink.slowHosts(1, smoke ? 1 : answerMs)
  const measure = async (name: string, isLimited: boolean, isSlow: boolean) => {
    const queue = `${name}-${run}`
    const defaultKeyLimit = isLimited ? { maxConcurrentDispatches: 5 } : {}
    await lab.client.call('CreateQueue', { queue: { queueId: queue, defaultKeyLimit } })
    await options.barrier.wait()
    return await deliver(lab, queue, count, (at) => ({
      queue,
      ...(isSlow && { webhook: slowUrl }),
      ...(isLimited && { concurrencyKey: `customer-${at % customerCount}` }),
    }))
  }
  for (const turn of smoke ? [] : [0, 1, 2, 3]) await measure(`warm-${turn}`, turn % 2 === 0, false)
  const plain = await measure('plain', false, true)
  const limited = await measure('limited', true, true)
  const [plainMs, limitedMs] = [plain.costs.nodes.mainMs, limited.costs.nodes.mainMs]
  return {
    ...limited,
    figures: [
      { name: 'main thread without keys', value: (1_000 * plainMs) / count, unit: 'µs' },
      { name: 'main thread with limited keys', value: (1_000 * limitedMs) / count, unit: 'µs' },
      { name: 'with limited keys ÷ without', value: limitedMs / plainMs, unit: '×', bar },
    ],
    faults: [...plain.faults, ...limited.faults],
  }
}

async function runBlockedKeys(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const { smoke, run, tasks: count = 100_000 } = options
  const queue = `hourly-${run}`
  const defaultKeyLimit = { maxDispatchesPerSecond: 1 / 3_600 }
  await lab.client.call('CreateQueue', { queue: { queueId: queue, defaultKeyLimit } })
  const describe = (at: number) => ({ queue, concurrencyKey: `customer-${at}` })
  const first = await deliver(lab, queue, count, describe)
  const idle = await measureRest(lab, smoke)
  const errors = await create(lab, `blocked-${run}-`, count, describe)
  const blocked = await measureRest(lab, smoke)
  const fresh = await deliver(lab, `fresh-${run}`, 1, () => describe(count))
  return {
    ...first,
    tasks: 0,
    figures: [
      { name: 'CPU when idle', value: idle, unit: '%' },
      { name: 'CPU with blocked keys', value: blocked, unit: '%' },
      { name: 'with blocked keys ÷ idle', value: blocked / idle, unit: '×', bar },
      { name: "a new customer's delay", value: await lab.sink.fetchMaxDelay(0), unit: 'ms' },
    ],
    faults: [...first.faults, ...errors, ...fresh.faults],
  }
}

/** Returns the percentage of a core in the calmest of three periods, after the slow start. */
async function measureRest(lab: Lab, smoke: boolean): Promise<number> {
  const shares: number[] = []
  while (shares.length < 3) {
    const meter = await lab.startMeter()
    await pause(smoke ? 1 : restMs)
    const { nodes, fromUs, untilUs } = await meter.lap()
    meter.stop()
    shares.push((100 * 1_000 * totalMs(nodes)) / (untilUs - fromUs))
  }
  return Math.min(...shares)
}

type Describe = (at: number) => Partial<TaskInput>

async function create(lab: Lab, prefix: string, count: number, describe: Describe) {
  const { errors } = await register({
    prefix,
    count,
    dueMs: () => Date.now(),
    addMany: (tasks, from) => lab.addMany(tasks, (at) => describe(from + at)),
  })
  return errors
}

/** Creates due webhooks, and measures their costs until the nodes are quiet again. */
async function deliver(lab: Lab, name: string, count: number, describe: Describe) {
  const prefix = `${name}-`
  await lab.sink.clear()
  const meter = await lab.startMeter()
  const errors = await create(lab, prefix, count, describe)
  await lab.sink.waitForArrivals(count, drainTimeoutMs)
  await lab.quiet()
  const costs = await meter.lap()
  meter.stop()
  const { exactness } = await checkDeliveries(lab.sink, { prefix, count })
  const faults = [...errors, ...describeFaults(exactness)]
  return { tasks: count, costs, costsAtRest: costs, exactness, faults }
}
