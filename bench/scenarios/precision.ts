// Measures how late deliveries are under a moderate, steady load.

import { checkDeliveries } from '../delivered.ts'
import { computePercentiles } from '../distribution.ts'
import { watchLeadership } from '../leadership.ts'
import { openLoop, type OpenLoopOptions, type OpenLoopResult } from '../open-loop.ts'
import type { ComparedScenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'
import type { Subject } from '../subject.ts'
import { warmUp } from '../warm-up.ts'

const rateDefault = 1_000
const secondsDefault = 20
const warmUpSeconds = 4
const drainTimeoutMs = 30_000

export const precision: ComparedScenario = {
  name: 'precision',
  summary: '1,000 tasks/s due at random milliseconds, registered at the same pace 2.5 s ahead',
  columns: ['dispatch delay p50', 'dispatch delay p99', 'dispatch delay p99.9'],
  lessIsBetter: true,
  run,
}

async function run(subject: Subject, options: ScenarioOptions): Promise<ScenarioResult> {
  const perSecond = options.rate ?? rateDefault
  const count = options.tasks ?? secondsDefault * perSecond
  await warmUp(options, async (turn) => {
    await deliver(subject, {
      prefix: `warm-${options.run}-${turn}-`,
      count: warmUpSeconds * perSecond,
      perSecond,
    })
    await subject.sink.clear()
  })

  await options.barrier.wait()
  const leadership = await watchLeadership(subject)
  const prefix = `precision-${options.run}-`
  const meter = await subject.startMeter()
  const { refused, errors, ackMs } = await deliver(subject, { prefix, count, perSecond })
  const costs = await meter.lap()
  await subject.quiet()
  const costsAtRest = await meter.lap()
  meter.stop()
  const ofLeaders = await leadership()
  const ids = { prefix, count, refused }
  const { stats, exactness, faults } = await checkDeliveries(subject.sink, ids)
  const { p50, p99, p999, max } = stats.dispatchDelayMs
  return {
    figures: [
      { name: 'dispatch delay p50', value: p50, unit: 'ms' },
      { name: 'dispatch delay p99', value: p99, unit: 'ms', bar: { atMost: 25 } },
      { name: 'dispatch delay p99.9', value: p999, unit: 'ms' },
      { name: 'dispatch delay max', value: max, unit: 'ms' },
      { name: 'early', value: stats.early, unit: '', bar: { atMost: 0 } },
      { name: 'ack of a batch p99', value: computePercentiles(ackMs).p99, unit: 'ms' },
      ...ofLeaders,
    ],
    tasks: count,
    costs,
    costsAtRest,
    exactness,
    faults: [...faults, ...errors],
  }
}

async function deliver(subject: Subject, load: OpenLoopOptions): Promise<OpenLoopResult> {
  const result = await openLoop(subject, load)
  await subject.sink.waitForArrivals(load.count, drainTimeoutMs)
  return result
}
