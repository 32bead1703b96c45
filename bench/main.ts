// The entry point of `npm run bench`. It runs scenarios against real clusters, and
// prints the results. The exit code is 1 if a run is invalid, for example
// because it lost a task, and 2 if the command line is wrong.

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type BenchArguments, parseArguments, usage, UsageError } from './arguments.ts'
import { Barrier } from './barrier.ts'
import { printTimeline } from './call-timeline.ts'
import { compared, scenarios } from './catalog.ts'
import { describeCommit } from './commit.ts'
import { compare, orderSides, printComparison } from './comparison.ts'
import { contestants, describeSchedd, fetchContestants, findProgram } from './contestants.ts'
import { costFigures, isPerCluster } from './cost-figures.ts'
import type { Figure } from './distribution.ts'
import { compareEveryday } from './everyday/table.ts'
import { Lab, type LabOptions } from './lab.ts'
import { machineFacts } from './machine-load.ts'
import { buildMemoryFigures, type LargestMemory } from './memory-watch.ts'
import { type ProfileSummary, summariseProfiles } from './profile.ts'
import { enterNamespaces } from './realistic/namespaces.ts'
import { type FigureRow, printMachine, printProfile, printRows, buildRows } from './report.ts'
import type { Scenario, ScenarioResult } from './scenario.ts'
import { dividePairs, printPairs } from './side-by-side.ts'
import { delaySyncs, syncDelayMs } from './slow-fsync.ts'

interface Repetition {
  readonly result: ScenarioResult
  readonly figures: readonly Figure[]
  readonly profile: ProfileSummary | undefined
  /** The run of the earlier version that belongs to the same pair. */
  readonly earlier?: Repetition | undefined
}

interface Measured {
  readonly name: string
  readonly durability?: string
  readonly rows: readonly FigureRow[]
  readonly repetitions: readonly unknown[]
}

async function main(): Promise<number> {
  const options = parseArguments(process.argv.slice(2))
  const isComparison = options.peers.length > 0
  const known = (isComparison ? compared : scenarios).map(({ name }) => name)
  if (!isComparison) known.push('everyday')
  const unknown = options.names.filter((name) => !known.includes(name))
  if (unknown.length > 0) {
    throw new UsageError(`there is no ${unknown.join(', ')}; there are ${known.join(', ')}`)
  }
  const exitCode = options.customers && (await enterNamespaces(() => fetchContestants(options)))
  if (exitCode !== undefined) return exitCode
  const usual = (isComparison ? compared : scenarios).filter(({ isLong }) => isLong !== true)
  const wanted = options.names.length > 0 ? options.names : usual.map(({ name }) => name)
  const machine = machineFacts(options.directory)
  const startedAt = new Date().toISOString()
  const commit = describeCommit()
  console.log(`${startedAt}, commit ${commit}`)
  printMachine(machine)
  if (options.customers) console.log(`the realistic load: ${JSON.stringify(options.customers)}`)
  if (options.nodeMemory) console.log(`every node has a node.memory of ${options.nodeMemory}`)
  if (options.slowFsync) {
    delaySyncs()
    console.log(`every sync of a server takes ${syncDelayMs} ms longer than that`)
  }
  if (isComparison || wanted.includes('everyday')) {
    const { measured, isInvalid } = isComparison
      ? await comparePeers(wanted, options)
      : await compareEveryday(options)
    writeJson(options, { startedAt, commit, machine, measured })
    return isInvalid ? 1 : 0
  }
  const measured: Measured[] = []
  let isInvalid = false
  for (const scenario of scenarios.filter(({ name }) => wanted.includes(name))) {
    const { repetitions, baselines } = await repeatAll(scenario, options)
    const earlier = repetitions.flatMap((one) => one.earlier ?? [])
    const all = [...repetitions, ...baselines, ...earlier]
    isInvalid ||= all.some(({ result }) => result.faults.length > 0)
    if (earlier.length > 0) measured.push(...reportPairs(scenario, repetitions, earlier, options))
    else measured.push(reportScenario(scenario, repetitions, options))
    if (options.paired) {
      const plain = { ...scenario, name: `${scenario.name} without the archive` }
      measured.push(reportScenario(plain, baselines, options))
      measured.push(reportRatios(scenario, repetitions, baselines))
    }
  }
  writeJson(options, { startedAt, commit, machine, measured })
  return isInvalid ? 1 : 0
}

function writeJson(options: BenchArguments, result: object): void {
  if (options.json === undefined) return
  writeFileSync(options.json, JSON.stringify({ ...result, options }, null, 2))
}

/**
 * Compares schedd with other schedulers (peers). A fault of schedd makes the whole result invalid,
 * while a peer's fault is only marked in its row.
 */
async function comparePeers(names: readonly string[], options: BenchArguments) {
  const { peers, against } = options
  const [schedd, ...others] = contestants(options)
  const all = [schedd, ...others.filter(({ id }) => peers.includes(id))]
  if (against !== undefined) {
    const program = await findProgram(against)
    all.splice(1, 0, describeSchedd(options, { version: against.version, program }))
  }
  const measured: object[] = []
  let isInvalid = false
  for (const scenario of compared.filter(({ name }) => names.includes(name))) {
    const runs = await compare(scenario, all, options)
    printComparison(scenario, runs)
    isInvalid ||= runs.some(({ contestant, faults }) => contestant === schedd && faults.length > 0)
    measured.push({ name: scenario.name, runs })
  }
  return { measured, isInvalid }
}

/**
 * Runs all repetitions. With `--paired`, the order within a pair alternates, so that a drift in the
 * machine's speed favours neither side.
 */
async function repeatAll(scenario: Scenario, options: BenchArguments) {
  const repetitions: Repetition[] = []
  const baselines: Repetition[] = []
  const plain = { ...options, archive: false }
  for (let i = 0; i < options.repeat; i += 1) {
    const baseline = async () =>
      baselines.push(await runRepetition(scenario, plain, options.repeat + i))
    if (options.paired && i % 2 === 0) await baseline()
    repetitions.push(await runRepetition(scenario, options, i))
    if (options.paired && i % 2 === 1) await baseline()
  }
  return { repetitions, baselines }
}

/**
 * Prints the rates and CPU times with continuous backup as percentages of the paired runs without
 * it.
 */
function reportRatios(
  { name }: Scenario,
  repetitions: readonly Repetition[],
  baselines: readonly Repetition[],
): Measured {
  const ratios = repetitions.map(({ figures }, pair) =>
    figures.flatMap((figure, at): Figure[] => {
      if (!figure.unit.endsWith('/s') && !/^CPU (nodes|of it)/.test(figure.name)) return []
      const without = baselines[pair]?.figures[at]?.value ?? Number.NaN
      return [{ name: figure.name, value: (100 * figure.value) / without, unit: '%' }]
    }),
  )
  const title = `${name}: with the archive, of the same without`
  const rows = buildRows(ratios)
  printRows(title, rows, ratios.length)
  return { name: title, rows, repetitions: ratios }
}

async function runRepetition(
  scenario: Scenario,
  options: BenchArguments,
  position: number,
): Promise<Repetition> {
  const { nodes, directory, archive, nodeArguments } = options
  const profileDirectory =
    options.profile && join(options.profile, `${scenario.name}-${process.pid}-${position}`)
  if (profileDirectory !== undefined) mkdirSync(profileDirectory, { recursive: true })
  const sides: LabOptions[] = [{ nodes, directory, profileDirectory, nodeArguments, archive }]
  const { against } = options
  if (against !== undefined) {
    sides.push({ nodes, directory, program: await findProgram(against) })
  }
  const runSides = (some: readonly LabOptions[]) => runTogether(scenario, some, options, position)
  const outcomes: Outcome[] = []
  if (options.inTurn) {
    const ordered = orderSides(sides, position, options.reverse)
    for (const side of ordered) outcomes.push(...(await runSides([side])))
    if (ordered[0] !== sides[0]) outcomes.reverse()
  } else {
    outcomes.push(...(await runSides(sides)))
  }
  const [current, earlier] = outcomes.map((one, at) => summarise(one, sides[at]?.profileDirectory))
  assert(current !== undefined)
  return { ...current, earlier }
}

/** Starts a cluster for each side, and runs the scenario on all of them at the same time. */
async function runTogether(
  scenario: Scenario,
  sides: readonly LabOptions[],
  options: BenchArguments,
  position: number,
): Promise<Outcome[]> {
  const opening = sides.map((side) => {
    const nodeArguments = [...(scenario.nodeArguments ?? []), ...(side.nodeArguments ?? [])]
    const { nodeMemory, smoke, customers } = options
    return Lab.open({ ...side, nodeArguments, nodeMemory, smoke, customers })
  })
  try {
    const labs = await Promise.all(opening)
    const barrier = new Barrier(labs.length)
    const given = { ...options, barrier, run: String(position) }
    const runs = labs.map(async (lab) => {
      const result = await scenario.run(lab, given)
      return { result, memory: result.memory ?? lab.memory.readLargest() }
    })
    // If one run fails, the other must end too before its cluster is taken away.
    await Promise.all(runs.map((run) => run.catch((error: unknown) => barrier.abort(error))))
    return await Promise.all(runs)
  } finally {
    const opened = (await Promise.allSettled(opening)).filter((one) => one.status === 'fulfilled')
    await Promise.all(opened.map(({ value }) => value.close()))
  }
}

interface Outcome {
  readonly result: ScenarioResult
  readonly memory: LargestMemory
}

function summarise({ result, memory }: Outcome, profileDirectory: string | undefined): Repetition {
  const { costs, costsAtRest, exactness } = result
  const figures = [
    ...result.figures,
    ...costFigures(costs, costsAtRest, result.tasks),
    ...buildMemoryFigures(memory),
    { name: 'lost', value: exactness.lost, unit: '' },
    { name: 'duplicates', value: exactness.duplicates, unit: '' },
  ]
  const { fromUs, untilUs, nodes: used } = costsAtRest
  // Include the webhook thread, because it also runs JavaScript and appears in the profiles.
  const mainMs = used.mainMs + used.otherMs
  const window = { fromUs, untilUs, mainMs, tasks: result.tasks }
  const profile =
    profileDirectory === undefined ? undefined : summariseProfiles(profileDirectory, window)
  return { result, figures, profile }
}

function reportScenario(
  scenario: Scenario,
  repetitions: readonly Repetition[],
  options: BenchArguments,
): Measured {
  const durability = describeDurability(options.nodes)
  const rows = buildRows(repetitions.map(({ figures }) => figures))
  printRows(formatTitle(scenario, options), rows, repetitions.length)
  printDetails(scenario.name, repetitions)
  return { name: scenario.name, durability, rows, repetitions }
}

function reportPairs(
  scenario: Scenario,
  current: readonly Repetition[],
  earlier: readonly Repetition[],
  options: BenchArguments,
): Measured[] {
  const { name } = scenario
  const version = options.against?.version ?? ''
  const ours = current.map(({ figures }) => figures.filter(isPerCluster))
  const theirs = earlier.map(({ figures }) => figures.filter(isPerCluster))
  console.log(`\n${formatTitle(scenario, options)}`)
  printPairs(ours, theirs, version)
  printDetails(name, current)
  printDetails(`${name} of ${version}`, earlier)
  const ratios = dividePairs(ours, theirs)
  return [
    { name, rows: buildRows(ours), repetitions: current },
    { name: `${name} of ${version}`, rows: buildRows(theirs), repetitions: earlier },
    { name: `${name} ÷ ${version}`, rows: buildRows(ratios), repetitions: ratios },
  ]
}

function formatTitle({ name, summary }: Scenario, options: BenchArguments): string {
  const parts = [summary]
  if (options.inTurn) parts.push('the versions in turn')
  if (options.smoke) parts.push('as a smoke run')
  if (options.cold) parts.push('on cold nodes')
  if (name.startsWith('aged-')) parts.push(`with a ${options.disk} disk`)
  if (options.bulk) parts.push('beside a bulk deletion')
  if (options.kill) parts.push('one node killed')
  const durability = describeDurability(options.nodes)
  return `${name}: ${parts.join(', ')} [${options.nodes} nodes, ${durability}]`
}

function printDetails(name: string, repetitions: readonly Repetition[]): void {
  for (const [i, { result, profile }] of repetitions.entries()) {
    const title = `${name}, repetition ${i + 1}`
    if (result.timeline !== undefined) printTimeline(title, result.timeline)
    for (const fault of result.faults) console.log(`  INVALID, ${title}: ${fault}`)
    if (profile !== undefined) printProfile(title, profile)
  }
}

function describeDurability(nodes: number): string {
  return nodes === 1 ? 'D2: fsync of one copy before the ack' : `D3: fsync on a majority of 3`
}

try {
  process.exitCode = await main()
} catch (error) {
  if (!(error instanceof UsageError)) throw error
  console.error(`${error.message}\n\n${usage}`)
  process.exitCode = 2
}
