// Runs the everyday scenes on all sides, and prints their rates and ratios. In a pass, each side is
// started once for all its scenes. Ratios are taken within a pass, and every other pass reverses
// the order of the sides, so that a drift in the machine's speed favours none.

import { MissingTool } from '../../test-cluster/rig/servers/missing-tool.ts'
import type { BenchArguments } from '../arguments.ts'
import { closeAfter, orderSides } from '../comparison.ts'
import { findProgram } from '../contestants.ts'
import { computeSpread, type Figure } from '../distribution.ts'
import { Lab } from '../lab.ts'
import { buildMemoryFigures } from '../memory-watch.ts'
import { formatFigure, formatSpread, printColumns } from '../report.ts'
import type { JobSystem } from './job-queue.ts'
import { divideJobTime } from './job-time.ts'
import { runScene, type Scene, scenes, warmUpSystem } from './scenes.ts'
import { startGraphile, startRedisPeers, startReplicatedRedis, wrapLab } from './systems.ts'

interface Side {
  readonly name: string
  start(options: BenchArguments): Promise<JobSystem>
  supports?(scene: Scene): boolean
}

export interface SceneRun {
  readonly side: string
  readonly scene: string
  readonly figures: readonly Figure[]
  readonly faults: readonly string[]
}

const reference: Side = { name: 'BullMQ or Celery', start: startRedisPeers }
const graphile: Side = {
  name: 'Graphile Worker',
  start: startGraphile,
  supports: ({ language, load }) => language === 'Node' && load !== 'result',
}
const clusters = [1, 3].map(
  (nodes): Side => ({
    name: nodes === 1 ? 'one node' : 'three nodes',
    start: async ({ nodeMemory, directory, nodeArguments, archive, smoke }) =>
      wrapLab(await Lab.open({ nodes, nodeMemory, directory, nodeArguments, archive, smoke })),
  }),
)
const replicated: Side = {
  name: 'BullMQ with replicas',
  start: startReplicatedRedis,
  supports: ({ language }) => language === 'Node',
}

function listSides({ against }: BenchArguments): Side[] {
  const sides = [graphile, replicated, reference, ...clusters]
  if (against === undefined) return sides
  const start: Side['start'] = async ({ nodeMemory, directory, smoke }) => {
    const program = await findProgram(against)
    return wrapLab(await Lab.open({ nodes: 3, nodeMemory, directory, smoke, program }))
  }
  return [...sides, { name: `three nodes of ${against.version}`, start }]
}

/** Compares the scenes that the command line names, or all of them. */
export async function compareEveryday(options: BenchArguments) {
  const named = scenes.filter(({ name }) => options.names.includes(name))
  const chosen = named.length > 0 ? named : scenes
  const sides = listSides(options)
  const passes: SceneRun[][] = []
  for (let pass = 0; pass < options.repeat; pass += 1) {
    const runs: SceneRun[] = []
    for (const side of orderSides(sides, pass, options.reverse)) {
      const supported = chosen.filter((scene) => side.supports?.(scene) ?? true)
      if (supported.length > 0) runs.push(...(await runSide(side, supported, options)))
    }
    passes.push(runs)
  }
  console.log(`\neveryday: jobs per second, and their ratio to ${reference.name}`)
  const heads = sides.flatMap((side) =>
    clusters.includes(side) ? [side.name, '', 'ratio', ''] : [side.name, ''],
  )
  printColumns([['', ...heads], ...chosen.map((scene) => buildRow(scene, sides, passes))])
  const isInvalid = passes.flat().some(({ faults }) => faults.length > 0)
  return { measured: [{ name: 'everyday', passes }], isInvalid }
}

async function runSide(side: Side, chosen: readonly Scene[], options: BenchArguments) {
  const runs: SceneRun[] = []
  const record = (scene: Scene, figures: readonly Figure[], faults: readonly string[]): void => {
    runs.push({ side: side.name, scene: scene.name, figures, faults })
    const values = figures.map(formatFigure)
    console.log(`  ${scene.name}, ${side.name}: ${[...values, ...faults].join('; ')}`)
  }
  const runAll = async (system: JobSystem): Promise<void> => {
    await warmUpSystem(system, options)
    for (const scene of chosen) {
      try {
        const { figures, faults, costs, tasks } = await runScene(system, scene, options)
        const memory = buildMemoryFigures(system.memory.readLargest())
        record(scene, [...figures, ...divideJobTime(costs, tasks), ...memory], faults)
      } catch (error) {
        if (error instanceof MissingTool) throw error
        record(scene, [], [`it did not finish: ${String(error)}`])
      }
    }
  }
  try {
    await closeAfter(await side.start(options), runAll)
  } catch (error) {
    if (!(error instanceof MissingTool)) throw error
    console.log(`  the remaining scenes of ${side.name} are left out: ${error.message}`)
  }
  return runs
}

function buildRow(
  scene: Scene,
  sides: readonly Side[],
  passes: readonly (readonly SceneRun[])[],
): string[] {
  const findRuns = ({ name }: Side) =>
    passes.map((runs) => runs.find((run) => run.side === name && run.scene === scene.name))
  const rateOf = (run: SceneRun | undefined): number =>
    run?.faults.length === 0 ? (run.figures[0]?.value ?? Number.NaN) : Number.NaN
  const format = (values: number[]) => formatSpread(computeSpread(values.filter(Number.isFinite)))
  const cells = sides.flatMap((side) => {
    const runs = findRuns(side)
    const isInvalid = runs.some((run) => run !== undefined && run.faults.length > 0)
    const rates = isInvalid ? ['INVALID', ''] : format(runs.map(rateOf))
    const ratios = findRuns(reference).map((peer, pass) => rateOf(runs[pass]) / rateOf(peer))
    return clusters.includes(side) ? [...rates, ...format(ratios)] : rates
  })
  return [scene.name, ...cells]
}
