// Benchmarks that count instead of timing, so that a small gain shows on a noisy machine too. Each
// runs its load twice, and counts the second run, in which V8 has optimized the code.

import { join } from 'node:path'
import { application, job } from '#sdk'
import { checkDeliveries } from '../delivered.ts'
import type { JobInput } from '../everyday/node-queue.ts'
import { type Lab, pause } from '../lab.ts'
import { sumMetric } from '../node-metrics.ts'
import { register } from '../registration.ts'
import type { Scenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'
import { answerMs, hostCount } from '../scenarios/midnight.ts'
import { startCounter } from './counter.ts'

type Verdict = Pick<ScenarioResult, 'exactness' | 'faults'>

/** A load that is ready to begin. Only `run` is counted. */
interface Load {
  run(): Promise<void>
  finish(): Promise<Verdict>
}

/** The ids of a load's tasks consist of `prefix` and a number below `count`. */
type PrepareLoad = (lab: Lab, prefix: string, count: number, isWarmUp: boolean) => Promise<Load>

const hourMs = 3_600_000
const keyCount = 3_000
const workGauges = ['leases', 'tasks_ready', 'records_unflushed']
/** A node postpones its flushes for as long as the machine is busy. */
const restMsMax = 600_000
/** A calm node flushes a change within this time. */
const flushMs = 5_000
/** Counting begins this long before a peak. */
const countAheadMs = 1_000

export const countScenarios: readonly Scenario[] = [
  defineCount('count-call', 'one caller creates tasks, one at a time', 2_000, prepareCalls),
  defineCount('count-webhook', 'one webhook at a time is created and sent', 1_000, prepareWebhooks),
  defineCount('count-job', "one caller awaits each job's result", 1_000, prepareJobs),
  defineCount('count-peak', 'stored webhooks fall due at once', 20_000, preparePeak(false)),
  defineCount('count-limited', 'a peak whose key limits never bind', 20_000, preparePeak(true)),
]

function defineCount(
  name: string,
  summary: string,
  tasksDefault: number,
  prepare: PrepareLoad,
): Scenario {
  const run = async (lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> => {
    const { tasks = tasksDefault } = options
    await lab.sink.clear()
    // A smoke run needs this too, because the first webhook starts the webhook thread.
    const warmUp = await prepare(lab, `warm-${options.run}-`, tasks, true)
    await warmUp.run()
    await warmUp.finish()
    await awaitRest(lab, options)
    await lab.sink.clear()
    const load = await prepare(lab, `counted-${options.run}-`, tasks, options.smoke)
    const meter = await lab.startMeter()
    const stopCounter = await startCounter(lab, options.sampling)
    await load.run()
    const costs = await meter.lap()
    await awaitRest(lab, options)
    const costsAtRest = await meter.lap()
    meter.stop()
    const figures = await stopCounter(tasks)
    const { exactness, faults } = await load.finish()
    return { figures, tasks, costs, costsAtRest, exactness, faults }
  }
  const nodeArguments = [`--import=${join(import.meta.dirname, 'thread-hook.ts')}`]
  return { name, summary, isLong: true, nodeArguments, run }
}

/** Unlike `Lab.quiet`, it seldom asks, because what a page of metrics allocates is counted too. */
async function awaitRest(lab: Lab, { smoke }: ScenarioOptions): Promise<void> {
  // The tasks of the realistic load's sick hosts are retried for hours.
  if (lab.sink.customers !== undefined) return
  if (smoke) return await lab.quiet()
  for (let waitedMs = 0; waitedMs < restMsMax; waitedMs += flushMs) {
    await pause(flushMs)
    const metrics = await lab.metrics()
    if (workGauges.every((name) => sumMetric(metrics, name) === 0)) return
  }
  throw new Error(`the nodes did not come to rest within ${restMsMax} ms`)
}

async function prepareCalls(lab: Lab, prefix: string, count: number): Promise<Load> {
  return {
    async run() {
      const at = Date.now() + hourMs
      for (let i = 0; i < count; i += 1) await lab.add({ taskId: `${prefix}${i}`, at })
    },
    async finish() {
      const exactness = await lab.storedExactness(prefix, count)
      return { exactness, faults: exactness.lost > 0 ? [`${exactness.lost} tasks were lost`] : [] }
    },
  }
}

async function prepareWebhooks(lab: Lab, prefix: string, count: number): Promise<Load> {
  return {
    async run() {
      for (let i = 0; i < count; i += 1) {
        await lab.addMany([{ taskId: `${prefix}${i}`, at: Date.now() }])
        await lab.sink.waitForArrivals(i + 1, lab.sink.allowDrainMs(1))
      }
    },
    finish: () => checkDeliveries(lab.sink, { prefix, count }),
  }
}

async function prepareJobs(lab: Lab, prefix: string, count: number): Promise<Load> {
  let runCount = 0
  const run = ({ number }: JobInput): number => {
    runCount += 1
    return number
  }
  const name = `${prefix}jobs`
  const work = job(name, { queue: name, run })
  const app = application({ name, jobs: [work], client: lab.newClient() })
  await app.declare()
  const worker = await app.start({ concurrency: 10, log() {} })
  return {
    async run() {
      const note = 'x'.repeat(80)
      for (let number = 0; number < count; number += 1) {
        await (await work.enqueue({ number, note })).result()
      }
    },
    async finish() {
      await worker.stop()
      const duplicates = runCount - count
      const exactness = { expected: count, lost: 0, duplicates, strangers: 0, firstLost: [] }
      return { exactness, faults: duplicates === 0 ? [] : [`${runCount} runs of ${count} jobs`] }
    },
  }
}

function preparePeak(isLimited: boolean): PrepareLoad {
  /** How long the warm-up took to register, from which the counted peak's due time is planned. */
  const registrationMsOf = new WeakMap<Lab, number>()
  return async (lab, prefix, count, isWarmUp) => {
    const urls = await lab.sink.slowHosts(hostCount, answerMs)
    const queue = `${prefix}limited`
    const defaultKeyLimit = { maxConcurrentDispatches: 32 }
    if (isLimited)
      await lab.client.call('CreateQueue', { queue: { queueId: queue, defaultKeyLimit } })
    const leadMs = isWarmUp ? 0 : 1.5 * (registrationMsOf.get(lab) ?? 0) + flushMs + countAheadMs
    const dueMs = Math.ceil(Date.now() + leadMs)
    const { errors, elapsedMs } = await register({
      prefix,
      count,
      dueMs: () => dueMs,
      perBatch: 500,
      inFlight: 4,
      addMany: (tasks, from) =>
        lab.addMany(lab.sink.spread(tasks, urls), (at) =>
          isLimited ? { queue, concurrencyKey: `customer-${(from + at) % keyCount}` } : {},
        ),
    })
    registrationMsOf.set(lab, elapsedMs)
    const waitMs = dueMs - countAheadMs - Date.now()
    const late = waitMs < 0 && !isWarmUp ? ['the peak was due before it was registered'] : []
    await pause(Math.max(0, waitMs))
    return {
      run: async () => void (await lab.sink.waitForArrivals(count, lab.sink.allowDrainMs(count))),
      async finish() {
        const { exactness, faults } = await checkDeliveries(lab.sink, { prefix, count })
        return { exactness, faults: [...faults, ...errors, ...late] }
      },
    }
  }
}
