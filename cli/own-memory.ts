// What the C library has to know about memory before a node's process begins.
// Owns: its settings, and the second beginning by which they come into force.  Does not: tune V8
// (engine/node/heap.ts).
// A page that is touched for the first time is dear, most of all on virtual machines (measured:
// 9 µs on one, as much as a tenth of a task), and LevelDB and Node ask for new ones all the time.
// So memory comes in huge pages of 2 MiB, and all threads share one pool of it instead of growing
// one each: a third less CPU for libuv's threads (docs/performance.md, "A page that is touched").

const variable = 'GLIBC_TUNABLES'
const settings = 'glibc.malloc.hugetlb=1:glibc.malloc.arena_max=1'

/**
 * The C library reads its settings once, when a process begins: replaces this one by itself, with
 * them. Does nothing when they are there, or others of the operator's choice, and where there are
 * none (other C libraries and systems ignore the variable).
 */
export function beginWithOwnMemory(): void {
  const { execPath, execArgv, argv, env, platform } = process
  if (platform !== 'linux' || env[variable] !== undefined) return
  process.execve?.(execPath, [execPath, ...execArgv, ...argv.slice(1)], {
    ...env,
    [variable]: settings,
  })
}
