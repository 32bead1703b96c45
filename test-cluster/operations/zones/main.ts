// `npm run find-bugs -- sick-machine` makes one machine of a real cluster sick in each way that
// rows.ts lists, and writes a table of what an application notices. Each row gets a new cluster,
// because nodes and clients remember earlier failures. The exit code is 0 for a pass, 1 for a
// failure, 2 for wrong arguments and 4 for a missing tool.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { bundleProgram } from '../../../scripts/test-runner/program-bundle.ts'
import { build, ipProgram, ownNamespaces, ownSession } from '#test-cluster/search/chaos/programs'
import { lastRelease, unpackReleased } from '#test-cluster/released/released-program'
import { MissingTool } from '#test-cluster/rig/servers/missing-tool'
import { decideOutcome } from './judge.ts'
import { type Row, rows } from './rows.ts'
import type { SiteOptions } from './site.ts'
import { formatRow, type RowResult, tableHead } from './table.ts'

const rowMsMax = 300_000
const allNames = rows.map(({ name }) => name)
const usage = `npm run find-bugs -- sick-machine [--rows NAME,…] [--nodes 3,5] [--jobs N] [--released] [--out FOLDER]
  --rows      any of ${allNames.join(', ')}
  --jobs      how many clusters run at once
  --released  the nodes run version ${lastRelease.version}`

const { values } = parseArgs({
  options: {
    rows: { type: 'string', default: allNames.join(',') },
    nodes: { type: 'string', default: '3,5' },
    jobs: { type: 'string', default: '1' },
    released: { type: 'boolean', default: false },
    out: { type: 'string', default: join(tmpdir(), 'schedd-zones') },
    help: { type: 'boolean', default: false },
  },
})
const out = resolve(values.out)

interface Run {
  readonly row: Row
  readonly nodes: number
}

interface Tools extends Pick<SiteOptions, 'network' | 'machineLibrary' | 'program'> {
  readonly launcher: readonly string[]
}

process.exitCode = await main().catch((error: unknown) => {
  if (!(error instanceof MissingTool)) throw error
  console.log(error.message)
  return 4
})

async function main(): Promise<number> {
  const runs = selectRuns()
  if (values.help || runs.length === 0 || !(Number(values.jobs) >= 1)) {
    console.log(usage)
    return values.help ? 0 : 2
  }
  const tools = await prepareTools()
  const lines: string[] = []
  const counts = { passed: 0, 'stated limit': 0, FAILED: 0 }
  const work = async (run: Run): Promise<void> => {
    const result = await runRow(run, tools)
    counts[result ? decideOutcome(result.violations, run.row.statedLimit) : 'FAILED'] += 1
    const line = formatRow(run.row, run.nodes, result)
    lines[runs.indexOf(run)] = line
    console.log(line)
  }
  console.log(tableHead)
  for (const batch of formBatches(runs, Number(values.jobs))) await Promise.all(batch.map(work))
  writeFileSync(join(out, 'table.md'), `${[tableHead, ...lines].join('\n')}\n`)
  console.log(
    `\n${counts.passed} of ${runs.length} passed, and ${counts['stated limit']} met a stated limit. ` +
      `The table and the logs are in ${out}.`,
  )
  return counts.FAILED === 0 ? 0 : 1
}

/**
 * Clusters that share the machine start together, because a start takes much CPU and would disturb
 * one that is being judged. The order of the rows puts a small cluster beside a large one.
 */
function formBatches(runs: readonly Run[], size: number): Run[][] {
  const light = rows.flatMap((row) => runs.filter((run) => run.row === row && !row.isHeavy))
  const batches = Map.groupBy(light, (_, at) => Math.floor(at / size)).values()
  return [...batches, ...runs.filter(({ row }) => row.isHeavy).map((run) => [run])]
}

/** Returns nothing if an argument is wrong. */
function selectRuns(): Run[] {
  const names = values.rows.split(',')
  const sizes = values.nodes.split(',').map(Number)
  if (names.some((name) => !allNames.includes(name))) return []
  if (sizes.some((nodes) => nodes !== 3 && nodes !== 5)) return []
  return sizes.flatMap((nodes) =>
    rows
      .filter(({ name, replicas = 3 }) => names.includes(name) && replicas <= nodes)
      .map((row) => ({ row, nodes })),
  )
}

async function prepareTools(): Promise<Tools> {
  const launcher = ownNamespaces()
  if (launcher === undefined)
    throw new MissingTool('namespaces', 'unshare is missing, or may not make them here')
  const root = resolve(import.meta.dirname, '../../..')
  const sources = join(root, 'test-cluster/search/chaos')
  const network = { ip: await ipProgram(), switch: join(out, 'network-switch') }
  const machineLibrary = join(out, 'machine.so')
  mkdirSync(out, { recursive: true })
  await build(join(sources, 'network-switch.c'), network.switch)
  await build(join(sources, 'machine.c'), machineLibrary, ['-shared', '-fPIC'])
  // Nodes start several times faster from a bundle.
  process.env['SCHEDD_TEST_BUNDLE'] ??= await bundleProgram()
  const program = values.released ? await unpackReleased(lastRelease) : root
  return { launcher, network, machineLibrary, program }
}

async function runRow(
  { row, nodes }: Run,
  { launcher, ...tools }: Tools,
): Promise<RowResult | undefined> {
  const directory = join(out, `${row.name}-${nodes}`)
  rmSync(directory, { recursive: true, force: true })
  const options: SiteOptions = { ...tools, nodes, replicas: row.replicas ?? 3, directory }
  const [program = '', ...args] = [...ownSession, ...launcher]
  const script = [join(import.meta.dirname, 'row-main.ts'), row.name, JSON.stringify(options)]
  const child = spawn(program, [...args, process.execPath, ...script], {
    stdio: ['pipe', 'inherit', 'inherit'],
    // The user's proxies and schedd settings do not apply in the namespaces.
    env: {
      PATH: process.env['PATH'],
      HOME: process.env['HOME'],
      SCHEDD_TEST_BUNDLE: process.env['SCHEDD_TEST_BUNDLE'],
      NODE_COMPILE_CACHE: join(out, 'cache'),
    },
    timeout: rowMsMax,
    killSignal: 'SIGKILL',
  })
  const [code] = (await once(child, 'exit')) as [number | null]
  if (code !== 0) return undefined
  return JSON.parse(readFileSync(join(directory, 'result.json'), 'utf8')) as RowResult
}
