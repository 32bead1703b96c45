// Measures the overhead of the SDK's job layer. The same tasks run through a plain worker and as
// jobs with a zod schema. The two alternate on one cluster, so that a change in the machine's speed
// affects both.

import { z } from 'zod'
import { application, job, Worker } from '#sdk'
import { type Figure, computeSpread } from '../distribution.ts'
import { IdBitmap } from '../id-bitmap.ts'
import type { Lab } from '../lab.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import { warmUp } from '../warm-up.ts'

const tasksDefault = 160_000
const pairCount = 8
const warmUpTasks = 2_000
const concurrency = 1_000
const enqueuesAtOnce = 1_000
const drainTimeoutMs = 180_000

const input = z.object({ id: z.string(), cents: z.int(), items: z.array(z.string()) })
type Input = z.infer<typeof input>

interface Stoppable {
  stop(): Promise<void>
}

interface Variant {
  readonly enqueue: (input: Input) => Promise<unknown>
  readonly start: () => Promise<Stoppable>
}

type CreateVariant = (lab: Lab, handle: (input: Input) => object) => Variant

/** The rates of enqueueing and running, in tasks per second. */
type Rates = Readonly<Record<'enqueue' | 'run', number>>

const plain: CreateVariant = ({ client }, handle) => ({
  enqueue: (payload) =>
    client.submitTask({ taskId: payload.id, worker: { handler: 'a' }, payload }),
  async start() {
    const handlers = { a: ({ payload }: { payload: Input }) => handle(payload) }
    const worker = new Worker({ client, concurrency, handlers })
    await worker.start()
    return worker
  },
})

const layered: CreateVariant = ({ client }, run) => {
  const one = job('b', { input, run })
  const app = application({ name: 'bench', jobs: [one], client })
  return {
    enqueue: (given) => one.enqueue(given, { id: given.id }),
    start: () => app.start({ concurrency, declare: false }),
  }
}

export const jobs: Scenario = {
  name: 'jobs',
  summary: `jobs with a schema against plain tasks, in ${pairCount} pairs of turns`,
  run,
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const perTurn = Math.ceil((options.tasks ?? tasksDefault) / (2 * pairCount))
  await warmUp(options, async (turn) => {
    const ids = generateIds(`warm-${options.run}-${turn}-`, 0, warmUpTasks)
    await takeTurn(lab, turn % 2 === 0 ? layered : plain, ids, () => {})
  })
  const [prefix, tasks] = [`job-${options.run}-`, 2 * pairCount * perTurn]
  const seen = new IdBitmap(prefix, tasks)
  const [ofPlain, ofJobs]: [Rates[], Rates[]] = [[], []]
  const meter = await lab.startMeter()
  for (let turn = 0; turn < 2 * pairCount; turn += 1) {
    // Use the order A B B A, so that neither variant always runs second.
    const isPlain = turn % 4 === 0 || turn % 4 === 3
    const ids = generateIds(prefix, turn * perTurn, perTurn)
    const rates = await takeTurn(lab, isPlain ? plain : layered, ids, (id) => seen.mark(id))
    ;(isPlain ? ofPlain : ofJobs).push(rates)
  }
  const costs = await meter.lap()
  meter.stop()
  const figures = (['run', 'enqueue'] as const).flatMap((step) =>
    compareRates(step, ofPlain, ofJobs),
  )
  const exactness = seen.exactness()
  return { figures, tasks, costs, costsAtRest: costs, exactness, faults: describeFaults(exactness) }
}

const generateIds = (prefix: string, first: number, length: number): string[] =>
  Array.from({ length }, (_, at) => `${prefix}${first + at}`)

function compareRates(step: keyof Rates, ofPlain: Rates[], ofJobs: Rates[]): Figure[] {
  const rateOf = (all: Rates[]): number => computeSpread(all.map((rates) => rates[step])).median
  const ratios = computeSpread(ofJobs.map((rates, at) => rates[step] / (ofPlain[at]?.[step] ?? 0)))
  return [
    { name: `${step}, plain`, value: rateOf(ofPlain), unit: 'tasks/s' },
    { name: `${step}, jobs`, value: rateOf(ofJobs), unit: 'tasks/s' },
    { name: `${step}, jobs ÷ plain: median pair`, value: ratios.median, unit: '' },
    { name: `${step}, jobs ÷ plain: lowest`, value: ratios.min, unit: '' },
    { name: `${step}, jobs ÷ plain: highest`, value: ratios.max, unit: '' },
  ]
}

/** Enqueues all tasks and then runs them, and returns the rate of each phase. */
async function takeTurn(
  lab: Lab,
  wayOf: CreateVariant,
  ids: readonly string[],
  mark: (id: string) => void,
): Promise<Rates> {
  const { promise: finished, resolve: finish } = Promise.withResolvers<void>()
  const left = new Set(ids)
  const way = wayOf(lab, ({ id, cents }) => {
    mark(id)
    left.delete(id)
    if (left.size === 0) finish()
    return { cents }
  })
  const rateOf = async (work: () => Promise<unknown>): Promise<number> => {
    await lab.quiet()
    const startedMs = performance.now()
    await work()
    return (ids.length * 1_000) / (performance.now() - startedMs)
  }
  const next = ids.values()
  const caller = async (): Promise<void> => {
    for (const id of next) await way.enqueue({ id, cents: 900, items: ['book', 'pen'] })
  }
  const enqueue = await rateOf(() => Promise.all(Array.from({ length: enqueuesAtOnce }, caller)))
  const tooLate = setTimeout(finish, drainTimeoutMs)
  const run = await rateOf(async () => {
    const worker = await way.start()
    await finished
    await worker.stop()
  })
  clearTimeout(tooLate)
  return { enqueue, run }
}
