// Measures how much of its heap, its container and its machine the node's process has left. The
// figures leave out what would be freed on demand, which is garbage and the page cache. Both fill
// all the room there is on a healthy node.

import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { constants, PerformanceObserver } from 'node:perf_hooks'
import { getHeapStatistics } from 'node:v8'
import type { MemoryUse } from '#engine/cluster/metadata/node-status'
import { readOldSpaceOption } from '#engine/kernel/memory-plan'

/** The heap in use after the last full collection. All nodes of a process share it. */
let survivedBytes = 0
let isMarking = false
let observer: PerformanceObserver | undefined

/** Whether V8 has begun a full collection. That is known only after the first `measureMemory`. */
export function isCollecting(): boolean {
  return isMarking
}

export async function measureMemory(): Promise<MemoryUse[]> {
  return [measureHeap(), ...(await measureSystem('/'))]
}

function measureHeap(): MemoryUse {
  const { used_heap_size: nowBytes, heap_size_limit: heapBytes } = getHeapStatistics()
  if (observer === undefined) {
    survivedBytes = nowBytes
    observer = new PerformanceObserver((list) => {
      const entries = list.getEntries() as { readonly detail?: { readonly kind: number } }[]
      for (const { detail } of entries) noteCollection(detail?.kind)
    })
    observer.observe({ entryTypes: ['gc'] })
  }
  // V8's figure includes up to 192 MiB for young objects, which lasting ones cannot use. That is a
  // small share unless the heap is small.
  const limitBytes = Math.min(heapBytes, readOldSpaceOption())
  return { kind: 'heap', usedBytes: Math.min(survivedBytes, nowBytes), limitBytes }
}

function noteCollection(kind: number | undefined): void {
  if (kind === constants.NODE_PERFORMANCE_GC_INCREMENTAL) isMarking = true
  if (kind !== constants.NODE_PERFORMANCE_GC_MAJOR) return
  isMarking = false
  survivedBytes = getHeapStatistics().used_heap_size
}

/** Reads Linux's files below `root`. On other systems it finds nothing. */
export async function measureSystem(root: string): Promise<MemoryUse[]> {
  const info = await readText(root, 'proc/meminfo')
  const limitBytes = 1024 * findNumber(info, 'MemTotal:')
  const usedBytes = limitBytes - 1024 * findNumber(info, 'MemAvailable:')
  if (Number.isNaN(usedBytes)) return []
  const ownBytes = 1024 * findNumber(await readText(root, 'proc/self/status'), 'RssAnon:') || 0
  const machine: MemoryUse = { kind: 'machine', usedBytes, limitBytes, ownBytes }
  const [fullest] = (await measureCgroups(root, limitBytes)).sort(
    (a, b) => b.usedBytes / b.limitBytes - a.usedBytes / a.limitBytes,
  )
  return fullest === undefined ? [machine] : [{ ...fullest, ownBytes }, machine]
}

const cgroupV1 = {
  mount: 'sys/fs/cgroup/memory',
  limit: 'memory.limit_in_bytes',
  usage: 'memory.usage_in_bytes',
  caches: ['total_active_file', 'total_inactive_file'],
}
const cgroupV2 = {
  mount: 'sys/fs/cgroup',
  limit: 'memory.max',
  usage: 'memory.current',
  caches: ['active_file', 'inactive_file', 'slab_reclaimable'],
}

/** Measures the process's cgroup and its ancestors, as far as they have a limit that matters. */
async function measureCgroups(root: string, machineBytes: number): Promise<MemoryUse[]> {
  const memberships = await readText(root, 'proc/self/cgroup')
  const pathInV1 = /^\d+:memory:(\/.*)$/m.exec(memberships)?.[1]
  const { mount, limit, usage, caches } = pathInV1 === undefined ? cgroupV2 : cgroupV1
  const found: MemoryUse[] = []
  let path = pathInV1 ?? /^0::(\/.*)$/m.exec(memberships)?.[1] ?? '/'
  for (; ; path = dirname(path)) {
    const limitBytes = Number.parseInt(await readText(root, mount, path, limit), 10)
    if (limitBytes < machineBytes) {
      const totalBytes = Number(await readText(root, mount, path, usage))
      const stats = await readText(root, mount, path, 'memory.stat')
      const usedBytes = caches.reduce((left, name) => left - findNumber(stats, name), totalBytes)
      if (usedBytes > 0) found.push({ kind: 'container', usedBytes, limitBytes })
    }
    if (path === '/') return found
  }
}

function readText(...path: string[]): Promise<string> {
  return readFile(join(...path), 'utf8').catch(() => '')
}

/** Returns the number on the line that begins with `name`, or NaN. */
function findNumber(text: string, name: string): number {
  return Number(new RegExp(`^${name}\\s+(\\d+)`, 'm').exec(text)?.[1])
}
