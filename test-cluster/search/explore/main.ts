// `npm run find-bugs -- raft-states [<scope> ...]` model-checks the Raft core within each scope (a
// named set of bounds) and prints statistics.
//   --share              Explores only the quick scopes that every test run covers.
//   --scope <json>       Explores the base scope with overrides, such as '{"termMax":2}'.
//   --states, --minutes  Set the limits at which the search gives up.
// The exit code is 1 for a violation, and 2 if a scope was not finished.

import { parseArgs } from 'node:util'
import { Explorer, type ExploreResult } from './explorer.ts'
import { type Core, openCore } from './open-core.ts'
import { formatScenario } from './scenario.ts'
import type { Scope } from './scope.ts'
import { findScope, fullScopes, quickScopes, scopeWith } from './scopes.ts'

const statesDefault = 500_000_000
const minutesDefault = 600
const minuteMs = 60_000

interface Bounds {
  readonly states: number
  readonly minutes: number
}

process.exitCode = await main()

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      share: { type: 'boolean' },
      scope: { type: 'string' },
      states: { type: 'string' },
      minutes: { type: 'string' },
    },
  })
  const bounds = {
    states: Number(values.states ?? statesDefault),
    minutes: Number(values.minutes ?? minutesDefault),
  }
  let worst = 0
  for (const scope of selectScopes({ ...values, positionals })) {
    worst = Math.max(worst, await explore(scope, bounds))
    if (worst === 1) break
  }
  return worst
}

function selectScopes(options: {
  readonly share?: boolean | undefined
  readonly scope?: string | undefined
  readonly positionals: readonly string[]
}): readonly Scope[] {
  if (options.scope !== undefined) return [scopeWith(JSON.parse(options.scope) as Partial<Scope>)]
  if (options.positionals.length > 0) return options.positionals.map(findScope)
  return options.share === true ? quickScopes : fullScopes
}

async function explore(scope: Scope, bounds: Bounds): Promise<number> {
  const core = await openCore()
  const explorer = new Explorer(core, scope, {
    statesMax: bounds.states,
    msMax: bounds.minutes * minuteMs,
    now: () => performance.now(),
    onProgress: showProgress,
  })
  const result = explorer.run()
  console.log(formatResult(scope, result))
  if (result.violation === undefined) return result.isComplete ? 0 : 2
  const words = { scope, messages: explorer.cores.messages, lines: core.lines }
  const scenario = formatScenario(result.violation, words)
  console.log(`\nviolated: ${result.violation.message}\n\n${tryPlayScenario(core, scenario)}`)
  return 1
}

/** Returns the scenario with the replicas' output, or the bare scenario if playing it throws. */
function tryPlayScenario(core: Core, scenario: string): string {
  try {
    return core.player.playScenario(scenario)
  } catch {
    return scenario
  }
}

let shownAt = 0

function showProgress(result: ExploreResult): void {
  if (!process.stderr.isTTY || performance.now() - shownAt < 1000) return
  shownAt = performance.now()
  process.stderr.write(`\r${formatCount(result.states)} states, depth ${result.depth} ...`)
}

function formatResult(scope: Scope, result: ExploreResult): string {
  const { termMax, entriesMax, crashesMax, writing, flow } = scope
  const more = [
    ...(scope.preVote ? ['pre-vote'] : []),
    ...(scope.checkQuorum ? ['quorum checks'] : []),
    ...(scope.readsMax > 0 ? [`${scope.readsMax} reads`] : []),
    ...(scope.changes.length > 0 ? [`${scope.changes.length} membership changes`] : []),
    ...(scope.compactionsMax > 0 ? [`${scope.compactionsMax} compactions`] : []),
  ]
  const size = `${termMax} terms, ${entriesMax} entries, ${crashesMax} crashes`
  const how = [`${writing} writes`, `${flow} flow`, ...more].join(', ')
  const seen = result.isComplete
    ? 'complete'
    : result.violation === undefined
      ? 'NOT complete'
      : 'FAILED'
  return (
    `${scope.name.padEnd(18)} ${size}; ${how}: ${seen}\n` +
    `  ${formatCount(result.states)} states ` +
    `(${formatCount(result.unreducedStates)} without symmetry), ` +
    `${formatCount(result.transitions)} transitions, depth ${result.depth}, ` +
    `${formatCount(result.coreStates)} states of a replica, ` +
    `${formatCount(result.stepsOfCore)} steps of the core, ` +
    `${(result.ms / 1000).toFixed(1)} s, ${Math.round(process.memoryUsage().rss / 2 ** 20)} MiB`
  )
}

function formatCount(value: number): string {
  return value.toLocaleString('en-US')
}
