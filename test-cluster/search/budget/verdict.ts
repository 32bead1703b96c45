// Checks that users cannot observe the memory budget. It plays a workload with unlimited memory
// and with a small budget, and compares the two runs. The bounds here state what we want, so do not
// widen one for the sake of an implementation. Only a failing control is a reason to change them.

import { defined } from '#base/assert'
import { type Outcome, play, restMs, type Run } from './play.ts'
import { computeSmallBudget } from './probes.ts'
import type { Workload } from './workload.ts'

const delayMsMax = 2_000
/** Starts that are this close count as simultaneous, since shards commit separately. */
const simultaneousMs = 50
/** A replica may read this many more rows, and visit this many more lines, for each task. */
const workPerTaskMax = 10
/** At rest it may do this much more, as to probe a dead host, however many tasks wait. */
const workAtRestMax = 10
/** Due tasks may take this multiple of the budget, which leaves room for a cache of the disk. */
const budgetsMax = 2

export interface Verdict {
  /** Each fault begins with the name of the rule that it breaks. */
  readonly faults: readonly string[]
  readonly summary: string
}

/** A task's outcome with the small budget, and the one that it has with unlimited memory. */
interface Pair extends Outcome {
  readonly expected: Outcome
}

/**
 * A control leaves the second run's memory unlimited too, and slows its disk a little instead. It
 * must always pass, or else the check takes chance for a fault.
 */
export async function checkBudget(workload: Workload, isControl = false): Promise<Verdict> {
  const unlimited = await play(workload, {})
  const small = await play(
    workload,
    isControl
      ? { disk: { writeMs: 0.11, syncMs: 1.05 } }
      : { backlog: computeSmallBudget(workload) },
  )
  const faults = compareRuns(workload, unlimited, isControl ? { ...small, dueInMemory: 0 } : small)
  return { faults, summary: `unlimited: ${summarize(unlimited)}\ncompared: ${summarize(small)}` }
}

function compareRuns(workload: Workload, unlimited: Run, small: Run): string[] {
  const byName = new Map(unlimited.outcomes.map((outcome) => [outcome.name, outcome]))
  const pairs = small.outcomes.map((one) => ({
    ...one,
    expected: defined(byName.get(one.name), one.name),
  }))
  const batches = workload.queues.flatMap((queue) => queue.batches)
  const offenders = {
    // Both runs use the same scheduler, so comparing them cannot show that it is unfair.
    isolation: batches.flatMap(({ name, startedByMs = Infinity }) =>
      pairs.filter((one) => one.name.startsWith(`${name}-`) && one.startMs > startedByMs),
    ),
    delay: pairs.filter(({ startMs, expected }) => startMs > expected.startMs + delayMsMax),
    'extra start': pairs.filter(
      ({ startMs, expected }) => startMs < Infinity && expected.startMs === Infinity,
    ),
    expiry: pairs.filter(({ hasExpired, expected }) => hasExpired !== expected.hasExpired),
    sequence: [...Map.groupBy(pairs, ({ sequence }) => sequence).values()].flatMap((peers) =>
      findOvertaken(peers, { passesMax: 0, toleranceMs: 0 }),
    ),
    // Each shard may get all slots or tokens that are free at once (docs/reference/queue-rules.md).
    order: workload.queues.flatMap(({ id, worker, rate = 0 }) => {
      const passesMax = workload.shards * (worker?.slots ?? Math.ceil(rate / 10))
      return findOvertaken(
        pairs.filter(({ queue }) => queue === id),
        { passesMax, toleranceMs: simultaneousMs },
      )
    }),
  }
  const faults = Object.entries(offenders).flatMap(([rule, tasks]) => {
    const last = tasks.at(-1)
    if (last === undefined) return []
    const [found, wanted] = [describe(last), describe(last.expected)]
    const example = `${last.name} ${found}, but with unlimited memory it ${wanted}`
    return `${rule}: ${tasks.length} of ${pairs.length} tasks. For example, ${example}.`
  })
  return [...faults, ...compareCosts(workload, unlimited, small)]
}

/** Returns the tasks that were passed by too many which follow them if memory is unlimited. */
function findOvertaken(
  peers: readonly Pair[],
  { passesMax, toleranceMs }: { passesMax: number; toleranceMs: number },
): Pair[] {
  return peers.filter(({ startMs, expected }) => {
    const hasPassed = (other: Pair): boolean =>
      other.startMs + toleranceMs < startMs &&
      other.expected.startMs > expected.startMs + toleranceMs
    return expected.startMs < Infinity && peers.filter(hasPassed).length > passesMax
  })
}

function compareCosts(
  { nodes, shards, budgetTasks }: Workload,
  unlimited: Run,
  small: Run,
): string[] {
  const faults: string[] = []
  const limit = (rule: string, what: string, count: number, countMax: number): void => {
    if (count > countMax) faults.push(`${rule}: ${count} ${what}, where ${countMax} are allowed.`)
  }
  for (const unit of ['rows', 'lines'] as const) {
    const totalMax = unlimited.work[unit] + workPerTaskMax * nodes * small.outcomes.length
    // Both runs have the same lines, so polling them would not show as a difference.
    const atRestMax =
      (unit === 'rows' ? unlimited.workAtRest.rows : 0) + workAtRestMax * nodes * shards
    limit('work', unit, small.work[unit], totalMax)
    limit('polling', `${unit} in ${restMs / 1_000} s of rest`, small.workAtRest[unit], atRestMax)
  }
  limit('memory', 'cached records on one node', small.dueInMemory, budgetsMax * budgetTasks)
  return faults
}

function describe({ startMs, hasExpired }: Outcome): string {
  if (hasExpired) return 'expired'
  return startMs === Infinity ? 'never started' : `started at ${startMs / 1_000} s`
}

function summarize({ outcomes, work, dueInMemory }: Run): string {
  const started = outcomes.filter(({ startMs }) => startMs < Infinity)
  const expired = outcomes.filter(({ hasExpired }) => hasExpired)
  const lastMs = Math.max(0, ...started.map(({ startMs }) => startMs))
  const tasks = `${started.length} of ${outcomes.length} tasks started by ${lastMs / 1_000} s`
  const costs = `${dueInMemory} in memory, ${work.rows} rows read, ${work.lines} lines visited`
  return `${tasks}, ${expired.length} expired, ${costs}`
}
