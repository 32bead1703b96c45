// `npm run bench -- cost-curves` shows how the cost of a task changes with the number of nodes,
// shards, tenants and pending tasks. It counts operations in a simulated cluster instead of timing
// them, so the results are the same on every machine.

import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { formatNumber } from '../report.ts'
import { burst, idle, type Share, type Surroundings } from './loads.ts'
import { type Panel, drawPlot } from './plot.ts'

const picture = join(import.meta.dirname, '../../dist/cost-curves.svg')
const perNode = 1_000 / 3
const scaleToNodes = (nodes: number): Surroundings => ({
  shape: { nodes, shards: Math.round((nodes * 16) / 3) },
})

interface Curve {
  readonly title: string
  readonly steps: readonly number[]
  /**
   * Returns the number of tasks for a step, so that the load per node stays constant. Defaults to
   * 1,000.
   */
  readonly tasks?: (step: number) => number
  readonly around: (step: number) => Surroundings
}

const curves: readonly Curve[] = [
  {
    title: 'nodes',
    steps: [3, 6, 12, 30],
    tasks: (nodes) => nodes * perNode,
    around: scaleToNodes,
  },
  {
    title: 'shards, on 3 nodes',
    steps: [4, 16, 64, 256],
    around: (shards) => ({ shape: { nodes: 3, shards } }),
  },
  { title: 'tenants', steps: [1, 10, 100, 1_000], around: (tenants) => ({ tenants }) },
  {
    title: 'pending tasks',
    steps: [100, 1_000, 10_000],
    around: (pending) => ({ pending }),
  },
]

const names: readonly (keyof Share)[] = [
  'logSyncs',
  'logBytes',
  'rows',
  'reads',
  'messages',
  'rounds',
]

function print(title: string, step: number, share: Share): void {
  const cells = names.map((name) => formatNumber(share[name]).padStart(9))
  console.log(`${title.padEnd(20)}${formatNumber(step).padStart(8)}${cells.join('')}`)
}

console.log(`${' '.repeat(28)}${names.map((name) => name.padStart(9)).join('')}`)
const panels: Panel[] = []
for (const { title, steps, tasks = () => 1_000, around } of curves) {
  const shares: Share[] = []
  for (const step of steps) {
    const share = await burst(tasks(step), around(step))
    print(title, step, share)
    shares.push(share)
  }
  const lines = names.map((name) => ({ name, values: shares.map((share) => share[name]) }))
  panels.push({ title, steps, lines })
}
for (const nodes of [3, 6, 12, 30])
  print('idle, nodes', nodes, await idle(20, scaleToNodes(nodes).shape))
mkdirSync(dirname(picture), { recursive: true })
writeFileSync(picture, drawPlot(panels))
