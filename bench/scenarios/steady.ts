// Finds the highest steady rate at which the p99 of the delay stays under 30 s, and that of calls
// under 100 ms. Tasks are created, delivered and removed at each rate that it tries.

import { checkDeliveries } from '../delivered.ts'
import { computePercentiles } from '../distribution.ts'
import { Lab } from '../lab.ts'
import { openLoop } from '../open-loop.ts'
import { listLatencies, Probe, restCaller } from '../probe.ts'
import { formatFigure } from '../report.ts'
import type { ComparedScenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'
import type { DueTask, Subject } from '../subject.ts'
import { answerMs, hostCount, probePace } from './midnight.ts'

const delayMsMax = 30_000
const callMsMax = 100
/** A backlog that keeps growing would exceed the delay later, however small it is so far. */
const deliveredShareMin = 0.98
/** The search ends when the lowest failed rate is at most this many times the highest good one. */
const resolution = 1.2
const perSecondMin = 30

export const steady: ComparedScenario = {
  name: 'steady',
  summary: 'the highest steady rate with a p99 under 30 s for delays, and under 100 ms for calls',
  columns: ['capacity', 'dispatch delay p99', 'creation p99', 'cancel p99'],
  isLong: true,
  run,
}

/** Moves the rate in growing steps until one has held and one has failed, and then bisects. */
async function run(subject: Subject, options: ScenarioOptions): Promise<ScenarioResult> {
  const urls = await subject.sink.slowHosts(hostCount, answerMs)
  if (!(subject instanceof Lab)) await subject.restart()
  let [held, failed] = [0, Infinity]
  let step = resolution
  let best: ScenarioResult | undefined
  for (let perSecond = options.rate ?? (options.smoke ? 50 : 500); ;) {
    const { holds, result } = await measureRate(subject, options, urls, perSecond)
    const seen = result.figures.map(formatFigure).join('; ')
    console.log(`  ${perSecond} a second ${holds ? 'holds' : 'fails'}: ${seen}`)
    if (holds) [held, best] = [perSecond, result]
    else failed = perSecond
    const isFound = failed <= Math.max(Math.ceil(held * resolution) + 1, 2 * perSecondMin)
    if (isFound || options.smoke || result.faults.length > 0) {
      const figures = [
        { name: 'capacity', value: held, unit: 'tasks/s' },
        { name: 'the next rate', value: failed, unit: 'tasks/s' },
        ...(best ?? result).figures,
      ]
      return { ...(best ?? result), figures, faults: result.faults }
    }
    if (failed === Infinity) perSecond = Math.floor(held * step)
    else perSecond = Math.ceil(held === 0 ? failed / step : Math.sqrt(held * failed))
    step = Math.min(2, step ** 2)
  }
}

/** Judges only the second half of the time, in which the tasks of the first half are removed. */
async function measureRate(
  subject: Subject,
  { minutes = 2, smoke }: ScenarioOptions,
  urls: readonly string[],
  perSecond: number,
): Promise<{ holds: boolean; result: ScenarioResult }> {
  const { sink } = subject
  const halfMs = smoke ? 500 : minutes * 30_000
  const [prefix, count] = [`steady-${perSecond}-`, (perSecond * 2 * halfMs) / 1_000]
  const addMany = (tasks: readonly DueTask[]) =>
    subject
      .addMany(sink.spread(tasks, urls), () => ({ retentionMs: 60_000 }))
      .catch((error: unknown) => tasks.map(({ taskId }) => ({ taskId, why: String(error) })))
  const caller = subject instanceof Lab ? restCaller(subject) : subject
  const probe = new Probe(caller, `probe-${prefix}`, probePace)
  await sink.clear()
  const meter = await subject.startMeter()
  const fromMs = Date.now() + halfMs
  const load = { prefix, count, perSecond, intervalMs: Math.min(100, 500_000 / perSecond) }
  const producing = openLoop({ addMany }, load).finally(() => probe.stop())
  const [{ refused }] = await Promise.all([producing, probe.run()])
  await sink.waitForArrivals(count - refused.length, sink.allowDrainMs(count))
  const costs = await meter.lap()
  meter.stop()
  const memory = subject.memory.readLargest()
  const arrived = await sink.fetchPeriod(fromMs, fromMs + halfMs)
  const { exactness, faults } = await checkDeliveries(sink, { prefix, count, refused })
  const [creationMs = NaN, cancelMs = NaN] = [probe.creations, probe.cancellations].map(
    (calls) => computePercentiles(listLatencies(calls.filter(({ atMs }) => atMs >= fromMs))).p99,
  )
  const [delayMs, deliveredShare] = [arrived.delayP99Ms ?? NaN, (2 * arrived.count) / count]
  const errorCount = refused.length + probe.errors.length
  if (errorCount > 0) console.log(`  the first error: ${refused[0]?.why ?? probe.errors[0]}`)
  const figures = [
    { name: 'delivered', value: 100 * deliveredShare, unit: '%' },
    { name: 'dispatch delay p99', value: delayMs, unit: 'ms' },
    { name: 'creation p99', value: creationMs, unit: 'ms' },
    { name: 'cancel p99', value: cancelMs, unit: 'ms' },
    { name: 'refused', value: errorCount, unit: '' },
  ]
  const isPrompt = delayMs < delayMsMax && Math.max(creationMs, cancelMs) < callMsMax
  return {
    holds: isPrompt && deliveredShare >= deliveredShareMin && errorCount === 0,
    result: { figures, tasks: count, costs, costsAtRest: costs, memory, exactness, faults },
  }
}
