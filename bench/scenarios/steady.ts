// Finds the highest sustainable rate of webhooks, by raising the load in steps until deliveries
// become late.

import { checkDeliveries } from '../delivered.ts'
import type { Figure } from '../distribution.ts'
import { pause } from '../lab.ts'
import { openLoop } from '../open-loop.ts'
import type { ComparedScenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'
import type { Subject } from '../subject.ts'

/** The rates to try, in tasks per second. */
const ladder = [500, 1_000, 1_500, 2_000, 3_000, 4_000, 5_000, 6_500, 8_000, 10_000, 12_500, 16_000]
const stepSeconds = 8
const warmUpTasks = 5_000
const dispatchDelayMsMax = 100
const drainTimeoutMs = 60_000

export const steady: ComparedScenario = {
  name: 'steady',
  summary: `open loop, ${stepSeconds} s a rate; the last with p99 below ${dispatchDelayMsMax} ms`,
  columns: ['capacity', 'dispatch delay p50', 'dispatch delay p99', 'dispatch delay p99.9'],
  run,
}

interface Step {
  readonly perSecond: number
  readonly isKept: boolean
  readonly result: ScenarioResult
}

/** `--tasks` limits the number of tasks in each step. */
async function run(subject: Subject, options: ScenarioOptions): Promise<ScenarioResult> {
  if (!options.smoke) {
    await openLoop(subject, { prefix: 'warm-', count: warmUpTasks, perSecond: 1_000 })
    await subject.sink.waitForArrivals(warmUpTasks, drainTimeoutMs)
  }
  let kept: Step | undefined
  for (const perSecond of options.smoke ? ladder.slice(0, 2) : ladder) {
    const count = Math.min(perSecond * stepSeconds, options.tasks ?? Number.POSITIVE_INFINITY)
    const step = await measureRate(subject, {
      prefix: `steady-${options.run}-${perSecond}-`,
      count,
      perSecond,
    })
    if (step.result.faults.length > 0) return step.result
    if (!step.isKept) return withLimit(kept ?? step, step)
    kept = step
  }
  if (kept === undefined) throw new Error('the ladder has no steps')
  return withLimit(kept, kept)
}

async function measureRate(
  subject: Subject,
  load: { readonly prefix: string; readonly count: number; readonly perSecond: number },
): Promise<Step> {
  const { prefix, count, perSecond } = load
  await subject.sink.clear()
  const meter = await subject.startMeter()
  const { refused, errors } = await openLoop(subject, load)
  await subject.sink.waitForArrivals(count, drainTimeoutMs)
  const costs = await meter.lap()
  await subject.quiet(drainTimeoutMs)
  const costsAtRest = await meter.lap()
  meter.stop()
  const ids = { prefix, count, refused }
  const { stats, exactness, faults } = await checkDeliveries(subject.sink, ids)
  const { dispatchDelayMs } = stats
  const isKept = dispatchDelayMs.p99 < dispatchDelayMsMax
  const result: ScenarioResult = {
    figures: [
      { name: 'capacity', value: isKept ? perSecond : 0, unit: 'tasks/s' },
      { name: 'dispatch delay p50', value: dispatchDelayMs.p50, unit: 'ms' },
      { name: 'dispatch delay p99', value: dispatchDelayMs.p99, unit: 'ms' },
      { name: 'dispatch delay p99.9', value: dispatchDelayMs.p999, unit: 'ms' },
      { name: 'CPU in use', value: costs.busyShare * 100, unit: '%' },
    ],
    tasks: count,
    costs,
    costsAtRest,
    exactness,
    faults: [...faults, ...errors],
  }
  // Pause, so that leftover work from this step does not delay the next.
  await pause(500)
  return { perSecond, isKept, result }
}

/**
 * Returns the result of the last step that was on time, with the rate and delay of the final step
 * added.
 */
function withLimit({ result }: Step, last: Step): ScenarioResult {
  const p99 =
    last.result.figures.find(({ name }) => name === 'dispatch delay p99')?.value ?? Number.NaN
  const ended: Figure[] = [
    { name: 'the next rate', value: last.perSecond, unit: 'tasks/s' },
    { name: 'its dispatch delay p99', value: p99, unit: 'ms' },
  ]
  return { ...result, figures: [...result.figures, ...ended] }
}
