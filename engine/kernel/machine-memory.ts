// Finds out how much memory the operating system lets this process use.
//
// `process.constrainedMemory()` alone is wrong in two ways. It misses the limit of a parent cgroup,
// such as a systemd slice's `MemoryMax`. And under cgroup v1 it counts the soft limit (Docker's
// `--memory-reservation`), which a process may exceed for as long as the machine has room.

import { readFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import { dirname, join } from 'node:path'

/** This is read while the module loads, because a simulated node must not touch real files. */
const limitBytes = readLimitBytes('/', process.constrainedMemory())

/** Returns the memory of the machine, or the lowest limit that applied when this process began. */
export function readMachineBytes(): number {
  return Math.min(totalmem(), limitBytes)
}

/**
 * Corrects the limit that Node.js has reported, from Linux's files below `root`. That limit also
 * covers `ulimit`, and is 0 if it is unknown. Returns `Infinity` if there is no limit.
 */
export function readLimitBytes(root: string, reportedBytes: number): number {
  const memberships = readText(root, 'proc/self/cgroup')
  const pathInV1 = /^\d+:(?:\w+,)*memory(?:,\w+)*:(\/.*)$/m.exec(memberships)?.[1]
  if (pathInV1 === undefined) {
    const folders = listFolders(join(root, 'sys/fs/cgroup'), /^0::(\/.*)$/m.exec(memberships)?.[1])
    // Above `memory.high`, the kernel throttles a process until it is of no use as a node.
    const limits = folders.flatMap((folder) =>
      ['memory.max', 'memory.high'].map((name) => parseLimit(readText(folder, name))),
    )
    return Math.min(reportedBytes || Infinity, ...limits)
  }
  // Docker mounts a container's own cgroup as the root, so its full path may not exist.
  const folder = listFolders(join(root, 'sys/fs/cgroup/memory'), pathInV1).find(
    (one) => readText(one, 'memory.limit_in_bytes') !== '',
  )
  const read = (name: string): string => (folder === undefined ? '' : readText(folder, name))
  const isSoft = reportedBytes === parseLimit(read('memory.soft_limit_in_bytes'))
  return Math.min(
    isSoft ? Infinity : reportedBytes || Infinity,
    parseLimit(read('memory.limit_in_bytes')),
    // This includes the parents, even those that a container cannot see.
    parseLimit(/^hierarchical_memory_limit (\d+)$/m.exec(read('memory.stat'))?.[1] ?? ''),
  )
}

/** Lists the folder of a cgroup, and then those of its ancestors up to the mount. */
function listFolders(mount: string, path: string | undefined): string[] {
  // The path begins with `/..` if the process is outside the cgroup namespace that is mounted.
  if (path === undefined || path.split('/').includes('..')) return []
  return path === '/' ? [mount] : [join(mount, path), ...listFolders(mount, dirname(path))]
}

/** The word `max` and a missing file both mean that there is no limit. */
function parseLimit(text: string): number {
  return Number(text) || Infinity
}

function readText(...path: string[]): string {
  try {
    return readFileSync(join(...path), 'utf8')
  } catch {
    return ''
  }
}
