// Runs a scenario on schedd and on other schedulers (peers), and prints a comparison table. They
// run in the order A B C C B A, so that a drift in the machine's speed affects all alike. All use
// the same webhook receiver, the same payload and the same check that every task arrived.

import { MissingTool } from '../test-cluster/rig/servers/missing-tool.ts'
import type { BenchArguments } from './arguments.ts'
import { Barrier } from './barrier.ts'
import { type CallBucket, printTimeline } from './call-timeline.ts'
import { costFigures } from './cost-figures.ts'
import { type Figure, type Spread, computeSpread } from './distribution.ts'
import { buildMemoryFigures } from './memory-watch.ts'
import { totalMs } from './process-usage.ts'
import { printColumns, formatFigure, formatNumber } from './report.ts'
import type { ComparedScenario, ScenarioOptions, ScenarioResult } from './scenario.ts'
import type { Subject } from './subject.ts'

export interface Contestant {
  /** The name that selects this scheduler on the command line. */
  readonly id: string
  readonly name: string
  /**
   * When a write is acknowledged: before its fsync (D1), after its fsync (D2), or after an fsync on
   * two of three replicas (D3).
   */
  readonly durability: 'D1' | 'D2' | 'D3'
  open(): Promise<Subject>
}

export interface ComparedRun {
  readonly contestant: Contestant
  readonly figures: readonly Figure[]
  readonly timeline?: readonly CallBucket[] | undefined
  readonly faults: readonly string[]
}

/**
 * Runs the scenario on each contestant `repeat` times, reversing the order in every other round.
 */
export async function compare(
  scenario: ComparedScenario,
  contestants: readonly Contestant[],
  options: Omit<ScenarioOptions, 'run' | 'barrier'> & Pick<BenchArguments, 'repeat' | 'reverse'>,
): Promise<ComparedRun[]> {
  const able = new Set(contestants)
  const runs: ComparedRun[] = []
  for (let turn = 0; turn < options.repeat; turn += 1) {
    for (const contestant of orderSides([...able], turn, options.reverse)) {
      const barrier = new Barrier(1)
      const given = { ...options, barrier, run: String(turn) }
      const measure = (subject: Subject) => runContestant(scenario, contestant, subject, given)
      const ran = contestant.open().then((subject) => closeAfter(subject, measure))
      const run = await ran.catch((error: unknown) => {
        if (!(error instanceof MissingTool)) throw error
        console.log(`  ${contestant.name} is left out: ${error.message}`)
        able.delete(contestant)
      })
      if (run === undefined) continue
      runs.push(run)
      printProgress(scenario, run)
    }
  }
  return runs
}

/** The order alternates, so that a drift in the machine's speed favours no side. */
export function orderSides<Side>(sides: readonly Side[], turn: number, reverse: boolean): Side[] {
  return (turn % 2 === 1) === reverse ? [...sides] : sides.toReversed()
}

/**
 * Uses a system and then closes it. It is also closed if the benchmark is interrupted, because a
 * peer's servers would not exit by themselves.
 */
export async function closeAfter<System extends Pick<Subject, 'close'>, Result>(
  system: System,
  use: (system: System) => Promise<Result>,
): Promise<Result> {
  let leaving: Promise<void> | undefined
  const giveUp = (): void => void (leaving = system.close().finally(() => process.exit(130)))
  process.once('SIGTERM', giveUp).once('SIGINT', giveUp)
  try {
    return await use(system)
  } finally {
    process.off('SIGTERM', giveUp).off('SIGINT', giveUp)
    await (leaving ?? system.close())
  }
}

async function runContestant(
  scenario: ComparedScenario,
  contestant: Contestant,
  subject: Subject,
  options: ScenarioOptions,
): Promise<ComparedRun> {
  try {
    const result = await scenario.run(subject, options)
    const memory = result.memory ?? subject.memory.readLargest()
    return {
      contestant,
      figures: [...result.figures, ...buildCostColumns(result), ...buildMemoryFigures(memory)],
      timeline: result.timeline,
      faults: result.faults,
    }
  } catch (error) {
    if (error instanceof MissingTool) throw error
    // Failing to finish the scenario is a result too, so record it.
    return { contestant, figures: [], faults: [`it did not finish: ${String(error)}`] }
  }
}

function buildCostColumns({ costs, costsAtRest, tasks, exactness }: ScenarioResult): Figure[] {
  return [
    figure('CPU', (totalMs(costsAtRest.nodes) * 1_000) / tasks, 'µs/task'),
    figure('client', (costs.generatorMs * 1_000) / tasks, 'µs/task'),
    figure('disk', costsAtRest.diskBytes / tasks, 'B/task'),
    figure('flushes', (costsAtRest.diskFlushes * 1_000) / tasks, '/1000'),
    figure('lost', exactness.lost, ''),
    figure('doubled', exactness.duplicates, ''),
    figure('others', costs.foreignShare * 100, '% CPU'),
    ...costFigures(costs, costsAtRest, tasks),
  ]
}

function figure(name: string, value: number, unit: string): Figure {
  return { name, value, unit }
}

const alwaysShown = ['CPU', 'client', 'memory', 'disk', 'flushes', 'lost', 'doubled', 'others']

function printProgress(scenario: ComparedScenario, { contestant, figures, faults }: ComparedRun) {
  const [first = ''] = scenario.columns
  const found = figures.find(({ name }) => name === first)
  const said = found === undefined ? '' : formatFigure(found)
  console.log(`  ${scenario.name}, ${contestant.name}: ${[said, ...faults].join('; ')}`)
}

export function printComparison(scenario: ComparedScenario, runs: readonly ComparedRun[]): void {
  console.log(`\n${scenario.name}: ${scenario.summary}`)
  printColumns(comparisonTable(scenario, runs))
  for (const { contestant, timeline } of runs) {
    if (timeline !== undefined) printTimeline(contestant.name, timeline)
  }
}

/** Builds the table: two heading rows, and then one row of medians for each contestant. */
export function comparisonTable(
  scenario: Pick<ComparedScenario, 'columns' | 'lessIsBetter'>,
  runs: readonly ComparedRun[],
): string[][] {
  const [headline = '', ...others] = scenario.columns
  const [reference, ...rest] = [...new Set(runs.map(({ contestant }) => contestant))]
  if (reference === undefined) return []
  const units = new Map(runs.flatMap(({ figures }) => figures.map((f) => [f.name, f.unit])))
  const names = [headline, ...others, ...alwaysShown]
  const spread = (contestant: Contestant, name: string): Spread =>
    computeSpread(
      runs
        .filter((run) => run.contestant === contestant)
        .flatMap(({ figures }) => figures.filter((f) => f.name === name).map((f) => f.value)),
    )
  const best = spread(reference, headline).median
  const lines = [reference, ...rest].map((contestant) => {
    const value = spread(contestant, headline).median
    const ratio = scenario.lessIsBetter === true ? value / best : best / value
    const isInvalid = runs.some((run) => run.contestant === contestant && run.faults.length > 0)
    return [
      `${contestant.name}${isInvalid ? ' (INVALID)' : ''}`,
      contestant.durability,
      contestant === reference ? '' : `${formatNumber(ratio)} ×`,
      ...names.map((name) => formatNumber(spread(contestant, name).median)),
    ]
  })
  const heads = ['', '', `${reference.name.split(',')[0]} is`, ...names]
  const measures = ['', '', 'better by', ...names.map((name) => units.get(name) ?? '')]
  return [heads, measures, ...lines]
}
