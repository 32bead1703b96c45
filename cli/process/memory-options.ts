// Applies the part of a node's memory plan that V8 and glibc read only when the process starts. The
// plan follows from the configuration, so the process replaces itself once it has read that.

import { getHeapStatistics } from 'node:v8'
import type { setupTools } from '#engine'
import { makeMallocFrugal } from './malloc-tuning.ts'

type Plan = Pick<setupTools.MemoryPlan, 'oldSpaceBytesMax' | 'semiSpaceBytesMax' | 'isFrugal'>

/** Re-executes the process under the same pid, unless it already runs as planned. */
export function restartWithPlannedMemory(plan: Plan): void {
  const { execPath, execArgv, argv, env } = process
  const given = [...execArgv, env['NODE_OPTIONS']].join(' ')
  const options = listHeapOptions(plan, given, getHeapStatistics().heap_size_limit)
  const variables = plan.isFrugal ? makeMallocFrugal(env) : undefined
  if (options.length === 0 && variables === undefined) return
  process.execve?.(
    execPath,
    [execPath, ...options, ...execArgv, ...argv.slice(1)],
    variables ?? env,
  )
}

/** Returns the options that V8 still needs. Those that are `given` stay, whoever has set them. */
export function listHeapOptions(plan: Plan, given: string, heapBytesNow: number): string[] {
  // This option sizes both generations, and V8 aborts if it gets all three.
  if (/max.heap.size/.test(given)) return []
  // Without `node.memory`, the plan has no young generation, and only ever lowers V8's choice.
  if (plan.semiSpaceBytesMax === Infinity && heapBytesNow <= plan.oldSpaceBytesMax) return []
  const sizes = {
    'max-old-space-size': plan.oldSpaceBytesMax,
    'max-semi-space-size': plan.semiSpaceBytesMax,
  }
  return Object.entries(sizes)
    .filter(([name, bytes]) => bytes < Infinity && !given.replaceAll('_', '-').includes(name))
    .map(([name, bytes]) => `--${name}=${Math.floor(bytes / 2 ** 20)}`)
}
