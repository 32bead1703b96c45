// Measures how much of a limit a backlog uses, and what limits on many keys cost. Each backlog has
// its own queue, and goes to one streaming worker on each node.

import type { MessageInputs } from '#proto'
import { Worker } from '#sdk'
import { computePercentiles } from '../distribution.ts'
import { IdBitmap } from '../id-bitmap.ts'
import { type Lab, pause } from '../lab.ts'
import { register } from '../registration.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import { warmUp } from '../warm-up.ts'

const customerCount = 10_000
const [rate, burst] = [200, 20]
const drainTimeoutMs = 180_000
const oneAtATime = { defaultKeyLimit: { maxConcurrentDispatches: 1 } }

interface Backlog {
  readonly count: number
  readonly keyCount?: number
  readonly runMs?: number
  readonly settings?: MessageInputs['Queue']
}

export const limits: Scenario = {
  name: 'limits',
  summary: `backlogs under a concurrency limit, a rate limit, and limits on ${customerCount} keys`,
  isLong: true,
  run,
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const { smoke, tasks: count = 3 * customerCount } = options
  await warmUp(
    options,
    async (turn) => void (await drain(lab, `warm-${options.run}-${turn}`, { count: 5_000 })),
  )
  const measure = async (name: string, backlog: Backlog) => {
    await options.barrier.wait()
    return await drain(lab, `${name}-${options.run}`, backlog)
  }
  const meter = await lab.startMeter()
  const serial = await measure('serial', {
    count: smoke ? 3 : 30,
    keyCount: 1,
    runMs: 50,
    settings: oneAtATime,
  })
  const rateLimit = { maxDispatchesPerSecond: rate, maxBurstSize: burst }
  const rated = await measure('rated', {
    count: smoke ? 2 * burst : 15 * rate,
    settings: { rateLimit, slowStart: { seconds: 0 } },
  })
  const free = await measure('free', { count })
  const keyed = await measure('keyed', { count, settings: oneAtATime })
  const costs = await meter.lap()
  meter.stop()

  const gapsMs = serial.startsMs.slice(1).map((ms, at) => ms - (serial.endsMs[at] ?? 0))
  const allowed =
    burst + (rate * (Math.max(...rated.startsMs) - Math.min(...rated.startsMs))) / 1_000
  return {
    figures: [
      { name: 'freed slot to next start p50', value: computePercentiles(gapsMs).p50, unit: 'ms' },
      {
        name: 'share of the rate limit used',
        value: (100 * rated.startsMs.length) / allowed,
        unit: '%',
      },
      { name: 'run without limits', value: free.perSecond, unit: 'tasks/s' },
      { name: 'run with limited keys', value: keyed.perSecond, unit: 'tasks/s' },
      { name: 'with limited keys ÷ without', value: keyed.perSecond / free.perSecond, unit: '×' },
    ],
    tasks: 0,
    costs,
    costsAtRest: costs,
    exactness: keyed.exactness,
    faults: [serial, rated, free, keyed].flatMap((one) => [
      ...one.errors,
      ...describeFaults(one.exactness),
    ]),
  }
}

/** Fills a new queue, starts the workers, and records when their handlers start and end. */
async function drain(lab: Lab, queue: string, backlog: Backlog) {
  const { count, keyCount = customerCount, runMs = 0, settings } = backlog
  await lab.client.call('CreateQueue', { queue: { queueId: queue, ...settings } })
  const prefix = `${queue}-`
  const { errors } = await register({
    prefix,
    count,
    dueMs: () => Date.now(),
    addMany: (tasks, from) =>
      lab.addMany(tasks, (at) => ({
        queue,
        worker: {},
        concurrencyKey: `customer-${(from + at) % keyCount}`,
      })),
  })
  const seen = new IdBitmap(prefix, count)
  const startsMs: number[] = []
  const endsMs: number[] = []
  const handle = async ({ taskId }: { readonly taskId: string }): Promise<void> => {
    seen.mark(taskId)
    startsMs.push(performance.now())
    if (runMs > 0) await pause(runMs)
    endsMs.push(performance.now())
  }
  const options = { queues: [queue], concurrency: 1_000, handlers: { '*': handle } }
  const workers = lab.cluster.endpoints.map((one) => new Worker({ ...options, endpoints: [one] }))
  const fromMs = performance.now()
  await Promise.all(workers.map((worker) => worker.start()))
  while (endsMs.length < count && performance.now() < fromMs + drainTimeoutMs) await pause(20)
  const perSecond = (endsMs.length * 1_000) / (performance.now() - fromMs)
  await Promise.all(workers.map((worker) => worker.stop()))
  if (endsMs.length >= count) await lab.quiet()
  return { startsMs, endsMs, perSecond, errors, exactness: seen.exactness() }
}
