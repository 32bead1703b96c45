// `npm run find-bugs -- chaos --scenario NAME`, or `--random SEED --minutes N`, runs real node
// processes under faults and checks the result. The exit code is 0 for a pass, 1 for a failure, 2
// for wrong arguments, 3 for an inconclusive run and 4 for a missing tool.

import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { lastRelease, unpackReleased } from '#test-cluster/released/released-program'
import { MissingTool } from '#test-cluster/rig/servers/missing-tool'
import { drawScenario } from './draw.ts'
import type { NetworkParts } from './network.ts'
import { build, ipProgram, ownNamespaces } from './programs.ts'
import type { Scenario } from './scenario.ts'
import { scenarios } from './scenarios.ts'

/** This variable is set inside the run's namespaces. It holds the paths of the network tools. */
const insideName = 'SCHEDD_CHAOS_NETWORK'
const exitCodes = { passed: 0, failed: 1, inconclusive: 3, impossible: 4 } as const

const { values } = parseArgs({
  options: {
    scenario: { type: 'string' },
    seed: { type: 'string', default: '1' },
    random: { type: 'string' },
    minutes: { type: 'string', default: '1' },
    batch: { type: 'string', default: '6' },
    out: { type: 'string' },
    old: { type: 'string' },
    verbose: { type: 'boolean', default: false },
  },
})

/** The minimum value of each numeric option. */
const numbers = { seed: 0, minutes: 0.1, batch: 3 } as const

process.exitCode = await main().catch((error: unknown) => {
  if (!(error instanceof MissingTool)) throw error
  console.log(error.message)
  return exitCodes.impossible
})

async function main(): Promise<number> {
  const problem = validateArguments()
  if (problem !== undefined) {
    console.log(problem)
    return 2
  }
  const inside = process.env[insideName]
  if (inside !== undefined) return await runHere(JSON.parse(inside) as NetworkParts)
  const namespaces = ownNamespaces()
  if (namespaces !== undefined) return await rerunInNamespaces(namespaces)
  console.log('network namespaces are not permitted here: all is on loopback, no link can be cut')
  return await runHere(undefined)
}

function validateArguments(): string | undefined {
  const scenario = scenarios.find(({ name }) => name === values.scenario)
  if (scenario === undefined && values.random === undefined) {
    const names = scenarios.map(({ name, about }) => `  ${name.padEnd(12)} ${about}`)
    return ['give --random SEED --minutes N, or --scenario NAME [--seed N]:', ...names].join('\n')
  }
  for (const [name, min] of Object.entries(numbers)) {
    const value = Number(values[name as keyof typeof numbers])
    if (!(value >= min)) return `--${name} is a number from ${min} on`
  }
  if (values.old === undefined || existsSync(join(values.old, 'node_modules'))) return undefined
  return (
    '--old FOLDER: the sources of the version to begin with, after its scripts/setup.mjs; ' +
    `default: the release ${lastRelease.version}`
  )
}

async function oldFolder({ begins }: Scenario): Promise<string | undefined> {
  if (values.old !== undefined) return resolve(values.old)
  return begins === 'old' ? await unpackReleased(lastRelease) : undefined
}

function outFolder(): string {
  return values.out ?? join(tmpdir(), 'schedd-chaos')
}

/** Runs this program again in new network and process namespaces. */
async function rerunInNamespaces([program = '', ...args]: readonly string[]): Promise<number> {
  const folder = outFolder()
  mkdirSync(folder, { recursive: true })
  const device = join(folder, `network-switch-${process.pid}`)
  await build(join(import.meta.dirname, 'network-switch.c'), device)
  const parts: NetworkParts = { ip: await ipProgram(), switch: device }
  const own = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const child = spawn(program, [...args, ...own], {
    stdio: 'inherit',
    env: { ...process.env, [insideName]: JSON.stringify(parts) },
  })
  // All processes in the namespace end with the child, so forwarding the signal is enough.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill(signal))
  const code = await new Promise<number>((resolve) => {
    child.once('exit', (status) => resolve(status ?? 1))
  })
  rmSync(device, { force: true })
  return code
}

function selectScenario(hasNetwork: boolean): {
  readonly scenario: Scenario
  readonly seed: number
} {
  const named = scenarios.find(({ name }) => name === values.scenario)
  if (named !== undefined) return { scenario: named, seed: Number(values.seed) }
  const seed = Number(values.random)
  return { scenario: drawScenario(seed, { minutes: Number(values.minutes), hasNetwork }), seed }
}

async function runHere(network: NetworkParts | undefined): Promise<number> {
  // The first process of a namespace ignores signals for which it has no handler.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))
  // These take seconds to load, which the process that only enters the namespaces can save.
  const { runScenario } = await import('./run.ts')
  const { formatReport, decideOutcome } = await import('./report.ts')
  const { renderPage } = await import('./page.ts')
  const { scenario, seed } = selectScenario(network !== undefined)
  const directory = join(outFolder(), `${scenario.name}-${seed}`)
  rmSync(directory, { recursive: true, force: true })
  const old = await oldFolder(scenario)
  const onSay = (line: string): void => {
    if (values.verbose || / (?:nemesis|run) |VIOLATION/.test(line)) console.log(line)
  }
  const batchMax = Number(values.batch)
  const result = await runScenario({
    scenario,
    seed,
    directory,
    network,
    old,
    batchMax,
    onSay,
  })
  for (const line of formatReport(result)) console.log(line)
  const page = join(directory, 'report.html')
  writeFileSync(page, renderPage(result))
  console.log(`  timeline  ${page}`)
  return exitCodes[decideOutcome(result)]
}
