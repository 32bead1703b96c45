// Prints how simulated clusters carry bursts, steady loads and overloads. Each node has a machine
// of its own and pays for its CPU time, so the figures do not depend on the machine that runs this.

import { writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { parseArgs } from 'node:util'
import { tuneHeap } from '#engine/node/process/heap'
import { type Load, loadKinds, type LoadResult, playLoad } from '../test-cluster/sim/loads.ts'
import { describeCommit } from './commit.ts'
import type { Figure } from './distribution.ts'
import { machineFacts } from './machine-load.ts'

const usage = `npm run bench -- simulated [burst] [recovery] [steady] [spread] [overload] [options]

"recovery" measures the time after a burst, until the nodes have done what they postponed.
"spread" is a steady load in which each task has its own due time.

  --kind LIST     of ${loadKinds.join(', ')} (default: all but midnight)
  --sync LIST     milliseconds of a sync (default 0.2,2,10,20)
  --nodes LIST    (default 3)
  --shards LIST   (default 16)
  --hosts N       receivers, which answer after 100 ms (default 32)
  --keys N        customers, each with a concurrency key (default: no keys)
  --limit N       the concurrency limit of each key (default: none)
  --slowdown LIST multiplies all CPU costs, so that fewer tasks saturate a node (default 1)
  --tasks N       burst, recovery: the tasks that are due at once (default 30,000)
  --rate N        steady, spread: tasks a second, from producers that never wait (default 3,333)
                  overload: the same, from producers that await their calls (default 15,000)
  --seconds N     steady, spread, overload: the duration, whose second half is measured (default 20)
  --json FILE     also writes the figures to this file`

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    kind: { type: 'string', default: 'webhooks,jobs,schedules' },
    sync: { type: 'string', default: '0.2,2,10,20' },
    nodes: { type: 'string', default: '3' },
    shards: { type: 'string', default: '16' },
    hosts: { type: 'string', default: '32' },
    keys: { type: 'string' },
    limit: { type: 'string' },
    slowdown: { type: 'string', default: '1' },
    tasks: { type: 'string', default: '30000' },
    rate: { type: 'string' },
    seconds: { type: 'string', default: '20' },
    json: { type: 'string' },
    help: { type: 'boolean' },
  },
})

function exitWithUsage(): never {
  console.log(usage)
  process.exit(values.help === true ? 0 : 2)
}

const parseNumber = (text: string): number => (Number(text) > 0 ? Number(text) : exitWithUsage())
const parseList = (text: string): number[] => text.split(',').map(parseNumber)

function printRow(cells: readonly (string | number)[]): void {
  console.log(cells.map((cell) => String(cell).padStart(10)).join(''))
}

if (values.help === true) exitWithUsage()
// All nodes and their disks share this process, whose heap can reach gigabytes.
tuneHeap()
const seconds = parseNumber(values.seconds)
const scenes: Record<string, (load: Load) => Promise<LoadResult>> = {
  burst: (load) => load.burst(parseNumber(values.tasks)),
  recovery: async (load) => {
    await load.burst(parseNumber(values.tasks))
    const result = await load.recover()
    console.log(`  The next row lasted ${(result.tookMs / 1_000).toFixed(1)} s.`)
    return result
  },
  steady: (load) =>
    load.produce({ perSecond: parseNumber(values.rate ?? '3333'), seconds, awaits: false }),
  spread: (load) => {
    const perSecond = parseNumber(values.rate ?? '3333')
    return load.produce({ perSecond, seconds, awaits: false, isSpread: true })
  },
  overload: (load) =>
    load.produce({ perSecond: parseNumber(values.rate ?? '15000'), seconds, awaits: true }),
}
const kinds = values.kind
  .split(',')
  .map((name) => loadKinds.find((kind) => kind === name) ?? exitWithUsage())
const clusters = parseList(values.nodes).flatMap((nodes) =>
  parseList(values.shards).flatMap((shards) =>
    parseList(values.sync).flatMap((syncMs) =>
      parseList(values.slowdown).map((cpuSlowdown) => ({ nodes, shards, syncMs, cpuSlowdown })),
    ),
  ),
)
const fixed = {
  hosts: parseNumber(values.hosts),
  ...(values.keys !== undefined && { keys: parseNumber(values.keys) }),
  ...(values.limit !== undefined && { keyLimit: parseNumber(values.limit) }),
}

const figureNames = ['created/s', 'starts/s', 'delay p99', 'call p99', 'busy %']
const measured: { side: string; figures: Omit<Figure, 'unit'>[] }[] = []
printRow(['scene', 'kind', 'nodes', 'shards', 'sync ms', 'slowdown', ...figureNames])
for (const name of positionals.length > 0 ? positionals : Object.keys(scenes)) {
  for (const kind of kinds) {
    for (const cluster of clusters) {
      const result = await playLoad({ ...fixed, ...cluster, kind }, scenes[name] ?? exitWithUsage())
      const rates = [result.creationsPerSecond, result.startsPerSecond]
      const figures = [...rates, result.delayP99Ms, result.callP99Ms, 100 * result.utilization]
      printRow([name, kind, ...Object.values(cluster), ...figures.map(Math.round)])
      const { nodes, shards, syncMs, cpuSlowdown } = cluster
      const slower = values.slowdown.includes(',') ? `, ${cpuSlowdown} times slower` : ''
      measured.push({
        side: `${name} of ${kind}, ${nodes}/${shards}/${syncMs}${slower}`,
        figures: figures.map((value, at) => ({ name: figureNames[at] ?? '', value })),
      })
    }
  }
}
if (values.json !== undefined) {
  const report = { commit: describeCommit(), machine: machineFacts(tmpdir()), measured }
  writeFileSync(values.json, JSON.stringify(report, null, 2))
}
