// Tunes glibc's malloc for a node's process. V8 is tuned in engine/node/process/heap.ts.
//
// The first access to a memory page is expensive, especially on virtual machines, and LevelDB and
// Node.js allocate new pages all the time. Huge pages of 2 MiB make such accesses rarer. So does
// one arena for all threads, but on many cores they would queue for its lock.

import { hasSpareCores } from '#base/cores'

const variable = 'GLIBC_TUNABLES'
const hugePages = 'glibc.malloc.hugetlb=1'
const oneArena = 'glibc.malloc.arena_max=1'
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
    UV_THREADPOOL_SIZE: String(poolThreads),
    ...env,
    [variable]: hasSpareCores() ? hugePages : `${hugePages}:${oneArena}`,
  })
}
