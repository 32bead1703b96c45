// Prints the CPU budget that was estimated during the design next to the results of a profiled run.
// All figures are microseconds of CPU per task, summed over all replicas.
//
// There are two estimates. `batched` assumes 64 commands per log entry, and a write to the state
// store for every change. `limit` assumes at least 256 commands per entry, and a write-behind cache
// that writes only the records that still exist at the next flush.

import type { Costs } from './cost-meter.ts'
import type { StepName } from './profile-steps.ts'
import type { ProfileSummary } from './profile.ts'

interface Budget {
  readonly name: string
  readonly scenario: 'ingest' | 'burst'
  readonly batched: number
  readonly limit: number
  readonly steps: readonly StepName[]
}

const writeBehind = [
  'write-behind: collect and sort',
  'write-behind: encode',
  'write-behind: LevelDB batch',
] as const
const apply = ['apply: decode entry', 'apply: machine', 'apply: read facts'] as const

const budgets: readonly Budget[] = [
  {
    name: 'take a batch in, answer it',
    scenario: 'ingest',
    batched: 3,
    limit: 1.5,
    steps: ['ingress: gRPC', 'ingress: decode, validate, answer'],
  },
  {
    name: 'propose, encode',
    scenario: 'ingest',
    batched: 1,
    limit: 0.5,
    steps: ['proposer: batch and encode'],
  },
  { name: 'log writes × 3', scenario: 'ingest', batched: 7.5, limit: 3.9, steps: ['log write'] },
  {
    name: 'Raft and its transport × 3',
    scenario: 'ingest',
    batched: 1.9,
    limit: 0.9,
    steps: ['raft core', 'raft host', 'peer transport'],
  },
  { name: 'apply creations × 3', scenario: 'ingest', batched: 27, limit: 1.5, steps: apply },
  // In this scenario all tasks still exist at the next flush, so write-behind saves nothing.
  { name: 'write-behind × 3', scenario: 'ingest', batched: 24, limit: 24, steps: writeBehind },
  {
    name: 'decide what fires',
    scenario: 'burst',
    batched: 2,
    limit: 1,
    steps: ['scheduler: leader plans', 'executor: report', 'proposer: batch and encode'],
  },
  {
    name: 'apply grants, completions × 3',
    scenario: 'burst',
    batched: 49.5,
    limit: 2.7,
    steps: apply,
  },
  { name: 'write-behind × 3', scenario: 'burst', batched: 0, limit: 2.4, steps: writeBehind },
  {
    name: 'call the webhook',
    scenario: 'burst',
    batched: 50,
    limit: 38,
    steps: ['executor: webhook'],
  },
  {
    name: 'log, Raft, transport × 3',
    scenario: 'burst',
    batched: 9.4,
    limit: 4.8,
    steps: ['log write', 'raft core', 'raft host', 'peer transport'],
  },
]

export interface ProfiledRun {
  readonly scenario: string
  readonly profile: ProfileSummary
  readonly costs: Costs
  readonly tasks: number
}

/** Prints the comparison for those runs whose scenario has a budget. */
export function printBudgets(runs: readonly ProfiledRun[]): void {
  const known = runs.filter(({ scenario }) => budgets.some((b) => b.scenario === scenario))
  if (known.length === 0) return
  console.log(`\n${'µs of CPU per task, all replicas'.padEnd(46)}   batched    limit measured`)
  for (const run of known) printRun(run)
}

function printRun({ scenario, profile, costs, tasks }: ProfiledRun): void {
  const measured = (steps: readonly string[]): number =>
    profile.steps.filter(({ name }) => steps.includes(name)).reduce((sum, { us }) => sum + us, 0)
  const rows = budgets.filter((budget) => budget.scenario === scenario)
  for (const { name, batched, limit, steps } of rows) {
    printRow(`${scenario}: ${name}`, [batched, limit, measured(steps)])
  }
  const named = new Set<string>(rows.flatMap(({ steps }) => steps))
  const rest = profile.steps.filter(({ name }) => !named.has(name)).map(({ name }) => name)
  printRow(`${scenario}: the rest of the main threads`, [Number.NaN, Number.NaN, measured(rest)])
  const besideUs = ((costs.nodes.v8Ms + costs.nodes.poolMs) * 1_000) / tasks
  printRow(`${scenario}: V8's and libuv's threads`, [Number.NaN, Number.NaN, besideUs])
}

function printRow(name: string, values: readonly number[]): void {
  const cells = values.map((us) => (Number.isNaN(us) ? '-' : us.toFixed(1)).padStart(9))
  console.log(`${name.padEnd(42)}${cells.join('')}`)
}
