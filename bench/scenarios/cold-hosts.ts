// Measures what a cold start costs a host that is connected already. Tasks for all customers are
// due as they are created, so the node cannot connect ahead. Meanwhile the connected host gets ten
// tasks a second, in the same queue.

import { checkDeliveries } from '../delivered.ts'
import { pause } from '../lab.ts'
import { domain, warmUpPort } from '../realistic/customers.ts'
import { describeHandshakes } from '../realistic/hosts.ts'
import { register } from '../registration.ts'
import {
  describeFaults,
  type ComparedScenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import type { DueTask, Subject } from '../subject.ts'

const tasksDefault = 6_000
const warmUpCount = 2_000
const probeEveryMs = 100

export const coldHosts: ComparedScenario = {
  name: 'cold-hosts',
  summary: 'with --realistic: a node connects to all hosts at once, beside one that is connected',
  columns: ['longest delay of the connected host', 'drain'],
  lessIsBetter: true,
  isLong: true,
  run,
}

async function run(subject: Subject, options: ScenarioOptions): Promise<ScenarioResult> {
  const { sink } = subject
  const { tasks: count = tasksDefault } = options
  const send = async (prefix: string, total: number): Promise<void> => {
    const addMany = (some: readonly DueTask[]) => subject.addMany(sink.spread(some, []))
    await register({ prefix, count: total, dueMs: () => Date.now(), addMany })
  }
  if (!options.smoke) {
    await send('warm-', warmUpCount)
    await sink.waitForArrivals(warmUpCount, sink.allowDrainMs(warmUpCount))
    await sink.clear()
  }
  const url = sink.customers && `https://warm-0.${domain}:${warmUpPort}/hook`
  const meter = await subject.startMeter()
  const fromMs = Date.now()
  const untilMs = fromMs + sink.allowDrainMs(count)
  const sending = send('cold-', count)
  let probeCount = 0
  while (Date.now() < untilMs && (await sink.stats()).count < count + probeCount) {
    for (let at = 0; at < 5; at += 1) {
      await subject.addMany([{ taskId: `connected-${probeCount++}`, at: Date.now(), url }])
      await pause(probeEveryMs)
    }
  }
  await sending
  const rate = (count * 1_000) / (Date.now() - fromMs)
  const costs = await meter.lap()
  meter.stop()
  const checked = await checkDeliveries(sink, { prefix: 'cold-', count })
  const exactness = { ...checked.exactness, strangers: checked.exactness.strangers - probeCount }
  const delayMs = await sink.fetchMaxDelay(0, 'connected-')
  const figures = [
    { name: 'longest delay of the connected host', value: delayMs, unit: 'ms' },
    { name: 'drain', value: rate, unit: 'deliveries/s' },
    ...(sink.customers ? describeHandshakes() : []),
  ]
  return {
    figures,
    tasks: count,
    costs,
    costsAtRest: costs,
    exactness,
    faults: describeFaults(exactness),
  }
}
