// Limits the heap of a node that shares its machine. V8 sizes it as if the process were alone.

import { getHeapStatistics } from 'node:v8'

/**
 * V8 reads its limit only at startup, so this re-executes the process with half of `memoryBytes`.
 * It does nothing if a limit is already set, also by the operator.
 */
export function restartWithHeapFor(memoryBytes: number): void {
  const { execPath, execArgv, argv, env } = process
  const heapBytes = memoryBytes / 2
  if (/max.old.space.size/.test([...execArgv, env['NODE_OPTIONS']].join())) return
  if (getHeapStatistics().heap_size_limit <= heapBytes) return
  const limit = `--max-old-space-size=${Math.floor(heapBytes / 2 ** 20)}`
  process.execve?.(execPath, [execPath, limit, ...execArgv, ...argv.slice(1)], env)
}
