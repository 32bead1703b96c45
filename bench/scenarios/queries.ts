// Measures list and count queries over many pending tasks. A query's cost should not depend on the
// number of tasks that it does not match. The performance target is stated for `--tasks 10000000`.

import { startReceiver } from '../../test-cluster/receiver/receiver.ts'
import { type Figure, computePercentiles } from '../distribution.ts'
import { IdBitmap } from '../id-bitmap.ts'
import type { Lab } from '../lab.ts'
import { register } from '../registration.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'

const tasksDefault = 200_000
/** The number of tasks per customer, which fills exactly one page. */
const perCustomer = 100
/** Every nth task is in the queue `rare`, and another nth goes to a second host. */
const rareEvery = 1_000
const endedTasksMax = 2_000
const asksDefault = 60
const hourMs = 3_600_000
const spreadMs = 30 * 24 * hourMs
const restMs = 600_000

export const queries: Scenario = {
  name: 'queries',
  drivesBothVersions: true,
  summary: 'lists and counts over many pending tasks and 4,000 that ended',
  run,
}

/** The filling is divided into this many phases, and memory is reported for each. */
const parts = 4
const memoryEveryMs = 500

/** Records the highest memory use of any node in each phase of the run. */
class MemoryWatch {
  private readonly mostBytes = new Map<string, number>()
  private readonly timer: NodeJS.Timeout
  part = 'at the start'

  constructor(lab: Lab) {
    this.timer = setInterval(() => {
      const most = this.mostBytes.get(this.part) ?? 0
      this.mostBytes.set(this.part, Math.max(most, lab.ownMemoryBytes()))
    }, memoryEveryMs)
  }

  stop(suffix: string): Figure[] {
    clearInterval(this.timer)
    return [...this.mostBytes].map(([part, bytes]) => {
      return { name: `memory ${part}${suffix}`, value: bytes / 2 ** 20, unit: 'MiB' }
    })
  }
}

interface Simulation extends Hosts {
  readonly lab: Lab
  readonly count: number
  readonly customers: number
  /** This many tasks complete, and as many fail. */
  readonly endedCount: number
  readonly prefix: string
  readonly fromMs: number
}

interface BenchQuery {
  readonly name: string
  /**
   * Runs the query, and returns the number of tasks found and the number expected, if that is
   * known.
   */
  readonly ask: (
    turn: number,
  ) => Promise<{ readonly found: number; readonly expected: number | undefined }>
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const other = await startReceiver()
  const refusing = await startReceiver({ respond: () => ({ status: 400 }) })
  try {
    return await fillAndAsk(lab, options, { otherUrl: other.url, refusingUrl: refusing.url })
  } finally {
    await Promise.all([other.close(), refusing.close()])
  }
}

interface Hosts {
  /** The second host. Its tasks never fall due during the benchmark. */
  readonly otherUrl: string
  /** A receiver that responds with 400, so that its tasks become dead letters at once. */
  readonly refusingUrl: string
}

async function fillAndAsk(
  lab: Lab,
  options: ScenarioOptions,
  hosts: Hosts,
): Promise<ScenarioResult> {
  const count = options.tasks ?? tasksDefault
  const sim: Simulation = {
    ...hosts,
    lab,
    count,
    endedCount: options.smoke ? 200 : endedTasksMax,
    customers: Math.ceil(count / perCustomer),
    prefix: `query-${options.run}-`,
    fromMs: Date.now() + hourMs,
  }
  const { earlier } = options
  const sides = [sim, ...(earlier === undefined ? [] : [{ ...sim, lab: earlier }])]
  const memories = sides.map((side) => new MemoryWatch(side.lab))
  const filled = sides.map((side, at) => fill(side, memories[at] as MemoryWatch))
  const faults = (await Promise.all(filled)).flat()
  await Promise.all(sides.map((side) => side.lab.quiet(restMs)))
  for (const memory of memories) memory.part = 'while asking'
  const meter = await lab.startMeter()
  const figures: Figure[] = []
  const [own = [], others] = sides.map(buildQueries)
  for (const [at, question] of own.entries()) {
    figures.push(
      ...(await measure(question, others?.[at], faults, options.smoke ? 2 : asksDefault)),
    )
  }
  figures.push(...memories.flatMap((memory, at) => memory.stop(at === 0 ? '' : ', earlier')))
  const costs = await meter.lap()
  meter.stop()
  const { count: stored } = await lab.client.countTasks({ states: ['PENDING'] })
  if (stored !== count) faults.push(`${stored} of ${count} tasks are pending`)
  const exactness = new IdBitmap(sim.prefix, 0).exactness()
  return {
    figures,
    tasks: 0,
    costs,
    costsAtRest: costs,
    exactness,
    faults: [...describeFaults(exactness), ...faults.slice(0, 10)],
  }
}

/**
 * Times a query, optionally on an earlier version too. The two alternate and swap their order, so
 * that a slow moment of the machine affects both.
 */
async function measure(
  own: BenchQuery,
  earlier: BenchQuery | undefined,
  faults: string[],
  asks: number,
): Promise<Figure[]> {
  const [ownMs, earlierMs] = [[], []] as [number[], number[]]
  for (let turn = 0; turn < asks; turn += 1) {
    if (earlier !== undefined && turn % 2 === 1)
      earlierMs.push(await timeQuery(earlier, turn, faults))
    ownMs.push(await timeQuery(own, turn, faults))
    if (earlier !== undefined && turn % 2 === 0)
      earlierMs.push(await timeQuery(earlier, turn, faults))
  }
  const { p50, max } = computePercentiles(ownMs)
  const figures = [
    { name: `${own.name}, p50`, value: p50, unit: 'ms' },
    { name: `${own.name}, max`, value: max, unit: 'ms' },
  ]
  if (earlier === undefined) return figures
  const value = p50 / computePercentiles(earlierMs).p50
  return [...figures, { name: `${own.name}, p50 / earlier`, value, unit: '×' }]
}

async function timeQuery(
  { name, ask }: BenchQuery,
  turn: number,
  faults: string[],
): Promise<number> {
  const sentMs = performance.now()
  const { found, expected = found } = await ask(turn)
  if (found !== expected) faults.push(`${name}: ${found} instead of ${expected}`)
  return performance.now() - sentMs
}

async function fill(sim: Simulation, memory: MemoryWatch): Promise<string[]> {
  const { lab, count, customers, prefix, fromMs } = sim
  await lab.client.call('CreateQueue', { queue: { queueId: 'rare' } })
  const moreOf = (i: number) => ({
    labels: { customer: `c${i % customers}` },
    ...(i % rareEvery === 7 ? { queue: 'rare' } : {}),
    ...(i % rareEvery === 13 ? { webhook: sim.otherUrl } : {}),
  })
  const pending = await register({
    addMany: (tasks, from) => {
      memory.part = `up to ${Math.ceil(((from + 1) / count) * parts) * (count / parts)} tasks`
      return lab.addMany(tasks, (place) => moreOf(from + place))
    },
    prefix,
    count,
    dueMs: (i) => fromMs + ((i * 7_919) % spreadMs),
  })
  const nowMs = Date.now()
  const ended = { count: sim.endedCount, dueMs: () => nowMs }
  const done = await register({
    ...ended,
    prefix: `${prefix}done-`,
    addMany: (tasks) => lab.addMany(tasks),
  })
  const refused = { webhook: sim.refusingUrl, retry: { maxAttempts: 1 } }
  const dead = await register({
    ...ended,
    prefix: `${prefix}dead-`,
    addMany: (tasks) => lab.addMany(tasks, () => refused),
  })
  return [...pending.errors, ...done.errors, ...dead.errors]
}

function buildQueries(sim: Simulation): BenchQuery[] {
  const { lab, count, customers, prefix, fromMs } = sim
  const { client } = lab
  const rare = Math.floor(count / rareEvery)
  const page = Math.min(100, rare)
  type Options = NonNullable<Parameters<typeof client.listTasks>[0]>
  const list = async (options: Options, expected?: number) => {
    const { tasks } = await client.listTasks({ pageSize: 100, ...options })
    return { found: tasks.length, expected }
  }
  const tally = async (options: Options, expected: number) => {
    const { count: found } = await client.countTasks(options)
    return { found, expected }
  }
  const customer = (turn: number) => `customer=c${(turn * 7_919) % customers}`
  // Due times are spread evenly: a window of this length has 50 tasks in it, more or less.
  const windowMs = Math.ceil((spreadMs / count) * 50)
  const due = (turn: number) => {
    const from = fromMs + turn * hourMs
    return { from, until: from + windowMs }
  }
  return [
    {
      name: 'get by id',
      ask: async (turn) => {
        await client.getTask(`${prefix}${(turn * 7_919) % count}`)
        return { found: 1, expected: 1 }
      },
    },
    { name: 'list by label', ask: (turn) => list({ labelSelector: customer(turn) }, 100) },
    { name: 'list by queue', ask: () => list({ queues: ['rare'] }, page) },
    {
      name: 'list by target',
      ask: () => list({ target: new URL(sim.otherUrl).host, states: ['PENDING'] }),
    },
    {
      name: 'list by due time',
      ask: (turn) => list({ states: ['PENDING'], scheduleTime: due(turn) }),
    },
    { name: 'list due next', ask: () => list({ nextAttemptTime: { from: fromMs } }, 100) },
    { name: 'list FAILED', ask: () => list({ states: ['FAILED'] }, 100) },
    { name: 'list by error kind', ask: () => list({ failureKinds: ['HTTP_STATUS'] }, 100) },
    { name: 'list COMPLETED', ask: () => list({ states: ['COMPLETED'] }, 100) },
    { name: 'list by id prefix', ask: () => list({ taskIdPrefix: `${prefix}done-1` }, 100) },
    { name: 'list all, one page', ask: () => list({}, 100) },
    { name: 'count all', ask: () => tally({}, count + 2 * sim.endedCount) },
    { name: 'count a queue', ask: () => tally({ queues: ['rare'] }, rare) },
    { name: 'count a label', ask: (turn) => tally({ labelSelector: customer(turn) }, 100) },
    {
      name: 'count by error kind',
      ask: () => tally({ failureKinds: ['HTTP_STATUS'] }, sim.endedCount),
    },
  ]
}
