// Measures jobs with steps: their rate beside DBOS, whether a late step costs more than an early
// one, the rate of jobs that sleep after parallel steps, and the memory of sleeping jobs.

import { application, job } from '#sdk'
import { computePercentiles, type Figure } from '../distribution.ts'
import { IdBitmap } from '../id-bitmap.ts'
import type { Lab } from '../lab.ts'
import { type RunSteps, withDbos } from '../peers/dbos.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'

/** The number of jobs at once, and the aim for schedd's rate divided by that of DBOS. */
const loads = [
  { jobCount: 1, atLeast: 1 },
  { jobCount: 100, atLeast: 2 },
]
const stepsPerJob = 20
const rateMs = 3_000
/** A step's time is the median of this many neighbours. */
const neighbourCount = 19
const trialCount = 200
const trialSlotCount = 10
const pageSize = 500
const restMs = 600_000

export const steps: Scenario = {
  name: 'steps',
  summary: `jobs of ${stepsPerJob} empty steps, beside DBOS; a late step; parallel steps, a sleep`,
  isLong: true,
  run: measureSteps,
}

export const sleepers: Scenario = {
  name: 'sleepers',
  summary: 'the memory of jobs that are pending, and of the same jobs asleep after a step',
  isLong: true,
  run: measureSleepers,
}

/** `--tasks` is the number of steps of the long jobs. A smoke run leaves DBOS out. */
async function measureSteps(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const counts = { wanted: 0, ran: 0 }
  const stepper = job('stepper', {
    queue: 'steps',
    async run({ stepCount }: { stepCount: number; padding: string }, { step }) {
      const timesMs: number[] = []
      for (let at = 0; at < stepCount; at += 1) {
        const fromMs = performance.now()
        await step.run(`step-${at}`, () => ++counts.ran)
        timesMs.push(performance.now() - fromMs)
      }
      const median = (some: number[]): number => computePercentiles(some).p50
      return median(timesMs.slice(-neighbourCount)) / median(timesMs.slice(0, neighbourCount))
    },
  })
  const runSteps = async (stepCount: number, inputBytes = 0): Promise<number> => {
    counts.wanted += stepCount
    return await (await stepper.enqueue({ stepCount, padding: 'x'.repeat(inputBytes) })).result()
  }
  const app = application({ name: 'steps', jobs: [stepper], client: lab.client })
  const worker = await app.start({ concurrency: 100, log() {} })
  const meter = await lab.startMeter()
  try {
    const rates = options.smoke ? [] : await measureRates(runSteps)
    const figures: Figure[] = []
    for (const kilobytes of [0, 200]) {
      const value = await runSteps(options.tasks ?? 1_000, kilobytes * 1_000)
      figures.push({
        name: `last step ÷ tenth, input of ${kilobytes} KB`,
        value,
        unit: '×',
        bar: { atMost: 2 },
      })
    }
    const costs = await meter.lap()
    await lab.quiet()
    const costsAtRest = await meter.lap()
    figures.push(await measureTrials(lab, options.smoke ? trialSlotCount : trialCount))
    if (!options.smoke) figures.push(...compareRates(rates, await withDbos(measureRates)))
    const faults =
      counts.ran === counts.wanted ? [] : [`${counts.ran} of ${counts.wanted} steps ran`]
    const exactness = new IdBitmap('', 0).exactness()
    return { figures, tasks: counts.ran, costs, costsAtRest, exactness, faults }
  } finally {
    meter.stop()
    await worker.stop()
  }
}

/** Measures how fast jobs reach their sleep. A grace that holds its slot allows ten a second. */
async function measureTrials(lab: Lab, jobCount: number): Promise<Figure> {
  const lastSleep = Promise.withResolvers<void>()
  let sleepCount = 0
  const trial = job('trial', {
    queue: 'trials',
    async run(_: void, { step }) {
      await Promise.all([step.run('mail', () => 1), step.run('crm', () => 1)])
      if (++sleepCount === jobCount) lastSleep.resolve()
      await step.sleep('trial', '14d')
    },
  })
  const app = application({ name: 'trials', jobs: [trial], client: lab.client })
  const worker = await app.start({ concurrency: trialSlotCount, log() {} })
  try {
    const fromMs = performance.now()
    await trial.enqueueMany(Array.from({ length: jobCount }, () => undefined))
    await lastSleep.promise
    const value = (jobCount * 1_000) / (performance.now() - fromMs)
    return { name: `parallel steps and a sleep, ${trialSlotCount} slots`, value, unit: 'jobs/s' }
  } finally {
    await worker.stop()
  }
}

/** Returns the steps a second under each load. The first pass only warms up. */
async function measureRates(runSteps: RunSteps): Promise<number[]> {
  const rates: number[] = []
  for (const { jobCount } of [...loads, ...loads]) {
    const fromMs = performance.now()
    let stepCount = 0
    const loop = async (): Promise<void> => {
      for (; performance.now() < fromMs + rateMs; stepCount += stepsPerJob)
        await runSteps(stepsPerJob)
    }
    await Promise.all(Array.from({ length: jobCount }, loop))
    rates.push((stepCount * 1_000) / (performance.now() - fromMs))
  }
  return rates.slice(loads.length)
}

function compareRates(own: readonly number[], dbos: readonly number[]): Figure[] {
  return loads.flatMap(({ jobCount, atLeast }, at) => {
    const [ours = 0, theirs = 0] = [own[at], dbos[at]]
    return [
      { name: `${jobCount} at once`, value: ours, unit: 'steps/s' },
      { name: `${jobCount} at once, DBOS`, value: theirs, unit: 'steps/s' },
      { name: `${jobCount} at once ÷ DBOS`, value: ours / theirs, unit: '×', bar: { atLeast } },
    ]
  })
}

async function measureSleepers(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? 100_000
  const prefix = `sleeper-${options.run}-`
  const begun = new IdBitmap(prefix, count)
  const sleeper = job('sleeper', {
    queue: 'sleepers',
    async run(_: void, { step, task }) {
      await step.run('begin', () => begun.mark(task.taskId))
      await step.sleep('rest', '14d')
    },
  })
  const app = application({ name: 'sleepers', jobs: [sleeper], client: lab.client })
  const forEachId = async (act: (id: string) => Promise<unknown>): Promise<void> => {
    for (let from = 0; from < count; from += pageSize) {
      const length = Math.min(pageSize, count - from)
      await Promise.all(Array.from({ length }, (_, at) => act(`${prefix}${from + at}`)))
    }
    await lab.quiet(restMs)
  }
  // A restart drops the garbage of the work before it, which differs between the two readings.
  // It also reads LevelDB's log into memory, and only the second restart finds that log empty.
  const readMemory = async (): Promise<number> => {
    for (let left = options.smoke ? 0 : 2; left > 0; left -= 1) {
      await lab.restart()
      await lab.quiet(restMs)
    }
    return lab.ownMemoryBytes() / 2 ** 20
  }
  await app.declare()
  await forEachId((id) => sleeper.enqueue(undefined, { id, in: '14d' }))
  const pending = await readMemory()

  const meter = await lab.startMeter()
  const worker = await app.start({ concurrency: 100, log() {} })
  try {
    await forEachId((id) => lab.client.runTask(id))
  } finally {
    await worker.stop()
  }
  const costs = await meter.lap()
  meter.stop()
  const asleep = await readMemory()
  const figures = [
    { name: 'memory, pending', value: pending, unit: 'MiB' },
    { name: 'memory, asleep', value: asleep, unit: 'MiB' },
    { name: 'asleep ÷ pending', value: asleep / pending, unit: '×', bar: { atMost: 1.1 } },
  ]
  const exactness = begun.exactness()
  return {
    figures,
    tasks: count,
    costs,
    costsAtRest: costs,
    exactness,
    faults: describeFaults(exactness),
  }
}
