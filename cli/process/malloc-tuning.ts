// Tunes glibc's malloc for a node's process. V8 is tuned in engine/node/process/heap.ts.
//
// The first access to a memory page is expensive, especially on virtual machines, and LevelDB and
// Node.js allocate new pages all the time. Huge pages of 2 MiB make such accesses rarer. So do few
// arenas, but threads that run at the same time queue for an arena's lock.

import { availableParallelism } from 'node:os'

const variable = 'GLIBC_TUNABLES'
const hugePages = 'glibc.malloc.hugetlb=1:'
const fixedThreshold = 'glibc.malloc.mmap_threshold=131072:'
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
    [variable]: `${hugePages}glibc.malloc.arena_max=${arenaCount}`,
  }
}

/**
 * Returns the environment for a node that must save memory, or undefined if the tunables are the
 * operator's. A huge page takes 2 MiB however little of it is used. A fixed threshold makes glibc
 * return each large buffer to the kernel, where it would otherwise leave a hole in an arena.
 */
export function makeMallocFrugal(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv | undefined {
  const tunables = env[variable]
  if (tunables === undefined || tunables !== buildTuningVariables()[variable]) return undefined
  return { ...env, [variable]: tunables.replace(hugePages, fixedThreshold) }
}
