// Converts the measurements of cost-meter.ts into the report's units: CPU seconds per million tasks
// (the same as microseconds per task), and bytes and syncs per task.

import type { Costs } from './cost-meter.ts'
import type { Figure } from './distribution.ts'
import { totalMs } from './process-usage.ts'

export function costFigures(costs: Costs, atRest: Costs, tasks: number): Figure[] {
  return [
    ...(tasks === 0 ? [] : buildPerTaskFigures(costs, atRest, tasks)),
    ...buildMachineFigures(costs),
  ]
}

const sharedFigures = new Set([
  'CPU generator',
  'written to disk, by everyone',
  'flushes of the disk, by everyone',
  'CPU used by others',
])

/** False for a figure that includes the work of a second cluster that runs at the same time. */
export function isPerCluster({ name }: Figure): boolean {
  return !sharedFigures.has(name)
}

function buildPerTaskFigures(costs: Costs, atRest: Costs, tasks: number): Figure[] {
  const cpu = (name: string, ms: number): Figure => ({
    name: `CPU ${name}`,
    value: (ms * 1_000) / tasks,
    unit: 's/M tasks',
  })
  const { nodes } = atRest
  return [
    cpu('nodes until the last answer', totalMs(costs.nodes)),
    cpu('nodes until at rest', totalMs(nodes)),
    cpu('of it main threads', nodes.mainMs),
    cpu('of it V8 workers', nodes.v8Ms),
    cpu('of it libuv pool', nodes.poolMs),
    cpu('of it other threads', nodes.otherMs),
    cpu('generator', costs.generatorMs),
    cpu('receiver', costs.sinkMs),
    { name: 'written to disk, by everyone', value: atRest.diskBytes / tasks, unit: 'B/task' },
    {
      name: 'flushes of the disk, by everyone',
      value: (atRest.diskFlushes * 1_000) / tasks,
      unit: '/1000 tasks',
    },
    { name: 'pages dirtied by the nodes', value: nodes.bytesDirtied / tasks, unit: 'B/task' },
    { name: 'log writes', value: (atRest.logWrites * 1_000) / tasks, unit: '/1000 tasks' },
    { name: 'rounds', value: (atRest.raftRounds * 1_000) / tasks, unit: '/1000 tasks' },
  ]
}

function buildMachineFigures(costs: Costs): Figure[] {
  return [
    { name: 'tick delay of a node, sampled', value: costs.tickDelayMs, unit: 'ms' },
    { name: 'CPU in use', value: costs.busyShare * 100, unit: '%' },
    { name: 'CPU used by others', value: costs.foreignShare * 100, unit: '%' },
    { name: 'CPU stolen', value: costs.stealShare * 100, unit: '%' },
    { name: 'load average', value: costs.load, unit: '' },
  ]
}
