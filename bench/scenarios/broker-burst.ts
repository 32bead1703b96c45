// Sends the same burst as webhooks, to Kafka and to RabbitMQ, one after the other on one cluster,
// and compares their rates and costs.

import type { Costs } from '../cost-meter.ts'
import { type Destination, openKafka, openRabbitmq, openWebhooks } from '../destinations.ts'
import type { Figure } from '../distribution.ts'
import { type Exactness, sumExactness } from '../id-bitmap.ts'
import { type Lab, pause } from '../lab.ts'
import { type NodeMetrics, sumMetric } from '../node-metrics.ts'
import { readTreeUsage, totalMs } from '../process-usage.ts'
import { register } from '../registration.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import { warmUp } from '../warm-up.ts'

const tasksDefault = 100_000
const warmUpTasksMax = 10_000
const drainMsMax = 600_000
/** Metrics cost the nodes CPU, so they are read often only when the burst is about to end. */
const pollMsMin = 100
const pollMsMax = 2_000
/** The planned gap between the registration and the due time, in which the tasks are flushed. */
const quietBeforeMs = 4_000

export const brokerBurst: Scenario = {
  name: 'broker-burst',
  summary: 'all tasks due at the same millisecond: as webhooks, to Kafka and to RabbitMQ',
  isLong: true,
  run,
}

interface Burst {
  readonly registrationMs: number
  /** The time from the due time until the cluster had recorded the last result. */
  readonly drainMs: number
  readonly costs: Costs
  readonly destinationCpuMs: number
  readonly extraAttempts: number
  readonly exactness: Exactness
  readonly faults: string[]
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? tasksDefault
  const webhooks = await measure(lab, await openWebhooks(lab), options)
  const bursts = Object.entries({
    webhooks,
    Kafka: await measure(lab, await openKafka(lab), options),
    'RabbitMQ, quorum': await measure(lab, await openRabbitmq(lab, 'quorum'), options),
  })
  if (!options.smoke) {
    const classic = await measure(lab, await openRabbitmq(lab, 'classic'), options)
    bursts.push(['RabbitMQ, classic', classic])
  }
  const figures = bursts.flatMap(([name, burst]): Figure[] => {
    const cpu = (part: string, ms: number): Figure => {
      return { name: `${name}: CPU ${part}`, value: (ms * 1_000) / count, unit: 's/M tasks' }
    }
    const value = webhooks.drainMs / burst.drainMs
    const ratio = { name: `${name}: rate beside webhooks`, value, unit: 'x', bar: { atLeast: 1 } }
    return [
      { name: `${name}: drain`, value: (count * 1_000) / burst.drainMs, unit: 'tasks/s' },
      ...(burst === webhooks ? [] : [ratio]),
      cpu('nodes', totalMs(burst.costs.nodes)),
      cpu('of it main threads', burst.costs.nodes.mainMs),
      cpu('destination', burst.destinationCpuMs),
      { name: `${name}: postponed or retried`, value: burst.extraAttempts, unit: '' },
    ]
  })
  return {
    figures,
    tasks: 0,
    costs: webhooks.costs,
    costsAtRest: webhooks.costs,
    exactness: sumExactness(bursts.map(([, { exactness }]) => exactness)),
    faults: bursts.flatMap(([name, { faults }]) => faults.map((fault) => `${name}: ${fault}`)),
  }
}

/** Warms up, measures one burst, and stops the destination, so that it disturbs no other. */
async function measure(
  lab: Lab,
  destination: Destination,
  options: ScenarioOptions,
): Promise<Burst> {
  const count = options.tasks ?? tasksDefault
  const name = `to-${destination.pid}-${options.run}-`
  const warmUpTasks = Math.min(count, warmUpTasksMax)
  let leadMs = 0
  try {
    await warmUp(options, async (turn) => {
      const plan = { prefix: `warm-${name}${turn}-`, count: warmUpTasks, leadMs: 3_000 }
      const { registrationMs } = await sendBurst(lab, destination, plan)
      leadMs = (2 * registrationMs * count) / warmUpTasks + quietBeforeMs
    })
    const burst = await sendBurst(lab, destination, { prefix: name, count, leadMs })
    if (!options.smoke && burst.registrationMs > leadMs) {
      burst.faults.push('the tasks fell due before all were registered')
    }
    return burst
  } finally {
    await destination.stop()
  }
}

async function sendBurst(
  lab: Lab,
  destination: Destination,
  plan: { readonly prefix: string; readonly count: number; readonly leadMs: number },
): Promise<Burst> {
  const { prefix, count, leadMs } = plan
  const queue = `${prefix}queue`
  await lab.client.queues.create({ queueId: queue })
  const fields = { ...(await destination.prepare(prefix)), queue }
  const dueMs = Math.ceil(Date.now() + leadMs)
  const { elapsedMs: registrationMs, errors } = await register({
    addMany: (tasks) => lab.addMany(tasks, () => fields),
    prefix,
    count,
    dueMs: () => dueMs,
  })
  await pause(Math.max(0, dueMs - Date.now() - 2 * pollMsMin))
  const meter = await lab.startMeter()
  const cpuBeforeMs = totalMs(readTreeUsage(destination.pid))
  const metrics = await awaitResults(lab, queue, count)
  const drainMs = Date.now() - dueMs
  const destinationCpuMs = totalMs(readTreeUsage(destination.pid)) - cpuBeforeMs
  const costs = await meter.lap()
  meter.stop()
  const extraAttempts = sumForQueue(metrics, 'attempts_total', queue) - count
  const exactness = await destination.check(prefix, count)
  await lab.quiet()
  const faults = [...errors, ...describeFaults(exactness)]
  return { registrationMs, drainMs, costs, destinationCpuMs, extraAttempts, exactness, faults }
}

/** Waits until the queue's tasks have finished, and returns the metrics of that moment. */
async function awaitResults(lab: Lab, queue: string, count: number): Promise<NodeMetrics[]> {
  const startMs = performance.now()
  for (let waitMs = 5 * pollMsMin; performance.now() < startMs + drainMsMax; ) {
    await pause(Math.min(Math.max(waitMs, pollMsMin), pollMsMax))
    const metrics = await lab.metrics()
    const finished = sumForQueue(metrics, 'tasks_finished_total', queue)
    if (finished >= count) return metrics
    const leftMs = ((performance.now() - startMs) * (count - finished)) / Math.max(1, finished)
    waitMs = leftMs / 3
    // The counters can miss tasks when a leader changes. An exact count costs more.
    const isIdle = sumMetric(metrics, 'leases') + sumMetric(metrics, 'tasks_ready') === 0
    if (isIdle && (await lab.countOpenTasks(queue)) === 0) return metrics
  }
  throw new Error(`the tasks of ${queue} did not finish within ${drainMsMax} ms`)
}

function sumForQueue(nodes: readonly NodeMetrics[], metric: string, queue: string): number {
  return nodes
    .flatMap((node) => [...node])
    .filter(([name]) => name.startsWith(`${metric}{`) && name.includes(`queue="${queue}"`))
    .reduce((sum, [, value]) => sum + value, 0)
}
