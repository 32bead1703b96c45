// Tunes glibc's malloc for a node's process. V8 is tuned in engine/node/process/heap.ts.
//
// The first access to a memory page is expensive, especially on virtual machines, and LevelDB and
// Node.js allocate new pages all the time. Huge pages of 2 MiB make such accesses rarer. So do few
// arenas, but threads that run at the same time queue for an arena's lock.

import { availableParallelism } from 'node:os'

const variable = 'GLIBC_TUNABLES'
const coresPerArena = 2
/** libuv too reads the size of its pool only once. Half of it may wait for the disk (READ-1). */
const poolThreads = 16

/**
 * glibc reads its tunables only at startup, so this re-executes the process with them set. Does
 * nothing if the variable is already set, also by the operator. Other C libraries ignore it.
 */
export function restartWithTunedMalloc(): void {
  const { execPath, execArgv, argv, env, platform } = process
  if (platform !== 'linux' || env[variable] !== undefined) return
  process.execve?.(execPath, [execPath, ...execArgv, ...argv.slice(1)], {
    ...buildTuningVariables(),
    ...env,
  })
}

/** A node that is started with these variables need not re-execute itself. */
export function buildTuningVariables(): Record<string, string> {
  const arenaCount = Math.ceil(availableParallelism() / coresPerArena)
  return {
    UV_THREADPOOL_SIZE: String(poolThreads),
    [variable]: `glibc.malloc.hugetlb=1:glibc.malloc.arena_max=${arenaCount}`,
  }
}
